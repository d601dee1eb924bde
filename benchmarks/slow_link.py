"""Measure a first run on a limited link: how soon it names a planted hash, and whether it keeps the link full."""

import statistics
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from benchmarks.processes import LOCKWARDEN
from benchmarks.releases import PLATFORMS, ProviderSet
from benchmarks.roots import COMMIT_ALL, LOCK_FILE, write_root
from benchmarks.runner import Runner
from benchmarks.table import Row, compute_median
from benchmarks.terminal import measure_time_to_text

_MB: Final = 1_000_000
_RELEASES: Final = 30
_LOCKED: Final = PLATFORMS[:2]
SMALL_PACKAGES: Final = ProviderSet("link", _RELEASES, _LOCKED, 2 * _MB)
LARGE_PACKAGES: Final = ProviderSet("linklarge", _RELEASES, _LOCKED, 20 * _MB)
REAL_SIZED_PACKAGES: Final = ProviderSet("linkreal", 1, PLATFORMS[:3], 600 * _MB)
"""Each zip has about 150 MB, like that of a large cloud provider."""

_OFFICE_MEGABITS_PER_SECOND: Final = 100
_MEGABITS_PER_SECOND: Final = 20
_BYTES_PER_SECOND: Final = _MEGABITS_PER_SECOND * _MB / 8
_LATENCY: Final = 0.05
_DRAIN_SECONDS: Final = 2
_FINDING: Final = b"a hash is not in"


def measure_slow_link(runner: Runner) -> Iterator[Row]:
    tree = _prepare(runner)
    yield _measure_first_finding(runner, tree)
    # The registry is still answering the last killed run, and would count those downloads for the next one.
    time.sleep(_DRAIN_SECONDS)

    write_root(tree / "last", runner.releases[-1:], _LOCKED)  # Removes the planted hash.
    runs = runner.measure({"lockwarden": lambda: runner.run(tree, LOCKWARDEN, "check", cold=True)})
    transfer_seconds = _sum_package_sizes(runner) / _BYTES_PER_SECOND
    share = transfer_seconds / compute_median(runs["lockwarden"])
    note = f"The link needs {transfer_seconds:.1f} s for the packages, which is {share:.0%} of the run."
    yield Row(f"Cold `check` of {_describe(runner)}", runs, note)


def measure_slow_link_start(runner: Runner) -> Iterator[Row]:
    yield _measure_first_finding(runner, _prepare(runner))


def measure_real_sized_packages(runner: Runner) -> Iterator[Row]:
    """Compare a cold check with the time that the link alone needs for the packages."""
    root, platforms = runner.create_directory("root"), runner.providers.platforms
    write_root(root, runner.releases, platforms)
    bytes_per_second = _OFFICE_MEGABITS_PER_SECOND * _MB / 8
    runner.registry.latency = _LATENCY
    runner.registry.link.bytes_per_second = bytes_per_second

    runs = runner.measure({"lockwarden": lambda: runner.run(root, LOCKWARDEN, "check", cold=True)})
    size = _sum_package_sizes(runner)
    transfer_seconds = size / bytes_per_second
    ratio = compute_median(runs["lockwarden"]) / transfer_seconds
    packages = f"{len(platforms)} packages ({size / len(platforms) / _MB:.0f} MB each, zipped)"
    title = f"Cold `check` of {packages} at {_OFFICE_MEGABITS_PER_SECOND} Mbit/s"
    yield Row(title, runs, f"{ratio:.2f} times the link's own time ({transfer_seconds:.1f} s).")


def _sum_package_sizes(runner: Runner) -> int:
    return sum(path.stat().st_size for path in runner.registry.files.values() if path.suffix == ".zip")


def _prepare(runner: Runner) -> Path:
    """Commit one root per release, plant a `zh` in the one that is audited last, and limit the link."""
    tree = runner.create_directory("repository")
    *others, last = runner.releases
    for number, release in enumerate(others):
        write_root(tree / f"app{number:02}", [release], _LOCKED)
    write_root(tree / "last", [last], _LOCKED)
    text = (tree / "last" / LOCK_FILE).read_text("utf-8")
    (tree / "last" / LOCK_FILE).write_text(text.replace("  ]\n", f'    "zh:{"f" * 64}",\n  ]\n'), "utf-8")
    runner.run(tree, "sh", "-c", COMMIT_ALL)
    runner.registry.latency = _LATENCY
    runner.registry.link.bytes_per_second = _BYTES_PER_SECOND
    return tree


def _measure_first_finding(runner: Runner, tree: Path) -> Row:
    """Stop each run at the finding. A whole run with the large packages would take two minutes."""

    def measure(*arguments: str) -> float:
        runner.create_directory("home")
        return measure_time_to_text([LOCKWARDEN, *arguments], _FINDING, directory=tree, environ=runner.environ)

    check = statistics.median(measure("check") for _ in range(runner.rounds))
    tui = statistics.median(measure() for _ in range(runner.rounds))
    return Row(f"First finding in {_describe(runner)}", {}, f"{check:.1f} s in `check`, {tui:.1f} s in the TUI.")


def _describe(runner: Runner) -> str:
    size = runner.providers.content
    assert isinstance(size, int)  # noqa: S101 - both sets have generated data
    return f"{_RELEASES} releases ({size // _MB} MB) at {_MEGABITS_PER_SECOND} Mbit/s"
