"""A bot has changed an exact version in 100 roots. Compare `fix` with tfupdate, if that is on PATH."""

import shutil
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Final

from benchmarks.machine import TFUPDATE
from benchmarks.processes import LOCKWARDEN, Usage
from benchmarks.releases import OPENTOFU_HOST, PLATFORMS, Release
from benchmarks.roots import verify_lock_file, write_root
from benchmarks.runner import Runner
from benchmarks.table import Row, compute_ratio, format_goal

_ROOTS: Final = 100
_COMMON: Final = PLATFORMS[:3]
_FIX: Final = (LOCKWARDEN, "fix", "-r")
_TFUPDATE_COMMON: Final = (TFUPDATE, "lock", *(f"--platform={platform}" for platform in _COMMON), "-r", ".")
_TRUST: Final = "--trust-registry-hashes"
_MEMORY_LIMIT: Final = 150_000_000
_Runs = Mapping[str, Sequence[Usage]]


def _write_roots(runner: Runner, locked: Release, platforms: Sequence[str]) -> Path:
    tree = runner.create_directory("tree")
    client = "tofu" if locked.host == OPENTOFU_HOST else "terraform"
    for number in range(_ROOTS):
        write_root(tree / f"root{number:04}", [locked], platforms, pin=runner.releases[-1].version, client=client)
    return tree


def _bump(runner: Runner, platforms: Sequence[str], *command: str, has_old_cached: bool = False) -> Usage:
    old, new = runner.releases
    tree = _write_roots(runner, old, platforms)
    if has_old_cached:
        runner.run(tree, LOCKWARDEN, "check", "--no-config", "root0000", cold=True)
    usage = runner.run(tree, *command, cold=not has_old_cached)
    for root in tree.iterdir():
        verify_lock_file(root, [new], platforms)
    return usage


def _compare(runner: Runner, variants: Mapping[str, Callable[[], Usage]], peer: Callable[[], Usage]) -> list[_Runs]:
    """Measure each variant of `fix`, taking turns with tfupdate."""
    peers = {TFUPDATE: peer} if shutil.which(TFUPDATE) else {}
    runs = runner.measure({**variants, **peers})
    return [{"lockwarden": runs[variant]} | {name: runs[name] for name in peers} for variant in variants]


def _format_speed(runs: _Runs, ratio: float) -> str:
    if ratio < 1:
        goal = f"at most {1 / ratio:g}x tfupdate's time"
    else:
        goal = "as fast as tfupdate" if ratio == 1 else f"{ratio:g}x as fast as tfupdate"
    if TFUPDATE not in runs:
        return f"Goal not measured: {goal}."
    return format_goal(goal, met=compute_ratio(runs, TFUPDATE) >= ratio)


def _format_downloads(runs: _Runs, limit: int) -> str:
    goal = "1 download" if limit == 1 else f"at most {limit} downloads"
    return format_goal(goal, met=all(usage.downloads <= limit for usage in runs["lockwarden"]))


def measure_small_bump(runner: Runner) -> Iterator[Row]:
    bump = partial(_bump, runner, _COMMON)
    (cold,) = _compare(runner, {"cold": partial(bump, *_FIX)}, partial(bump, *_TFUPDATE_COMMON))
    yield Row("Cold `fix` after a bump, 100 roots, 3 `h1` (20 MB)", cold, _format_speed(cold, 1 / 1.5))


def measure_terraform_bump(runner: Runner) -> Iterator[Row]:
    bump = partial(_bump, runner, _COMMON)
    peer = partial(bump, *_TFUPDATE_COMMON)
    variants = {"cold": partial(bump, *_FIX), "cached": partial(bump, *_FIX, has_old_cached=True)}
    cold, cached = _compare(runner, variants, peer)
    memory = format_goal("under 150 MB", met=all(usage.peak_bytes < _MEMORY_LIMIT for usage in cold["lockwarden"]))
    yield Row("Cold `fix` after a bump, 100 roots, 3 `h1` (300 MB)", cold, f"{_format_speed(cold, 1)} {memory}")
    goals = f"{_format_speed(cached, 2)} {_format_downloads(cached, 3)}"
    yield Row("The same, with the old version cached", cached, goals)


def measure_opentofu_bump(runner: Runner) -> Iterator[Row]:
    bump = partial(_bump, runner, PLATFORMS)
    variants = {"default": partial(bump, *_FIX), "trusting": partial(bump, *_FIX, _TRUST)}
    default, trusting = _compare(runner, variants, partial(bump, TFUPDATE, "lock", "-r", "."))
    title = "Cold `fix` after a bump, 100 roots, 14 `h1` that the registry reports (300 MB)"
    yield Row(title, default, _format_downloads(default, 14))
    yield Row(f"The same, with `{_TRUST}`", trusting, _format_downloads(trusting, 1))

    tree = _write_roots(runner, runner.releases[-1], PLATFORMS)
    checks = runner.measure({"lockwarden": partial(runner.run, tree, LOCKWARDEN, "check", "-r", _TRUST, cold=True)})
    yield Row(f"Cold `check {_TRUST}` of the result", checks, _format_downloads(checks, 1))
