"""An interrupted audit changes no files and leaves no processes or temporary files."""

import os
import signal
import tempfile
import threading
from itertools import product
from pathlib import Path

import pytest
from servers.https import HttpsServer
from servers.installed import COMMAND_TIMEOUT, Lockwarden
from servers.processes import list_processes
from servers.terraform import Workspace
from servers.warm import start_forked

SIGNALS = {signal.SIGINT: 130, signal.SIGTERM: 143, signal.SIGHUP: 129}
DEFAULT_CASES = (
    ("check", signal.SIGINT, ()),
    ("lock", signal.SIGTERM, ("--no-cache",)),
    ("check", signal.SIGHUP, ("--no-cache",)),
    ("lock", signal.SIGINT, ("--no-cache",)),
)
"""Covers each command, signal and option at least once. A thorough run tests every combination."""
THOROUGH_CASES = tuple(
    pytest.param(*case, marks=pytest.mark.thorough)
    for case in product(("check", "lock"), SIGNALS, ((), ("--no-cache",)))
    if case not in DEFAULT_CASES
)


@pytest.mark.parametrize(("command", "signum", "extra"), [*DEFAULT_CASES, *THOROUGH_CASES])
def test_signal_during_audit_cleans_up(
    workspace: Workspace,
    lockwarden: Lockwarden,
    stalled: threading.Event,
    command: str,
    signum: signal.Signals,
    extra: tuple[str, ...],
) -> None:
    before = workspace.lock_file.read_bytes()
    names = sorted(path.name for path in workspace.folder.iterdir())
    process = lockwarden.start(command, *extra, folder=workspace.folder)
    try:
        assert stalled.wait(COMMAND_TIMEOUT)
        process.send_signal(signum)
        out, err = process.communicate(timeout=COMMAND_TIMEOUT)
    finally:
        process.kill()
    assert (process.returncode, out) == (SIGNALS[signum], "")
    assert len(err.splitlines()) == (2 if command == "check" else 1)
    assert ("No lock file was changed" in err) is (command == "lock")
    assert ("kept in the cache" in err) is (command == "check" and not extra)
    assert workspace.lock_file.read_bytes() == before
    assert sorted(path.name for path in workspace.folder.iterdir()) == names
    assert lockwarden.leftovers() == []
    assert [child for child in list_processes() if child.parent == process.pid] == []


def run_check(workspace: Workspace, lockwarden: Lockwarden, stdout_fd: int) -> tuple[int, str]:
    """Run `check` with stdout redirected, and return the exit code and stderr."""
    with tempfile.TemporaryFile() as stderr, Path(os.devnull).open() as devnull:
        streams = (devnull.fileno(), stdout_fd, stderr.fileno())
        process = start_forked(
            ["check", "--offline"], folder=workspace.folder, environment=lockwarden.environment, streams=streams
        )
        code = process.wait(COMMAND_TIMEOUT)
        stderr.seek(0)
        return code, stderr.read().decode()


def test_broken_pipe_is_not_an_error(workspace: Workspace, lockwarden: Lockwarden) -> None:
    read, write = os.pipe()
    os.close(read)
    try:
        assert run_check(workspace, lockwarden, write) == (3, "")
    finally:
        os.close(write)


@pytest.mark.skipif(not Path("/dev/full").exists(), reason="this system has no /dev/full")
def test_full_disk_exits_2_without_traceback(workspace: Workspace, lockwarden: Lockwarden) -> None:
    with Path("/dev/full").open("w") as full:
        code, stderr = run_check(workspace, lockwarden, full.fileno())
    assert code == 2
    assert "No space left on device" in stderr
    assert "Traceback" not in stderr


def test_no_cache_run_leaves_no_files(workspace: Workspace, lockwarden: Lockwarden) -> None:
    lockwarden.run("check", "--no-cache", folder=workspace.folder, expected=0)
    assert lockwarden.leftovers() == []
    assert not list(Path(lockwarden.environment["XDG_CACHE_HOME"]).rglob("*.zip"))


def test_packages_are_cached_by_default(workspace: Workspace, lockwarden: Lockwarden, served: HttpsServer) -> None:
    def count_downloads(*extra: str) -> int:
        served.journal.clear()
        lockwarden.run("check", *extra, folder=workspace.folder, expected=0)
        return sum(request.path.endswith(".zip") for request in served.journal.requests)

    assert count_downloads() == 3
    assert count_downloads() == 0
    assert count_downloads("--no-cache") == 3
    assert count_downloads("--fresh") == 3
