"""The runs that users wait for every day: warm checks in a repository whose roots lock many different releases."""

from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Final

from benchmarks.processes import LOCKWARDEN
from benchmarks.releases import PLATFORMS, ProviderSet
from benchmarks.roots import COMMIT_ALL, write_resources, write_root
from benchmarks.runner import Runner
from benchmarks.table import Row

EVERYDAY_PROVIDERS: Final = ProviderSet("everyday", 10, PLATFORMS, 100_000, versions=4)
_ROOTS: Final = 30
_PROVIDERS_PER_ROOT: Final = 5
_LOCKED_PLATFORMS: Final = PLATFORMS[:4]


def write_repository(runner: Runner) -> Path:
    """Spread the roots evenly over the versions, as if each had last been upgraded at a different time."""
    top = runner.create_directory("repository")
    versions = sorted({release.version for release in runner.releases})
    for number in range(_ROOTS):
        version = versions[number * len(versions) // _ROOTS]
        available = [release for release in runner.releases if release.version == version]
        selected = [available[(number + offset) % len(available)] for offset in range(_PROVIDERS_PER_ROOT)]
        root = top / f"root{number:04}"
        write_root(root, selected, _LOCKED_PLATFORMS)
        write_resources(root, selected)
    runner.run(top, "sh", "-c", COMMIT_ALL)
    return top


def measure_everyday_checks(runner: Runner) -> Iterator[Row]:
    top = write_repository(runner)
    check_all = partial(runner.run, top, LOCKWARDEN, "check", "-r")
    check_all()  # fills the cache
    commands = {
        f"Warm `check -r`, {_ROOTS} roots, {len(runner.releases)} releases": check_all,
        "Warm `check` in one of those roots": partial(runner.run, top / "root0000", LOCKWARDEN, "check"),
        "`check -r --changed-only` there, nothing changed": partial(check_all, "--base=HEAD", "--changed-only"),
    }
    for title, runs in runner.measure(commands).items():
        yield Row(title, {"lockwarden": runs})
