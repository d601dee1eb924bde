"""`upgrade --edit-constraints`: what is edited, and which roots move together."""

import json

import jsonschema
import pytest
from builders.versioned_releases import LOCK_FILE, make_key, make_release, render_configuration
from end_to_end.support.commands.upgrades import SCHEMA, render_gadget
from end_to_end.support.registries.incidents import deny_versions, publish_without_files
from end_to_end.support.repositories.fix_project import (
    ADDRESS,
    REMOTE_MODULE,
    Project,
    list_codes,
    list_hints,
    require_widget,
)
from end_to_end.support.repositories.pinned_roots import CALL, EDIT, SHARED, PinnedRoots, list_obstacles
from end_to_end.support.repositories.rule_changes import BACKEND, POLICY
from fakes.git_commands import git

pytestmark = pytest.mark.for_coverage


@pytest.fixture
def roots(project: Project) -> PinnedRoots:
    return PinnedRoots.publish(project)


def test_pin_moves_and_every_other_byte_stays(roots: PinnedRoots) -> None:
    roots.add("dev")
    roots.add("prod")
    path = roots.project.directory / "dev/main.tf"
    text = b'# Caf\xe9, since "1.0.0"\r\n' + require_widget("%s").replace("\n", "\r\n").encode()
    path.write_bytes(text % b"= 1.0")
    path.chmod(0o750)
    roots.merge()

    command = "upgrade", "widget", "--level=minor", EDIT
    preview = roots.run(*command, "--dry-run", "-v", "--report=json:../r.json", "--report=markdown:../r.md").out
    assert not roots.list_changed()
    assert any(line.startswith("+") and '"= 1.1.0"' in line for line in preview.splitlines())
    assert "dev/main.tf" in roots.read("../r.md").replace("\\", "")
    report = json.loads(roots.read("../r.json"))
    jsonschema.validate(report, SCHEMA)
    edit = {"address": ADDRESS, "path": "dev/main.tf", "line": 4, "before": "= 1.0", "after": "= 1.1.0"}
    assert edit in report["edits"]["constraints"]
    assert report["edits"]["beyond_level"] == [{"address": ADDRESS, "version": "2.0.0"}]

    assert "2.0.0 is available" in roots.run(*command).out
    assert (path.read_bytes(), path.stat().st_mode & 0o777) == (text % b"= 1.1.0", 0o750)
    assert roots.project.read_lock("dev") == roots.project.render("new", constraints="1.1.0")
    assert not list_codes(roots.run("check").out)


def test_only_hand_written_tracked_files_are_edited(roots: PinnedRoots) -> None:
    directory = roots.project.directory
    for name in ("plain", "generated", "escaped", "untracked", "unit"):
        roots.add(name)
    roots.share("caller")
    pin = require_widget('${"1.0.0"}')
    heredoc = f'generate "v" {{\npath = "v.tf"\nif_exists = "overwrite"\ncontents = <<EOF\n{pin}EOF\n}}\n'
    for command in ("init", "add .", "-c user.name=T -c user.email=t@example.test commit -m Module"):
        git(directory / "modules/shared", *command.split())
    roots.merge(
        {
            "generated/main.tf": "// TERRAMATE: GENERATED AUTOMATICALLY DO NOT EDIT\n" + require_widget("1.0.0"),
            "escaped/main.tf": require_widget("\\u003d 1.0.0"),
            "unit/main.tf": BACKEND,
            "unit/terragrunt.hcl": heredoc,
        }
    )
    roots.git("rm", "--cached", "untracked/main.tf")
    edits = roots.upgrade("widget", EDIT, str(directory))
    assert roots.list_changed() == [f"plain/{LOCK_FILE}", "plain/main.tf"]
    assert len(list_obstacles(edits) - {None}) == 5


def test_nothing_is_edited_outside_git(roots: PinnedRoots) -> None:
    roots.add("dev")
    assert not roots.upgrade("widget=1.1.0", EDIT, "dev", expected=1)["constraints"]


