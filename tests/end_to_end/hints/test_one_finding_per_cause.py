"""One cause gets one finding, and its hint asks only for what is still to do."""

import json
import re
import shlex
from dataclasses import replace
from datetime import UTC, datetime

import pytest
from builders.versioned_releases import DARWIN, LINUX, LOCK_FILE, render_header
from end_to_end.support.registries.incidents import deny_key
from end_to_end.support.repositories.fix_project import (
    PLANTED_H1,
    REMOTE_MODULE,
    UPGRADE,
    Project,
    drop_zh,
    list_codes,
    list_commands,
    list_hints,
    render_rule,
    require_widget,
)
from end_to_end.support.repositories.rule_changes import BACKEND, MAIN, POLICY, Team, render_ban
from servers.https import make_world_handler

from lockwarden.core.values.remedies import NO_RELEASE_HINT
from lockwarden.demo.packages import zip_package
from lockwarden.demo.releases import sign_release
from lockwarden.demo.world import Response

pytestmark = pytest.mark.for_coverage

REQUIRE_ALL = render_rule("require", f'platforms = ["{LINUX}", "{DARWIN}"]', 'schemes = ["h1", "zh"]')


def lock_one_h1(team: Team, root: str, *extra: str) -> None:
    team.project.write({f"{root}/{LOCK_FILE}": drop_zh(team.project.render("new", *extra, platforms=[LINUX]))})


def follow_git_commands(team: Team, output: str) -> None:
    for command in re.findall(r"`git ([^`]*)`", output):
        team.git(*shlex.split(command))


def merge_policy_elsewhere(team: Team, policy: str) -> None:
    """Advance main, and leave the branch behind."""
    team.merge({POLICY: policy})
    team.git("reset", "--hard", "HEAD~")


def test_dropped_hashes_are_one_finding_but_programs_get_every_code(two_roots: Team) -> None:
    two_roots.merge({POLICY: REQUIRE_ALL})
    lock_one_h1(two_roots, "dev")
    result = two_roots.review(expected=1)
    assert list_codes(result.out) == ["platform-required"]
    assert "Failed: 1 error." in result.out
    assert DARWIN in result.out
    assert (result.err + result.out).lower().count("skipped 1 root") == 1
    assert list_commands(result.out) == [["fix", "dev"]]
    for option in ("-v", "--format=json", "--format=sarif"):
        output = two_roots.review(option, expected=1).out
        assert all(code in output for code in ("platform-required", "scheme-required", "change-protection-removed"))


def test_suspicious_hash_and_unrelated_fault_keep_their_findings(two_roots: Team) -> None:
    two_roots.merge({POLICY: REQUIRE_ALL + render_ban("1.1.0")})
    lock_one_h1(two_roots, "dev", PLANTED_H1)
    assert list_codes(two_roots.review(expected=1).out) == ["scheme-required", "unexplained", "version-denied"]


def test_one_command_repairs_different_faults_in_all_roots(two_roots: Team) -> None:
    two_roots.merge({POLICY: REQUIRE_ALL})
    lock_one_h1(two_roots, "dev")
    two_roots.project.write({"prod/app/main.tf": require_widget("> 1.0.0")})
    (command,) = set(map(tuple, list_commands(two_roots.review(expected=1).out)))
    two_roots.run(*command)
    two_roots.review()


def test_conflicts_share_one_command(two_roots: Team) -> None:
    render = two_roots.project.render
    conflict = f"<<<<<<< ours\n{render('old')}=======\n{render('new')}>>>>>>> theirs\n"
    two_roots.project.write({f"root{number}/{LOCK_FILE}": conflict for number in range(11)})
    for output in (two_roots.run("check", expected=2).err, two_roots.run("check", "--format=markdown", expected=2).out):
        assert output.count("lockwarden resolve") == 1


@pytest.fixture
def rotation(two_roots: Team) -> Team:
    two_roots.project.publish("old", "new, other key")
    two_roots.merge({POLICY: two_roots.render_pins("old") + REQUIRE_ALL})
    return two_roots


