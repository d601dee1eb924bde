"""Look up locked hashes in the origin registry releases cached by earlier runs."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Self

from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.cache.package_files import RELEASES
from lockwarden.core.cache.releases import KnownRelease, KnownReleases
from lockwarden.core.cache.user_key import KEY_FILE, UserKey
from lockwarden.core.evidence.source_answers import Audit
from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.review.changes.other_versions import LockedElsewhere, signers_of, vouched_for
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.versions import Version


class SeenReleases:
    """Releases seen in earlier runs, read once per provider. All methods perform blocking I/O."""

    def __init__(self, kept: KnownReleases) -> None:
        self._kept = kept
        self._read: dict[ProviderAddress, tuple[KnownRelease, ...]] = {}

    @classmethod
    def at(cls, folder: Path | None, state: Path | None) -> Self | None:
        """Open the history in a cache directory, authenticated by the key in `state`. Return None if there is none."""
        if folder is None or state is None or not (folder / RELEASES).is_dir():
            return None
        key = UserKey.at(state / KEY_FILE)
        return None if key is None else cls(KnownReleases(folder / RELEASES, key))

    @classmethod
    def of_run(cls, options: AuditOptions, runtime: Runtime) -> Self | None:
        """Open the history, or return None with `--no-cache` or `--fresh`."""
        return cls.at(runtime.cache_folder, runtime.state_folder) if options.keep_cache and not options.fresh else None

    def of(self, lock_file: LockFile) -> Mapping[ProviderAddress, tuple[LockedElsewhere, ...]]:
        """Return all matching releases of each provider that locks a hash from another version."""
        matches = {}
        for entry in lock_file.providers:
            if entry.address not in self._read:
                self._read[entry.address] = self._kept.of(entry.address)
            releases = [release for release in self._read[entry.address] if entry.hash_set & release.hashes]
            if any(release.version != entry.version for release in releases):
                origin = entry.address.hostname.display
                matches[entry.address] = tuple(
                    LockedElsewhere.seen(
                        release.version, entry.hash_set & release.hashes, origin=origin, on=release.on.date()
                    )
                    for release in releases
                )
        return matches

    def keep(self, audits: Iterable[Audit], *, now: float) -> None:
        """Record the hashes that origin registries authenticated. `now` is a Unix timestamp."""
        for audit in audits:
            signers = signers_of(audit)
            self._kept.add(audit.address, audit.version, vouched_for(audit), now=now, signers=signers)

    def states(self, address: ProviderAddress, version: Version) -> tuple[KnownRelease, ...]:
        """Return every recorded state of a release, oldest first."""
        return self._kept.states(address, version)
