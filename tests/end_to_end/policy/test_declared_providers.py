"""A provider that the policy declares as in-house, while a stranger publishes its name."""

import json

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, list_hashes, render_entry, render_header
from end_to_end.support.mirrors.company import (
    APPROVALS,
    IN_HOUSE,
    NEW,
    OLD,
    PATCHED,
    POLICY,
    UNPACKED,
    find_codes,
    render_declaration,
)
from end_to_end.support.repositories.fix_project import MIRROR_URL, PLANTED_H1, PLANTED_ZH, render_rule
from end_to_end.support.tui.company_review import choose_latest, open_review, read_records
from end_to_end.support.tui.hint_following import approve

pytestmark = pytest.mark.for_coverage

TRUST = render_rule(f'mirror "{MIRROR_URL}"', "trusted = true")


@pytest.fixture
def declared(company, key_maker):
    company.adopt(IN_HOUSE, rules=render_declaration(), verdict="Built by us")
    company.let_stranger_publish(key_maker, OLD, "9.0.0")
    return company


def add_rules(company, text):
    with (company.project.directory / POLICY).open("a") as policy:
        policy.write(text)


def revoke_approvals(company):
    (company.project.directory / APPROVALS).unlink()


def plant(company, hash_):
    text = company.project.read_lock("dev").replace("hashes = [", f'hashes = [\n    "{hash_}",')
    company.project.write({f"dev/{LOCK_FILE}": text})


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("check -r --with-origin", 0),
        ("check -r --source direct", 3),
        ("lock dev --platform all", 0),
        ("fix dev", 0),
        ("upgrade corp/tool", 0),
        ("upgrade corp/tool=9.0.0", 1),
        ("upgrade corp/tool --source direct", 1),
        ("keys -r", 0),
        ("keys --release corp/tool=1.0.0", 0),
        ("list -r --outdated", 0),
        ("init -r --with-origin", 0),
        ("check -r --format cyclonedx", 0),
        ("package-diff corp/tool@1.0.0 corp/tool@1.0.0", 0),
        ("compare-registries -r", 3),
        ("organisation . --with-origin", 0),
        ("bundle -r -o ../evidence.tar", 0),
        ("fill-mirror -r --output ../filled", 3),
        (f"fill-mirror -r --output ../filled --source {MIRROR_URL}", 0),
    ],
)
def test_no_command_sends_the_name_to_a_registry(declared, command, expected):
    result = declared.run_text(*command.split(), expected=expected)
    assert not declared.list_leaks()
    assert not declared.git("status", "--short")
    assert "--with-origin" not in result.out


def test_report_claims_nothing_about_the_registry(declared):
    report = declared.run("check", "dev", "--with-origin")
    [provider] = json.loads(report.out)["lock_files"][0]["providers"]
    assert provider["in_house"]
    assert len(provider["findings"]) == 1
    assert not find_codes(report, "warning")
    text = declared.run_text("check").out
    assert "in-house" in text
    assert "registry" not in text
    assert "sign" not in text


def test_bump_to_the_strangers_release_fails(declared):
    release = declared.strangers[-1]
    declared.project.write({f"dev/{LOCK_FILE}": render_header() + render_entry(release, list_hashes(release, [LINUX]))})
    assert "not-approved" in find_codes(declared.run_ci(expected=1))

    # The mirror pulls the release through.
    declared.mirrored[IN_HOUSE, release.version] = dict(release.packages)
    declared.serve()
    assert "not-approved" in find_codes(declared.run_ci(expected=1))
    assert not declared.list_leaks()


def test_no_write_adds_an_unapproved_package(declared):
    declared.publish(NEW)
    declared.run("upgrade", IN_HOUSE, expected=1)
    declared.mirrored[IN_HOUSE, OLD]["linux_arm64"] = declared.mirrored[IN_HOUSE, NEW][LINUX]
    declared.serve()
    declared.run_text("lock", "dev", "--platform=linux_arm64", "--accept-unmatched-mirror", expected=1)
    declared.run("fix", "dev", "--platform=linux_arm64", expected=1)
    assert not declared.git("status", "--short")

    declared.approve(NEW)
    declared.run("upgrade", IN_HOUSE)
    assert "merge the approval first" in declared.run_ci(expected=1).out