def test_pin_is_requested_once_and_then_merged_separately(rotation: Team) -> None:
    rotation.lock("dev", "new, other key")
    output = rotation.review(expected=1).out
    assert list_codes(output) == ["key-changed"]
    rotation.run(*list_commands(output, "pin")[0])
    hint = list_hints(rotation.review(expected=1).out)[0]
    assert not list_commands(hint, "pin")
    assert "into main" in hint
    assert "pull request of its own" in hint


def test_pin_that_main_has_retired_is_not_requested_again(rotation: Team) -> None:
    rotation.git("branch", "behind")
    for root in ("dev", "prod/app"):
        rotation.lock(root, "new, other key")
    rotation.merge({POLICY: rotation.render_pins("new, other key")})
    rotation.git("checkout", "behind")
    rotation.lock("stage", "old")
    output = rotation.review(expected=1).out
    assert not list_commands(output, "pin")
    assert "update this branch from main" in output


def test_pin_on_main_needs_only_an_update(rotation: Team) -> None:
    merge_policy_elsewhere(rotation, rotation.render_pins("old", "new, other key") + REQUIRE_ALL)
    refusal = rotation.run("fix", *UPGRADE, "dev", expected=1).out
    assert list_hints(refusal) == ["update this branch from main, and run `fix` again"]
    rotation.lock("dev", "new, other key")
    rotation.git("add", "--all")
    outputs = [rotation.review(expected=1).out, rotation.run_hook(expected=1).out]
    assert list(map(list_hints, outputs)) == [["update this branch from main"]] * 2


def test_pin_on_main_and_on_the_branch_is_not_merged_again(rotation: Team) -> None:
    policy = rotation.render_pins("old", "new, other key") + REQUIRE_ALL
    merge_policy_elsewhere(rotation, policy)
    rotation.project.write({POLICY: policy})
    rotation.lock("dev", "new, other key")
    first, *others = list_hints(rotation.review(expected=1).out)
    assert first == "update this branch from main"
    assert not any("merge" in hint for hint in others)
    by_commit = rotation.run("check", "--base", rotation.git("rev-parse", MAIN).strip(), expected=1)
    assert list_hints(by_commit.out)[0] == "update this branch from the base branch"


def test_policy_that_main_has_deleted_still_applies_to_an_older_branch(rotation: Team) -> None:
    rotation.git("rm", POLICY)
    rotation.merge()
    rotation.git("reset", "--hard", "HEAD~")
    rotation.lock("dev", "new, other key")
    assert "key-changed" in list_codes(rotation.review(expected=1).out)


def test_error_of_both_policies_is_printed_once_and_keeps_its_hint(rotation: Team) -> None:
    merge_policy_elsewhere(rotation, render_ban("9.0.0") + rotation.render_pins("old"))
    rotation.lock("dev", "new, other key")
    output = rotation.review(expected=1).out
    assert list_codes(output) == ["key-changed"]
    assert list_commands(output, "pin")
    assert "update this branch" not in output


def test_ban_that_fix_cannot_see_names_the_step_before(two_roots: Team) -> None:
    merge_policy_elsewhere(two_roots, render_ban("1.1.0"))
    two_roots.lock("dev", "new")
    assert list_hints(two_roots.review(expected=1).out)[0].startswith("update this branch")
    two_roots.git("merge", MAIN)
    assert list_hints(two_roots.review(expected=1).out)[0].startswith("run ")
    two_roots.project.write({POLICY: ""})
    assert list_commands(two_roots.review(expected=1).out) == []


@pytest.mark.parametrize(("provider", "first_step"), [("acme/widget", "update this branch"), ("acme/other", "run ")])
def test_branch_gets_a_new_ban_before_fix_chooses_a_version(two_roots: Team, provider: str, first_step: str) -> None:
    old_ban = render_ban("9.0.0")
    two_roots.merge({POLICY: old_ban})
    merge_policy_elsewhere(two_roots, render_ban("1.1.0").replace("acme/widget", provider) + old_ban)
    two_roots.project.write({"dev/main.tf": require_widget("> 1.0.0")})

    output = two_roots.review(expected=1).out
    assert list_hints(output)[0].startswith(first_step)
    assert "`lockwarden fix dev`" in output
    two_roots.git("merge", MAIN)
    assert list_hints(two_roots.review(expected=1).out)[0].startswith("run ")


