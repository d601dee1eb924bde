"""`upgrade` and `fix` choose the versions that the team meant."""

import json

import pytest
from builders.versioned_releases import LOCK_FILE, make_key, make_release, render_configuration
from end_to_end.support.registries.incidents import deny_versions
from end_to_end.support.repositories.fix_project import ADDRESS, Project, list_codes, list_commands, require_widget
from end_to_end.support.repositories.pinned_roots import CALL, EDIT, SHARED, PinnedRoots, list_obstacles
from end_to_end.support.repositories.rule_changes import POLICY

from lockwarden.core.commands.repair_plans.versions.holds import KEPT_CEILING

pytestmark = pytest.mark.for_coverage

ROUTINE = "--all", "--level=minor"
SELECTED_CALL = """
variable "edition" {
  const   = true
  default = "classic"
}
module "app" {
  source = "../${var.edition}"
}
"""


@pytest.fixture
def roots(project: Project) -> PinnedRoots:
    return PinnedRoots.publish(project)


def publish_later_minor(project: Project, key_maker) -> None:
    key, versions = make_key(key_maker, "publisher"), {"old": "1.0.0", "new": "1.1.0", "later": "1.2.0"}
    project.releases = {name: make_release(key_maker, key, ADDRESS, version) for name, version in versions.items()}
    project.publish("old", "new", "later")


def test_routine_upgrade_keeps_a_ceiling(roots: PinnedRoots) -> None:
    roots.add("held", "< 1.1.0")
    roots.add("pinned")
    roots.merge()
    (command,) = list_commands(roots.run("upgrade", *ROUTINE).out)
    assert "--all" in command
    assert list_obstacles(roots.upgrade(*ROUTINE, EDIT)) == {KEPT_CEILING}
    assert roots.list_versions("held", "pinned") == ["1.0.0", "1.1.0"]
    assert not list_commands(roots.run("upgrade", *ROUTINE).out)

    assert not roots.upgrade("--all", EDIT, "--dry-run")["holds"]
    roots.upgrade("widget", *ROUTINE, EDIT)
    assert roots.list_versions("held") == ["1.1.0"]


def test_ceiling_of_one_root_holds_a_shared_pin(roots: PinnedRoots) -> None:
    roots.share("dev")
    roots.add("prod", "< 1.1.0", CALL, recorded="1.0.0, < 1.1.0")
    roots.merge()
    assert KEPT_CEILING in list_obstacles(roots.upgrade(*ROUTINE, EDIT))
    assert not roots.list_changed()


def test_only_a_person_chooses_a_downgrade_below_a_ceiling(roots: PinnedRoots, key_maker) -> None:
    publish_later_minor(roots.project, key_maker)
    roots.add("held", "< 1.2.0", release="new")
    roots.add("lowered", "< 1.1.0", release="new")
    roots.merge({POLICY: deny_versions("1.1.0")})
    output = roots.run("upgrade", *ROUTINE, EDIT, expected=1).out
    assert roots.list_versions("held", "lowered") == ["1.1.0", "1.0.0"]
    roots.run(*next(command for command in list_commands(output) if "--level" in command))
    assert roots.list_versions("held") == ["1.2.0"]

    # Without a newer release, the ceiling is not the reason for the downgrade.
    roots.git("checkout", ".")
    roots.project.publish("old", "new")
    roots.upgrade(*ROUTINE, EDIT)
    assert roots.list_versions("held") == ["1.0.0"]


def test_offer_that_adds_a_root_names_the_shared_provider(roots: PinnedRoots) -> None:
    roots.share("dev", "prod")
    roots.merge()
    (command,) = list_commands(roots.run("upgrade", *ROUTINE, "dev").out)
    assert command[1] == "acme/widget"


