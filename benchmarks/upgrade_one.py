"""Upgrade a provider that few roots use, on a limited link."""

from collections.abc import Iterator
from functools import partial
from typing import Final

from benchmarks.processes import LOCKWARDEN, Usage
from benchmarks.releases import PLATFORMS, ProviderSet
from benchmarks.roots import verify_lock_file, write_root
from benchmarks.runner import Runner
from benchmarks.table import Row, compute_ratio

_LOCKED: Final = PLATFORMS[:3]
MANY_PROVIDERS: Final = ProviderSet("many", 24, _LOCKED, 20_000_000, has_upgrade=True)
_ROOTS: Final = 26
_USERS: Final = 3
_MEGABITS_PER_SECOND: Final = 200


def measure_upgrade_of_one(runner: Runner) -> Iterator[Row]:
    old, *others, new = runner.releases
    runner.registry.link.bytes_per_second = _MEGABITS_PER_SECOND * 1_000_000 / 8

    def upgrade(*command: str) -> Usage:
        tree = runner.create_directory("tree")
        for number in range(_ROOTS):
            releases = [others[number % len(others)]]
            if number < _USERS:
                releases.append(old)
            write_root(tree / f"root{number:04}", releases, _LOCKED)
        usage = runner.run(tree, *command, new.address, "-r", cold=True)
        verify_lock_file(tree / "root0000", [others[0], new], _LOCKED)
        return usage

    # An earlier release has only `fix --upgrade`, so it is the comparison and not a baseline for the same command.
    earlier, runner.baseline = runner.baseline or LOCKWARDEN, None
    commands = {
        "lockwarden": partial(upgrade, LOCKWARDEN, "upgrade"),
        "fix": partial(upgrade, earlier, "fix", "--upgrade"),
    }
    runs = runner.measure(commands)
    title = f"Cold `upgrade` of a provider in {_USERS} of {_ROOTS} roots (20 MB) at {_MEGABITS_PER_SECOND} Mbit/s"
    downloads = max(usage.downloads for usage in runs["fix"])
    yield Row(title, runs, f"{compute_ratio(runs, 'fix'):.1f}x as fast as `fix --upgrade` ({downloads} downloads).")
