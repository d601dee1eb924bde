"""Compare `fill-mirror` with a loop of `providers mirror` over roots that share their releases."""

import hashlib
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Final

from benchmarks.machine import find_clients
from benchmarks.processes import LOCKWARDEN, RunError, Usage
from benchmarks.releases import PLATFORMS, ProviderSet
from benchmarks.roots import write_tree
from benchmarks.runner import Runner
from benchmarks.table import Row

_MB: Final = 1_000_000
_ROOTS: Final = 20
MIRRORED_PROVIDERS: Final = ProviderSet("mirror", 5, PLATFORMS[:3], 20 * _MB)


def measure_fill_mirror(runner: Runner) -> Iterator[Row]:
    platforms = runner.providers.platforms
    tree = runner.create_directory("tree")
    write_tree(tree, runner.releases, platforms, roots=_ROOTS)
    mirror = runner.directory / "mirror"

    def fill(*command: str) -> Usage:
        runner.create_directory(mirror.name)
        usage = runner.run(tree, *command, cold=True)
        _verify_mirror(runner, mirror)
        return usage

    flags = " ".join(f"-platform={platform}" for platform in platforms)
    loop = f'for root in root*; do "$1" -chdir="$root" providers mirror {flags} "$2"; done'
    commands = {client: partial(fill, "sh", "-ec", loop, "sh", client, str(mirror)) for client in find_clients()}
    commands["lockwarden"] = partial(fill, LOCKWARDEN, "fill-mirror", "-r", f"--output={mirror}")
    runs = runner.measure(commands)

    title = f"Cold `fill-mirror`, {_ROOTS} roots, {len(runner.releases)} releases, {len(platforms)} platforms (20 MB)"
    yield Row(title, runs)


def _verify_mirror(runner: Runner, mirror: Path) -> None:
    """Raise RunError unless the mirror has exactly the published packages."""
    expected = {hashes["zh"] for release in runner.releases for hashes in release.hashes.values()}
    actual = {hashlib.sha256(path.read_bytes()).hexdigest() for path in mirror.rglob("*.zip")}
    if actual != expected:
        raise RunError(f"{mirror}: {len(expected - actual)} packages missing, {len(actual - expected)} extra")
