"""Find the versions of a provider that the base's other roots lock. A new entry's signer is compared with theirs."""

import re
from collections import defaultdict
from collections.abc import Iterable, Mapping
from contextlib import suppress
from typing import Final

from lockwarden.core.git.listing import list_commit_files
from lockwarden.core.git.model import ObjectKind
from lockwarden.core.git.objects import read_all_small_blobs
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.review.changes.signer_rules import select_siblings
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.errors import InvalidVersionError
from lockwarden.core.workspace.baseline.baselines import Baseline
from lockwarden.core.workspace.files.tracked_lock_files import is_lock_file

_ENTRY: Final = re.compile(rb'^provider "([^"\n]+)" \{\s+version\s*=\s*"([^"\n]+)"', re.MULTILINE)
"""The format that the clients write. Parsing a thousand lock files in full would take longer than the check."""


def find_siblings(
    entries: Iterable[LockedProvider], baseline: Baseline, commit: str
) -> dict[ProviderAddress, tuple[LockedProvider, ...]]:
    """Return the releases to compare each new entry with. Raises GitError."""
    siblings = {}
    for entry in entries:
        if found := select_siblings(entry, list_locked_versions(entry.address, baseline, commit)):
            siblings[entry.address] = found
    return siblings


def list_locked_versions(address: ProviderAddress, baseline: Baseline, commit: str) -> set[Version]:
    """Raises GitError."""
    if commit not in baseline.locked_versions:
        baseline.locked_versions[commit] = _read_locked_versions(baseline, commit)
    return baseline.locked_versions[commit].get(str(address), set())


def _read_locked_versions(baseline: Baseline, commit: str) -> Mapping[str, set[Version]]:
    git = baseline.repository.git
    ids = [file.id for file in list_commit_files(git, commit, is_lock_file) if file.kind is ObjectKind.FILE]
    blobs = read_all_small_blobs(git, ids, operation="read the other lock files")
    versions = defaultdict(set)
    for address, version in {release for data in blobs.values() for release in _ENTRY.findall(data)}:
        with suppress(InvalidVersionError):
            versions[address.decode(errors="replace")].add(Version.parse(version.decode(errors="replace")))
    return versions
