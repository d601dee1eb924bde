"""Units of a Terragrunt stack that cannot be read in full."""

from pathlib import Path

import pytest
from builders.configurations.blocks import CLOUD, INCLUDE, declare, unit
from builders.configurations.on_disk import summarize
from builders.configurations.stacks import NESTED, SOURCE, STACK, autoinclude, inspect, place

COPY = "live/.terragrunt-stack/a"
FILES = {"catalog/unit/terragrunt.hcl": "", f"{COPY}/.terraform.lock.hcl": ""}
PINNED = {"catalog/unit/main.tf": declare("1")}
COMPUTED = {STACK: place(SOURCE, autoinclude(unit('get_env("M")')))}
GENERATED = {f"{COPY}/terragrunt.hcl": "", f"{COPY}/main.tf": declare("2")}


@pytest.mark.parametrize(
    ("files", "expected"),
    [(GENERATED, ["acme/cloud 2"]), ({}, []), (GENERATED | PINNED, ["acme/cloud 1"])],
)
def test_generated_files_fill_in_what_is_computed(tmp_path: Path, files: dict[str, str], expected: list[str]) -> None:
    root = inspect(tmp_path, FILES | COMPUTED | files, COPY)
    assert (summarize(root), root.is_complete, len(root.unread_calls)) == (expected, False, 1)


def test_generated_files_of_a_readable_stack_are_ignored(tmp_path: Path) -> None:
    root = inspect(tmp_path, FILES | GENERATED | {STACK: place(SOURCE), "catalog/unit/main.tf": ""}, COPY)
    assert (summarize(root), root.is_complete) == ([], True)


@pytest.mark.parametrize(
    ("invalid", "files"),
    [
        (STACK, {STACK: place(SOURCE)}),
        ("root.hcl", {STACK: INCLUDE, "root.hcl": place(SOURCE)}),
        (STACK, {STACK: place("../catalog/stack", kind="stack"), NESTED: place("../unit")}),
        (NESTED, {STACK: place("../catalog/stack", kind="stack"), NESTED: place("../unit")}),
    ],
)
def test_syntax_error_stops_only_the_units_of_its_stack(tmp_path: Path, invalid: str, files: dict[str, str]) -> None:
    copy = f"{COPY}/.terragrunt-stack/a"
    others = {"other/unit/terragrunt.hcl": "", "other/unit/main.tf": "", f"{copy}/.terraform.lock.hcl": ""}
    files = FILES | PINNED | others | files | {invalid: files[invalid] + 'unit "b" {\n'}
    for directory in ("catalog/unit", copy):
        root = inspect(tmp_path, files, directory)
        unknown = root.find_unknown_constraint(CLOUD)
        assert (unknown.path, unknown.is_computed) == (str(tmp_path / invalid), False)
        assert (summarize(root), root.is_complete) == ([], False)
    assert inspect(tmp_path, files, "other/unit").is_complete


@pytest.mark.parametrize(
    ("enabled", "expected"),
    [("false", []), ('"false"', []), ('"a" == "b"', []), ("f()", ["acme/cloud 1"]), ("true", ["acme/cloud 1"])],
)
def test_disabled_copy_has_no_certain_requirement(tmp_path: Path, enabled: str, expected: list[str]) -> None:
    root = inspect(tmp_path, FILES | PINNED | {STACK: place(SOURCE, f"enabled = {enabled}\n")}, "catalog/unit")
    assert (summarize(root), root.is_complete) == (expected, bool(expected))


def test_other_setting_that_is_false_disables_no_copy(tmp_path: Path) -> None:
    for setting, is_known in (("no_validation", True), ("newer_setting", False)):
        root = inspect(tmp_path, FILES | PINNED | {STACK: place(SOURCE, f"{setting} = false\n")}, "catalog/unit")
        assert (summarize(root), root.is_complete) == (["acme/cloud 1"], is_known)
