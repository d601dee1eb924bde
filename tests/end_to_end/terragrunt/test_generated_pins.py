"""`upgrade --edit-constraints` for a pin in the heredoc of a Terragrunt `generate` block."""

import textwrap

import pytest
from end_to_end.support.repositories.fix_project import Project, list_codes, require_widget
from end_to_end.support.repositories.pinned_roots import EDIT, PinnedRoots, list_obstacles
from servers.terraform import Workspace, require_terraform

pytestmark = pytest.mark.for_coverage

# The two units render the pin on different lines.
PARENT = """\
generate "versions" {
  path      = "versions.tf"
  if_exists = "overwrite"
  disable   = path_relative_to_include() == "optional" ? get_env("OFF", "") != "" : false
  contents  = <<-EOF
    provider "widget" {
    %{ if path_relative_to_include() == "prod" ~}
      role = "deploy"
    %{ endif ~}
    %{ if get_env("CI", "") == "" ~}
      profile = "laptop"
    %{ endif ~}
    }
PIN
  EOF
}
""".replace("PIN", textwrap.indent(require_widget("= 1.0.0"), "    "))


def add_unit(roots: PinnedRoots, name: str) -> None:
    roots.lock(name, "old", constraints="1.0.0")
    include = 'include "root" {\n  path = find_in_parent_folders("root.hcl")\n}\n'
    roots.project.write({f"{name}/main.tf": "locals {}\n", f"{name}/terragrunt.hcl": include})


@pytest.fixture
def units(project: Project) -> PinnedRoots:
    roots = PinnedRoots.publish(project)
    add_unit(roots, "dev")
    add_unit(roots, "prod")
    roots.merge({"root.hcl": PARENT})
    return roots


def test_units_that_share_a_pin_move_together(units: PinnedRoots) -> None:
    (obstacle,) = list_obstacles(units.upgrade("widget", EDIT, "dev"))
    assert "prod" in obstacle
    assert not units.list_changed()

    (edit,) = units.upgrade("widget", EDIT, "--level=minor")["constraints"]
    assert "= 1.0.0" in PARENT.splitlines()[edit["line"] - 1]
    assert units.read("root.hcl") == PARENT.replace("1.0.0", "1.1.0")
    assert units.list_versions("dev", "prod") == ["1.1.0", "1.1.0"]
    assert not list_codes(units.run("check").out)


def test_unit_that_may_generate_the_pin_holds_it(units: PinnedRoots) -> None:
    add_unit(units, "optional")
    units.merge()
    (obstacle,) = list_obstacles(units.upgrade("widget", EDIT, "dev", "prod"))
    assert "optional" in obstacle
    assert not units.list_changed()


@pytest.mark.parametrize("if_exists", ['"skip"', 'path_relative_to_include() == "prod" ? "skip" : "overwrite"'])
def test_pin_that_terragrunt_does_not_regenerate_stays(units: PinnedRoots, if_exists: str) -> None:
    units.merge({"root.hcl": PARENT.replace('"overwrite"', if_exists)})
    obstacles = list_obstacles(units.upgrade("widget", EDIT))
    assert {"if_exists" in obstacle for obstacle in obstacles} == {True}
    assert not units.list_changed()
    assert EDIT not in units.run("upgrade", "widget").out


def test_skipped_pin_moves_once_terragrunt_overwrites_it(units: PinnedRoots) -> None:
    environment = {**units.project.lockwarden.environment, "TG_TF_PATH": require_terraform()}
    unit = Workspace(
        folder=units.project.directory / "dev", program=require_terraform("terragrunt"), environment=environment
    )
    # Without a `source`, Terragrunt would reuse the lock file in its cache.
    with_source = units.read("dev/terragrunt.hcl") + 'terraform {\n  source = "../modules/app"\n}\n'
    units.merge({"dev/terragrunt.hcl": with_source, "modules/app/main.tf": "locals {}\n"})
    for if_exists, version in (("skip", "1.0.0"), ("overwrite_terragrunt", "2.0.0")):
        units.project.write({"root.hcl": PARENT.replace("overwrite", if_exists)})
        units.upgrade("widget", EDIT)
        unit.run("init", "-lockfile=readonly")
        assert units.list_versions("dev") == [version]


def test_terragrunt_accepts_the_edited_units(units: PinnedRoots) -> None:
    environment = {**units.project.lockwarden.environment, "TG_TF_PATH": require_terraform()}
    program = require_terraform("terragrunt")
    units.upgrade("widget", EDIT)
    for name in ("dev", "prod"):
        folder = units.project.directory / name
        Workspace(folder=folder, program=program, environment=environment).run("init", "-lockfile=readonly")
        assert list(folder.rglob("widget/2.0.0"))


def test_fix_says_if_terragrunt_would_start_the_other_client(units: PinnedRoots, tmp_path) -> None:
    project = units.project
    project.write({f"new/{name}": units.read(f"dev/{name}") for name in ("main.tf", "terragrunt.hcl")})
    (tmp_path / "tofu").touch(mode=0o755)
    path = f"{tmp_path}:{project.lockwarden.environment['PATH']}"
    for unit, binary, has_note in (("new", "", True), ("new", "terraform", False), ("dev", "", False)):
        result = project.lockwarden.run(
            "fix", unit, "--dry-run", folder=project.directory, expected=0, PATH=path, TG_TF_PATH=binary
        )
        assert ("TG_TF_PATH" in result.err) is has_note


def test_hints_for_a_skipped_pin_say_how_to_regenerate_it(units: PinnedRoots) -> None:
    recipe = 'if_exists = "overwrite_terragrunt"'
    units.merge({"root.hcl": PARENT.replace("overwrite", "skip")})
    assert recipe in units.run("upgrade", "widget").out
    assert recipe in units.run("upgrade", "widget=2.0.0", EDIT, expected=1).out

    child = {
        "dev/child.tf": 'module "child" {\n  source = "./child"\n}\n',
        "dev/child/main.tf": require_widget("2.0.0"),
    }
    units.project.write(child)
    assert recipe in units.run("check", "dev", expected=1).out
