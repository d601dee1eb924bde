"""Units of a Terragrunt stack that cannot be read in full."""

from pathlib import Path

import pytest
from unit.tfconfig.test_evaluation import unit
from unit.tfconfig.test_root_requirements import declare, summarize
from unit.tfconfig.test_stacks_and_data import place
from unit.tfconfig.test_unit_settings import SOURCE, STACK, autoinclude, inspect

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
