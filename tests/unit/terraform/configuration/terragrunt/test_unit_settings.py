"""What stacks, values, flags and arguments change in a Terragrunt unit."""

from pathlib import Path

import pytest
from builders.configurations.blocks import INCLUDE, call, cloud, generate, local, unit, variable
from builders.configurations.on_disk import MAIN, UNIT, read, write_files
from builders.configurations.stacks import (
    GENERATE,
    NESTED,
    SOURCE,
    STACK,
    VALUES,
    autoinclude,
    declare_value,
    inspect,
    place,
    read_constraints,
)

from lockwarden.core.terraform.configuration.terragrunt_model.placements import BlockName, Placement
from lockwarden.core.values import Client
from lockwarden.core.workspace.files.configuration_files import read_requirements_from_disk
from lockwarden.core.workspace.layout.roots import RepositoryModel

CATALOG = {
    "catalog/unit/terragrunt.hcl": GENERATE % "${values.v}",
    "catalog/unit/terragrunt.values.hcl": 'v = "1.0.0"\n',
}
FEATURE = 'feature "f" {\n  default = "EDITED"\n}\nfeature "other" {\n  default = "UNRELATED"\n}\n'
VARIABLES = 'v = "EDITED"\nother = "UNRELATED"\n'
COMPUTED_CALL = variable('default = "a"') + call("./${var.v}")


def variables(inputs: str, kind: str = "env") -> str:
    return f'variables {{\n  kind = "{kind}"\n  inputs = {inputs}\n}}\n'


def extra_arguments(settings: str, commands: str = '["init"]') -> str:
    return f'terraform {{\nextra_arguments "a" {{\ncommands = {commands}\n{settings}\n}}\n}}\n'


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ({}, "1.0.0"),
        ({STACK: place(SOURCE)}, "1.0.0"),
        ({STACK: place(SOURCE, VALUES)}, "2.0.0"),
        ({STACK: place(SOURCE, "values = { other = 1 }\n")}, None),
        ({STACK: place(SOURCE, "values = values\n"), "live/terragrunt.values.hcl": 'v = "2.0.0"\n'}, "2.0.0"),
        ({STACK: local('"2.0.0"') + place(SOURCE, autoinclude(GENERATE % "${local.v}"))}, "2.0.0"),
        ({STACK: place(SOURCE, autoinclude("inputs = { id = dependency.a.outputs.id }\n"))}, "1.0.0"),
        ({STACK: INCLUDE, "root.hcl": place(SOURCE, VALUES)}, "2.0.0"),
        ({STACK: place(SOURCE), "live/terragrunt.autoinclude.stack.hcl": place(SOURCE, VALUES)}, "2.0.0"),
        (
            {
                STACK: place("../catalog/stack", autoinclude(place("../unit", VALUES)), "stack"),
                NESTED: place("../unit"),
            },
            "2.0.0",
        ),
    ],
)
def test_constraint_follows_the_stack(tmp_path: Path, files: dict[str, str], expected: str | None) -> None:
    assert read_constraints(tmp_path, CATALOG | files) == {expected}


def test_computed_include_of_a_stack_is_an_unknown_input(tmp_path: Path) -> None:
    stack = inspect(tmp_path, {STACK: 'include "a" {\n  path = "../units/${f()}.hcl"\n}\n'}, "live")
    (unknown,) = stack.inputs.unknown
    assert [unknown.pattern.matches(f"{tmp_path}/{name}/a.hcl") for name in ("units", "other")] == [True, False]


def test_stack_with_a_missing_include_keeps_its_own_units(tmp_path: Path) -> None:
    stack = inspect(tmp_path, CATALOG | {STACK: INCLUDE + place(SOURCE)}, "live")
    assert (len(stack.gaps), len(stack.stack_units)) == (1, 1)


@pytest.mark.parametrize(
    ("stack", "directory", "expected"),
    [
        (place(SOURCE, VALUES), "live/.terragrunt-stack/a", {"2.0.0"}),
        (place(SOURCE, VALUES + "no_dot_terragrunt_stack = true\n"), "live/a", {"2.0.0"}),
        (place("../catalog/stack", kind="stack"), "live/.terragrunt-stack/a/.terragrunt-stack/a", {"1.0.0"}),
        (place(SOURCE), "live/.terragrunt-stack/other", set()),
        (place(SOURCE).replace('path = "a"', 'path = get_env("A")'), "live/.terragrunt-stack/a", set()),
    ],
)
def test_generated_directory_is_read_from_its_unit(
    tmp_path: Path, stack: str, directory: str, expected: set[str]
) -> None:
    files = {STACK: stack, NESTED: place("../unit"), f"{directory}/.terraform.lock.hcl": ""}
    assert read_constraints(tmp_path, CATALOG | files, directory) == expected