@pytest.mark.parametrize(("provider", "first_step"), [("acme/widget", "update this branch"), ("acme/other", "run ")])
def test_branch_gets_a_new_ban_before_fix_leaves_a_release(two_roots: Team, provider: str, first_step: str) -> None:
    old_ban = render_ban("1.1.0")
    two_roots.merge({POLICY: old_ban})
    merge_policy_elsewhere(two_roots, old_ban + render_ban("9.0.0").replace("acme/widget", provider))
    two_roots.lock("dev", "new")

    assert list_hints(two_roots.review(expected=1).out)[0].startswith(first_step)
    two_roots.git("merge", MAIN)
    assert list_hints(two_roots.review(expected=1).out)[0].startswith("run ")


@pytest.mark.parametrize(
    ("pinned_on_base", "needs_pin"),
    [(["old", "new, other key"], False), (["new, other key"], False), (["old"], True), ([], True)],
)
@pytest.mark.parametrize("base", [MAIN, "refs/remotes/origin/develop"])
def test_way_out_of_a_ban_asks_only_for_a_missing_pin(
    rotation: Team, base: str, pinned_on_base: list, needs_pin: bool
) -> None:
    ban = render_ban("1.0.0")
    rotation.merge({POLICY: ban + rotation.render_pins("old")})
    merge_policy_elsewhere(rotation, ban + rotation.render_pins(*pinned_on_base) + "# Edited\n")
    if base != MAIN:
        rotation.git("update-ref", base, MAIN)
        rotation.git("update-ref", MAIN, "HEAD")
    rotation.lock("stage", "old")
    rotation.project.write({"stage/main.tf": require_widget("1.0.0") + BACKEND})

    hint = list_hints(rotation.run("check", "--base", base, "stage", expected=1).out)[0]
    assert bool(list_commands(hint, "pin")) is needs_pin
    assert ("update this branch" in hint) is not needs_pin


def test_check_and_fix_agree_when_a_denied_key_signed_every_release(two_roots: Team) -> None:
    ban = render_rule("deny", f'signing_key = "{two_roots.fingerprint("old")}"', 'reason = "Leaked"')
    two_roots.merge({POLICY: ban})
    for command in ("check", "fix"):
        assert two_roots.run(command, "dev", expected=1).out.count(NO_RELEASE_HINT) == 1


def test_current_branch_that_lifts_a_ban_is_not_told_to_update(two_roots: Team) -> None:
    two_roots.merge({POLICY: render_ban("9.0.0")})
    two_roots.project.write({POLICY: "", "dev/main.tf": require_widget("> 1.0.0")})
    output = two_roots.review(expected=1).out
    assert ["fix", "dev"] in map(list, list_commands(output))
    assert "update this branch" not in output


def test_older_branch_that_moves_a_denied_root_gets_a_command_that_sees_the_ban(two_roots: Team) -> None:
    two_roots.merge({f"prod/{POLICY}": render_ban("9.0.0")})
    merge_policy_elsewhere(two_roots, render_ban("1.0.0"))
    two_roots.git("mv", "dev", "prod/moved")
    two_roots.project.commit()
    output = two_roots.review(expected=1).out
    assert list_hints(output)[0].startswith("update this branch")

    two_roots.git("merge", "--no-edit", MAIN)
    (command,) = list_commands(output)
    two_roots.run(*command)
    two_roots.review()


def test_moved_root_leaves_the_release_that_its_old_policy_denies(two_roots: Team) -> None:
    two_roots.merge({f"prod/{POLICY}": render_ban("1.0.0")})
    two_roots.git("mv", "prod/app", "app")
    two_roots.run(*list_commands(two_roots.review(expected=1).out)[0])
    two_roots.review()


def test_new_root_leaves_the_release_that_a_deleted_roots_policy_denies(two_roots: Team) -> None:
    two_roots.merge({f"prod/{POLICY}": render_ban("1.0.0")})
    two_roots.git("rm", "-r", "prod/app")
    two_roots.lock("app", "old")
    resources = [f'resource "terraform_data" "new{number}" {{\n  input = {number}\n}}\n' for number in range(20)]
    two_roots.project.write({"app/resources.tf": "".join(resources)})
    two_roots.git("add", "--all")
    two_roots.run(*list_commands(two_roots.review(expected=1).out)[0])
    two_roots.review()


