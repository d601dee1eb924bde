"""Tests for colours, wrapping and the ASCII fallback in terminals, CI logs and pipes."""

import json
import re
from pathlib import Path

from servers.installed import COMMAND_TIMEOUT, Lockwarden

REVERSED = re.compile(rb"\x1b\[(?:\d+;)*7(?:;\d+)*m")
OFFLINE = ("check", "--offline", "--no-cache")
COLOURED = re.compile(rb"\x1b\[[0-9;]*m")
INCOMPLETE = "\x1b[33;1mIncomplete:\x1b[0m"


def test_terminal_report_is_coloured_and_wrapped(lockwarden: Lockwarden, folder: Path) -> None:
    with lockwarden.in_terminal(*OFFLINE, folder=folder, columns=60) as terminal:
        assert terminal.process.wait(timeout=COMMAND_TIMEOUT) == 3
        terminal.wait_for(INCOMPLETE.encode(), seconds=COMMAND_TIMEOUT)
        output = terminal.shown.partition(b"warning[unchecked]")[2]
    assert INCOMPLETE.encode() in output
    lines = COLOURED.sub(b"", output).decode().split("\r\n")
    wrappable = [line for line in lines if not re.search(r"\S{40}", line)]
    assert max(map(len, wrappable)) <= 60
    assert any(line.startswith("      ") and "=" not in line for line in wrappable)


def test_colour_and_unicode_depend_on_the_environment(lockwarden: Lockwarden, folder: Path) -> None:
    piped = lockwarden.run_subprocess(*OFFLINE, folder=folder, expected=3)
    log = lockwarden.run_subprocess(*OFFLINE, folder=folder, expected=3, GITHUB_ACTIONS="true")
    document = lockwarden.run(
        *OFFLINE, "--color", "always", "--format", "json", folder=folder, expected=3, FORCE_COLOR="1"
    )
    c_locale = lockwarden.run_subprocess(*OFFLINE, folder=folder, expected=3, LC_ALL="C")

    assert "\x1b" not in piped.out
    assert "warning[unchecked]" in piped.out
    assert "= help:" in piped.out
    assert INCOMPLETE in log.out
    assert re.sub(r"\x1b\[[0-9;]*m", "", log.out) == piped.out
    assert "\x1b" not in document.out
    assert json.loads(document.out)["exit_code"] == 3
    assert c_locale.out.isascii()
    assert c_locale.out == piped.out.translate(str.maketrans({"→": "->", "“": '"', "”": '"', "…": "..."}))


def test_basic_terminal_uses_ascii_and_reverse_video(lockwarden: Lockwarden, folder: Path) -> None:
    with lockwarden.in_terminal("--offline", "--no-cache", folder=folder, TERM="xterm", LC_ALL="C") as terminal:
        terminal.wait_for(b"checked", seconds=COMMAND_TIMEOUT)
        terminal.wait_until(lambda output: len(REVERSED.findall(output)) > 5, seconds=COMMAND_TIMEOUT)
        terminal.press(b"q")
        assert terminal.process.wait(timeout=COMMAND_TIMEOUT) == 3
        output = terminal.shown
    assert output.isascii()
    assert b"38;2;" not in output
    assert b"38;5;" not in output
