"""What the `verdict` of an approval decides."""

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, render_entry, render_header
from end_to_end.support.mirrors.company import APPROVALS, HOST, IN_HOUSE, NEW, OLD, PATCHED, REZIPPED, ROOTS, find_codes
from end_to_end.support.repositories.fix_project import MIRROR_URL, render_rule
from end_to_end.support.tui.company_review import open_review, read_records
from end_to_end.support.tui.hint_following import approve

pytestmark = pytest.mark.for_coverage

TRUST = render_rule(f'mirror "{MIRROR_URL}"', "trusted = true")


async def approve_all(d):
    await d.press("C")
    await approve(d, "A")


def withdraw(company, name):
    """The registry then lists only the next version, and the mirror keeps both."""
    company.public = {key: release for key, release in company.public.items() if key != (name, OLD)}
    company.publish(NEW)
    for root in ROOTS:
        company.lock(root, OLD)
    company.merge()


def test_other_spelling_keeps_a_stranger_out(company, key_maker):
    company.adopt(IN_HOUSE, verdict="Mirror_Only")
    company.let_stranger_publish(key_maker, OLD)
    assert "approval-verdict-unknown" not in company.run_text("lock", "dev", expected=1).out
    assert not company.git("status", "--short")


def test_unknown_verdict_warns_until_a_change_corrects_it(company):
    company.adopt(PATCHED, verdict="patched")
    path = company.project.directory / APPROVALS
    for _ in read_records(company):
        assert "approval-verdict-unknown" in find_codes(company.run("check", "--base=origin/main"), "warning")
        path.write_text(path.read_text().replace("patched", "different", 1))
    assert "approval-verdict-unknown" not in find_codes(company.run("check", "--base=origin/main"), "warning")


@pytest.mark.parametrize(("verdict", "renewed"), [("mirror-only", "mirror-only"), ("ours", "different")])
def test_renewal_keeps_a_known_verdict(company, key_maker, verdict, renewed):
    company.adopt(IN_HOUSE, verdict=verdict, age_days=355)
    company.let_stranger_publish(key_maker, OLD)
    open_review(company, approve_all)
    assert [record.verdict.text for record in read_records(company)] == [verdict, verdict, renewed, renewed]


@pytest.mark.parametrize(("verdict", "warns"), [("unexplained", True), ("confirmed", False)])
def test_hash_approval_warns_about_a_lost_patch(company, verdict, warns):
    company.adopt(PATCHED, verdict=verdict)
    company.mirrored[PATCHED, NEW] = dict(company.public[PATCHED, NEW].packages)
    company.serve()
    assert ("approved-build-missing" in company.run("upgrade", f"{PATCHED}={NEW}").out) is warns
    assert ("approved-build-missing" in find_codes(company.run_ci(), "warning")) is warns


def test_select_all_skips_a_release_that_may_be_withdrawn(company):
    company.start(PATCHED, REZIPPED)
    withdraw(company, PATCHED)

    async def scenario(d):
        await d.press("C")
        await d.settle()
        assert "WITHDRAWN" in d.text
        await approve(d, "A")

    open_review(company, scenario, with_origin=True)
    assert {str(record.address) for record in read_records(company)} == {f"{HOST}/{REZIPPED}"}
    assert "version-withdrawn" in find_codes(company.run("check", expected=1))


@pytest.mark.parametrize(("verdict", "expected"), [("mirror only", 0), ("different", 1)])
def test_renewal_keeps_an_own_version_apart_from_a_withdrawn_one(company, verdict, expected):
    company.adopt(PATCHED, verdict=verdict, age_days=355)
    withdraw(company, PATCHED)
    open_review(company, approve_all)
    assert len(read_records(company)) == 4
    company.run("check", expected=expected)


