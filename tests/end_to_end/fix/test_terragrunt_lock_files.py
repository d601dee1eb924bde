"""Lock files that a Terragrunt stack generates, and those that `init -upgrade` ignores."""

import shutil

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.fix_project import Project, list_codes, require_widget

CHANGE = ("-r", "--affected-only", "--base", "HEAD")
GENERATED = "live/.terragrunt-stack/app"
STACK = 'unit "app" {\n  source = "../units/app"\n  path = "app"\n}\n'


def test_generated_lock_file_follows_its_unit(project: Project) -> None:
    project.publish("old", "new")
    project.write(
        {
            "live/terragrunt.stack.hcl": STACK,
            "units/app/terragrunt.hcl": "",
            "units/app/main.tf": require_widget("1.0.0"),
            f"{GENERATED}/{LOCK_FILE}": project.render("old", constraints="1.0.0"),
        }
    )
    project.commit()
    project.write({"units/app/main.tf": require_widget("1.1.0")})
    assert list_codes(project.check(*CHANGE, expected=1).out) == ["version-not-allowed"]

    project.run("fix", "-r")
    assert project.read_lock(GENERATED) == project.render("new", constraints="1.1.0")
    assert not (project.directory / "units/app" / LOCK_FILE).exists()

    # A second copy needs a lock file too, and one that Git ignores does not count.
    project.write({"other/terragrunt.stack.hcl": STACK})
    assert list_codes(project.check(*CHANGE).out) == ["lock-file-missing"]
    project.run("fix", "-r")
    assert not (project.directory / "units/app" / LOCK_FILE).exists()
    project.write({"other/.gitignore": ".terragrunt-stack\n", f"other/.terragrunt-stack/app/{LOCK_FILE}": ""})
    assert list_codes(project.check(*CHANGE).out) == ["lock-file-missing"]


def test_upgrade_argument_is_reported_once(project: Project) -> None:
    project.publish("old")
    for name in ("a", "b"):
        project.write(
            {
                "live/root.hcl": "",
                f"live/{name}/terragrunt.hcl": 'include {\n  path = "../root.hcl"\n}\n',
                f"live/{name}/main.tf": require_widget(),
                f"live/{name}/{LOCK_FILE}": project.render("old"),
            }
        )
    project.commit()
    arguments = 'extra_arguments "a" {\ncommands = ["init"]\narguments = ["-upgrade"]\n}\n'
    project.write({"live/root.hcl": f"terraform {{\n{arguments}}}\n"})
    output = project.check(*CHANGE).out
    assert list_codes(output) == ["lock-file-bypassed"]
    assert "live/root.hcl:4" in output


@pytest.mark.parametrize(("copy", "setting"), [(GENERATED, ""), ("live/app", "no_dot_terragrunt_stack = true\n")])
def test_deleted_lock_file_of_a_generated_unit(project: Project, copy: str, setting: str) -> None:
    project.publish("old")
    stack = {"live/terragrunt.stack.hcl": STACK.replace("}", setting + "}")}
    unit = {"units/app/terragrunt.hcl": "", "units/app/main.tf": require_widget()}
    project.write(stack | unit | {f"{copy}/{LOCK_FILE}": project.render("old")})
    project.commit()
    shutil.rmtree(project.directory / copy)
    assert "entry-removed" in list_codes(project.check(*CHANGE, expected=1).out)

    # The lock file may be removed together with the copy, or move to the unit.
    project.write({"live/terragrunt.stack.hcl": ""})
    project.check(*CHANGE)
    project.write(stack | {f"units/app/{LOCK_FILE}": project.render("old")})
    project.check(*CHANGE)
