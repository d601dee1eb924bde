"""Tests that a killed backfill or worker resumes to the same journal and files as an uninterrupted run."""

import random
import signal
import subprocess
import sys
import time
from collections import Counter
from itertools import count
from pathlib import Path

import psutil
import pytest
from builders.registry_metadata import Registry, load_comparable_journal, target
from builders.thorough import THOROUGH
from end_to_end.support.registries.registry_runs import Gate, RegistryRun, registry_run
from servers.authority import Authority
from servers.installed import COMMAND_TIMEOUT

PLATFORMS = ("darwin_arm64", "linux_amd64", "windows_amd64")


def build_registry() -> Registry:
    names = ("one", "two", "three", "four")
    return Registry([target(name, "1.0.0", platform) for name in names for platform in PLATFORMS])


def run_uninterrupted(folder: Path, authority: Authority) -> tuple[list[dict[str, object]], dict[str, bytes]]:
    with registry_run(folder, authority) as run:
        run.serve(build_registry())
        run.backfill(expected=0)
        return load_comparable_journal(run.journal), run.files


def kill_when_blocked(run: RegistryRun, responses: int, *arguments: str) -> None:
    """Start a backfill and kill it when the server blocks after `responses` responses."""
    gate = Gate(build_registry().respond, responses)
    run.server.serve(gate)
    process = run.start("--host-requests", "2", *arguments)
    try:
        assert gate.reached.wait(COMMAND_TIMEOUT)
        process.send_signal(signal.SIGKILL)
        process.communicate(timeout=COMMAND_TIMEOUT)
    finally:
        process.kill()
        gate.opened.set()
    run.server.serve(build_registry().respond)


def kill_after_delay(run: RegistryRun, seconds: float, *arguments: str, responses: int = 0) -> bool:
    """Start a backfill, wait for `responses` responses plus `seconds`, and kill it. Return whether it was running."""
    gate = Gate(build_registry().respond, responses - 1)
    gate.opened.set()  # count responses without blocking
    run.server.serve(gate)
    process = run.start(*arguments)
    children: list[psutil.Process] = []
    try:
        assert not responses or gate.reached.wait(COMMAND_TIMEOUT)
        process.wait(seconds)
        killed = False
    except subprocess.TimeoutExpired:
        killed = True
        children = psutil.Process(process.pid).children(recursive=True)
    process.kill()
    process.communicate(timeout=COMMAND_TIMEOUT)
    _, alive = psutil.wait_procs(children, timeout=COMMAND_TIMEOUT)
    assert not alive, "workers outlive the run that they were of"
    return killed


def resume_and_verify(run: RegistryRun, journal: list[dict[str, object]], files: dict[str, bytes]) -> str:
    """Resume a killed run, and assert that it downloads only the remaining packages and gives the expected result."""
    data = run.journal.read_bytes() if run.journal.exists() else b""
    run.server.settle()
    requests_before, truncated = run.request_count, bool(data) and not data.endswith(b"\n")
    result = run.backfill(expected=0)
    assert ("incomplete last line" in result.err) is truncated
    assert run.request_count - requests_before == len(journal) - data.count(b"\n")
    assert load_comparable_journal(run.journal) == journal
    assert run.files == files
    extra_files = {path.name for path in run.folder.rglob("*") if path.is_file()} - {Path(file).name for file in files}
    assert extra_files == {run.journal.name}
    return f"{data.count(10)} of {len(journal)}"


def test_killed_run_resumes_to_same_result(authority: Authority, tmp_path: Path) -> None:
    journal, files = run_uninterrupted(tmp_path / "unbroken", authority)
    with registry_run(tmp_path / "run", authority) as run:
        run.serve(build_registry())
        before = run.files
        kill_when_blocked(run, 3)
        assert run.files == before
        assert [path.name for path in run.folder.glob("*.scratch")], "packages were on their way"
        with run.journal.open("ab") as stream:
            stream.write(b'{"key":"torn')
        resume_and_verify(run, journal, files)
        # A run killed after its last journal entry leaves only scratch files to clean up.
        (run.folder / f"{run.journal.name}.scratch").mkdir()
        (run.folder / f"{run.journal.name}.scratch" / "left.part").touch()
        resume_and_verify(run, journal, files)


