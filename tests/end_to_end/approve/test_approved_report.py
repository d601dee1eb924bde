"""The report of a repository whose mirror packages are approved."""

from datetime import UTC, datetime, timedelta

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE
from end_to_end.support.mirrors.company import (
    IN_HOUSE,
    NEW,
    OLD,
    PATCHED,
    POLICY,
    PROVIDERS,
    REZIPPED,
    Company,
    find_codes,
)
from end_to_end.support.repositories.fix_project import MIRROR_URL, Project, list_codes, render_rule

APPROVER = "ada@example.test"
WARNINGS = {"other-bytes", "not-at-origin"}


def test_passing_check_has_one_row_per_release(company: Company) -> None:
    company.adopt(*PROVIDERS, age_days=65)
    until = datetime.now(UTC).date() + timedelta(days=300)
    for selection in ("-r", "dev"):
        lines = company.run_text("check", selection).out.splitlines()
        assert len(lines) <= 24
        assert "-v" in lines[-1]
        assert "warning" not in lines[-1]
        for name in PROVIDERS:
            (row,) = (line for line in lines if name in line)
            assert f"approved until {until} on mirror.example.test" in row
            assert "mismatch" not in row
            assert row.startswith("✓")

    assert set(list_codes(company.run_text("check", "-v").out)) == WARNINGS
    assert find_codes(company.run("check"), "warning") == WARNINGS
    sarif = company.run_text("check", "--format=sarif").out
    assert all(code in sarif for code in WARNINGS)


def test_change_shows_the_approvals_that_it_adds_or_starts_to_use(company: Company) -> None:
    company.adopt(PATCHED)
    company.publish(NEW)
    check = ("check", "-r", "--base=HEAD")
    assert APPROVER not in company.run_text(*check).out

    company.approve(NEW)
    assert "other-bytes" in list_codes(company.run_text(*check).out)
    company.merge()
    assert APPROVER in company.run_text("upgrade", "widget", "dev").out
    assert APPROVER in company.run_text(*check).out


@pytest.mark.parametrize(("name", "is_own_build"), [(PATCHED, True), (REZIPPED, False)])
def test_upgrade_does_not_call_an_own_build_signed(company: Company, name: str, is_own_build: bool) -> None:
    company.adopt(name)
    company.publish(NEW)
    company.approve(NEW)
    company.merge()
    for command in (("upgrade", name, "dev"), ("check", "dev", "--base=HEAD")):
        output = company.run_text(*command).out
        assert "same signer" in output
        assert ("publisher's release" in output) is is_own_build


def test_approval_is_settled_only_after_its_merge(company: Company) -> None:
    company.start(PATCHED)
    company.approve(OLD)
    for next_step in (company.project.commit, company.merge):
        output = company.run_text("check", "--with-origin").out
        assert output.startswith("▲")
        assert "other-bytes" in list_codes(output)
        company.project.write({"notes.txt": next_step.__name__})
        next_step()
    assert company.run_text("check", "--with-origin").out.startswith("✓")


def test_write_counts_the_warnings_that_it_lists(company: Company) -> None:
    company.adopt(PATCHED)
    output = company.run_text("fix").out
    assert "other-bytes" in list_codes(output)
    assert "warning" in output.splitlines()[-1]


def test_approval_does_not_settle_a_failing_init(company: Company) -> None:
    company.adopt(IN_HOUSE)
    del company.mirrored[IN_HOUSE, OLD][LINUX]
    company.serve()
    company.lock("dev", OLD)
    company.merge()
    output = company.run_text("check", "dev").out
    assert list_codes(output) == ["install-fails", "not-at-origin"]
    assert output.startswith("▲")


@pytest.mark.parametrize("names_platform", [True, False])
def test_row_is_settled_only_if_the_root_locks_the_builds_that_it_needs(company: Company, names_platform: bool) -> None:
    company.adopt(PATCHED, names_platform=names_platform)
    company.cli_configuration.write_text("")
    # A locked `h1` would put the Mac in use.
    mac = company.public[PATCHED, OLD].packages[DARWIN].h1
    complete = [line for line in company.project.read_lock("dev").splitlines(keepends=True) if mac not in line]

    def is_settled_without(platforms: list[str], *options: str) -> bool:
        removed = [company.mirrored[PATCHED, OLD][platform].h1 for platform in platforms]
        lines = (line for line in complete if not any(h1 in line for h1 in removed))
        company.project.write({f"dev/{LOCK_FILE}": "".join(lines)})
        return company.run_text("check", "dev", "--no-base", *options).out.startswith("✓")

    assert not is_settled_without([LINUX, DARWIN])
    assert not is_settled_without([LINUX])
    assert is_settled_without([DARWIN])
    assert not is_settled_without([DARWIN], f"--platform=auto,{DARWIN}")
    assert not is_settled_without([DARWIN], "--platform=all")
    with (company.project.directory / POLICY).open("a") as policy:
        policy.write(render_rule("require", f'platforms = ["{DARWIN}"]'))
    assert not is_settled_without([DARWIN])


def test_failing_release_is_not_called_approved(company: Company) -> None:
    company.adopt(PATCHED)
    company.swap(PATCHED, OLD, DARWIN)
    output = company.run_text("check", expected=1).out
    assert "approved until" not in output
    assert "other-bytes" in list_codes(output)


def test_warnings_that_no_approval_covers_stay(company: Company) -> None:
    company.start(PATCHED, IN_HOUSE)
    company.project.write({POLICY: render_rule(f'mirror "{MIRROR_URL}"', "trusted = true")})
    # Only one package of each provider is approved.
    for name in company.names:
        del company.mirrored[name, OLD][DARWIN]
    company.approve(OLD)

    output = company.run_text("check", "--with-origin").out
    assert set(list_codes(output)) == WARNINGS
    assert "package differs" in output.splitlines()[0]


def test_other_notes_stay(project: Project) -> None:
    project.publish("old", mirrored=["old"], mirror_lists_hashes=False)
    assert "note[mirror-offers-no-hash]" in project.check("--with-origin", "--source", MIRROR_URL).out
