"""A hint asks for an update if main has removed the root or approved the package, and not otherwise."""

import pytest
from builders.versioned_releases import LINUX, LOCK_FILE
from end_to_end.support.mirrors.mirror_settings import NETWORK_MIRROR, WITH_ORIGIN, configure
from end_to_end.support.mirrors.own_builds import OWN, PLATFORM, has_own_build, render_approval
from end_to_end.support.repositories.fix_project import (
    PLANTED_H1,
    PLANTED_ZH,
    drop_zh,
    list_commands,
    list_hints,
    render_rule,
    require_widget,
)
from end_to_end.support.repositories.rule_changes import APPROVALS, BACKEND, MAIN, POLICY, Team, render_ban

pytestmark = pytest.mark.for_coverage

NEWER = require_widget(">= 1.1.0") + BACKEND


def advance_main(team: Team, files: dict[str, str]) -> None:
    team.merge(files)
    team.git("reset", "--hard", "HEAD~")


def asks_for_update(output: str) -> bool:
    return any(hint.startswith("update this branch") for hint in list_hints(output))


@pytest.fixture
def mirrored(two_roots: Team) -> Team:
    two_roots.project.publish("old", mirrored=[OWN])
    configure(two_roots.project, NETWORK_MIRROR)
    two_roots.merge({POLICY: WITH_ORIGIN + two_roots.render_pins("old")})
    two_roots.project.write({"new/main.tf": require_widget() + BACKEND})
    two_roots.merge()
    return two_roots


def test_only_the_removed_root_is_left_out_of_the_command(two_roots: Team) -> None:
    two_roots.git("rm", "dev/main.tf")
    advance_main(two_roots, {})
    two_roots.lock("stage", "old")
    two_roots.project.write({f"{root}/main.tf": NEWER for root in ("dev", "prod", "stage")})
    output = two_roots.review(expected=1).out
    assert asks_for_update(output)
    assert {root for command in list_commands(output) for root in command[1:]} == {"prod", "stage"}


@pytest.mark.parametrize("policy", [render_ban("1.1.0"), render_rule("require", 'schemes = ["zh"]')], ids=["ban", "zh"])
def test_entry_of_a_moved_root_still_fails_but_gets_no_command(two_roots: Team, policy: str) -> None:
    two_roots.git("mv", "dev", "lab")
    advance_main(two_roots, {POLICY: policy})
    two_roots.project.write({f"dev/{LOCK_FILE}": drop_zh(two_roots.project.render("new", platforms=[LINUX]))})
    output = two_roots.review(expected=1).out
    assert asks_for_update(output)
    assert not list_commands(output)


def test_approved_build_is_not_offered_to_a_deleted_root(mirrored: Team) -> None:
    mirrored.git("rm", "-r", "dev")
    advance_main(mirrored, {APPROVALS: render_approval(mirrored)})
    output = mirrored.run("check", "dev", PLATFORM, f"--base={MAIN}", expected=1).out
    assert asks_for_update(output)
    assert not list_commands(output)


@pytest.mark.parametrize(("command", "root"), [("fix", "new"), ("check", "dev"), ("fix", "dev")])
def test_approval_on_main_applies_only_after_the_update(mirrored: Team, command: str, root: str) -> None:
    advance_main(mirrored, {APPROVALS: render_approval(mirrored)})
    hints = list_hints(mirrored.run(command, root, PLATFORM, expected=1).out)
    assert hints[0].startswith("update this branch from main")
    assert not any("before" in hint or "review" in hint for hint in hints)
    assert not mirrored.git("status", "--porcelain")
    mirrored.git("merge", MAIN)
    mirrored.run("fix", root, PLATFORM)
    assert has_own_build(mirrored, root)


@pytest.mark.parametrize("fault", ["another build", "another version", "expired"])
def test_other_approval_on_main_does_not_excuse_the_mismatch(mirrored: Team, fault: str) -> None:
    own = mirrored.project.releases[OWN].packages[LINUX]
    approvals = {
        "another build": render_approval(mirrored).replace(own.zh, PLANTED_ZH).replace(own.h1, PLANTED_H1),
        "another version": render_approval(mirrored, version="1.1.0"),
        "expired": render_approval(mirrored, age_in_days=400),
    }
    advance_main(mirrored, {APPROVALS: approvals[fault]})
    assert not asks_for_update(mirrored.run("fix", "dev", PLATFORM, expected=1).out)


def test_update_does_not_bring_back_an_approval_that_the_branch_revokes(mirrored: Team) -> None:
    mirrored.merge({APPROVALS: render_approval(mirrored)})
    advance_main(mirrored, {"NOTES.md": "Unrelated.\n"})
    mirrored.git("rm", APPROVALS)
    assert not asks_for_update(mirrored.run("fix", "dev", PLATFORM, expected=1).out)


def test_unpacked_package_is_recognised_by_its_h1(mirrored: Team) -> None:
    directory = mirrored.project.directory.with_name("mirror")
    mirrored.project.copy_package(OWN, directory, is_unpacked=True)
    configure(mirrored.project, f'filesystem_mirror {{ path = "{directory}" }}')
    advance_main(mirrored, {APPROVALS: render_approval(mirrored)})
    assert asks_for_update(mirrored.run("fix", "dev", PLATFORM, expected=1).out)


def test_hint_without_a_repair_stays_for_a_deleted_root(two_roots: Team) -> None:
    two_roots.git("rm", "-r", "dev")
    advance_main(two_roots, {})
    two_roots.project.write({"dev/main.tf": require_widget("newest") + BACKEND})
    output = two_roots.review(expected=None).out
    assert list_hints(output)
    assert not asks_for_update(output)