def test_excluded_provider_stays(roots: PinnedRoots) -> None:
    roots.add("dev")
    roots.lock("other", "old gadget")
    roots.merge({"other/main.tf": render_configuration({"acme/gadget": "1.0.0"})})
    roots.run("upgrade", "widget", "--exclude=acme/widget", expected=2)
    edits = roots.upgrade(*ROUTINE, EDIT, "--exclude=widget", "--exclude=gadget")
    assert (edits["paths"], edits["outage"], edits["only_named_providers"]) == ([], False, True)

    output = roots.run("upgrade", *ROUTINE, "--exclude=widget,gadgte").out
    (warning,) = (line for line in output.splitlines() if line.startswith("warning"))
    assert "gadgte" in warning
    (command,) = list_commands(output)
    assert command[1:4] == ["--all", "--exclude", "widget"]
    roots.run(*command, ".", "-r")
    assert roots.list_changed() == [f"other/{LOCK_FILE}", "other/main.tf"]


def test_only_a_root_on_a_prerelease_moves_to_a_later_one(roots: PinnedRoots, key_maker) -> None:
    project, key = roots.project, make_key(key_maker, "publisher")
    versions = "1.0.0", "2.0.0-rc1", "2.0.0-rc2", "2.1.0-rc1"
    project.releases = {version: make_release(key_maker, key, ADDRESS, version) for version in versions}
    project.publish(*versions)
    roots.add("stable", release="1.0.0")
    roots.add("early", "2.0.0-rc1", release="2.0.0-rc1")
    roots.merge()
    listed = project.lockwarden.run("list", "--outdated", "--format=json", folder=project.directory, expected=None)
    assert [row["latest"] for row in json.loads(listed.out)["releases"]] == ["2.0.0-rc2"]
    assert [hold["newest"] for hold in roots.upgrade("widget")["holds"]] == ["2.0.0-rc2"]

    roots.merge({POLICY: deny_versions("2.0.0-rc1")})
    assert "acme/widget=2.0.0-rc2" in list_commands(roots.run("check", expected=1).out)[0]
    roots.upgrade("widget", EDIT)
    assert roots.list_versions("stable", "early") == ["1.0.0", "2.0.0-rc2"]

    # Without any stable release, `list` names the newest pre-release.
    project.publish(*versions[1:])
    listed = project.lockwarden.run("list", "early", "--format=json", folder=project.directory, expected=0)
    assert [row["latest"] for row in json.loads(listed.out)["releases"]] == ["2.1.0-rc1"]


def test_only_a_ban_moves_a_root_to_the_previous_prerelease(roots: PinnedRoots, key_maker) -> None:
    project, key = roots.project, make_key(key_maker, "publisher")
    versions = "1.0.0", "2.0.0-rc9", "2.0.0-rc10", "2.0.0-rc11"
    project.releases = {version: make_release(key_maker, key, ADDRESS, version) for version in versions}
    project.publish(*versions)
    roots.add("early", "2.0.0-rc11", release="2.0.0-rc11")
    roots.merge({POLICY: deny_versions("2.0.0-rc11")})

    output = roots.run("check", expected=1).out
    assert "acme/widget=2.0.0-rc10" in list_commands(output)[0]
    assert "rc9" not in output
    roots.run(*list_commands(roots.run("fix", expected=1).out)[0])
    assert roots.list_versions("early") == ["2.0.0-rc10"]

    # The second upgrade starts from rc10, which is not denied.
    roots.git("restore", ".")
    for _ in range(2):
        roots.upgrade("widget", EDIT)
        assert roots.list_versions("early") == ["2.0.0-rc10"]

    # The clients sort rc9 after rc10, but the reports follow the publisher's order.
    for version, is_downgrade in (("2.0.0-rc9", True), ("2.0.0-rc10", False)):
        roots.merge()
        for command in (("upgrade", f"widget={version}", EDIT), ("check", "--base=HEAD")):
            assert ("downgrade" in roots.run(*command).out) is is_downgrade


def test_hint_for_a_denied_pin_prefers_a_patch_release(roots: PinnedRoots, key_maker) -> None:
    project, key = roots.project, make_key(key_maker, "publisher")
    versions = "1.0.0", "1.0.1", "1.1.0"
    project.releases = {version: make_release(key_maker, key, ADDRESS, version) for version in versions}
    project.publish(*versions)
    roots.add("dev", release="1.0.0")
    roots.merge({POLICY: deny_versions("1.0.0")})
    assert "acme/widget=1.0.1" in list_commands(roots.run("check", expected=1).out)[0]


