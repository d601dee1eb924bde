"""Tests for the input, limits and cleanup of credential helper processes."""

import os
import select
import signal
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Protocol

import pytest

from lockwarden.core.sources.cli_config.credentials.helper_programs import HelperLimits, run_helper
from lockwarden.core.values.errors import NoAnswerError, Stage

WATCHED = 'exec 3> "$NOTES/alive"'
"""Makes a script and its children hold a pipe open until they exit."""
SHORT = HelperLimits(seconds=0.5, output_bytes=1000)
LONG = HelperLimits(seconds=60.0, output_bytes=1000)


class Sandbox(Protocol):
    """The parts of the `sandbox` fixture that these tests use."""

    folder: Path
    environ: dict[str, str]
    home: Path

    def program(self, path: Path, *lines: str) -> Path: ...


@pytest.fixture
def all_exited(sandbox: Sandbox) -> Iterator[Callable[[], bool]]:
    """Check that a watched script and its children have exited, waiting up to ten seconds."""
    os.mkfifo(sandbox.folder / "alive")
    read_fd = os.open(sandbox.folder / "alive", os.O_RDONLY | os.O_NONBLOCK)
    yield lambda: bool(select.select([read_fd], [], [], 10)[0]) and os.read(read_fd, 1) == b""
    os.close(read_fd)


def test_arguments_stdin_and_environment_bypass_shell(sandbox: Sandbox) -> None:
    program = sandbox.program(sandbox.folder / "a b;c", 'printf "%s|" "$@" "$HOME" "$(pwd)"', "cat")
    output = run_helper(
        program, ["$(id)", "x y"], environ=sandbox.environ, directory=sandbox.home, stdin=b"https://r.test"
    )
    assert output.stdout.decode() == f"$(id)|x y|{sandbox.home}|{sandbox.home}|https://r.test"
    assert (output.exit_code, output.has_stderr) == (0, False)
    assert "r.test" not in repr(output)


def test_stdin_is_empty_by_default(sandbox: Sandbox) -> None:
    program = sandbox.program(sandbox.folder / "p", "cat", "echo end")
    assert run_helper(program, [], environ=sandbox.environ, directory=sandbox.home, limits=LONG).stdout == b"end\n"


def test_helper_may_close_stdin(sandbox: Sandbox) -> None:
    program = sandbox.program(sandbox.folder / "p", "exec 0<&-", "echo ok")
    output = run_helper(program, [], environ=sandbox.environ, directory=sandbox.home, stdin=b"x" * 10_000)
    assert output.stdout == b"ok\n"


def test_exit_code_and_stderr_presence_are_returned(sandbox: Sandbox) -> None:
    program = sandbox.program(sandbox.folder / "p", "echo s3cret >&2", "exit 3")
    output = run_helper(program, [], environ=sandbox.environ, directory=sandbox.home / "missing")
    assert (output.exit_code, output.stdout, output.has_stderr) == (3, b"", True)


@pytest.mark.parametrize(
    ("lines", "limits", "code", "message"),
    [
        (["sleep 600"], SHORT, "helper-timeout", "0.5 seconds"),
        (["exec >&- 2>&-", "sleep 600"], SHORT, "helper-timeout", "0.5 seconds"),
        (["(sleep 600) & exit 0"], SHORT, "helper-timeout", "0.5 seconds"),
        (["trap '' TERM INT", "while :; do sleep 1; done"], SHORT, "helper-timeout", "0.5 seconds"),
        (["yes s3cret"], LONG, "helper-output", "1000 bytes"),
        (["yes s3cret >&2"], LONG, "helper-output", "1000 bytes"),
    ],
)
def test_hanging_or_flooding_helper_is_killed_with_its_children(
    sandbox: Sandbox, all_exited: Callable[[], bool], lines: list[str], limits: HelperLimits, code: str, message: str
) -> None:
    program = sandbox.program(sandbox.folder / "p", WATCHED, *lines)
    with pytest.raises(NoAnswerError) as caught:
        run_helper(program, [], environ=sandbox.environ, directory=sandbox.home, limits=limits)
    assert (caught.value.code, caught.value.stage) == (code, Stage.CREDENTIALS)
    assert caught.value.message.startswith(f"the credentials helper {program} ")
    assert message in caught.value.message
    assert "s3cret" not in caught.value.message
    assert all_exited()


@pytest.mark.parametrize("kind", ["missing", "not executable", "no program", "folder", "no path"])
def test_start_failure_is_reported(sandbox: Sandbox, kind: str) -> None:
    path = sandbox.folder / ("a\0b" if kind == "no path" else "p")
    if kind == "folder":
        path.mkdir()
    elif kind in ("not executable", "no program"):
        sandbox.program(path, "exit 0").chmod(0o644 if kind == "not executable" else 0o755)
        if kind == "no program":
            path.write_bytes(b"\x7fELF nonsense")
    with pytest.raises(NoAnswerError, match="failed to start") as caught:
        run_helper(path, [], environ=sandbox.environ, directory=sandbox.home)
    assert caught.value.code == "helper-not-started"


def interrupt(*_: object) -> None:
    raise KeyboardInterrupt


def test_interrupt_kills_helper(sandbox: Sandbox, all_exited: Callable[[], bool]) -> None:
    program = sandbox.program(sandbox.folder / "p", WATCHED, "cat", "kill -USR1 $PPID", "sleep 600")
    before = signal.signal(signal.SIGUSR1, interrupt)
    try:
        with pytest.raises(KeyboardInterrupt):
            run_helper(program, [], environ=sandbox.environ, directory=sandbox.home, stdin=b"begun", limits=LONG)
    finally:
        signal.signal(signal.SIGUSR1, before)
    assert all_exited()
