"""An edit to the value of a constraint that Lockwarden cannot evaluate."""

import json

import pytest
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.fix_project import Project, list_codes, require_widget

pytestmark = pytest.mark.for_coverage

CHANGE = ("-r", "--affected-only", "--base", "HEAD")


def test_edit_is_reported_but_does_not_block_a_named_version(project: Project) -> None:
    project.publish("old", "new")
    project.require("${var.widget}", 'variable "widget" {\n  const = true\n}\n')
    project.lock_file.write_text(project.render("old"))
    project.write({"terraform.tfvars": 'widget = "1.0.0"\n'})
    project.commit()
    project.write({"terraform.tfvars": 'widget = "1.0.0"\nregion = "west"\n'})
    assert list_codes(project.check(*CHANGE).out) == []

    project.write({"terraform.tfvars": 'widget = "1.1.0"\n'})
    assert list_codes(project.check(*CHANGE).out) == ["module-change-unchecked"]
    assert list_codes(project.check(*CHANGE, "--fetch-modules").out) == ["module-change-unchecked"]
    project.run("upgrade", "widget=1.1.0")
    assert project.lock_file.read_text() == project.render("new")


@pytest.mark.parametrize(
    ("inputs", "is_isolated"),
    [
        ('{\n  m = get_env("M", "EDITED")\n  size = "UNRELATED"\n}', True),
        ('{ m = { a = "EDITED", b = 1 }, size = "UNRELATED" }', True),
        ('merge(read_terragrunt_config("../env/a.hcl").locals, { a = 1 })', True),
        ('read_terragrunt_config("../env/${get_env("E")}.hcl").locals', False),
        ('{ m = "a", (f()) = "EDITED", size = "UNRELATED" }', False),
    ],
)
def test_edited_input_only_warns(project: Project, inputs: str, *, is_isolated: bool) -> None:
    project.publish("old")
    files = {
        "env/a.hcl": 'locals {\n  m = "EDITED"\n  size = "UNRELATED"\n}\n',
        "app/terragrunt.hcl": f"inputs = {inputs}\n",
        "app/main.tf": 'variable "m" {\n  const = true\n}\nmodule "m" {\n  source = "./${var.m}"\n}\n',
        "app/v1/main.tf": require_widget(),
        f"app/{LOCK_FILE}": project.render("old"),
    }
    project.write(files)
    project.commit()

    def fix_after_editing(word: str, expected: int = 0) -> list[str]:
        project.write({name: text.replace(word, f"{word}x") for name, text in files.items()})
        return list_codes(project.run("fix", "-r", expected=expected).out)

    assert (not fix_after_editing("UNRELATED")) == is_isolated
    assert fix_after_editing("EDITED") == ["module-change-unchecked"]
    assert fix_after_editing("${var.m}", expected=3) == ["module-not-read"]


def test_input_of_a_remote_module_is_compared_with_the_base(project: Project) -> None:
    project.publish("old")
    source, variable = "git::https://example.test/m.git", 'variable "v" {\n  const = true\n}\n'
    installed = {"Modules": [{"Key": "m", "Source": source, "Dir": ".terraform/modules/m"}]}
    project.write(
        {
            ".gitignore": ".terraform/\n",
            ".terraform/modules/modules.json": json.dumps(installed),
            ".terraform/modules/m/main.tf": variable + require_widget("${var.v}"),
            "main.tf": variable + f'module "m" {{\n  source = "{source}"\n  v = var.v\n}}\n',
            "terraform.tfvars": 'v = "1.0.0"\n',
            LOCK_FILE: project.render("old"),
        }
    )
    project.commit()
    project.write({"terraform.tfvars": 'v = "1.0.0"\nsize = 2\n'})
    assert list_codes(project.check(*CHANGE).out) == []
    project.write({"terraform.tfvars": 'v = "1.1.0"\n'})
    assert list_codes(project.check(*CHANGE).out) == ["module-change-unchecked"]


@pytest.mark.parametrize(("locked", "default", "exit_code"), [("new", "1.0.0", 1), ("old", "1.1.0", 0)])
def test_variables_default_only_raises_a_version(project: Project, locked: str, default: str, exit_code: int) -> None:
    variable = f'variable "pin" {{\n  const = true\n  default = "{default}"\n}}\n'
    project.write({"main.tf": variable + require_widget("PIN").replace('"PIN"', "var.pin")})
    project.lock_file.write_text(project.render(locked))
    assert ("TF_VAR_pin" in project.run("fix", expected=exit_code).out) is bool(exit_code)
    assert '"1.1.0"' in project.lock_file.read_text()