@pytest.mark.parametrize(("verdict", "expected"), [("different", 0), ("unexplained", 1)])
def test_publisher_of_an_approved_patch_is_no_stranger(company, verdict, expected):
    company.adopt(PATCHED, rules=TRUST, verdict=verdict)
    own = [package.h1 for package in company.mirrored[PATCHED, OLD].values()]
    company.project.write({f"dev/{LOCK_FILE}": render_header() + render_entry(company.public[PATCHED, OLD], own)})
    company.git("rm", f"prod/{LOCK_FILE}")
    company.publish(NEW)
    company.approve(NEW, verdict=verdict)
    company.merge()
    assert ("hashes-withheld" in find_codes(company.run("check", "dev"), "warning")) is bool(expected)
    company.run("upgrade", PATCHED, "dev", "--dry-run", expected=expected)
    company.run("fix", "prod", expected=expected)


def test_stranger_with_the_next_version_does_not_become_its_publisher(company, key_maker):
    company.adopt(IN_HOUSE, rules=TRUST)
    company.publish(NEW)
    company.let_stranger_publish(key_maker, NEW)
    company.approve(NEW, verdict="different")
    company.lock("dev", NEW)
    company.merge()
    company.run_text("lock", "dev", expected=1)
    assert not company.git("status", "--short")


def test_renewing_a_hash_approval_records_that_the_provider_has_no_publisher(company):
    company.adopt(IN_HOUSE, verdict="confirmed", age_days=355)
    open_review(company, approve_all)
    assert read_records(company)[-1].verdict.is_mirror_only


def test_verdict_alone_admits_no_stranger(company, key_maker):
    company.adopt(IN_HOUSE, verdict="different")
    company.let_stranger_publish(key_maker, "9.0.0")
    company.cli_configuration.write_text("")
    company.run("upgrade", IN_HOUSE, expected=1)
    assert not company.git("status", "--short")


@pytest.mark.parametrize("obstacle", ["", "existing package", "other root", "not compared"])
def test_fill_mirror_prefers_the_patched_build(company, tmp_path, obstacle):
    company.adopt(PATCHED, verdict="unexplained" if obstacle == "not compared" else None)
    output = tmp_path / "filled"
    fill = ("fill-mirror", "-r", "--output", str(output))
    if obstacle == "existing package":
        company.run(*fill, expected=1)
    if obstacle == "other root":
        company.lock("prod", OLD, as_bot=True)

    packages = company.public[PATCHED, OLD].packages if obstacle else company.mirrored[PATCHED, OLD]
    for _ in range(2):
        report = company.run(*fill, "--source", MIRROR_URL, expected=1 if obstacle else 0)
        [copied] = output.rglob(f"*{LINUX}.zip")
        assert copied.read_bytes() == packages[LINUX].archive
        assert ("approved-build-missing" in find_codes(report)) is bool(obstacle)


def test_fix_does_not_advise_discarding_a_build_whose_approval_is_not_merged(company):
    company.start(PATCHED)
    for root in ROOTS:
        company.lock(root, OLD, as_bot=True)
    company.git("commit", "--all", "--amend", "--no-edit")
    own = [package.h1 for package in company.mirrored[PATCHED, OLD].values()]
    company.project.write({f"dev/{LOCK_FILE}": render_header() + render_entry(company.public[PATCHED, OLD], own)})
    fix = ("fix", "dev", "--base=HEAD", "--source=direct")
    assert "git restore" in company.run(*fix, expected=1).out
    company.approve(OLD)
    assert "git restore" not in company.run(*fix, expected=1).out


def test_own_version_is_not_settled_while_the_mirror_serves_an_unapproved_package(company):
    company.adopt(PATCHED, verdict="mirror only")
    withdraw(company, PATCHED)
    assert "warning[not-at-origin]" not in company.run_text("check").out

    # An approval without a platform leaves the swap of its package as a warning.
    (company.project.directory / APPROVALS).unlink()
    company.approve(OLD, verdict="mirror only", names_platform=False)
    company.merge()
    company.swap(PATCHED, OLD, DARWIN)
    assert "warning[not-at-origin]" in company.run_text("check").out