def test_recorded_bound_applies_only_if_the_locked_version_meets_it(roots: PinnedRoots) -> None:
    unread = 'module "m" {\n  source = "s3::https://example.test/m.zip"\n}\n'
    roots.add("dev", "", unread, recorded="< 1.0.0, < 2.0.0")
    roots.merge()
    roots.upgrade("widget")
    assert roots.list_versions("dev") == ["1.1.0"]


def test_module_that_a_default_selects_lowers_no_version(roots: PinnedRoots) -> None:
    roots.add("dev", "", SELECTED_CALL, release="newest")
    roots.merge({"classic/main.tf": CALL, SHARED: require_widget("~> 1.0")})
    output = roots.run("fix", expected=1).out
    assert "fix-refused" in list_codes(output)
    assert "var.edition" in output
    assert "var.edition" in roots.run("upgrade", *ROUTINE, EDIT, expected=1).out
    assert not roots.list_changed()
    (command,) = list_commands(output)
    roots.run(*command)
    assert roots.list_versions("dev") == ["1.1.0"]

    # The default allows the locked version now, so only the root's own pin lowers it.
    roots.merge({"dev/main.tf": require_widget("1.0.0") + SELECTED_CALL})
    roots.run("fix")
    assert roots.list_versions("dev") == ["1.0.0"]


def test_default_is_unknown_after_an_unfinished_search_for_variable_files(roots: PinnedRoots, monkeypatch) -> None:
    roots.add("dev", "", SELECTED_CALL)
    roots.merge({"classic/main.tf": require_widget("2.0.0"), "dev/a/b/live.tfvars": 'edition = "current"\n'})
    monkeypatch.setattr("lockwarden.core.terraform.configuration.inputs.variable_files._MAX_DIRECTORIES", 1)
    roots.run("fix", "dev")
    assert not roots.list_changed()


@pytest.mark.parametrize(("needed", "expected"), [(">= 1.1", "1.1.0"), (">= 1.2", "2.0.0")])
def test_conflict_with_a_pin_offers_the_smallest_edit(roots: PinnedRoots, needed: str, expected: str) -> None:
    roots.add("dev", "1.0.0", CALL)
    roots.merge({SHARED: require_widget(needed)})
    (command,) = list_commands(roots.run("check", expected=1).out)
    assert list_commands(roots.run("fix", expected=1).out) == [command]
    roots.run(*command)
    assert roots.list_versions("dev") == [expected]


def test_conflict_between_two_pins_keeps_the_newer_pin(roots: PinnedRoots, key_maker) -> None:
    publish_later_minor(roots.project, key_maker)
    roots.add("dev", "1.0.0", CALL)
    roots.merge({SHARED: require_widget("1.1.0")})
    (command,) = list_commands(roots.run("fix", expected=1).out)
    roots.run(*command)
    assert roots.list_changed() == [f"dev/{LOCK_FILE}", "dev/main.tf"]


def test_conflict_with_a_generated_pin_offers_no_edit(roots: PinnedRoots) -> None:
    roots.add("dev", "1.0.0", CALL)
    roots.merge({SHARED: require_widget(">= 1.1"), "dev/main.tf": "# DO NOT EDIT\n" + roots.read("dev/main.tf")})
    for name in ("check", "fix"):
        assert not list_commands(roots.run(name, expected=1).out)


def test_conflict_without_a_lock_file_offers_no_upgrade(roots: PinnedRoots) -> None:
    roots.merge({SHARED: require_widget(">= 1.1"), "dev/main.tf": require_widget("1.0.0") + CALL})
    assert EDIT not in roots.run("fix", "dev", expected=1).out


def test_refusal_offers_the_way_past_a_level_or_a_ban(roots: PinnedRoots) -> None:
    roots.add("ahead", ">= 2.0")
    roots.add("denied", "1.1.0", release="new")
    roots.merge({POLICY: deny_versions("1.1.0")})
    assert "acme/widget=2.0.0" in list_commands(roots.run("upgrade", *ROUTINE, "ahead", expected=1).out)[0]
    commands = list_commands(roots.run("upgrade", "widget", "denied", expected=1).out)
    assert any(EDIT in command for command in commands)
