"""Tests that the TUI handles invalid terminal input, crashes and hangups without a traceback or exit code 0."""

import os
import pty
import select
import signal
from pathlib import Path

import pytest
from servers.installed import COMMAND_TIMEOUT, Lockwarden
from servers.terminal import Terminal, run_in_terminal
from servers.warm import start_forked

INVALID_INPUT = (
    b"\x1b[<0;5",
    b"\xff\xfe",
    b"\xe9",
    b"\xe9\xe8",
    b"\xc3",
    b"\x1b[M\x20\xe9\xe9",
    b"\x1b[M\x20\xc3\xa9",
    b"\x1b[M\x20\x20\x20",
    b"\x1b[1114112u",
    b"\x1b[55296;1;55296u",
    b"\x1b[48;90000;90000;1;1t",
    b"\x1b[48;0;0;0;0t",
)
"""Invalid UTF-8, legacy and truncated mouse reports, invalid code points and impossible window sizes."""
PASTED = b"\x1b[200~\x1b[31m" + b"q" * 40 + b"caf\xe9 " * 30_000 + b"\x1b[201~"
"""A paste with colour codes, quit keys and Latin-1 text, more than twice the size of a pipe buffer."""
QUIT = b"\x11"
DROPPED = b"1 unsaved edit"
TOO_EARLY = b"results just changed"
CRASH_PATCH = """
from lockwarden.tui.screens.choice import ChoiceScreen
def broken(self):
    secret = "s3cr3t"
    raise ValueError("a fault")
ChoiceScreen.action_stay = broken
"""
REVIEWED = b"Incomplete"
LEAVE_ALTERNATE_SCREEN = b"\x1b[?1049l"


@pytest.fixture
def locked(tmp_path: Path) -> Path:
    """A directory with a small lock file that opens quickly offline."""
    directory = tmp_path / "infra"
    directory.mkdir()
    hashes = "".join(f'    "zh:{pair * 32}",\n' for pair in ("ab", "cd"))
    (directory / ".terraform.lock.hcl").write_text(
        f'\nprovider "registry.opentofu.org/acme/widget" {{\n  version = "1.0.0"\n  hashes = [\n{hashes}  ]\n}}\n'
    )
    return directory


def drop_hash_and_quit(terminal: Terminal, *, reviewed: bytes = REVIEWED) -> None:
    """Drop the selected hash, press the quit key, and wait for the confirmation dialog.

    The TUI rejects a decision made just after the results change, so retry until it is accepted.
    """
    terminal.wait_for(reviewed, seconds=COMMAND_TIMEOUT)
    start = len(terminal.shown)
    terminal.press(b"l ")
    terminal.wait_until(lambda shown: DROPPED in shown[start:] or TOO_EARLY in shown[start:], seconds=COMMAND_TIMEOUT)
    while DROPPED not in terminal.shown[start:]:
        start = len(terminal.shown)
        terminal.press(b"\x1b[B\x1b[A")
        # The notice has covered the border.
        terminal.wait_until(lambda shown: "╰".encode() in shown[start:], seconds=COMMAND_TIMEOUT)  # noqa: B023
        start = len(terminal.shown)
        terminal.press(b" ")
        terminal.wait_until(
            lambda shown, start=start: DROPPED in shown[start:] or TOO_EARLY in shown[start:], seconds=COMMAND_TIMEOUT
        )
    terminal.press(QUIT)
    terminal.wait_for(b"Quit without saving 1 decision", seconds=COMMAND_TIMEOUT)


def test_demo_ignores_invalid_input_and_cleans_up(lockwarden: Lockwarden, tmp_path: Path) -> None:
    with lockwarden.in_terminal("demo", folder=tmp_path) as terminal:
        terminal.wait_for(b" roots", seconds=COMMAND_TIMEOUT)
        # Any input stops the cursor from following the results, so wait until it is on the planted hash.
        terminal.wait_for(b"Press f", seconds=COMMAND_TIMEOUT)
        for key in INVALID_INPUT:
            terminal.press(key)
        terminal.press(PASTED)
        terminal.press(b"/")
        terminal.wait_for(b"verdict:new", seconds=COMMAND_TIMEOUT)
        terminal.press(b"verdict:finding\r")
        drop_hash_and_quit(terminal, reviewed=b"hashes shown")
        terminal.press(b"y")
        assert terminal.process.wait(timeout=COMMAND_TIMEOUT) == 1
        terminal.wait_for(LEAVE_ALTERNATE_SCREEN, seconds=COMMAND_TIMEOUT)
    assert b"Traceback" not in terminal.shown
    assert lockwarden.leftovers() == []


def test_crash_prints_the_error_and_unsaved_decisions(lockwarden: Lockwarden, locked: Path) -> None:
    environment = lockwarden.environment
    with run_in_terminal(
        ["--offline"], folder=locked, environment=environment, forked=True, before=CRASH_PATCH
    ) as terminal:
        drop_hash_and_quit(terminal)
        terminal.press(b"\x1b")
        assert terminal.process.wait(timeout=COMMAND_TIMEOUT) == 2
        terminal.wait_for(b"ValueError: a fault", seconds=COMMAND_TIMEOUT)
        terminal.wait_for(b"these review decisions were not saved", seconds=COMMAND_TIMEOUT)
        terminal.wait_for(b"  drop ", seconds=COMMAND_TIMEOUT)
    assert b"Traceback" not in terminal.shown
    assert b"s3cr3t" not in terminal.shown
    assert lockwarden.leftovers() == []


def test_sighup_after_sigcont_prints_unsaved_decisions(lockwarden: Lockwarden, locked: Path) -> None:
    """The kernel sends both signals when the terminal closes."""
    with lockwarden.in_terminal("--offline", folder=locked) as terminal:
        terminal.wait_for(REVIEWED, seconds=COMMAND_TIMEOUT)
        terminal.process.send_signal(signal.SIGCONT)
        drop_hash_and_quit(terminal)
        terminal.process.send_signal(signal.SIGHUP)
        assert terminal.process.wait(timeout=COMMAND_TIMEOUT) == 128 + signal.SIGHUP
        terminal.wait_for(b"these review decisions were not saved", seconds=COMMAND_TIMEOUT)
    assert lockwarden.leftovers() == []


def test_closed_terminal_exits_2(lockwarden: Lockwarden, locked: Path) -> None:
    master, slave = pty.openpty()
    environment = {**lockwarden.environment, "TERM": "xterm-256color", "COLUMNS": "120", "LINES": "40"}
    process = start_forked(["--offline"], folder=locked, environment=environment, streams=(slave,) * 3)
    os.close(slave)
    try:
        output = b""
        while REVIEWED not in output:
            assert select.select([master], [], [], COMMAND_TIMEOUT)[0], output
            output += os.read(master, 65536)
    finally:
        os.close(master)
    try:
        assert process.wait(timeout=COMMAND_TIMEOUT) == 2
    finally:
        process.kill()
    assert lockwarden.leftovers() == []
