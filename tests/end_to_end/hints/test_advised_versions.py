"""The version that a hint leads to: its size of step, its direction, and the roots that it is for."""

import pytest
from end_to_end.support.commands.upgrades import follow
from end_to_end.support.registries.incidents import deny_versions, find_named_versions, make_revoked_release
from end_to_end.support.repositories.fix_project import Project, list_commands, list_hints, require_widget
from end_to_end.support.repositories.pinned_roots import CALL, EDIT, SHARED, PinnedRoots
from end_to_end.support.repositories.rule_changes import POLICY
from end_to_end.support.repositories.unknown_constraints import COMPUTED

pytestmark = pytest.mark.for_coverage


@pytest.fixture
def roots(project: Project) -> PinnedRoots:
    return PinnedRoots.publish(project)


@pytest.mark.parametrize("command", ["check", "upgrade widget"])
@pytest.mark.parametrize(("release", "version", "is_downgrade"), [("new", "1.1.0", True), ("old", "1.0.0", False)])
def test_downgrade_is_labelled_and_names_the_newer_release(roots, command, release, version, is_downgrade) -> None:
    roots.add("dev", version, release=release)
    roots.merge({POLICY: deny_versions(version)})
    (hint,) = list_hints(roots.run(*command.split(), expected=1).out)
    assert ("downgrade" in hint) is ("2.0.0" in hint) is is_downgrade


def test_broken_patch_release_leads_to_no_larger_step(roots: PinnedRoots, key_maker) -> None:
    roots.project.releases["revoked"] = make_revoked_release(key_maker, "1.0.1")
    roots.project.publish("old", "revoked", "newest")
    roots.add("dev", "")
    roots.add("prod")
    roots.merge()
    assert not find_named_versions(roots.run("upgrade", "widget", "--level=patch", EDIT, expected=1).out)
    assert find_named_versions(roots.run("upgrade", "widget=1.0.1", "dev", expected=1).out) == {"2.0.0"}


def test_roots_share_a_hint_only_if_they_need_the_same_version(roots: PinnedRoots, key_maker) -> None:
    roots.project.releases["revoked"] = make_revoked_release(key_maker, "2.1.0")
    roots.project.publish("old", "new", "newest", "revoked")
    roots.add("dev", "!= 2.0.0")
    roots.add("test", "!= 2.0.0")
    roots.add("prod", "", release="newest")
    roots.merge()
    follow(roots, roots.run("upgrade", "widget", expected=1).out)
    assert roots.list_versions("dev", "test", "prod") == ["1.1.0", "1.1.0", "2.0.0"]


@pytest.mark.parametrize(("ban", "version"), [("1.0.0", "1.1.0"), ("< 2.0.0", "2.0.0")])
def test_ban_under_a_loose_constraint_keeps_the_major_version_if_it_can(roots, ban: str, version: str) -> None:
    roots.add("dev", ">= 1.0.0")
    roots.merge({POLICY: deny_versions(ban)})
    follow(roots, roots.run("check", expected=1).out)
    assert roots.list_versions("dev") == [version]


@pytest.mark.parametrize(
    "files", [{POLICY: deny_versions("1.0.0")}, {"dev/call.tf": CALL, SHARED: require_widget(">= 1.1")}]
)
def test_hint_under_a_computed_constraint_asks_for_a_version(roots: PinnedRoots, files: dict[str, str]) -> None:
    roots.add("dev", "")
    roots.merge({"dev/main.tf": COMPUTED, **files})
    (command,) = list_commands(roots.run("check", expected=1).out)
    roots.run(*(word.replace("VERSION", "1.1.0") for word in command))
    assert roots.list_versions("dev") == ["1.1.0"]


def test_ban_under_an_invalid_constraint_asks_to_correct_it_first(roots: PinnedRoots) -> None:
    roots.add("dev", "")
    roots.merge({"dev/main.tf": require_widget(">= 1.0 < 2.0"), POLICY: deny_versions("1.0.0")})
    (hint,) = filter(list_commands, list_hints(roots.run("check", expected=1).out))
    assert "dev/main.tf:3" in hint
