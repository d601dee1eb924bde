"""`upgrade --edit-constraints` for a pin in the heredoc of a Terragrunt `generate` block."""

import textwrap

import pytest
from end_to_end.fix_project import Project, list_codes, require_widget
from end_to_end.pinned_roots import EDIT, PinnedRoots, list_obstacles
from servers.terraform import Workspace, require_terraform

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


@pytest.mark.integration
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
