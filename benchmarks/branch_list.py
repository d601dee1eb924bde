"""Measure how long the TUI's list takes to judge a bot's branches, and how long a key waits meanwhile."""

import itertools
import os
import statistics
import subprocess
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final, NamedTuple

from benchmarks.commands import fill_cache
from benchmarks.processes import LOCKWARDEN, RunError
from benchmarks.releases import PLATFORMS
from benchmarks.roots import write_resources, write_root
from benchmarks.runner import Runner
from benchmarks.table import Row
from benchmarks.terminal import open_terminal, read_for, wait_for

_ROOTS: Final = 100
_GOALS: Final = {8: 3, 50: 12}
"""For each number of branches, the multiple of a warm `check` that the list may take."""
_KEY_GOAL_SECONDS: Final = 0.1
_KEY_INTERVAL: Final = 0.25
_READ_SECONDS: Final = 0.002
_TIMEOUT: Final = 600.0
_GIT: Final = "git -c user.name=B -c user.email=b@b.test -c gc.auto=0"


class _Measurement(NamedTuple):
    """In seconds."""

    duration: float
    keys: list[float]


def measure_branch_list(runner: Runner) -> Iterator[Row]:
    top = runner.create_directory("repository")
    roots = [top / f"root{number:04}" for number in range(_ROOTS)]
    versions = sorted({release.version for release in runner.releases})
    oldest, newest = ([item for item in runner.releases if item.version == versions[index]] for index in (0, -1))
    for root in roots:
        write_root(root, oldest, PLATFORMS[:3])
        write_resources(root, oldest)
    runner.run(top, "sh", "-c", f"git init -q --template= -b main && git add . && {_GIT} commit -qm main")
    fill_cache(runner)

    commits: list[str] = []
    for count, goal in _GOALS.items():
        for number in range(len(commits), count):
            upgraded = number % len(oldest)
            write_root(roots[number], [*oldest[:upgraded], newest[upgraded], *oldest[upgraded + 1 :]], PLATFORMS[:3])
            commits.append(_commit_branch(runner, top, number))
        checks, lists = [], []
        for _ in range(runner.rounds):
            checks.append(runner.run(top, LOCKWARDEN, "check").seconds)
            lists.append(_open_list(runner, top, commits))
        ratio = statistics.median(run.duration / check for run, check in zip(lists, checks, strict=True))
        slowest_key = max((seconds for run in lists for seconds in run.keys), default=0.0)
        note = (
            f"{statistics.median(run.duration for run in lists):.1f} s, **{ratio:.1f}x** a warm `check` "
            f"(goal: {goal}x). Slowest key: {slowest_key * 1000:.0f} ms (goal: {_KEY_GOAL_SECONDS * 1000:.0f} ms)."
        )
        yield Row(f"The list judges {count} branches of {_ROOTS} roots", {}, note)


def _commit_branch(runner: Runner, top: Path, number: int) -> str:
    """Each branch is older than the one before, so that the first two stay at the top of the list."""
    date = f"GIT_COMMITTER_DATE='@{2_000_000_000 - number} +0000'"
    commit = f"git switch -qc bot/{number:02} && {date} {_GIT} commit -qam upgrade && git switch -q main"
    runner.run(top, "sh", "-c", commit)
    command = ["git", "rev-parse", f"bot/{number:02}"]
    return subprocess.check_output(command, cwd=top, env=runner.environ, text=True).strip()


def _open_list(runner: Runner, top: Path, commits: Sequence[str]) -> _Measurement:
    """Move between the first two rows until every branch has passed. A key ends when the pane shows its commit."""
    first, second = (commit[:8].encode() for commit in commits[:2])
    moves = itertools.cycle(((b"j", second), (b"k", first)))
    finished = f"{len(commits)} passed".encode()
    keys: list[float] = []
    with open_terminal([LOCKWARDEN], top, runner.environ) as terminal:
        wait_for(terminal, b"Passed")
        read_for(terminal, 1.0)
        os.write(terminal, b"P")
        start = time.perf_counter()
        awaited, pressed_at, output = first, None, b""
        while finished not in output:
            output = output[-20_000:] + read_for(terminal, _READ_SECONDS)
            now = time.perf_counter()
            if now > start + _TIMEOUT:
                raise RunError(f"the list did not show “{finished.decode()}” within {_TIMEOUT:.0f} s")
            if awaited and awaited in output:
                keys += [] if pressed_at is None else [now - pressed_at]
                awaited = b""
            elif not awaited and finished not in output and now >= (pressed_at or start) + _KEY_INTERVAL:
                key, awaited = next(moves)
                os.write(terminal, key)
                pressed_at, output = time.perf_counter(), b""
        return _Measurement(time.perf_counter() - start, keys)