@pytest.mark.parametrize("stack", ["", "unit {", place("../missing")])
def test_generated_directory_is_empty_in_a_revision_without_its_unit(tmp_path: Path, stack: str) -> None:
    write_files(tmp_path, CATALOG | {STACK: stack})
    placement = Placement(tmp_path / "live", (BlockName("unit", "a"),), is_generated_root=True)
    directory = tmp_path / "live/.terragrunt-stack/a"
    root = read_requirements_from_disk(directory, within=tmp_path, client=Client.TERRAFORM, placement=placement)
    assert not root.has_configuration


@pytest.mark.parametrize(
    "files",
    [
        {UNIT: FEATURE + unit('"../${feature.f.value}"')},
        {UNIT: INCLUDE + unit('feature.f.value == "a" ? "../a" : "../b"'), "root.hcl": FEATURE},
        {UNIT: unit("feature.f.value"), STACK: place("./app", autoinclude(FEATURE))},
        {UNIT: unit('try(values.v, "a")'), "live/app/terragrunt.values.hcl": VARIABLES},
        {UNIT: unit('lookup(values, "v")'), STACK: place("./app", 'values = { v = "EDITED" }\n')},
        {
            MAIN: COMPUTED_CALL,
            UNIT: INCLUDE + f"inputs = {{\n{VARIABLES}}}\n",
            "root.hcl": 'inputs = { a = "UNRELATED" }',
        },
        {MAIN: COMPUTED_CALL, UNIT: INCLUDE, "root.hcl": 'inputs = f({ v = "EDITED" })\n'},
        {MAIN: COMPUTED_CALL, UNIT: variables('{ a = "UNRELATED" }') + variables('{ v = "EDITED" }')},
        {MAIN: COMPUTED_CALL, UNIT: INCLUDE, "root.hcl": variables('{ v = f("EDITED"), a = "UNRELATED" }')},
        {MAIN: COMPUTED_CALL, UNIT: variables("{ v = 1 }", "EDITED") + variables("{ a = 1 }", "UNRELATED")},
        {MAIN: COMPUTED_CALL, UNIT: "", STACK: place("./app", autoinclude(variables('{ v = "EDITED" }')))},
        {
            UNIT: unit('read_terragrunt_config("../env.hcl").variables[0].inputs.v'),
            "live/env.hcl": variables('{ v = "EDITED" }'),
        },
        {UNIT: declare_value('default = "EDITED"') + unit("values.v"), "live/app/terragrunt.values.hcl": "v = null"},
        {UNIT: declare_value('type = object({ a = optional(string, "EDITED") })\ndefault = {}') + unit("values.v.a")},
        {MAIN: COMPUTED_CALL, UNIT: "", "live/app/terraform.tfvars": VARIABLES, "live/app/encrypted.tfvars": "{"},
        {"module/main.tf": COMPUTED_CALL, UNIT: unit('"../../module"'), "module/a.auto.tfvars": VARIABLES},
        {MAIN: COMPUTED_CALL, UNIT: generate('v = "EDITED"\n', "a.auto.tfvars")},
        {UNIT: generate(COMPUTED_CALL.replace("$", "$$")) + 'inputs = { v = "EDITED" }\n'},
        {MAIN: COMPUTED_CALL, UNIT: extra_arguments('arguments = ["-var", "v=EDITED"]')},
        {
            MAIN: COMPUTED_CALL,
            UNIT: extra_arguments('arguments = ["-var-file=../a.tfvars"]'),
            "live/a.tfvars": VARIABLES,
        },
        {MAIN: cloud("version = var.v") + variable('default = "1"'), "live/app/terraform.tfvars": VARIABLES},
        {MAIN: cloud("version = f(local.v)") + f"locals {{\n{VARIABLES}}}\n"},
        {
            MAIN: COMPUTED_CALL,
            UNIT: extra_arguments("required_var_files = local.v") + local('["../a.tfvars"]'),
            "live/a.tfvars": VARIABLES,
        },
        {
            UNIT: unit("try(values.v)"),
            STACK: local('"EDITED"') + place("./app", "values = { v = local.v }\n").replace('= "a"', "= local.v"),
        },
        {MAIN: COMPUTED_CALL + cloud("version = var.v"), "live/app/terraform.tfvars": VARIABLES},
        {MAIN: cloud('channel = "EDITED"')},
        {
            UNIT: 'include "a" {\n  path = "parent.hcl"\n}\n',
            "live/app/parent.hcl": unit("f(path.include)"),
            STACK: place("./app").replace('path = "a"', 'path = f("EDITED")'),
        },
        {MAIN: "", UNIT: "terraform {\n  overlay = local.v\n}\n" + f"locals {{\n{VARIABLES}}}\n"},
        {MAIN: "", UNIT: "", STACK: place("./app", 'patch {\n  inner {\n    a = "EDITED"\n  }\n}\n')},
        {
            MAIN: "",
            UNIT: "",
            STACK: place("../catalog/stack", 'new = "EDITED"\n', "stack"),
            NESTED: place("../../live/app"),
        },
    ],
)
def test_only_an_edit_to_an_unread_value_is_noticed(tmp_path: Path, files: dict[str, str]) -> None:
    def identify(word: str) -> set[str]:
        root = inspect(tmp_path, {name: text.replace(word, "x") for name, text in files.items()}, "live/app")
        assert not root.is_complete
        return {unread.origin for unread in (*root.unread_calls, *root.unread_parts)}

    before = identify("NOTHING")
    assert identify("UNRELATED") == before
    assert identify("EDITED") - before