@pytest.mark.parametrize("backend", [BACKEND, ""])
@pytest.mark.parametrize("is_deleted", [False, True])
def test_lock_file_follows_its_moved_root(two_roots: Team, backend: str, is_deleted: bool) -> None:
    two_roots.merge({"dev/main.tf": require_widget(">= 1.0.0") + backend})
    (two_roots.project.directory / "stage").mkdir()
    two_roots.git("mv", "dev/main.tf", "stage")
    if is_deleted:
        two_roots.git("rm", f"dev/{LOCK_FILE}")
    two_roots.run_hook(expected=1)
    assert "1.0.0 → 1.1.0" in two_roots.run("fix", "--dry-run", "stage", expected=None).out
    output = two_roots.review(expected=1).out
    assert list_codes(output) == ["entry-removed"]
    follow_git_commands(two_roots, output)
    assert two_roots.project.read_lock("stage") == two_roots.project.render("old")
    two_roots.review()


@pytest.mark.parametrize("is_deleted", [False, True])
def test_hint_restores_the_version_of_the_base(two_roots: Team, is_deleted: bool) -> None:
    two_roots.project.write({f"dev/{LOCK_FILE}": render_header()})
    if is_deleted:
        two_roots.git("rm", "--force", f"dev/{LOCK_FILE}")
    two_roots.project.commit()
    output = two_roots.review(expected=1).out
    follow_git_commands(two_roots, output)
    for command in list_commands(output):
        two_roots.run(*command)
    assert two_roots.project.read_lock("dev") == two_roots.project.render("old")


def test_lock_file_cannot_be_deleted_by_changing_the_provider(two_roots: Team) -> None:
    two_roots.git("rm", f"dev/{LOCK_FILE}")
    two_roots.project.write({"dev/main.tf": require_widget().replace("acme/", "globex/")})
    assert list_codes(two_roots.review(expected=1).out) == ["entry-removed"]


@pytest.mark.parametrize(("root", "has_state"), [("dev", True), ("stage", False)])
def test_only_an_existing_root_is_told_to_apply(two_roots: Team, root: str, has_state: bool) -> None:
    two_roots.lock(root, "old")
    two_roots.project.write({f"{root}/main.tf": BACKEND})
    output = two_roots.review().out
    assert (list_codes(output), "`apply`" in output) == (["provider-not-required"], has_state)


@pytest.mark.parametrize(
    ("banned", "is_merged", "asks"), [("1.1.0", True, False), ("1.1.0", False, True), ("2.0.0", True, True)]
)
def test_downgrade_from_a_denied_version_needs_no_confirmation(two_roots: Team, banned, is_merged, asks) -> None:
    two_roots.lock("dev", "new")
    two_roots.merge()
    two_roots.project.write({POLICY: render_ban(banned)})
    if is_merged:
        two_roots.merge()
    two_roots.lock("dev", "old")
    output = two_roots.review().out
    assert ("change-version-down" in list_codes(output)) is asks
    assert f"{banned} is available" not in output


def test_returning_warning_names_its_expired_ignore_block(project: Project) -> None:
    block = 'ignore {\n  codes = ["provider-not-required"]\n  reason = "Later"\n  until = "2020-01-31"\n}\n'
    project.write({"main.tf": BACKEND, POLICY: block})
    assert f"{POLICY} line 1 expired on 2020-01-31" in project.check().out


@pytest.mark.parametrize(
    "response", [Response.from_status(404), Response.from_bytes(b"<html>"), Response.from_status(403)]
)
def test_version_without_a_zip_is_not_named(project: Project, response: Response) -> None:
    new, newest = project.releases["new"], project.releases["newest"]
    broken = {new.package_path(DARWIN): response, newest.package_path(DARWIN): Response.from_status(404)}
    project.server.serve(make_world_handler(project.publish("old", "new", "newest").with_responses(new.host, broken)))
    project.lock_file.write_text(project.render("newest"))
    assert set(re.findall(r"widget=([\d.]+)", project.check(expected=3).out)) == {"1.0.0"}


