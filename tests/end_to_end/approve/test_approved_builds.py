"""A mirror's own build is approved once. Every root that installs it must then be able to lock it."""

import pytest
from builders.versioned_releases import DARWIN
from end_to_end.support.mirrors.mirror_settings import NETWORK_MIRROR, WITH_ORIGIN, configure
from end_to_end.support.mirrors.own_builds import OWN, PLATFORM, has_own_build, render_approval
from end_to_end.support.repositories.fix_project import (
    MIRROR_URL,
    list_codes,
    list_commands,
    list_hints,
    render_rule,
    require_widget,
)
from end_to_end.support.repositories.rule_changes import APPROVALS, BACKEND, POLICY, Team

pytestmark = pytest.mark.for_coverage


@pytest.fixture
def team(two_roots: Team) -> Team:
    two_roots.project.publish("old", mirrored=[OWN])
    configure(two_roots.project, NETWORK_MIRROR)
    two_roots.merge({POLICY: WITH_ORIGIN + two_roots.render_pins("old")})
    two_roots.merge({APPROVALS: render_approval(two_roots)})
    return two_roots


@pytest.mark.parametrize(("options", "exit_code"), [([PLATFORM], 1), ([], 0)], ids=["required", "not required"])
def test_hint_locks_the_build(team: Team, options: list[str], exit_code: int) -> None:
    output = team.run("check", "dev", *options, expected=exit_code).out
    assert "install-fails" in list_codes(output)
    team.run(*list_commands(output)[0])
    assert has_own_build(team)
    assert list_codes(team.review().out) == ["other-bytes"]


def test_new_root_gets_the_build(team: Team) -> None:
    team.project.write({"new/main.tf": require_widget() + BACKEND})
    output = team.run("fix", "new", PLATFORM).out
    assert has_own_build(team, "new")
    assert list_codes(output) == ["other-bytes"]


def test_branch_without_the_approval_is_updated_first(team: Team) -> None:
    team.git("reset", "--hard", "HEAD~")
    team.lock("new", "old")
    assert list_hints(team.review(PLATFORM, expected=1).out)[0].startswith("update this branch")


@pytest.mark.parametrize("fault", [{"version": "1.1.0"}, {"age_in_days": 400}])
def test_invalid_approval_locks_nothing(team: Team, fault: dict) -> None:
    team.merge({APPROVALS: render_approval(team, **fault)})
    team.run("fix", "dev", PLATFORM, expected=1)
    assert not has_own_build(team)


def test_approval_in_the_change_under_review_locks_nothing(team: Team) -> None:
    team.run("fix", "dev", PLATFORM, "--base=HEAD~", expected=1)
    assert not has_own_build(team)


def test_approval_does_not_replace_a_required_signature(team: Team) -> None:
    team.merge({POLICY: WITH_ORIGIN + render_rule("require", 'signatures = ["gpg"]')})
    team.run("fix", "dev", PLATFORM, expected=1)
    assert not has_own_build(team)


@pytest.mark.parametrize("methods", [["direct {}"], ["direct {}", NETWORK_MIRROR]])
def test_root_that_installs_from_the_origin_does_not_get_the_build(team: Team, methods: list[str]) -> None:
    configure(team.project, *methods)
    team.merge({POLICY: render_rule("sources", f'mirrors = ["{MIRROR_URL}"]')})
    assert "other-bytes" in list_codes(team.run("fix", "dev", PLATFORM).out)
    assert not has_own_build(team)


def test_source_without_the_platform_does_not_hide_the_build(team: Team) -> None:
    directory = team.project.directory.with_name("mirror")
    team.project.copy_package("old", directory, DARWIN)
    configure(team.project, f'filesystem_mirror {{ path = "{directory}" }}', NETWORK_MIRROR)
    team.run("fix", "dev", PLATFORM)
    assert has_own_build(team)