@pytest.mark.parametrize(
    "files",
    [
        {UNIT: unit('"https://example.test/${values.v}.zip"'), "live/app/terragrunt.values.hcl": 'v = "secret"'},
        {MAIN: COMPUTED_CALL, "live/app/terraform.tfvars": 'v = "secret"'},
    ],
)
def test_ignored_values_are_not_used(tmp_path: Path, files: dict[str, str]) -> None:
    write_files(tmp_path, files)
    root = read_requirements_from_disk(
        tmp_path / "live/app",
        within=tmp_path,
        client=Client.TERRAFORM,
        is_ignored=lambda path: path.name.endswith((".values.hcl", ".tfvars")),
    )
    (unread,) = root.unread_calls
    assert (unread.call.source, "secret" in unread.origin) == ("", False)


@pytest.mark.parametrize(
    ("parent", "upgrades"),
    [
        (extra_arguments('arguments = ["-input=false", "-upgrade"]'), True),
        (extra_arguments('arguments = ["--upgrade=true"]', "get_terraform_commands_that_need_input()"), True),
        (extra_arguments('arguments = ["-upgrade"]', "commands.accept_input"), True),
        (extra_arguments('arguments = ["-upgrade"]', "commands.accept_vars"), False),
        (extra_arguments("arguments = concat(local.v, [])") + local('["-upgrade"]'), True),
        (extra_arguments('arguments = ["-upgrade"]', "local.v") + local('["plan", "init"]'), True),
        (extra_arguments('env_vars = { TF_CLI_ARGS_init = "-no-color -upgrade" }'), True),
        (extra_arguments('env_vars = { HELM_ARGS = "-upgrade" }'), False),
        (extra_arguments('arguments = ["-upgrade=false", "-backend-config=db-upgrade"]'), False),
        (extra_arguments('arguments = [\n# "-upgrade",\n]'), False),
        (extra_arguments('arguments = ["-upgrade"]', '["get"]'), False),
    ],
)
def test_upgrade_argument_is_found(tmp_path: Path, parent: str, *, upgrades: bool) -> None:
    root = read(tmp_path, {UNIT: INCLUDE, MAIN: "", "root.hcl": parent})
    assert [(item.path, item.line) for item in root.upgrade_arguments] == [(str(tmp_path / "root.hcl"), 4)] * upgrades
    assert root.is_complete
    assert not read(tmp_path, {UNIT: INCLUDE + extra_arguments("arguments = []")}).upgrade_arguments


def test_outdated_generated_files_are_not_read(tmp_path: Path) -> None:
    generated = "live/.terragrunt-stack/a"
    write_files(tmp_path, CATALOG | {STACK: place(SOURCE, VALUES), f"{generated}/terragrunt.hcl": GENERATE % "1.0.0"})
    model = RepositoryModel({}, Client.TERRAFORM)
    model.list_directories(tmp_path / generated)
    model.list_directories(tmp_path)
    assert [item.constraints for item in model.inspect(tmp_path / generated).requirements] == [{"2.0.0"}]