def test_package_that_does_not_respond_leaves_the_search_open(project: Project) -> None:
    old, new = project.releases["old"], project.releases["new"]
    broken = {old.package_path(LINUX): Response.from_status(404), new.package_path(LINUX): Response.from_status(403)}
    project.server.serve(make_world_handler(project.publish("old", "new").with_responses(new.host, broken)))
    assert "other versions could not be checked" in project.check(expected=None).out


def test_fix_names_a_package_without_an_executable(project: Project, key_maker) -> None:
    package = zip_package({"README.md": b"No program"}, modified=datetime.now(UTC))
    release = replace(project.releases["new"], packages=dict.fromkeys((LINUX, DARWIN), package))
    project.releases["empty"] = sign_release(release, maker=key_maker, key=release.offered[0], at=datetime.now(UTC))
    project.publish("old", "empty")
    assert "executable" in project.assert_unchanged(*UPGRADE)


def test_new_root_with_a_denied_provider_is_not_told_to_apply(two_roots: Team) -> None:
    two_roots.merge({POLICY: render_rule("deny", 'reason = "Not allowed"')})
    two_roots.lock("stage", "old")
    two_roots.project.write({"stage/main.tf": require_widget() + BACKEND})
    output = two_roots.review(expected=1).out
    assert (list_codes(output), "`apply`" in output) == (["provider-denied"], False)


def test_vanished_provider_names_the_module_that_requires_it(project: Project) -> None:
    project.publish("old gadget")
    project.write({"main.tf": 'module "a" {\n  source = "./inner"\n}\n', "inner/main.tf": require_widget()})
    output = project.check(expected=3).out
    assert list_codes(output) == ["not-at-origin"]
    assert output.count("inner/main.tf:") == 1


def test_query_file_is_ignored_and_language_block_selects_opentofu(project: Project) -> None:
    project.publish("old", "old for tofu")
    project.lock_file.unlink()
    project.write({"find.tfquery.hcl": 'list "other_thing" "all" {}\n', "language.tf": "language {}\n"})
    project.write({".terraform-version": "1.15.0\n"})
    project.run("fix")
    assert "registry.opentofu.org" in project.lock_file.read_text()


@pytest.mark.parametrize(("extra", "exit_code"), [((), 0), ((PLANTED_H1,), 1)])
def test_move_back_from_a_registry_without_a_key_hides_no_hash(project: Project, extra, exit_code: int) -> None:
    old = project.releases["old"]
    project.releases["keyless"] = replace(old, address="registry.opentofu.org/acme/widget", offered=())
    project.publish("old", "keyless")
    project.lock_file.write_text(project.render("keyless", *extra).replace("terraform init", "tofu init"))
    project.run("fix", "--client=terraform", expected=exit_code)
    assert ("registry.opentofu.org" in project.lock_file.read_text()) is bool(extra)


@pytest.mark.parametrize(("root", "has_state"), [("dev", True), ("stage", False)])
def test_unused_entry_may_be_needed_by_a_newer_module(two_roots: Team, root: str, has_state: bool) -> None:
    installed = ".terraform/modules/vpc"
    module = {"Key": "vpc", "Source": "registry.terraform.io/acme/vpc/aws", "Version": "1.0.0", "Dir": installed}
    two_roots.lock(root, "old")
    two_roots.project.write(
        {
            ".gitignore": ".terraform\n",
            f"{root}/main.tf": BACKEND + REMOTE_MODULE,
            f"{root}/{installed}/main.tf": "",
            f"{root}/.terraform/modules/modules.json": json.dumps({"Modules": [module]}),
        }
    )
    output = two_roots.review().out
    assert "installed module" in output
    assert ("`apply`" in output) is has_state


def test_upgrade_without_a_newer_version_keeps_the_hint_to_pin(rotation: Team) -> None:
    rotation.project.publish("old, other key")
    assert list_commands(rotation.run("fix", *UPGRADE, expected=1).out, "pin")


def test_new_ban_warns_about_a_root_that_fails_already(two_roots: Team) -> None:
    two_roots.project.publish("all replaced")
    two_roots.project.write({POLICY: render_ban("1.0.0")})
    assert list_codes(two_roots.review().out) == ["roots-will-fail"]
    two_roots.merge()
    two_roots.project.write({POLICY: render_ban("9.0.0") + render_ban("1.0.0")})
    assert list_codes(two_roots.review().out) == []


