"""The markers of an unresolved merge conflict in a configuration."""

from pathlib import Path

import pytest
from builders.configurations.blocks import cloud, declare, generate, local
from builders.configurations.on_disk import MAIN, UNIT, read, summarize

CONFLICT = "<<<<<<< HEAD\n  value = 1\n=======\n  value = 2\n>>>>>>> main\n"
OUTPUT = f'output "a" {{\n{CONFLICT}}}\n'


def list_conflicts(top: Path, files: dict[str, str]) -> list[tuple[str, int]]:
    return [(Path(conflict.path).name, conflict.line) for conflict in read(top, files).conflicts]


@pytest.mark.parametrize(
    ("text", "line"),
    [
        (CONFLICT, 1),
        ("\ufeff" + CONFLICT, 1),
        (OUTPUT, 2),
        (OUTPUT.replace("\n", "\r\n"), 2),
        (local(f"{{\n{CONFLICT}}}"), 3),
        (local("[\n1,\n=======\n]"), 4),
        (local("[\n||||||| base\n]"), 3),
        ("\n>>>>>>> main\n", 2),
        (f"/*\n{CONFLICT}*/\n{OUTPUT}", 9),
    ],
)
def test_first_marker_is_located(tmp_path: Path, text: str, line: int) -> None:
    assert list_conflicts(tmp_path, {MAIN: text}) == [("main.tf", line)]


@pytest.mark.parametrize(
    "text",
    [
        f"/*\n{CONFLICT}*/\n",
        local(f"<<EOT\n{CONFLICT}EOT"),
        "# =======\n" + local('"<<<<<<< HEAD"'),
        local(f"<<EOT\n{CONFLICT}"),
        local(f"<<EOT\n{CONFLICT}EOT") + local("1 < 2") + "terraform {",
    ],
)
def test_marker_in_text_is_no_conflict(tmp_path: Path, text: str) -> None:
    assert list_conflicts(tmp_path, {MAIN: text}) == []


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("main.tf.json", '{"a": "${",\n<<<<<<< HEAD\n}'),
        ("a.tftest.hcl", "\n" + CONFLICT),
        ("a.tfcomponent.hcl", f"locals {{ a = [\n{CONFLICT}] }}\n"),
        ("child/main.tf", OUTPUT),
    ],
)
def test_every_file_that_the_client_reads_is_searched(tmp_path: Path, name: str, text: str) -> None:
    files = {MAIN: 'module "a" {\nsource = "./child"\n}\n', f"live/app/{name}": text}
    assert list_conflicts(tmp_path, files) == [(Path(name).name, 2)]


def test_files_that_the_user_cannot_correct_are_not_reported(tmp_path: Path) -> None:
    assert list_conflicts(tmp_path, {MAIN: "", "live/app/a.tofu": CONFLICT, UNIT: generate(OUTPUT)}) == []


def test_file_is_still_read(tmp_path: Path) -> None:
    root = read(tmp_path, {MAIN: declare("1") + OUTPUT})
    assert (summarize(root), root.is_complete, len(root.conflicts)) == (["acme/cloud 1"], True, 1)


def test_conflict_survives_the_evaluation_of_a_requirement(tmp_path: Path) -> None:
    files = {MAIN: cloud("version = var.v"), "live/app/locals.tf": local(f"[\n{CONFLICT}]")}
    assert list_conflicts(tmp_path, files) == [("locals.tf", 3)]
