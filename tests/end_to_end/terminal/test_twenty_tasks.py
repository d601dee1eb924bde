"""Run the key sequences in tasks.md against the installed command in a real terminal."""

from __future__ import annotations

import re
import shutil
import subprocess
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Final

import pytest
from servers.installed import PROGRAM
from servers.tmux import Tmux, Window, running, shell

PAGE: Final = Path(__file__).with_name("tasks.md")
NAMES: Final = {"enter": "Enter", "esc": "Escape", "→": "Right", "space": "Space", "ctrl+p": "C-p"}
KEY_LINE: Final = "q Quit"
LOCKED: Final = """# This file is maintained automatically by "tofu init".
# Manual edits may be lost in future updates.

provider "registry.opentofu.org/acme/widget" {
  version = "1.0.0"
  hashes = [
    "zh:%s",
  ]
}
"""


@dataclass(frozen=True)
class Task:
    """What is on the screen when it is done, while it is under way, and the keys that lead back."""

    shown: tuple[str, ...]
    meanwhile: dict[str, str]
    """After a key, what has to be on the screen before the next one is pressed; the second of a kind has a 2."""
    back: tuple[str, ...] = ()


def task(*shown: str, back: tuple[str, ...] = (), **meanwhile: str) -> Task:
    return Task(shown, meanwhile, back)


FILTER: Final = {"/": "text, verdict:new"}
TASKS: Final = (
    task("this hash is not among", "line 33"),
    task("line 34"),
    task("Verification", back=("esc",)),
    task("repeated after a temporary failure", back=("esc", "esc"), **{"/": "search for a term"}),
    task("shown, esc to clear", "Why unexplained", back=("esc",), **FILTER),
    task("shown, esc to clear", back=("esc",), **FILTER),
    task("acme/gauge 0.3.7", "Why", gauge="Go to acme/gauge 0.3.7"),
    task("fingerprint", "t Trust", back=("esc",)),
    task("succeed with this lock file?", "acme/gauge 0.3.7", back=("esc",)),
    task("of acme/gauge", "1 unsaved decision"),
    task("undone: drop"),
    task("accepted ", "hashes for"),
    task("2 providers changed", "Your unsaved decisions", back=("esc",)),
    task("wrote ", w="Writing adds"),
    task("reverted the lock file", z="Reverts the last write", back=("z",)),
    task("wrote approvals.hcl", R="Record an approval", enter2="Adds one approval"),
    task(
        "wrote ",
        s="Sources",
        t="Trust mirror.example.test for which providers?",
        enter="Adds one rule to the policy",
        enter2="wrote .lockwarden.hcl",
        esc=KEY_LINE,
        A="accepted",
        w="Writing adds",
    ),
    task("the lock file was not changed"),
    task("wrote lockwarden-review.md", E="Export this review"),
    task("against", "hashes swapped", b="Compare the lock file with"),
)


def rows() -> list[list[str]]:
    """The cells of each task's row."""
    table = PAGE.read_text(encoding="utf-8").partition("| --- ")[2].splitlines()[1:]
    return [[cell.strip() for cell in line.strip("| ").split(" | ")] for line in table if line.startswith("| ")]


def keys(cell: str) -> list[str]:
    """The keys of a cell; a typed text is one, in its quotation marks."""
    return re.findall(r"“[^”]*”|(?<=`)[^` ]+(?=`)", cell)


def test_the_table_counts_the_keys_that_it_names() -> None:
    assert len(rows()) == len(TASKS) == 20
    for cells in rows():
        assert sum(len(key) - 2 if key[0] == "“" else 1 for key in keys(cells[1])) == int(cells[2]), cells


@pytest.fixture(scope="module")
def tmux(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Tmux]:
    if shutil.which("tmux") is None:
        pytest.fail("tmux is needed for this test")
    with running(tmp_path_factory.mktemp("t")) as made:
        yield made


@pytest.fixture(scope="module")
def repository(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A repository in which a hash was swapped, and that is not committed yet."""
    folder = tmp_path_factory.mktemp("repository")
    lock_file = folder / ".terraform.lock.hcl"
    lock_file.write_text(LOCKED % ("ab" * 32))
    for words in (
        ("init", "--quiet", "--initial-branch=main"),
        ("add", "."),
        ("-c", "user.name=a", "-c", "user.email=a@example.test", "commit", "--quiet", "-m", "Lock"),
    ):
        subprocess.run(["git", *words], cwd=folder, check=True)
    lock_file.write_text(LOCKED % ("cd" * 32))
    return folder


def walk(window: Window, cell: str, done: Task) -> None:
    """Press the keys of a task, see what it shows, and go back to the review."""
    pressed = Counter[str]()
    for key in keys(cell):
        if key[0] == "“":
            window.write(key[1:-1])
        else:
            window.press(NAMES.get(key, key))
        if key == "esc":
            window.rest()
        name = key.strip("“”")
        pressed[name] += 1
        if wanted := done.meanwhile.get(f"{name}{pressed[name]}" if pressed[name] > 1 else name, ""):
            window.wait_for(wanted)
    window.wait_for(*done.shown)
    for key in done.back:
        window.rest()
        window.press(NAMES.get(key, key))
    window.rest()


# The keys are the same; that the wider layout takes them is seen by the tests of single screens.
@pytest.mark.parametrize(
    "size", [(80, 24), pytest.param((120, 40), marks=pytest.mark.thorough)], ids=["80x24", "120x40"]
)
def test_every_task_is_done_by_its_keys(tmux: Tmux, repository: Path, size: tuple[int, int], tmp_path: Path) -> None:
    home = tmp_path / "home"
    home.mkdir()
    (home / ".gitconfig").write_text("[user]\n  name = Ada Example\n  email = ada@example.test\n")
    editor = tmp_path / "vi"
    editor.write_text(f'#!/bin/sh\nprintf "%s\\n" "$@" > "{tmp_path}/edited"\n')
    editor.chmod(0o755)
    environment = {
        "HOME": str(home),
        "PATH": f"{PROGRAM.parent}:/usr/local/bin:/usr/bin:/bin",
        "TERM": "xterm-256color",
        "LANG": "C.UTF-8",
        "TMPDIR": str(tmp_path),
        "EDITOR": str(editor),
        "PS1": "shell: ",
    }
    window = shell(tmux, size, tmp_path, environment)
    window.write("lockwarden demo")
    window.press("Enter")
    window.wait_for("11/11 providers", "1.7.2 → 1.8.0", "different signing key", "removed darwin_amd64")
    *in_the_demo, in_the_repository = zip(rows(), TASKS, strict=True)
    for cells, done in in_the_demo:
        walk(window, cells[1], done)
    line, file = (tmp_path / "edited").read_text().splitlines()
    assert re.fullmatch(r"\+\d+", line)
    assert file.endswith("infra/.terraform.lock.hcl")
    assert "infra/.terraform.lock.hcl" in (tmp_path / "lockwarden-review.md").read_text()

    window.press("C-z")
    window.wait_for("Stopped")
    window.write("fg")
    window.press("Enter")
    window.wait_for("11/11 providers", KEY_LINE)
    window.press("q")
    window.wait_for_end("shell:")
    window.write(f"cd {repository}; clear; lockwarden --offline")
    window.press("Enter")
    window.wait_for("1/1 providers", KEY_LINE)
    cells, done = in_the_repository
    walk(window, cells[1], done)
    window.press("q")
    window.wait_for_end("shell:")