def test_moved_root_that_lacks_the_first_policy_is_told_to_update(two_roots: Team) -> None:
    merge_policy_elsewhere(two_roots, render_ban("1.0.0"))
    two_roots.git("mv", "dev", "staging")
    (command,) = list_commands(two_roots.review(expected=1).out)
    assert command == ["fix", "staging"]


def test_policy_edit_without_any_lock_file_reports_only_that(two_roots: Team) -> None:
    two_roots.git("rm", "-r", "dev", "prod")
    two_roots.merge({POLICY: REQUIRE_ALL})
    two_roots.project.write({POLICY: render_ban("1.0.0")})
    errors = two_roots.review(expected=2).err
    assert "lock-file-unreadable" in errors
    assert errors.count("error:") == 1


@pytest.mark.parametrize(("new_pins", "lacking"), [((), {POLICY, f"prod/{POLICY}"}), (("new, other key",), {POLICY})])
def test_moved_root_is_told_each_policy_that_lacks_the_pin(rotation: Team, new_pins, lacking) -> None:
    nested = rotation.render_pins("old", *new_pins) + render_ban("1.0.0")
    rotation.merge({f"prod/{POLICY}": nested, "dev/main.tf": require_widget("1.0.0")})
    rotation.git("mv", "dev", "prod/moved")
    hint = list_hints(rotation.review(expected=1).out)[0]
    assert set(re.findall(r"\S*\.lockwarden\.hcl", hint)) == lacking


@pytest.mark.parametrize("other_rules", ["", render_ban("9.0.0")], ids=["same rules", "other rules"])
def test_one_hint_names_both_policies_of_a_moved_root(rotation: Team, other_rules: str) -> None:
    policy = rotation.render_pins("old") + REQUIRE_ALL
    rotation.lock("dev", "new, other key")
    rotation.merge({POLICY: policy, f"prod/{POLICY}": policy + other_rules, "dev/main.tf": require_widget("1.1.0")})
    rotation.git("mv", "dev", "prod/moved")
    hint = list_hints(rotation.review(expected=1).out)[0]
    assert set(re.findall(r"\S*\.lockwarden\.hcl", hint)) == {POLICY, f"prod/{POLICY}"}


def test_denied_key_that_the_branch_has_needs_no_update(two_roots: Team) -> None:
    two_roots.project.publish("old", "new, other key")
    two_roots.merge({POLICY: deny_key(two_roots.project.releases["new, other key"])})
    two_roots.lock("dev", "new, other key")
    assert list_hints(two_roots.review(expected=1).out)[0].startswith("run ")


def test_older_branch_that_edits_the_policy_does_not_lift_a_newer_ban(two_roots: Team) -> None:
    merge_policy_elsewhere(two_roots, render_ban("1.1.0"))
    two_roots.project.write({POLICY: render_ban("9.0.0")})
    two_roots.lock("dev", "new")
    assert list_hints(two_roots.review(expected=1).out)[0].startswith("update this branch")


def test_command_meets_a_requirement_that_only_main_has(two_roots: Team) -> None:
    merge_policy_elsewhere(two_roots, REQUIRE_ALL)
    lock_one_h1(two_roots, "dev")
    two_roots.run(*list_commands(two_roots.review(expected=1).out)[0])
    two_roots.review()


def test_upgrade_to_a_deleted_release_does_not_offer_the_locked_one(project: Project) -> None:
    world = project.publish("old", "new")

    def respond(host, path, headers):
        if path.startswith("/releases/") and "1.1.0" in path:
            return Response.from_status(404)
        return world.respond(host, path)

    project.server.serve(respond)
    output = project.run("fix", *UPGRADE, expected=3).out
    assert list_commands(output) == []
    assert "1.0.0" in list_hints(output)[0]


def test_edited_lock_file_of_a_deleted_root_can_be_deleted(two_roots: Team) -> None:
    two_roots.git("rm", "dev/main.tf")
    two_roots.merge()
    two_roots.project.write({f"dev/{LOCK_FILE}": "# No providers\n"})
    two_roots.git("add", "--all")

    command = re.search(r"`git (rm [^`]+)`", two_roots.review(expected=3).out)
    two_roots.git(*command[1].split())
    two_roots.review()
