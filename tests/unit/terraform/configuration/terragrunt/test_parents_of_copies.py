"""`find_in_parent_folders` in a unit that a Terragrunt stack copies to a computed `path`."""

from pathlib import Path

import pytest
from builders.configurations.stacks import GENERATE, NESTED, SOURCE, STACK, inspect, place, read_constraints

VISIBLE = "no_dot_terragrunt_stack = true\n"
EXPANSION = 'expansion {\nfor_each = toset(split(",", "dev"))\n}\n'
"""Lockwarden cannot evaluate these elements."""
UNIT = "catalog/unit/terragrunt.hcl"
KNOWN, UNKNOWN = {"1.0.0"}, {None}


def render_environment(version: str) -> str:
    return f'locals {{\nv = "{version}"\n}}\n'


def render_unit(search: str = 'find_in_parent_folders("env.hcl")') -> str:
    return f"locals {{\nenv = read_terragrunt_config({search}).locals\n}}\n" + GENERATE % "${local.env.v}"


def place_at(path: str, extra: str = VISIBLE + EXPANSION, source: str = SOURCE, kind: str = "unit") -> str:
    return place(source, extra, kind).replace('path = "a"', f'path = "{path}"')


FILES = {UNIT: render_unit(), "catalog/unit/main.tf": "", "live/env.hcl": render_environment("1.0.0")}
OTHER = render_environment("2.0.0")


@pytest.fixture(autouse=True)
def repository(tmp_path: Path) -> None:
    """`get_repo_root` needs one."""
    (tmp_path / ".git").mkdir()


@pytest.mark.parametrize(
    ("path", "directory", "expected"),
    [
        ("${each.key}/app", "dev", UNKNOWN),
        ("${each.key}/app", "sibling", UNKNOWN),
        ("${each.key}/eu/app", "dev", UNKNOWN),
        ("${each.key}/eu/app", "dev/eu", UNKNOWN),
        ("${each.key}/${each.value}/app", "dev/eu", UNKNOWN),
        ("env[1]-${each.key}/app", "env[1]-dev", UNKNOWN),
        ("../other/${each.key}/../../live/${each.key}/app", "dev", UNKNOWN),
        ('${get_env("NAME")}/app', "dev", UNKNOWN),
        ("env-${each.key}/app", "sibling", KNOWN),
        ("${each.key}-env/app", "sibling", KNOWN),
        ("${each.key}/eu/app", "dev/us", KNOWN),
        ("${each.key}/app", "dev/db", KNOWN),
        ("absent/${each.key}/app", "dev", KNOWN),
        # The search starts above the copy's own directory.
        ("${each.key}", "dev", KNOWN),
        ("${each.key}/app", "dev/app", KNOWN),
    ],
)
def test_file_is_unknown_if_a_fitting_parent_has_one(tmp_path: Path, path: str, directory: str, expected: set) -> None:
    files = FILES | {STACK: place_at(path), f"live/{directory}/env.hcl": OTHER}
    assert read_constraints(tmp_path, files) == expected


def test_fallback_does_not_hide_a_fitting_file(tmp_path: Path) -> None:
    unit = render_unit('find_in_parent_folders("env.hcl", "${get_repo_root()}/live/env.hcl")')
    files = FILES | {UNIT: unit, STACK: place_at("${each.key}/app"), "live/dev/env.hcl": OTHER}
    assert read_constraints(tmp_path, files) == UNKNOWN


@pytest.mark.parametrize("directory", ["dev", ".terragrunt-stack/dev"])
def test_copy_in_the_generated_directory_has_no_fitting_parent(tmp_path: Path, directory: str) -> None:
    files = FILES | {STACK: place_at("${each.key}/app", EXPANSION), f"live/{directory}/env.hcl": OTHER}
    assert read_constraints(tmp_path, files) == KNOWN


@pytest.mark.parametrize(
    ("outer", "inner", "file", "expected"),
    [
        ("${each.key}", "app", "live/dev/env.hcl", UNKNOWN),
        ("${each.key}", "app", "catalog/stack/env.hcl", {"2.0.0"}),
        ("${each.key}", "app", "live/dev/other.hcl", KNOWN),
        ("eu", "${each.key}/app", "live/eu/env.hcl", UNKNOWN),
        ("eu", "app", "live/eu/env.hcl", UNKNOWN),
        ("eu", "app", "live/us/env.hcl", KNOWN),
        ("eu", "${each.key}/app", "live/eu/dev/env.hcl", UNKNOWN),
        ("eu", "${each.key}/app", "catalog/stack/dev/env.hcl", UNKNOWN),
        ("eu", "${each.key}/app", "live/us/dev/env.hcl", KNOWN),
    ],
)
def test_nested_stack_has_its_own_files_and_those_of_its_directory(
    tmp_path: Path, outer: str, inner: str, file: str, expected: set
) -> None:
    stacks = {
        STACK: place_at(outer, source="../catalog/stack", kind="stack"),
        NESTED: place_at(inner, source="${get_repo_root()}/catalog/unit"),
    }
    assert read_constraints(tmp_path, FILES | stacks | {file: OTHER}) == expected


def test_absent_file_of_a_fitting_directory_is_an_input(tmp_path: Path) -> None:
    files = FILES | {STACK: place_at("${each.key}/app"), "live/dev/README.md": ""}
    opened = inspect(tmp_path, files, "catalog/unit").inputs.opened
    assert str(tmp_path / "live/dev/env.hcl") in opened
    assert str(tmp_path / STACK / "env.hcl") not in opened


def test_unknown_file_changes_with_the_elements(tmp_path: Path) -> None:
    def list_origins(name: str) -> list[str]:
        files = FILES | {STACK: place_at("${each.key}/app").replace("dev", name), "live/dev/env.hcl": OTHER}
        return [part.origin for part in inspect(tmp_path, files, "catalog/unit").unread_parts]

    assert list_origins("dev") == list_origins("dev") != list_origins("prod")


def test_search_ends_at_the_top_of_the_repository(tmp_path: Path) -> None:
    files = FILES | {STACK: place_at("${each.key}/app"), UNIT: render_unit('find_in_parent_folders("absent.hcl")')}
    opened = inspect(tmp_path, files, "catalog/unit").inputs.opened
    assert str(tmp_path / "absent.hcl") in opened
    assert str(tmp_path.parent / "absent.hcl") not in opened
