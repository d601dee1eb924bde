"""Tests for progress output and interruption in a real terminal."""

from __future__ import annotations

import signal
import threading
from pathlib import Path
from typing import Final

import pytest
from servers.installed import PATIENCE, Lockwarden
from servers.terminal import Terminal
from servers.terraform import Workspace

_ALTERNATE_SCREEN_LEFT = b"\x1b[?1049l"
ENDED: Final = {"q": 3, "SIGINT": 130, "SIGTERM": 143, "SIGHUP": 129}


def ended(terminal: Terminal) -> int:
    return terminal.process.wait(timeout=PATIENCE)


def test_check_shows_progress_on_stderr_and_nothing_but_the_report_on_stdout(
    workspace: Workspace, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    report = tmp_path / "report.txt"
    with (
        report.open("wb") as file,
        lockwarden.in_terminal("check", folder=workspace.folder, results=file.fileno()) as terminal,
    ):
        assert ended(terminal) == 0
        terminal.wait_for(b"3/3", seconds=PATIENCE)
    text = report.read_text()
    assert text.startswith("✓ ")
    assert text.splitlines()[-1].startswith("Passed: 12 hashes confirmed")
    assert "3/3" not in text


def test_progress_leaves_the_line_of_an_interrupted_check(
    workspace: Workspace, lockwarden: Lockwarden, stalled: threading.Event
) -> None:
    with lockwarden.in_terminal("check", folder=workspace.folder) as terminal:
        assert stalled.wait(PATIENCE)
        terminal.process.send_signal(signal.SIGINT)
        assert ended(terminal) == 130
        terminal.wait_for(b"\x1b[?25h", seconds=PATIENCE)
    assert b"Traceback" not in terminal.shown
    assert lockwarden.leftovers() == []


def test_a_server_that_hangs_is_named_while_it_does(
    workspace: Workspace, lockwarden: Lockwarden, stalled: threading.Event
) -> None:
    with lockwarden.in_terminal("check", "--no-cache", folder=workspace.folder) as terminal:
        assert stalled.wait(PATIENCE)
        terminal.wait_for(b"waiting for ", seconds=PATIENCE)
        terminal.process.send_signal(signal.SIGINT)
        assert ended(terminal) == 130


@pytest.mark.parametrize("trigger", ["q", "SIGINT", "SIGTERM", pytest.param("SIGHUP", marks=pytest.mark.thorough)])
def test_leaving_the_review_in_the_middle_of_an_audit_leaves_nothing_behind(
    workspace: Workspace, lockwarden: Lockwarden, stalled: threading.Event, trigger: str
) -> None:
    before = workspace.lock_file.read_bytes()
    names = sorted(path.name for path in workspace.folder.iterdir())
    with lockwarden.in_terminal("--no-cache", ".", folder=workspace.folder) as terminal:
        assert stalled.wait(PATIENCE)
        if trigger == "q":
            terminal.press(b"q")
        else:
            terminal.process.send_signal(signal.Signals[trigger])
        assert ended(terminal) == ENDED[trigger]
        terminal.wait_for(_ALTERNATE_SCREEN_LEFT, seconds=PATIENCE)
    assert b"Traceback" not in terminal.shown
    assert workspace.lock_file.read_bytes() == before
    assert sorted(path.name for path in workspace.folder.iterdir()) == names
    assert lockwarden.leftovers() == []


def test_what_cannot_be_read_opens_no_screen(lockwarden: Lockwarden, tmp_path: Path) -> None:
    with lockwarden.in_terminal(tmp_path, folder=tmp_path) as terminal:
        assert ended(terminal) == 2
        terminal.wait_for(b"lock file not found", seconds=PATIENCE)
    assert b"\x1b[?1049h" not in terminal.shown
