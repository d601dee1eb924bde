"""Look up locked hashes in the origin registry releases cached by earlier runs."""

from collections.abc import Collection, Iterable, Mapping
from pathlib import Path
from typing import Self

from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.changes.other_versions import VersionHashes, collect_origin_hashes, collect_origin_signers
from lockwarden.core.review.model.context import ReleaseState
from lockwarden.core.sources.cache.package_files import RELEASES_DIRECTORY
from lockwarden.core.sources.cache.releases import CachedRelease, ReleaseCache
from lockwarden.core.sources.cache.user_key import KEY_FILE, UserKey
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.values import ProviderAddress, Version


class CachedReleaseHistory:
    """Releases seen in earlier runs, read once per provider. All methods perform blocking I/O."""

    def __init__(self, cache: ReleaseCache) -> None:
        self._cache = cache
        self._by_provider: dict[ProviderAddress, tuple[CachedRelease, ...]] = {}
        self._states: dict[ProviderAddress, tuple[ReleaseState, ...]] = {}

    @classmethod
    def open(cls, directory: Path | None, state: Path | None) -> Self | None:
        """Open the history in a cache directory, authenticated by the key in `state`. Return None if there is none."""
        if directory is None or state is None or not (directory / RELEASES_DIRECTORY).is_dir():
            return None
        key = UserKey.load_or_create(state / KEY_FILE)
        return None if key is None else cls(ReleaseCache(directory / RELEASES_DIRECTORY, key))

    @classmethod
    def open_for_run(cls, options: AuditOptions, runtime: Runtime) -> Self | None:
        """Open the history, or return None with `--no-cache`. `--fresh` downloads again, but forgets nothing."""
        if not options.use_cache:
            return None
        return cls.open(runtime.cache_dir, runtime.state_dir)

    def find_other_versions(self, lock_file: LockFile) -> Mapping[ProviderAddress, tuple[VersionHashes, ...]]:
        """Return all matching releases of each provider that locks a hash from another version."""
        matches = {}
        for entry in lock_file.providers:
            if entry.address not in self._by_provider:
                self._by_provider[entry.address] = self._cache.list_releases(entry.address)
            releases = [release for release in self._by_provider[entry.address] if entry.hash_set & release.hashes]
            if any(release.version != entry.version for release in releases):
                origin = entry.address.hostname.display
                matches[entry.address] = tuple(
                    VersionHashes.from_origin(
                        release.version, entry.hash_set & release.hashes, origin=origin, on=release.on.date()
                    )
                    for release in releases
                )
        return matches

    def index_states(
        self, addresses: Collection[ProviderAddress]
    ) -> Mapping[ProviderAddress, tuple[ReleaseState, ...]]:
        """Return every recorded state of the providers' releases."""
        for address in set(addresses) - self._states.keys():
            states = self._cache.list_releases(address, with_history=True)
            self._states[address] = tuple(ReleaseState(state.version, state.hashes, state.signers) for state in states)
        return {address: self._states[address] for address in addresses}

    def record(self, audits: Iterable[Audit], *, now: float) -> None:
        """Record the hashes that origin registries authenticated. `now` is a Unix timestamp."""
        for audit in audits:
            signers = collect_origin_signers(audit.as_served)
            self._cache.add(audit.address, audit.version, collect_origin_hashes(audit), now=now, signers=signers)

    def list_states(self, address: ProviderAddress, version: Version) -> tuple[CachedRelease, ...]:
        """Return every recorded state of a release, oldest first."""
        return self._cache.list_states(address, version)