def test_expired_approval_fails_and_fix_keeps_its_hashes(declared):
    revoke_approvals(declared)
    declared.approve(OLD, age_days=400)
    declared.merge()
    assert find_codes(declared.run("check", expected=1)) == {"not-approved"}
    declared.run("fix", "dev", expected=1)
    assert not declared.git("status", "--short")


@pytest.mark.parametrize("rules", ["", TRUST])
@pytest.mark.parametrize("hash_", [PLANTED_H1, PLANTED_ZH])
def test_planted_hash_fails(declared, hash_, rules):
    add_rules(declared, rules)
    plant(declared, hash_)
    declared.run("check", "dev", expected=1)


def test_trusted_mirror_needs_no_approvals(declared):
    revoke_approvals(declared)
    add_rules(declared, TRUST)
    declared.merge()
    declared.publish(NEW)
    declared.run("upgrade", IN_HOUSE)
    assert NEW in declared.project.read_lock("dev")
    assert not find_codes(declared.run_ci(), "warning")
    declared.run("check", "--source=direct", expected=3)


def test_trusted_mirror_cannot_swap_a_build_between_its_approval_and_the_upgrade(declared):
    add_rules(declared, TRUST)
    declared.publish(NEW)
    declared.approve(NEW, verdict="Built by us")
    declared.merge()
    declared.swap(IN_HOUSE, NEW, LINUX)
    declared.run("upgrade", IN_HOUSE, expected=1)
    assert not declared.git("status", "--short")


def test_approved_hash_passes_without_its_package_unless_the_platform_is_required(declared):
    del declared.mirrored[IN_HOUSE, OLD][DARWIN]
    declared.serve()
    assert not find_codes(declared.run("check"), "warning")
    declared.run("check", "--platform", DARWIN, "--platform=auto", expected=1)
    add_rules(declared, render_rule("require", f'platforms = ["{DARWIN}"]'))
    declared.run("check", expected=1)
    declared.cli_configuration.write_text("")
    declared.run("check", expected=1)


def test_without_a_mirror_only_an_unapproved_hash_fails(declared):
    declared.run("check", "dev", "--source=direct", expected=3)
    plant(declared, PLANTED_ZH)
    assert find_codes(declared.run("check", "dev", "--source=direct", expected=1)) == {"not-approved"}


def test_unpacked_mirror_cannot_check_an_approved_zh(company):
    company.adopt(IN_HOUSE, layout=UNPACKED, rules=render_declaration())
    company.run("check")
    plant(company, company.mirrored[IN_HOUSE, OLD][LINUX].zh)
    company.run("check", expected=3)


def test_base_decides_and_both_edits_weaken_the_policy(declared):
    policy = (declared.project.directory / POLICY).read_text()
    declared.project.write({POLICY: policy.replace(render_declaration(), "")})
    assert "policy-weakened" in find_codes(declared.run_ci(), "warning")
    declared.publish(NEW)
    declared.lock("dev", NEW)
    assert "not-approved" in find_codes(declared.run_ci(expected=1))
    assert not declared.list_leaks()

    declared.lock("dev", OLD)
    revoke_approvals(declared)
    declared.merge()
    declared.project.write({POLICY: policy + TRUST})
    report = declared.run("check", "-r", "--base=origin/main")
    assert {"policy-weakened", "mirror-only"} <= find_codes(report, "warning")
    # The change's own rules admit no new hash, and its declaration keeps the name private.
    declared.lock("dev", NEW)
    assert "name-withheld" in find_codes(declared.run("check", "-r", "--base=origin/main", expected=3), "warning")
    assert not declared.list_leaks()


@pytest.mark.parametrize(
    ("rule", "expected"),
    [
        (render_rule(f'signing_key "{"A" * 40}"'), 0),
        (render_rule("require", "signed = true"), 0),
        (render_rule("require", "origin = true"), 1),
        (render_rule("require", "min_age_days = 3"), 3),
        (render_rule("deny", f'signing_key = "{"A" * 40}"', 'reason = "leaked"'), 3),
    ],
)
def test_wider_rule_does_not_advise_the_registry(declared, rule, expected):
    add_rules(declared, rule)
    assert "--with-origin" not in declared.run("check", expected=expected).out


