"""What the reader records about a configuration that `init` rejects."""

from pathlib import Path

import pytest
from builders.configurations.blocks import required, uses
from builders.configurations.on_disk import MAIN, UNIT, read

CONFLICT = "<<<<<<< HEAD\na = 1\n=======\na = 2\n>>>>>>> main\n"
GOOGLE = 'google = { source = "hashicorp/google" }\n'


@pytest.mark.parametrize(
    ("declaration", "key", "is_mismatch"),
    [
        (GOOGLE, "google", False),
        (GOOGLE, "google.west", True),
        (GOOGLE.replace("hashicorp", "acme"), "google", True),
        ("", "google", True),
    ],
)
def test_provider_may_stand_in_for_a_declared_one(tmp_path: Path, declaration: str, key: str, is_mismatch: bool):
    call = f'module "part" {{\nsource = "./part"\nproviders = {{ {key} = google-beta }}\n}}\n'
    caller = required(declaration) + 'provider "google" {}\nprovider "google-beta" {}\n' + call
    root = read(tmp_path, {MAIN: caller, "live/app/part/main.tf": uses("google")})
    assert bool(root.mismatched_providers) is is_mismatch


@pytest.mark.parametrize(("text", "line"), [(CONFLICT, 1), (f"inputs = {{\n{CONFLICT}}}\n", 2)])
@pytest.mark.parametrize("name", [UNIT, "live/app/parent.hcl"])
def test_conflict_in_a_terragrunt_file(tmp_path: Path, name: str, text: str, line: int):
    root = read(tmp_path, {MAIN: "", UNIT: 'include {\npath = "parent.hcl"\n}\n', name: text})
    assert [(Path(conflict.path).name, conflict.line) for conflict in root.conflicts] == [(Path(name).name, line)]
