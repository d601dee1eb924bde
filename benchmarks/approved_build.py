"""Check a patched build that a network mirror serves and an approval covers."""

import json
from collections.abc import Iterator
from dataclasses import replace
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Final

from benchmarks.packages import write_package
from benchmarks.processes import LOCKWARDEN
from benchmarks.releases import HOST, PLATFORMS, ProviderSet, Release
from benchmarks.roots import COMMIT_ALL, write_root
from benchmarks.runner import Runner
from benchmarks.table import Row

_PACKAGE_SIZE: Final = 20_000_000
PATCHED_PROVIDER: Final = ProviderSet("patched", 1, PLATFORMS, _PACKAGE_SIZE)
_LOCKED: Final = PLATFORMS[:2]
_PATCHED: Final = PLATFORMS[0]


def measure_approved_build(runner: Runner) -> Iterator[Row]:
    """Expect three downloads: the mirror's two locked packages, and the publisher's package of the patched platform."""
    (release,) = runner.releases
    mirrored = _serve_mirror(runner, release)
    root = runner.create_directory("root")
    write_root(root, [mirrored], _LOCKED)
    _write_approval(root, mirrored)
    runner.run(root, "sh", "-c", COMMIT_ALL)

    sources = f"--source=https://{HOST}/mirror/", "--with-origin"
    check = partial(runner.run, root, LOCKWARDEN, "check", *sources, cold=True)
    title = "Cold `check --with-origin` of an approved build behind a mirror, 2 of 14 platforms locked (20 MB)"
    yield Row(title, runner.measure({"lockwarden": check}))


def _serve_mirror(runner: Runner, release: Release) -> Release:
    """Serve the publisher's packages and one patched build. Return the release with that build's `h1`."""
    # The file name seeds the generated content, so this package differs from the publisher's.
    build = runner.directory / release.get_file_name(f"{_PATCHED}_patched.zip")
    h1 = write_package(build, _PACKAGE_SIZE)["h1"]
    runner.registry.files[build.name] = build

    archives = {
        platform: {"url": release.get_file_name(f"{platform}.zip"), "hashes": [f"h1:{hashes['h1']}"]}
        for platform, hashes in release.hashes.items()
    }
    archives[_PATCHED] = {"url": build.name, "hashes": [f"h1:{h1}"]}
    documents = {"index": {"versions": {release.version: {}}}, release.version: {"archives": archives}}
    for name, document in documents.items():
        runner.registry.documents[f"/mirror/{release.address}/{name}.json"] = json.dumps(document).encode()

    patched_hashes = release.hashes[_PATCHED] | {"h1": h1}
    return replace(release, hashes=release.hashes | {_PATCHED: patched_hashes})


def _write_approval(root: Path, release: Release) -> None:
    approval = f"""\
approval "{release.address}" {{
  version  = "{release.version}"
  hashes   = ["h1:{release.hashes[_PATCHED]["h1"]}"]
  verdict  = "different"
  by       = "Benchmark"
  at       = "{datetime.now(UTC):%Y-%m-%d}T00:00:00Z"
  reason   = "A patched build"
  platform = "{_PATCHED}"
}}
"""
    (root / ".lockwarden").mkdir()
    (root / ".lockwarden/approvals.hcl").write_text(approval, "utf-8")
