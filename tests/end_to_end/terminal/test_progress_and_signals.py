"""Tests for progress output and interruption in a real terminal."""

import signal
import threading
from pathlib import Path
from typing import Final

import pytest
from servers.installed import COMMAND_TIMEOUT, Lockwarden
from servers.terminal import Terminal
from servers.terraform import Workspace

_ALTERNATE_SCREEN_LEFT = b"\x1b[?1049l"
EXIT_CODES: Final = {"q": 3, "SIGINT": 130, "SIGTERM": 143, "SIGHUP": 129}


def wait_for_exit(terminal: Terminal) -> int:
    return terminal.process.wait(timeout=COMMAND_TIMEOUT)


def test_progress_goes_to_stderr_and_report_to_stdout(
    workspace: Workspace, lockwarden: Lockwarden, tmp_path: Path
) -> None:
    report = tmp_path / "report.txt"
    with (
        report.open("wb") as file,
        lockwarden.in_terminal("check", folder=workspace.folder, results=file.fileno()) as terminal,
    ):
        assert wait_for_exit(terminal) == 0
        terminal.wait_for(b"3/3", seconds=COMMAND_TIMEOUT)
    text = report.read_text()
    assert text.startswith("✓ ")
    assert text.splitlines()[-1].startswith("Passed: 12 hashes confirmed")
    assert "3/3" not in text


def test_interrupted_check_restores_cursor(
    workspace: Workspace, lockwarden: Lockwarden, stalled: threading.Event
) -> None:
    with lockwarden.in_terminal("check", folder=workspace.folder) as terminal:
        assert stalled.wait(COMMAND_TIMEOUT)
        terminal.process.send_signal(signal.SIGINT)
        assert wait_for_exit(terminal) == 130
        terminal.wait_for(b"\x1b[?25h", seconds=COMMAND_TIMEOUT)
    assert b"Traceback" not in terminal.shown
    assert lockwarden.leftovers() == []


def test_progress_reports_stalled_server(
    workspace: Workspace, lockwarden: Lockwarden, stalled: threading.Event
) -> None:
    with lockwarden.in_terminal("check", "--no-cache", folder=workspace.folder) as terminal:
        assert stalled.wait(COMMAND_TIMEOUT)
        terminal.wait_for(b"waiting for ", seconds=COMMAND_TIMEOUT)
        terminal.process.send_signal(signal.SIGINT)
        assert wait_for_exit(terminal) == 130


@pytest.mark.parametrize("trigger", ["q", "SIGINT", "SIGTERM", "SIGHUP"])
def test_quitting_during_audit_cleans_up(
    workspace: Workspace, lockwarden: Lockwarden, stalled: threading.Event, trigger: str
) -> None:
    before = workspace.lock_file.read_bytes()
    names = sorted(path.name for path in workspace.folder.iterdir())
    with lockwarden.in_terminal("--no-cache", ".", folder=workspace.folder) as terminal:
        assert stalled.wait(COMMAND_TIMEOUT)
        if trigger == "q":
            terminal.press(b"q")
        else:
            terminal.process.send_signal(signal.Signals[trigger])
        assert wait_for_exit(terminal) == EXIT_CODES[trigger]
        terminal.wait_for(_ALTERNATE_SCREEN_LEFT, seconds=COMMAND_TIMEOUT)
    assert b"Traceback" not in terminal.shown
    assert workspace.lock_file.read_bytes() == before
    assert sorted(path.name for path in workspace.folder.iterdir()) == names
    assert lockwarden.leftovers() == []


def test_missing_lock_file_does_not_open_tui(lockwarden: Lockwarden, tmp_path: Path) -> None:
    with lockwarden.in_terminal(tmp_path, folder=tmp_path) as terminal:
        assert wait_for_exit(terminal) == 2
        terminal.wait_for(b"lock file not found", seconds=COMMAND_TIMEOUT)
    assert b"\x1b[?1049h" not in terminal.shown
