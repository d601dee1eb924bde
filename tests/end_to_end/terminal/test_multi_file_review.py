"""Tests for reviewing several lock files at once in a real terminal."""

import shutil
from pathlib import Path

from servers.installed import COMMAND_TIMEOUT, Lockwarden
from servers.terminal import Terminal
from servers.terraform import Workspace

_ALTERNATE_SCREEN_LEFT = b"\x1b[?1049l"
_TOO_EARLY = b"results just changed"
_PLANTED = b"zh:" + b"5a" * 32


def _plant_hash(lock_file: Path) -> None:
    """Add an unpublished hash to the first provider."""
    data = lock_file.read_bytes()
    lock_file.write_bytes(data.replace(b"  ]\n", b'    "' + _PLANTED + b'",\n  ]\n', 1))


def _press_and_wait(terminal: Terminal, keys: bytes, text: bytes) -> None:
    terminal.press(keys)
    terminal.wait_for(text, seconds=COMMAND_TIMEOUT)


def _drop_hash(terminal: Terminal, text: bytes) -> None:
    """Press space until the hash is dropped. The TUI rejects the key if the results just changed.

    A redrawn rejection notice can hide a successful drop. The next press then undoes it, and one more redoes it.
    """
    while b"drop zh:" not in _press_and_read(terminal, b" ", text, _TOO_EARLY):
        _press_and_read(terminal, b"\x1b[B\x1b[A", "╰".encode())  # The notice has covered the border.


def _press_and_read(terminal: Terminal, keys: bytes, *texts: bytes) -> bytes:
    """Press keys, wait for one of the texts, and return the new output."""
    start = len(terminal.shown)
    terminal.press(keys)
    terminal.wait_until(lambda output: any(text in output[start:] for text in texts), seconds=COMMAND_TIMEOUT)
    return terminal.shown[start:]


def test_one_decision_fixes_two_files_with_the_same_planted_hash(
    workspace: Workspace, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    _plant_hash(workspace.lock_file)
    other = tmp_path / "other"
    other.mkdir()
    shutil.copy(workspace.lock_file, other)
    before = workspace.lock_file.read_bytes()
    (other / "terragrunt.hcl").touch()
    (other / ".terragrunt-cache/unit/source").mkdir(parents=True)
    cached = Path(shutil.copy(workspace.lock_file, other / ".terragrunt-cache/unit/source"))

    with lockwarden.in_terminal(workspace.folder, other, tmp_path / "gone", folder=tmp_path) as terminal:
        terminal.wait_for(b"not in the signed", seconds=COMMAND_TIMEOUT)
        _press_and_wait(terminal, b"n", b"Keep or drop")
        _drop_hash(terminal, b"also applied to 1")
        terminal.wait_for(b"2 unsaved edits", seconds=COMMAND_TIMEOUT)
        _press_and_wait(terminal, b"w", b"drops 2 hashes in 2 files")
        assert workspace.lock_file.read_bytes() == before
        _press_and_wait(terminal, b"\x1b[C\r", b"wrote 2 lock files")
        terminal.press(b"q")
        assert terminal.process.wait(timeout=COMMAND_TIMEOUT) == 2
        terminal.wait_for(_ALTERNATE_SCREEN_LEFT, seconds=COMMAND_TIMEOUT)
        terminal.wait_for(b"Wrote other/.terraform.lock.hcl", seconds=COMMAND_TIMEOUT)
        terminal.wait_for(b"cached lock file in 1 unit", seconds=COMMAND_TIMEOUT)

    after = before.replace(b'    "' + _PLANTED + b'",\n', b"")
    assert workspace.lock_file.read_bytes() == (other / workspace.lock_file.name).read_bytes() == after
    assert cached.read_bytes() == after
    assert lockwarden.leftovers() == []
