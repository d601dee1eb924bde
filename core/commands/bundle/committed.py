"""Notice that a write has outdated an evidence bundle in the repository. Otherwise only CI would."""

import os
from collections import defaultdict
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

from lockwarden.core.audit.bundles.archive import MAX_SIZE, RECORD_NAME, read_bundle
from lockwarden.core.audit.bundles.authentication import SUFFIX
from lockwarden.core.audit.bundles.replay import Replayer
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.terraform.lockfile.read import parse_lock_file
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.values.text.amounts import summarize_names
from lockwarden.core.workspace.git.listing import list_tracked_paths
from lockwarden.core.workspace.git.paths import find_git_root
from lockwarden.core.workspace.git.repository import open_repository

_MAX_NAMES: Final = 2
_Release = tuple[ProviderAddress, Version]


class WrittenLockFile(NamedTuple):
    path: Path
    before: bytes | None
    after: bytes


def describe_outdated_bundles(written: Iterable[WrittenLockFile], runtime: Runtime) -> Iterator[str]:
    """Yield one line if a bundle that Git tracks lacks a newly locked release. This is advice, so nothing is raised."""
    by_root: defaultdict[Path, list[WrittenLockFile]] = defaultdict(list)
    for file in written:
        if root := find_git_root(file.path):
            by_root[root].append(file)

    bundles, lacking = [], set[_Release]()
    for root, files in by_root.items():
        for path, bundle in _iter_tracked_bundles(root, runtime):
            new = (release for file in files for release in _list_new_releases(file, runtime))
            if missing := {release for release in new if not bundle.plan.has_release(*release)}:
                bundles.append(os.path.relpath(path))
                lacking |= missing
    if bundles:
        releases = sorted(f"{address.namespace}/{address.type} {version}" for address, version in lacking)
        yield (
            f"{summarize_names(releases, _MAX_NAMES)}: not in the evidence bundle "
            f"{summarize_names(bundles, _MAX_NAMES)}. Run `lockwarden bundle` again, and commit the new bundle too."
        )


def _iter_tracked_bundles(root: Path, runtime: Runtime) -> Iterator[tuple[Path, Replayer]]:
    """A bundle can have any name, but one that CI trusts has a signature beside it."""
    try:
        tracked = frozenset(map(os.fsdecode, list_tracked_paths(open_repository(root, runtime.environ).git)))
    except LockwardenError:
        return
    for name in sorted(name for name in tracked if name.endswith(".tar") or name + SUFFIX in tracked):
        if bundle := _read_bundle(root / name):
            yield root / name, bundle


def _read_bundle(path: Path) -> Replayer | None:
    """Return None for any other file. A tar file starts with its first member's name, so little of those is read."""
    start = RECORD_NAME.encode()
    with suppress(OSError, LockwardenError), os.fdopen(open_to_read(path, follow=False), "rb") as file:
        if file.read(len(start)) == start:
            return Replayer(read_bundle(start + file.read(MAX_SIZE), str(path)), str(path))
    return None


def _list_new_releases(file: WrittenLockFile, runtime: Runtime) -> set[_Release]:
    def list_releases(data: bytes | None) -> set[_Release]:
        with suppress(LockwardenError):  # The old content may have conflict markers.
            lock_file = parse_lock_file(data or b"", path=str(file.path), second_reader=runtime.second_reader)
            return {(entry.address, entry.version) for entry in lock_file.providers}
        return set()

    return list_releases(file.after) - list_releases(file.before)