@pytest.mark.parametrize("workers", [(), ("--workers", "2")])
def test_run_killed_at_random_times_resumes_to_same_result(
    authority: Authority, tmp_path: Path, workers: tuple[str, ...], capsys: pytest.CaptureFixture[str]
) -> None:
    journal, files = run_uninterrupted(tmp_path / "unbroken", authority)
    options = ("--host-starts", "8", *workers)
    with registry_run(tmp_path / "whole", authority) as run:
        run.serve(build_registry())
        start = time.monotonic()
        assert not kill_after_delay(run, COMMAND_TIMEOUT, *options)
        duration = time.monotonic() - start
    rng = random.Random(20261129)
    kills = 50 if THOROUGH else 1
    outcomes: list[str] = []
    for number in count():
        if len(outcomes) == kills:
            break
        with registry_run(tmp_path / str(number), authority) as run:
            run.serve(build_registry())
            # Most kills closely follow a response. The rest are spread over the whole run.
            responses = max(0, rng.randrange(-3, 13))
            seconds = rng.random() * (0.3 if responses else duration)
            if not kill_after_delay(run, seconds, *options, responses=responses):
                continue
            filled = sum(b'"size": 0' not in data for data in run.files.values())
            progress = resume_and_verify(run, journal, files)
            outcomes.append(f"{progress} lines, {filled} of {len(files)} files")
    with capsys.disabled():
        summary = "; ".join(f"{times} x {outcome}" for outcome, times in sorted(Counter(outcomes).items()))
        sys.stdout.write(f"\n{' '.join(workers) or 'here'}: {kills} kills within {duration:.1f} s, after {summary}\n")


def test_run_recovers_from_killed_worker(authority: Authority, tmp_path: Path) -> None:
    journal, files = run_uninterrupted(tmp_path / "unbroken", authority)
    with registry_run(tmp_path / "run", authority) as run:
        run.serve(build_registry())
        gate = Gate(build_registry().respond, 4)
        run.server.serve(gate)
        process = run.start("--workers", "2", "--host-requests", "4")
        try:
            assert gate.reached.wait(COMMAND_TIMEOUT)
            children = psutil.Process(process.pid).children(recursive=True)
            workers = [child for child in children if "spawn_main" in " ".join(child.cmdline())]
            assert len(workers) == 2
            workers[0].kill()
            workers[0].wait(COMMAND_TIMEOUT)
        finally:
            gate.opened.set()
            out, err = process.communicate(timeout=COMMAND_TIMEOUT)
        assert process.returncode == 0, f"{out}\n{err}"
        # stderr contains only progress lines, which appear on slow machines.
        assert all(line.startswith("lockwarden: ") and "packages," in line for line in err.splitlines()), err
        assert load_comparable_journal(run.journal) == journal
        assert run.files == files
        assert run.request_count < 24
        assert run.lockwarden.leftovers() == []


def test_unreachable_scheduler_or_missing_library_is_an_error(
    refusing_address: str, backfilled: RegistryRun, monkeypatch: pytest.MonkeyPatch
) -> None:
    backfilled.serve(build_registry())
    result = backfilled.backfill("--scheduler", f"tcp://{refusing_address}", expected=2)
    assert f"scheduler at tcp://{refusing_address}" in result.err
    monkeypatch.setitem(__import__("sys").modules, "distributed", None)
    result = backfilled.backfill("--workers", "2", expected=2)
    assert "`distributed`" in result.err
    assert "./lockwarden[cluster]" in result.err
    assert backfilled.request_count == 0
