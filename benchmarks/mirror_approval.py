"""Count the downloads of a whole approval in the TUI: open, `O`, `C`, approve and write."""

import json
import os
from collections.abc import Iterator
from functools import partial
from typing import Final, NamedTuple

from benchmarks.packages import write_package
from benchmarks.processes import LOCKWARDEN, RunError
from benchmarks.releases import HOST, PLATFORMS, ProviderSet, Release
from benchmarks.roots import COMMIT_ALL, LOCK_FILE, write_root
from benchmarks.runner import Runner
from benchmarks.table import Row
from benchmarks.terminal import open_terminal, read_for, wait_for

_PACKAGE_SIZE: Final = 2_000_000
REVIEWED_PROVIDERS: Final = ProviderSet("reviewed", 10, PLATFORMS, _PACKAGE_SIZE)
_LOCKED: Final = PLATFORMS[:2]
_SOURCE: Final = f"--source=https://{HOST}/mirror/"
_STEPS: Final = (
    (b"", b"Incomplete"),
    (b"O", b"Failed"),
    (b"C", b"Packages:"),
    (b"a", b"Reason"),
    (b"Patched", b"Patched"),
    (b"\r", b"(y)"),
    (b"y", b"All solved"),
)
"""The keys, each with the text that shows its result."""
_QUIET_SECONDS: Final = 2.0


class _Traffic(NamedTuple):
    downloads: int
    size: int

    def describe(self) -> str:
        return f"{self.downloads:,} downloads, {self.size / 1e6:,.0f} MB"


def measure_mirror_approval(runner: Runner) -> Iterator[Row]:
    """The counts do not depend on the machine, so there is one round."""
    patched, *others = runner.releases
    own_hashes = _serve_release(runner, patched, patched_platforms=_LOCKED)
    for release in others:
        _serve_release(runner, release)

    traffic, baseline = runner.repeat_with_baseline(partial(_approve, runner, own_hashes), round_number=0)
    note = f"{traffic.describe()}."
    if baseline is not None:
        note += f" Baseline: {baseline.describe()}."
    yield Row("TUI, cold approval of 2 patched packages, 10 releases, 2 of 14 platforms locked", {}, note)


def _serve_release(runner: Runner, release: Release, patched_platforms: tuple[str, ...] = ()) -> list[str]:
    """Put the release on the mirror, and return the `h1` hashes of its patched packages."""
    archives, own_hashes = {}, []
    for platform, hashes in release.hashes.items():
        name, h1 = release.get_file_name(f"{platform}.zip"), hashes["h1"]
        if platform in patched_platforms:
            # The file name seeds the generated content, so this package differs from the publisher's.
            name = release.get_file_name(f"{platform}_patched.zip")
            h1 = write_package(runner.directory / name, _PACKAGE_SIZE)["h1"]
            runner.registry.files[name] = runner.directory / name
            own_hashes.append(f"h1:{h1}")
        archives[platform] = {"url": name, "hashes": [f"h1:{h1}"]}

    documents = {"index": {"versions": {release.version: {}}}, release.version: {"archives": archives}}
    for name, document in documents.items():
        runner.registry.documents[f"/mirror/{release.address}/{name}.json"] = json.dumps(document).encode()
    return own_hashes


def _approve(runner: Runner, own_hashes: list[str]) -> _Traffic:
    root = runner.create_directory("root")
    write_root(root, runner.releases, _LOCKED)
    runner.run(root, "sh", "-c", COMMIT_ALL, cold=True)
    runner.run(root, "git", "config", "user.name", "Benchmark")
    runner.run(root, "git", "config", "user.email", "benchmark@example.test")

    with open_terminal([runner.program, _SOURCE], root, runner.environ) as terminal:
        for keys, text in _STEPS:
            os.write(terminal, keys)
            wait_for(terminal, text)
            _wait_for_downloads(runner, terminal)
    files = [runner.registry.files[path.rpartition("/")[2]] for path in runner.registry.downloads]

    locked = (root / LOCK_FILE).read_text("utf-8")
    if not all(hash_ in locked for hash_ in own_hashes):
        raise RunError(f"{root / LOCK_FILE} lacks the hash of an approved package")
    runner.run(root, LOCKWARDEN, "check", _SOURCE, "--with-origin")
    return _Traffic(len(files), sum(file.stat().st_size for file in files))


def _wait_for_downloads(runner: Runner, terminal: int) -> None:
    """A result can appear before the audit has ended. The TUI also ignores a key that follows a change at once."""
    seen = None
    while seen != len(runner.registry.downloads):
        seen = len(runner.registry.downloads)
        read_for(terminal, _QUIET_SECONDS)