def test_team_adopts_and_upgrades_in_the_tui(company, key_maker):
    company.project.write({POLICY: render_declaration()})
    company.start(IN_HOUSE)
    company.let_stranger_publish(key_maker, OLD, NEW)

    async def adopt(d):
        await d.press("C")
        await d.settle()
        assert "origin" not in d.prose
        await approve(d)

    open_review(company, adopt, with_origin=True)
    assert "with_origin" not in (company.project.directory / POLICY).read_text()
    company.run_text("init", "-r", "--write")
    company.merge()
    company.publish(NEW)

    async def upgrade(d):
        await choose_latest(d, IN_HOUSE)
        await approve(d, "A")

    open_review(company, upgrade)
    assert [record.verdict.text for record in read_records(company)] == ["mirror only"] * 4
    assert NEW in company.project.read_lock("prod")
    company.run("check")


def test_init_suggests_the_declaration_but_does_not_write_it(company):
    company.start(IN_HOUSE)
    assert "in_house = true" in company.run_text("init", "-r", "--write", "--with-origin").err
    assert "in_house" not in (company.project.directory / POLICY).read_text()


@pytest.mark.parametrize("recorded", ["the mirror", "no source", "the stranger"])
def test_live_mirror_is_checked_with_any_bundle(company, key_maker, bundle, recorded):
    company.adopt(IN_HOUSE, PATCHED)
    company.let_stranger_publish(key_maker, OLD)
    create = ("bundle", "-r", "-o", str(bundle), "--sign-key", str(bundle.parent / "id"))
    if recorded == "the stranger":
        company.run_text(*create)
    add_rules(company, render_declaration())
    if recorded == "the mirror":
        company.run_text(*create)
    if recorded == "no source":
        company.run_text(*create, "--source=direct")

    check = ("check", "-r", "--evidence", str(bundle), "--evidence-signers", str(bundle.parent / "signers"))
    company.run(*check, expected=3 if recorded == "no source" else 0)
    report = company.run(*check, "--source", MIRROR_URL)
    assert company.strangers[0].packages[LINUX].zh not in report.out
    company.swap(IN_HOUSE, OLD, LINUX)
    company.run(*check, "--source", MIRROR_URL, expected=1)


def test_bundle_does_not_replace_the_declaration(declared, bundle):
    declared.run_text("bundle", "-r", "-o", str(bundle), "--sign-key", str(bundle.parent / "id"))
    (declared.project.directory / POLICY).unlink()
    declared.run("check", "--evidence", str(bundle), "--evidence-signers", str(bundle.parent / "signers"), expected=3)


def test_check_warns_if_init_would_not_find_the_mirror(declared):
    declared.cli_configuration.write_text("")
    assert find_codes(declared.run("check"), "warning") == {"no-source"}
    assert not find_codes(declared.run("check", "--base=origin/main"), "warning")


def test_next_build_can_be_read_before_its_approval(declared):
    declared.publish(NEW)
    assert "not approved" in declared.run_text("package-diff", f"{IN_HOUSE}@{OLD}", f"{IN_HOUSE}@{NEW}", expected=1).out


def test_hints_about_a_swap_name_no_registry(declared):
    declared.swap(IN_HOUSE, OLD, LINUX)
    assert "origin registry's" not in declared.run("check", expected=1).out


def test_init_sends_no_name_if_the_declaring_policy_is_invalid(declared):
    add_rules(declared, render_rule("require", "singed = true"))
    declared.run_text("init", "-r", "--with-origin", expected=2)
    assert not declared.list_leaks()


def test_hint_does_not_ask_for_a_declaration_that_the_change_adds(company):
    company.start(IN_HOUSE)
    check = ("check", "--with-origin", "--base=origin/main")
    assert "in_house = true" in company.run(*check).out
    add_rules(company, render_declaration())
    assert "in_house = true" not in company.run(*check).out


def test_branch_that_is_behind_the_declaration_is_told_to_update(company, key_maker):
    company.adopt(IN_HOUSE)
    add_rules(company, render_declaration())
    company.merge()
    company.git("checkout", "-b", "behind", "HEAD~1")
    company.let_stranger_publish(key_maker, "9.0.0")
    [release] = company.strangers
    company.project.write({f"dev/{LOCK_FILE}": render_header() + render_entry(release, list_hashes(release, [LINUX]))})
    report = company.run("check", "dev", "--base=origin/main", "--platform", LINUX, expected=1)
    assert "not-approved" in find_codes(report)
    assert "declares the provider" in report.out
