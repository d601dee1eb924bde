"""`--level`, and the advice for pinned roots. Each suggested command is run."""

import json
from pathlib import Path

import pytest
from builders.versioned_releases import LOCK_FILE, make_key, make_release
from end_to_end.support.commands.upgrades import follow, render_gadget
from end_to_end.support.registries.incidents import deny_versions, find_named_versions, make_revoked_release
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    MIRROR_URL,
    Project,
    list_codes,
    list_commands,
    require_widget,
)
from end_to_end.support.repositories.pinned_roots import CALL, EDIT, SHARED, PinnedRoots
from end_to_end.support.repositories.rule_changes import POLICY

pytestmark = pytest.mark.for_coverage


@pytest.fixture
def roots(project: Project) -> PinnedRoots:
    return PinnedRoots.publish(project)


def publish_versions(project: Project, key_maker, *versions: str) -> None:
    key = make_key(key_maker, "versions")
    project.releases |= {version: make_release(key_maker, key, ADDRESS, version) for version in versions}
    project.publish(*versions)


def test_level_is_measured_from_each_root(roots: PinnedRoots, key_maker) -> None:
    publish_versions(roots.project, key_maker, "0.9.0", "0.9.1", "0.10.0", "1.0.0", "1.1.0")
    roots.add("dev", "", release="1.0.0")
    roots.add("prod", "", release="0.9.0")
    roots.merge()
    edits = roots.upgrade("widget", "--level=patch")
    assert roots.list_versions("dev", "prod") == ["1.0.0", "0.9.1"]
    assert not edits["holds"]
    assert not edits["releases"][0]["unstable_minor"]
    releases = roots.upgrade("widget", "--level=minor")["releases"]
    assert {item["version"]: item["unstable_minor"] for item in releases} == {"0.10.0": True, "1.1.0": False}


def test_level_applies_to_a_deleted_entry_but_not_to_a_named_version(roots: PinnedRoots) -> None:
    roots.add("dev", "")
    roots.merge()
    roots.project.write({f"dev/{LOCK_FILE}": render_gadget(roots.project)})
    roots.upgrade("widget", "--level=minor")
    assert roots.list_versions("dev") == ["1.1.0"]
    roots.upgrade("widget=2.0.0", "--level=minor")
    assert roots.list_versions("dev") == ["2.0.0"]


@pytest.mark.parametrize(("argument", "expected"), [("widget", 0), ("widget=1.1.0", 1)])
def test_held_upgrade_names_every_constraint_and_one_command(roots: PinnedRoots, argument: str, expected: int) -> None:
    roots.add("dev", "1.0.0", CALL)
    roots.add("prod", "1.0.0", CALL)
    roots.merge({SHARED: require_widget("1.0.0")})
    output = roots.run("upgrade", argument, expected=expected).out
    assert all(f"{path}:3" in output for path in ("dev/main.tf", "prod/main.tf", SHARED))
    follow(roots, output)
    assert roots.list_versions("dev", "prod") == ["1.1.0", "1.1.0"]


def test_editing_is_not_offered_for_an_exclusion(roots: PinnedRoots) -> None:
    roots.add("dev", "!= 2.0.0", release="new")
    roots.merge()
    assert not list_commands(roots.run("upgrade", "widget").out)
    assert not list_commands(roots.run("upgrade", "widget=2.0.0", expected=1).out)


@pytest.mark.parametrize(("command", "version"), [("check", "1.0.1"), ("fix", "1.0.1"), ("upgrade widget", "1.1.0")])
def test_ban_of_a_pin_is_left_with_one_command(roots: PinnedRoots, key_maker, command: str, version: str) -> None:
    publish_versions(roots.project, key_maker, "1.0.0", "1.0.1", "1.1.0", "2.0.0")
    roots.add("dev", release="1.0.0")
    roots.add("prod", release="1.0.0")
    roots.merge({POLICY: deny_versions("1.0.0")})
    output = roots.run(*command.split(), expected=1).out
    assert list_codes(output).count("version-denied") == 1
    follow(roots, output)
    assert roots.list_versions("dev", "prod") == [version, version]


def test_ban_of_a_whole_major_version_leads_to_the_next(roots: PinnedRoots) -> None:
    roots.add("dev")
    roots.merge({POLICY: deny_versions("< 2.0.0")})
    follow(roots, roots.run("upgrade", "widget", expected=1).out)
    assert roots.list_versions("dev") == ["2.0.0"]


def test_release_that_was_skipped_for_a_ban_is_named(roots: PinnedRoots) -> None:
    roots.add("dev", "")
    roots.merge({POLICY: deny_versions("2.0.0")})
    edits = roots.upgrade("widget", "--level=minor", "--dry-run")
    assert edits["remarks"] == edits["beyond_level"] == []
    (remark,) = roots.upgrade("widget")["remarks"]
    assert "2.0.0" in remark


def test_hint_for_a_lagging_mirror_keeps_the_options(roots: PinnedRoots) -> None:
    roots.project.publish("old", "new", "newest", mirrored=["old"])
    roots.add("dev")
    roots.merge()
    output = roots.run("upgrade", "widget", "--level=minor", EDIT, "--source", MIRROR_URL, "--with-origin").out
    roots.run(*list_commands(output)[0])
    assert roots.list_versions("dev") == ["1.1.0"]


