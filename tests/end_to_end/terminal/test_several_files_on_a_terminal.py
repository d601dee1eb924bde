"""Tests for reviewing several lock files at once in a real terminal."""

from __future__ import annotations

import shutil
from pathlib import Path

from servers.installed import PATIENCE, Lockwarden
from servers.terminal import Terminal
from servers.terraform import Workspace

_ALTERNATE_SCREEN_LEFT = b"\x1b[?1049l"
_TOO_EARLY = b"results just changed"
_PLANTED = b"zh:" + b"5a" * 32


def _planted(lock_file: Path) -> None:
    """Add an unpublished hash to the first provider."""
    data = lock_file.read_bytes()
    lock_file.write_bytes(data.replace(b"  ]\n", b'    "' + _PLANTED + b'",\n  ]\n', 1))


def _after(terminal: Terminal, keys: bytes, text: bytes) -> None:
    terminal.press(keys)
    terminal.wait_for(text, seconds=PATIENCE)


def _dropped(terminal: Terminal, text: bytes) -> None:
    """Press space until the hash is dropped. The TUI rejects the key if the results just changed.

    A redrawn rejection notice can hide a successful drop. The next press then undoes it, and one more redoes it.
    """
    while b"drop zh:" not in _answer(terminal, b" ", text, _TOO_EARLY):
        _answer(terminal, b"\x1b[B", b"confirmed")
        _answer(terminal, b"\x1b[A", b"disowned")


def _answer(terminal: Terminal, keys: bytes, *texts: bytes) -> bytes:
    """Press keys, wait for one of the texts, and return the new output."""
    start = len(terminal.shown)
    terminal.press(keys)
    terminal.wait_until(lambda output: any(text in output[start:] for text in texts), seconds=PATIENCE)
    return terminal.shown[start:]


def test_one_decision_fixes_two_files_with_the_same_planted_hash(
    workspace: Workspace, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    _planted(workspace.lock_file)
    other = tmp_path / "other"
    other.mkdir()
    shutil.copy(workspace.lock_file, other)
    before = workspace.lock_file.read_bytes()

    with lockwarden.in_terminal(workspace.folder, other, tmp_path / "gone", folder=tmp_path) as terminal:
        terminal.wait_for(b"2 failed", seconds=PATIENCE)
        terminal.wait_for(b"Unreadable", seconds=PATIENCE)
        terminal.wait_for(b"3/3 providers", seconds=PATIENCE)
        _after(terminal, b"\r", b"Signed by")
        _after(terminal, b"n", b"remove this hash")
        _dropped(terminal, b"also applied to 1")
        _after(terminal, b"q", b"2 unsaved decisions")
        _after(terminal, b"w", b"drops 2 in 2 files")
        assert workspace.lock_file.read_bytes() == before
        _after(terminal, b"\x1b[C\r", b"2 passed")
        terminal.press(b"q")
        assert terminal.process.wait(timeout=PATIENCE) == 2
        terminal.wait_for(_ALTERNATE_SCREEN_LEFT, seconds=PATIENCE)

    after = before.replace(b'    "' + _PLANTED + b'",\n', b"")
    assert workspace.lock_file.read_bytes() == (other / workspace.lock_file.name).read_bytes() == after
    assert lockwarden.leftovers() == []