def test_shared_pin_takes_a_version_that_all_accept(roots: PinnedRoots) -> None:
    roots.share("dev")
    roots.add("prod", "!= 2.0.0", CALL)
    roots.add("alone")
    roots.merge()
    edits = roots.upgrade("widget", EDIT)
    assert roots.list_versions("dev", "prod", "alone") == ["1.1.0", "1.1.0", "2.0.0"]
    assert roots.read(SHARED) == require_widget("1.1.0")
    assert any("prod" in obstacle for obstacle in list_obstacles(edits) - {None})


def test_shared_range_lets_each_root_take_its_own_version(roots: PinnedRoots) -> None:
    roots.share("dev", constraint="< 1.1.0")
    roots.add("prod", "!= 2.0.0", CALL)
    roots.merge()
    roots.upgrade("widget", EDIT)
    assert roots.list_versions("dev", "prod") == ["2.0.0", "1.1.0"]
    assert roots.read(SHARED) == require_widget("< 2.1.0")


@pytest.mark.parametrize(
    "files",
    [
        pytest.param({"prod/main.tf": CALL, f"prod/{LOCK_FILE}": ""}, id="not selected"),
        pytest.param({"prod/main.tf": CALL + BACKEND}, id="no lock file"),
        pytest.param({"prod/main.tf": CALL + require_widget("1.0.0")}, id="a module that repeats the pin"),
        pytest.param({"prod/main.tf": 'module "m" {\nsource = "../modules/${var.name}"\n}\n'}, id="computed call"),
    ],
)
def test_pin_stays_if_another_configuration_needs_it(roots: PinnedRoots, files: dict[str, str]) -> None:
    roots.share("dev")
    roots.merge(files)
    (hint,) = list_hints(roots.run("upgrade", "widget=1.1.0", EDIT, "dev", expected=1).out)
    assert "prod" in hint
    assert not roots.list_changed()


def test_example_and_unrelated_computed_call_hold_nothing_back(roots: PinnedRoots) -> None:
    roots.share("dev")
    computed = 'module "m" {\nsource = "../other/${var.name}"\n}\nmodule "n" {\nsource = var.source\n}\n'
    example = CALL + render_configuration({"acme/widget": ">= 1.0", "acme/gadget": "1.0.0"})
    roots.merge({"example/main.tf": example, "prod/main.tf": computed})
    roots.upgrade("widget", EDIT, "dev")
    assert roots.list_changed() == [f"dev/{LOCK_FILE}", SHARED]


def test_roots_that_link_to_one_file_move_together(roots: PinnedRoots) -> None:
    roots.add("dev")
    roots.add("prod")
    link = roots.project.directory / "prod/main.tf"
    link.unlink()
    link.symlink_to("../dev/main.tf")
    roots.merge()
    assert not roots.upgrade("widget", EDIT, "dev")["paths"]
    roots.upgrade("widget", EDIT)
    assert roots.list_changed() == [f"dev/{LOCK_FILE}", "dev/main.tf", f"prod/{LOCK_FILE}"]


def test_partly_read_root_holds_its_group_back(roots: PinnedRoots) -> None:
    roots.share("dev")
    roots.add("prod", "1.0.0", CALL + REMOTE_MODULE)
    roots.merge()
    assert any("prod" in obstacle for obstacle in list_obstacles(roots.upgrade("widget", EDIT)))
    assert not roots.list_changed()


def test_ban_in_one_root_holds_its_group_back(roots: PinnedRoots) -> None:
    roots.share("dev", "prod")
    roots.merge({f"prod/{POLICY}": deny_versions("1.1.0")})
    roots.upgrade("widget=1.1.0", EDIT, expected=1)
    assert not roots.list_changed()


def test_refused_root_stops_its_group_but_not_other_providers(roots: PinnedRoots) -> None:
    project = roots.project
    project.publish("old", "new, other key", "old gadget", "new gadget")
    roots.share("prod")
    roots.add("dev", "1.0.0", CALL)
    roots.merge(
        {
            SHARED: render_configuration({"acme/widget": "1.0.0", "acme/gadget": "1.0.0"}),
            f"dev/{POLICY}": roots.render_pins("old", "new, other key"),
            **{f"{root}/{LOCK_FILE}": project.read_lock(root) + render_gadget(project) for root in ("dev", "prod")},
        }
    )
    assert list_codes(roots.run("upgrade", "--all", EDIT, expected=1).out).count("fix-refused") == 2
    assert roots.list_versions("dev", "prod") == ["1.0.0", "1.0.0"]
    assert roots.read(SHARED) == render_configuration({"acme/widget": "1.0.0", "acme/gadget": "1.1.0"})
    roots.run("check")


