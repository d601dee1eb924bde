"""A bot has changed an exact version in 100 roots. Compare `upgrade` and `fix` with tfupdate, if that is on PATH."""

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
from benchmarks.table import Row

_ROOTS: Final = 100
_COMMON: Final = PLATFORMS[:3]
_FIX: Final = (LOCKWARDEN, "fix", "-r")
_TFUPDATE_COMMON: Final = (TFUPDATE, "lock", *(f"--platform={platform}" for platform in _COMMON), "-r", ".")
_TRUST: Final = "--trust-registry-hashes"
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


def _run_upgrade(runner: Runner) -> Usage:
    return _bump(runner, _COMMON, LOCKWARDEN, "upgrade", runner.releases[-1].address, "-r")


def measure_small_bump(runner: Runner) -> Iterator[Row]:
    bump = partial(_bump, runner, _COMMON)
    variants = {"upgrade": partial(_run_upgrade, runner), "fix": partial(bump, *_FIX)}
    upgrade, fix = _compare(runner, variants, partial(bump, *_TFUPDATE_COMMON))
    yield Row("Cold `upgrade`, 100 roots, 3 `h1` (20 MB)", upgrade)
    yield Row("Cold `fix` after a bump, 100 roots, 3 `h1` (20 MB)", fix)


def measure_terraform_bump(runner: Runner) -> Iterator[Row]:
    bump = partial(_bump, runner, _COMMON)
    variants = {
        "upgrade": partial(_run_upgrade, runner),
        "cold": partial(bump, *_FIX),
        "cached": partial(bump, *_FIX, has_old_cached=True),
    }
    upgrade, cold, cached = _compare(runner, variants, partial(bump, *_TFUPDATE_COMMON))
    yield Row("Cold `upgrade`, 100 roots, 3 `h1` (300 MB)", upgrade)
    yield Row("Cold `fix` after a bump, 100 roots, 3 `h1` (300 MB)", cold)
    yield Row("The same, with the old version cached", cached)


def measure_opentofu_bump(runner: Runner) -> Iterator[Row]:
    bump = partial(_bump, runner, PLATFORMS)
    variants = {"default": partial(bump, *_FIX), "trusting": partial(bump, *_FIX, _TRUST)}
    default, trusting = _compare(runner, variants, partial(bump, TFUPDATE, "lock", "-r", "."))
    title = "Cold `fix` after a bump, 100 roots, 14 `h1` that the registry reports (300 MB)"
    yield Row(title, default)
    yield Row(f"The same, with `{_TRUST}`", trusting)

    tree = _write_roots(runner, runner.releases[-1], PLATFORMS)
    checks = runner.measure({"lockwarden": partial(runner.run, tree, LOCKWARDEN, "check", "-r", _TRUST, cold=True)})
    yield Row(f"Cold `check {_TRUST}` of the result", checks)
