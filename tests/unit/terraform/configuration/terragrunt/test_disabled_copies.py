"""A unit of which a Terragrunt stack disables one copy."""

from pathlib import Path

import pytest
from builders.configurations.blocks import declare, unit
from builders.configurations.on_disk import summarize, write_files
from builders.configurations.stacks import NESTED, SOURCE, STACK, inspect, place

from lockwarden.core.values import Client
from lockwarden.core.workspace.layout.roots import RepositoryModel

UNIT, OTHER_STACK = "catalog/unit/terragrunt.hcl", "dev/terragrunt.stack.hcl"
ONLY_NEW, BOTH = ["acme/cloud 2"], ["acme/cloud 1", "acme/cloud 2"]


def place_module(module: str, enabled: str, source: str = SOURCE) -> str:
    return place(source, f'values = {{ module = "{module}" }}\nenabled = {enabled}\n')


FILES = {
    UNIT: unit('"${get_repo_root()}/modules/${values.module}"'),
    "modules/old/main.tf": declare("1"),
    "modules/new/main.tf": declare("2"),
    STACK: place_module("new", "true"),
    OTHER_STACK: place_module("old", "false"),
}


@pytest.fixture(autouse=True)
def repository(tmp_path: Path) -> None:
    """`get_repo_root` needs one."""
    (tmp_path / ".git").mkdir()


@pytest.mark.parametrize(
    ("enabled", "expected"),
    [
        ("false", ONLY_NEW),
        ('local.env == "prod"', ONLY_NEW),
        ('local.env == "dev"', BOTH),
        ('get_env("OLD", "false")', BOTH),
        ('get_env("OLD", "") == "yes" ? true : false', BOTH),
        ("try(values.old, false)", BOTH),
        ("values.old", BOTH),
        ("feature.old.value", BOTH),
        ('each.key == "prod"', BOTH),
        ("null", BOTH),
    ],
)
def test_copy_is_left_out_only_if_known_to_be_disabled(tmp_path: Path, enabled: str, expected: list[str]) -> None:
    definitions = 'locals {\nenv = "dev"\n}\nfeature "old" {\ndefault = false\n}\n'
    root = inspect(tmp_path, FILES | {OTHER_STACK: definitions + place_module("old", enabled)}, "catalog/unit")
    assert (summarize(root), root.is_complete) == (expected, True)


@pytest.mark.parametrize(
    ("outer", "inner", "expected"),
    [
        ("false", "true", ONLY_NEW),
        ("true", "false", ONLY_NEW),
        ("true", 'basename(get_terragrunt_dir()) == "prod"', BOTH),
        ("true", 'get_terragrunt_dir() == "${get_repo_root()}/dev/.terragrunt-stack/prod"', BOTH),
        ("true", 'dirname("${get_repo_root()}/dev/.terragrunt-stack/prod/a") == get_terragrunt_dir()', BOTH),
    ],
)
def test_copy_in_an_expanded_stack(tmp_path: Path, outer: str, inner: str, expected: list[str]) -> None:
    stack = place("../catalog/stack", f'enabled = {outer}\nexpansion {{\nfor_each = toset(["prod"])\n}}\n', "stack")
    stacks = {
        OTHER_STACK: stack.replace('path = "a"', "path = each.key"),
        NESTED: place_module("old", inner, "${get_repo_root()}/catalog/unit"),
    }
    root = inspect(tmp_path, FILES | stacks, "catalog/unit")
    assert (summarize(root), root.is_complete) == (expected, True)


def test_unit_stays_partly_read_if_no_copy_runs(tmp_path: Path) -> None:
    root = inspect(tmp_path, FILES | {STACK: place_module("new", "false")}, "catalog/unit")
    assert (summarize(root), root.is_complete) == ([], False)
    assert len(root.requirements) == 2


def test_enabled_in_a_terraform_block_leaves_no_copy_out(tmp_path: Path) -> None:
    text = 'terraform {\nsource = "${get_repo_root()}/modules/${values.module}"\nenabled = values.module == "new"\n}\n'
    root = inspect(tmp_path, FILES | {UNIT: text, OTHER_STACK: place_module("old", "true")}, "catalog/unit")
    assert (len(root.requirements), root.is_complete) == (2, False)


def test_module_of_a_disabled_copy_does_not_become_a_root(tmp_path: Path) -> None:
    write_files(tmp_path, FILES | {"modules/old/backend.tf": 'terraform {\nbackend "s3" {}\n}\n'})
    model = RepositoryModel({}, Client.TERRAFORM)
    model.list_directories(tmp_path)
    assert model.find_caller(tmp_path / "modules/old") == tmp_path / "catalog/unit"
    assert model.inspect(tmp_path / "catalog/unit").source == tmp_path / "modules/new"


def test_disabled_copy_adds_its_stack_as_an_input_but_no_unknown_path(tmp_path: Path) -> None:
    root = inspect(tmp_path, FILES | {OTHER_STACK: place_module('${get_env("NAME")}', "false")}, "catalog/unit")
    assert str(tmp_path / OTHER_STACK) in root.inputs.opened
    assert (root.inputs.unknown, root.is_complete) == (frozenset(), True)


def test_disabled_copy_does_not_choose_the_client(tmp_path: Path) -> None:
    binary = 'terraform_binary = values.module == "new" ? "tofu" : "terraform"\n'
    assert inspect(tmp_path, FILES | {UNIT: FILES[UNIT] + binary}, "catalog/unit").client is Client.OPENTOFU

    both_run = {OTHER_STACK: place_module("old", "true")}
    assert inspect(tmp_path, both_run, "catalog/unit").client is None