def test_outage_edits_nothing_and_is_incomplete(roots: PinnedRoots) -> None:
    roots.share("dev", "prod")
    roots.merge()
    publish_without_files(roots.project, ["old", "new"], ["new"], status=403)
    roots.upgrade("widget", EDIT, expected=3)
    assert not roots.list_changed()


def test_constraint_is_lowered_only_for_a_named_version_or_a_ban(roots: PinnedRoots) -> None:
    roots.add("bumped", "2.0.0", recorded="1.0.0")
    roots.add("named", "1.1.0", release="new")
    roots.add("banned", "1.1.0", release="new")
    roots.merge({f"banned/{POLICY}": deny_versions("1.1.0")})
    roots.upgrade("widget", "--level=minor", EDIT, expected=1)
    assert roots.list_changed() == [f"banned/{LOCK_FILE}", "banned/main.tf"]
    roots.upgrade("widget=1.0.0", EDIT, "named")
    assert roots.list_versions("banned", "named") == ["1.0.0", "1.0.0"]


def test_pre_release_must_be_named(roots: PinnedRoots, key_maker) -> None:
    project, key = roots.project, make_key(key_maker, "beta")
    project.releases |= {name: make_release(key_maker, key, ADDRESS, name) for name in ("1.0.0", "1.1.0-rc1")}
    project.publish("1.0.0", "1.1.0-rc1")
    roots.add("dev", release="1.0.0")
    roots.merge()
    assert not roots.upgrade("widget", EDIT)["paths"]
    roots.upgrade("widget=1.1.0-rc1", EDIT)
    assert roots.list_versions("dev") == ["1.1.0-rc1"]


def test_level_edits_nothing_without_a_locked_version(roots: PinnedRoots) -> None:
    roots.add("dev")
    roots.merge({f"dev/{LOCK_FILE}": render_gadget(roots.project)})
    roots.upgrade("widget", "--level=minor", EDIT)
    assert roots.list_versions("dev") == ["1.0.0"]


def test_outdated_pin_is_edited_although_the_lock_file_stays(roots: PinnedRoots) -> None:
    roots.add("dev", "1.0.0", release="newest", recorded="2.0.0")
    roots.merge()
    assert "dev/main.tf:3" in roots.run("upgrade", "widget", EDIT).out
    assert roots.list_changed() == ["dev/main.tf"]


def test_copies_of_a_stack_unit_move_together(roots: PinnedRoots) -> None:
    stack = 'unit "app" {\n  source = "../unit"\n  path = "app"\n}\n'
    copies = [f"{name}/.terragrunt-stack/app" for name in ("dev", "prod")]
    roots.project.write({f"{copy}/{LOCK_FILE}": roots.project.render("old", constraints="1.0.0") for copy in copies})
    roots.project.write({f"{name}/terragrunt.stack.hcl": stack for name in ("dev", "prod")})
    roots.merge({"unit/terragrunt.hcl": "", "unit/main.tf": require_widget("1.0.0")})
    assert not roots.upgrade("widget", EDIT, copies[0])["paths"]
    roots.upgrade("widget", EDIT, *copies)
    assert roots.list_versions(*copies) == ["2.0.0", "2.0.0"]


def test_constraint_in_a_local_is_obeyed(roots: PinnedRoots) -> None:
    roots.add("dev")
    roots.merge({"dev/main.tf": require_widget("X").replace('"X"', "local.v") + 'locals { v = "1.0.0" }\n'})
    assert list_obstacles(roots.upgrade("widget", EDIT)) - {None}
    assert not roots.list_changed()


def test_shared_pin_passes_over_what_either_root_excludes(roots: PinnedRoots) -> None:
    roots.add("dev", "!= 1.1.0", CALL)
    roots.add("prod", "!= 2.0.0", CALL)
    roots.merge({SHARED: require_widget("1.0.0")})
    assert not roots.upgrade("widget", EDIT)["constraints"]
    assert roots.list_versions("dev", "prod") == ["1.0.0", "1.0.0"]