@pytest.mark.parametrize(("working", "offered"), [("new", {"1.1.0"}), ("new, other key", set())])
def test_broken_newest_release_leads_to_the_key_in_use(roots: PinnedRoots, key_maker, working, offered) -> None:
    roots.project.releases["revoked"] = make_revoked_release(key_maker, "1.2.0")
    roots.project.publish("old", working, "revoked")
    roots.add("dev", "")
    assert find_named_versions(roots.run("upgrade", "widget", "dev", expected=1).out) == offered


def test_list_shows_the_newest_release_of_the_locked_major_version(roots: PinnedRoots) -> None:
    roots.add("dev")
    (row,) = json.loads(roots.run("list", "--outdated", "dev", "--format=json").out)["releases"]
    assert (row["allowed"], row["latest_in_major"], row["latest"]) == ("1.0.0", "1.1.0", "2.0.0")
    assert "1.1.0" in roots.run("list", "--outdated", "dev").out


def test_lock_file_of_a_called_module_is_updated_only_by_name(roots: PinnedRoots) -> None:
    roots.share("dev", constraint=">= 1.1.0")
    roots.merge({f"modules/shared/{LOCK_FILE}": roots.project.render("old")})
    for arguments in ([], ["-r", "modules/shared"], [f"modules/shared/{LOCK_FILE}"]):
        roots.run("fix", *arguments)
    assert roots.list_versions("modules/shared") == ["1.0.0"]
    roots.project.lockwarden.run("fix", folder=roots.project.directory / "modules/shared", expected=0)
    assert roots.list_versions("modules/shared") == ["2.0.0"]
    roots.upgrade("widget=1.1.0", "modules/shared")
    assert roots.list_versions("modules/shared") == ["1.1.0"]


def test_directory_with_the_name_of_a_provider_gets_a_warning(roots: PinnedRoots) -> None:
    roots.add("gadget")
    roots.merge({f"other/{LOCK_FILE}": render_gadget(roots.project)})
    assert "acme/gadget" in roots.run("upgrade", "widget", "gadget").err
    assert not roots.run("upgrade", "widget", "./gadget").err


@pytest.mark.parametrize(
    ("typed", "meant"),
    [
        ("upgrade --major", "--level major"),
        ("upgrade --latest", EDIT),
        ("fix --minor", "upgrade PROVIDER --level minor"),
        ("check --fix", "lockwarden fix"),
        ("check --ofline", "--offline"),
        ("check --major", "--major"),
        ("ban", "`deny` block"),
        ("prune", "fix --prune"),
    ],
)
def test_habits_of_other_tools_lead_to_the_right_option(lockwarden, tmp_path: Path, typed: str, meant: str) -> None:
    error = lockwarden.run(*typed.split(), folder=tmp_path, expected=2).err
    assert meant in error
    assert "--jobs" not in error


def test_root_without_a_lock_file_is_told_to_edit_its_pin(project: Project) -> None:
    project.publish("old, darwin only", "new")
    project.require("1.0.0")
    project.lock_file.unlink()
    (command,) = list_commands(project.run("fix", "--client=terraform", expected=1).out)
    project.require("1.1.0")
    project.lockwarden.run(*command, folder=project.directory, expected=0)
    assert '"1.1.0"' in project.lock_file.read_text()


@pytest.mark.parametrize("constraint", ["", "1.0.0"])
def test_replacement_for_a_broken_release_stays_within_the_level(roots: PinnedRoots, key_maker, constraint) -> None:
    roots.project.releases["revoked"] = make_revoked_release(key_maker, "1.2.0")
    roots.project.publish("old", "new", "revoked", "newest")
    roots.add("dev", constraint)
    roots.merge()
    follow(roots, roots.run("upgrade", "widget", "--level=minor", EDIT, expected=1).out)
    assert roots.list_versions("dev") == ["1.1.0"]


def test_reports_stay_short_and_within_the_named_roots(roots: PinnedRoots) -> None:
    names = [f"env{number}" for number in range(12)]
    for number, name in enumerate(names):
        roots.add(name, f"1.0.0, != 0.{number}", recorded="1.0.0")
    roots.merge()
    follow(roots, roots.run("upgrade", "widget", *names[1:]).out)
    assert roots.list_versions(*names) == ["1.0.0", *["1.1.0"] * 11]

    roots.merge({POLICY: deny_versions("1.1.0")})
    assert roots.run("check", expected=1).out.count("-->") == 3
    assert len(roots.run("upgrade", "widget", EDIT).out.splitlines()) <= 15


def test_long_list_of_different_constraints_is_folded(roots: PinnedRoots) -> None:
    roots.add("dev")
    for number in range(5):
        call = f'module "m{number}" {{ source = "./m{number}" }}\n'
        roots.project.write({f"dev/m{number}.tf": call, f"dev/m{number}/main.tf": require_widget(f"<= 1.0.{number}")})
    assert "m4/main.tf" not in roots.run("upgrade", "widget", "dev").out
    assert "m4/main.tf" in roots.run("upgrade", "widget", "dev", "-v").out
