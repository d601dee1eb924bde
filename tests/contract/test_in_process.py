"""The in-process command runner isolates process state and restores it afterwards."""

import logging
import os
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest
from servers.in_process import run_in_process


def snapshot_process_state() -> list[object]:
    mask = os.umask(0)
    os.umask(mask)
    handlers = [signal.getsignal(number) for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)]
    streams = (
        sys.stdin,
        sys.stdout,
        sys.stderr,
        *((status.st_dev, status.st_ino) for status in map(os.fstat, range(3))),
    )
    logs = (logging.root.level, tuple(logging.root.handlers), logging.root.manager.disable)
    return [dict(os.environ), Path.cwd(), mask, handlers, streams, logs, tempfile.gettempdir(), sys.argv]


def modify_process_state() -> None:
    os.environ["MINE"] = "x"
    os.chdir("/")
    os.umask(0)
    logging.disable(logging.ERROR)
    logging.root.addHandler(logging.NullHandler())
    sys.argv = ["other"]
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.SIG_DFL)


@pytest.mark.parametrize("outcome", [0, 3, SystemExit(4), ValueError("a mistake")], ids=str)
def test_process_state_is_restored(outcome: int | BaseException, tmp_path: Path) -> None:
    def run() -> int:
        modify_process_state()
        if isinstance(outcome, BaseException):
            raise outcome
        return outcome

    before = snapshot_process_state()
    if isinstance(outcome, ValueError):
        with pytest.raises(ValueError, match="a mistake"):
            run_in_process(run, folder=tmp_path, environment={})
    else:
        code, out, err = run_in_process(run, folder=tmp_path, environment={})
        assert (code, out, err) == (outcome.code if isinstance(outcome, SystemExit) else outcome, "", "")
    assert snapshot_process_state() == before


def test_command_gets_its_own_environment_directory_and_streams(tmp_path: Path) -> None:
    (tmp_path / "temporary").mkdir()
    environment = {"TMPDIR": str(tmp_path / "temporary"), "PATH": os.environ["PATH"], "ONE": "1"}

    def run() -> int:
        assert dict(os.environ) == environment
        assert Path.cwd() == tmp_path
        assert tempfile.gettempdir() == environment["TMPDIR"]
        assert sys.stdin.read() == ""
        assert not sys.stdout.isatty()
        sys.stdout.write("said\n")
        sys.stdout.flush()
        subprocess.run(["sh", "-c", 'echo "$ONE"; echo complained >&2'], check=True)
        return 0

    assert run_in_process(run, folder=tmp_path, environment=environment) == (0, "said\n1\n", "complained\n")


def test_subprocess_does_not_inherit_test_environment(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("OF_THE_TESTS", "1")

    def run() -> int:
        return subprocess.run(["/bin/sh", "-c", '[ -z "$OF_THE_TESTS" ]']).returncode

    assert run_in_process(run, folder=tmp_path, environment={})[0] == 0
