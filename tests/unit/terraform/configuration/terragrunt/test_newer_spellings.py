"""Terragrunt 1.3's `values` block, `path` and `commands` variables, and units that run in place."""

from pathlib import Path

import pytest
from builders.configurations.blocks import INCLUDE, unit
from builders.configurations.on_disk import MAIN, UNIT, read, write_files
from builders.configurations.stacks import (
    GENERATE,
    NESTED,
    PROVIDERS,
    SOURCE,
    STACK,
    VALUES,
    declare_value,
    inspect,
    place,
    read_constraints,
)

from lockwarden.core.values import Client
from lockwarden.core.workspace.files.configuration_files import read_requirements_from_disk

DEFAULT = declare_value('default = "1.0.0"')
CATALOG_UNIT = "catalog/unit/terragrunt.hcl"
USES_VALUE = GENERATE % "${values.v}"


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ({}, "1.0.0"),
        ({"catalog/unit/terragrunt.values.hcl": 'v = "2.0.0"\n'}, "2.0.0"),
        ({"catalog/unit/terragrunt.values.hcl": 'other = "2.0.0"\n'}, "1.0.0"),
        ({STACK: place(SOURCE)}, "1.0.0"),
        ({STACK: place(SOURCE, VALUES)}, "2.0.0"),
        ({STACK: place(SOURCE, "values = {}\n")}, "1.0.0"),
        ({STACK: place(SOURCE, 'values = { v = get_env("V") }\n')}, None),
        ({STACK: place(SOURCE, "values = f()\n")}, None),
        ({STACK: place(SOURCE, "values = values\n")}, None),
        ({STACK: declare_value('default = "3.0.0"') + place(SOURCE, "values = values\n")}, "3.0.0"),
        (
            {
                STACK: place("../catalog/stack", VALUES, "stack"),
                NESTED: DEFAULT + place("../unit", "values = values\n"),
            },
            "2.0.0",
        ),
        ({CATALOG_UNIT: DEFAULT + INCLUDE, "root.hcl": USES_VALUE}, "1.0.0"),
        ({CATALOG_UNIT: DEFAULT, "catalog/unit/terragrunt.autoinclude.hcl": USES_VALUE}, "1.0.0"),
        ({CATALOG_UNIT: declare_value("type = string") + USES_VALUE}, None),
    ],
)
def test_default_applies_only_to_a_value_that_is_not_set(tmp_path: Path, files, expected: str | None) -> None:
    assert read_constraints(tmp_path, {CATALOG_UNIT: DEFAULT + USES_VALUE} | files) == {expected}


def test_default_does_not_replace_an_ignored_values_file(tmp_path: Path) -> None:
    write_files(tmp_path, {UNIT: DEFAULT + USES_VALUE, "live/app/terragrunt.values.hcl": 'v = "2.0.0"\n'})
    root = read_requirements_from_disk(
        tmp_path / "live/app",
        within=tmp_path,
        client=Client.TERRAFORM,
        is_ignored=lambda path: path.name.endswith(".values.hcl"),
    )
    assert [item.has_unknown_constraint for item in root.requirements] == [True]


@pytest.mark.parametrize(
    "files",
    [
        {UNIT: unit('"${path.unit}/../../module"')},
        {UNIT: unit('to_slash("${path["unit"]}/../../module")')},
        {UNIT: INCLUDE, "root.hcl": unit('"${path.unit}/../../module"')},
        {UNIT: INCLUDE, "root.hcl": unit('"${dirname(path.include)}/module"')},
        {
            UNIT: unit('read_terragrunt_config("../../env.hcl").locals.v'),
            "env.hcl": 'locals {\n  v = "${dirname(path.read)}/module"\n}\n',
        },
        {
            UNIT: unit('read_terragrunt_config("../../env.hcl").locals.v'),
            "env.hcl": 'locals {\n  v = "${path.unit}/../../module"\n}\n',
        },
        {UNIT: unit("values.v"), STACK: place("./app", 'values = { v = "${path.stack}/../module" }\n')},
        {
            UNIT: unit("values.v"),
            STACK: INCLUDE,
            "root.hcl": place("./app", 'values = { v = "${dirname(path.include)}/module" }\n'),
        },
    ],
)
def test_path_variable_leads_to_the_module(tmp_path: Path, files: dict[str, str]) -> None:
    assert read_constraints(tmp_path, files | {"module/main.tf": PROVIDERS % "1.0.0"}, "live/app") == {"1.0.0"}


def test_download_path_is_unknown(tmp_path: Path) -> None:
    files = {UNIT: unit("dirname(path.download)"), MAIN: PROVIDERS % "1.0.0"}
    assert not inspect(tmp_path, files, "live/app").is_complete


@pytest.mark.parametrize(("commands", "runs_early"), [("commands.accept_input", True), ("commands.accept_vars", False)])
def test_hook_runs_before_init_only_for_the_input_commands(tmp_path: Path, commands: str, *, runs_early: bool) -> None:
    hook = f'terraform {{\n  before_hook "a" {{\n    commands = {commands}\n    execute = ["make"]\n  }}\n}}\n'
    assert read(tmp_path, {UNIT: hook, MAIN: PROVIDERS % "1.0.0"}).is_complete is not runs_early


@pytest.mark.parametrize(("in_place", "is_complete"), [("true", True), ("false", False), ('get_env("A")', False)])
def test_unit_that_runs_in_place_excludes_no_file(tmp_path: Path, in_place: str, *, is_complete: bool) -> None:
    settings = f'terraform {{\n  exclude_from_copy = ["main.tf"]\n  no_dot_terragrunt_cache = {in_place}\n}}\n'
    root = read(tmp_path, {UNIT: settings, MAIN: PROVIDERS % "1.0.0"})
    assert root.is_complete is is_complete
    assert [item.constraints for item in root.requirements] == [{"1.0.0"}]
