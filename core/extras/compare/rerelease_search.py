"""Search the cache for packages that a lock file references but no source serves any more."""

from collections.abc import Iterable, Sequence
from typing import Final

from msgspec.structs import replace

from lockwarden.core.audit.packages.trees import InspectedPackage as InspectedArchive
from lockwarden.core.audit.packages.trees import inspect_package_tree
from lockwarden.core.audit.release_history import CachedReleaseHistory
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.extras.backfill.metadata.journal_lines import JournalLine
from lockwarden.core.extras.compare.journal_records import find_download_records, find_journaled_packages
from lockwarden.core.review.changes.other_versions import collect_origin_signers
from lockwarden.core.review.contents.package_diff import diff_packages
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.rereleases.download_records import DownloadRecord
from lockwarden.core.review.rereleases.model import (
    OriginState,
    PackageRelation,
    Rerelease,
    RereleaseCandidate,
    find_most_similar,
    find_rerelease_candidate,
    get_current_packages,
    select_nearest_by_size,
)
from lockwarden.core.review.review import Review
from lockwarden.core.sources.cache.package_metadata import InspectedPackage
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.cache.user_key import KEY_FILE, UserKey
from lockwarden.core.values import Hash
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.hashes import H1, ZH

_MAX_RERELEASES: Final = 20


async def find_rereleases(
    reviews: Iterable[Review], options: AuditOptions, runtime: Runtime, journal: Sequence[JournalLine] = ()
) -> tuple[Rerelease, ...]:
    """Find cached or journaled packages that match unconfirmed locked hashes, without using the network.

    The result is empty if there is no backfill journal and the cache is unavailable or disabled.
    """
    return await find_provider_rereleases(
        (provider for review in reviews for provider in review.providers), options, runtime, journal
    )


async def find_provider_rereleases(
    providers: Iterable[ProviderReview], options: AuditOptions, runtime: Runtime, journal: Sequence[JournalLine] = ()
) -> tuple[Rerelease, ...]:
    """Like `find_rereleases`, for individual providers."""
    candidates = [candidate for provider in providers if (candidate := find_rerelease_candidate(provider)) is not None]
    cache_dir, state_dir = (runtime.cache_dir, runtime.state_dir) if options.use_cache else (None, None)
    if not candidates or ((cache_dir is None or state_dir is None) and not journal):
        return ()
    key = None if cache_dir is None or state_dir is None else UserKey.load_or_create(state_dir / KEY_FILE)
    history = CachedReleaseHistory.open(cache_dir, state_dir)
    async with PackageStore(cache_dir, key=key, now=lambda: runtime.now().timestamp()) as store:
        finder = _RereleaseFinder(store, history, journal)
        h1s = frozenset(hash_ for entry in candidates for hash_ in entry.hashes if hash_.scheme == H1)
        finder.by_h1 = await finder.find_by_h1(h1s) if h1s else {}
        rereleases: dict[object, Rerelease] = {}
        for entry in candidates:
            matches = await finder.find(entry, limit=_MAX_RERELEASES - len(rereleases))
            rereleases |= {(rerelease.address, rerelease.version, rerelease.old): rerelease for rerelease in matches}
    return tuple(rereleases.values())


class _RereleaseFinder:
    """Searches a package store, inspecting each package at most once."""

    def __init__(self, store: PackageStore, seen: CachedReleaseHistory | None, journal: Sequence[JournalLine]) -> None:
        self._store, self._seen, self._journal = store, seen, journal
        self._inspected: dict[Hash, InspectedArchive | str | None] = {}
        self.by_h1: dict[Hash, tuple[Hash, ...]] = {}
        """Maps an `h1` to the `zh` hashes of known packages with that content."""

    async def find_by_h1(self, hashes: frozenset[Hash]) -> dict[Hash, tuple[Hash, ...]]:
        """Map each `h1` to the matching `zh` hashes in the store and the journal."""
        cached = await self._store.find_by_h1(hashes)
        journaled = find_journaled_packages(self._journal, hashes)
        return {h1: tuple(sorted({*cached.get(h1, ()), *journaled.get(h1, ())})) for h1 in hashes}

    async def find(self, candidate: RereleaseCandidate, *, limit: int) -> list[Rerelease]:
        """Return up to `limit` earlier packages for one provider."""
        current = get_current_packages(candidate.provider)
        old_packages: dict[Hash, list[Hash]] = {}
        for hash_ in candidate.hashes:
            for zh in (hash_,) if hash_.scheme == ZH else self.by_h1.get(hash_, ()):
                if zh not in current:
                    old_packages.setdefault(zh, []).append(hash_)
        rereleases: list[Rerelease] = []
        for old, hashes in old_packages.items():
            if len(rereleases) >= limit:
                break
            cached = await self._store.find(old)
            downloads = find_download_records(
                self._journal, old, candidate.provider.address, candidate.provider.entry.version
            )
            if cached is not None or downloads:
                rerelease = self._build_rerelease(candidate, old, cached, tuple(hashes), downloads)
                rereleases.append(rerelease if cached is None else await self._add_diff(rerelease, candidate, cached))
        return rereleases

    def _build_rerelease(
        self,
        candidate: RereleaseCandidate,
        old: Hash,
        cached: InspectedPackage | None,
        hashes: tuple[Hash, ...],
        downloads: tuple[DownloadRecord, ...],
    ) -> Rerelease:
        provider = candidate.provider
        audit = provider.audit
        assert audit is not None  # noqa: S101 - candidates always have an audit
        states = () if self._seen is None else self._seen.list_states(provider.address, provider.entry.version)
        return Rerelease(
            address=provider.address,
            version=provider.entry.version,
            locked=hashes,
            old=old,
            new=None,
            served_by=() if cached is None else tuple(cached.givers.items()),
            states=tuple(
                OriginState(on=state.on, had_old_package=old in state.hashes, signers=state.signers) for state in states
            ),
            signers_now=collect_origin_signers(audit),
            downloads=downloads,
            no_diff_reason="the old package is not in the cache, and the backfill journal records its hashes but not "
            "its contents",
        )

    async def _add_diff(
        self, rerelease: Rerelease, candidate: RereleaseCandidate, cached: InspectedPackage
    ) -> Rerelease:
        provider, old = candidate.provider, cached.zh
        before = await self._inspect(old)
        if not isinstance(before, InspectedArchive):
            reason = before or "the old package's files are no longer in the cache"
            return replace(rerelease, no_diff_reason=reason)
        current = get_current_packages(provider)
        inspected = {zh: await self._inspect(zh) for zh in select_nearest_by_size(cached.size, current)}
        trees = {zh: package for zh, package in inspected.items() if isinstance(package, InspectedArchive)}
        new = find_most_similar(before.tree, ((zh, package.tree) for zh, package in trees.items()))
        if new is None:
            return replace(rerelease, no_diff_reason="the cache has no readable copy of the current package")
        after = trees[new]
        return replace(
            rerelease,
            new=new,
            platform=current[new].platform,
            relation=PackageRelation.from_hashes(old, new, before.facts.h1_directory, after.facts.h1_directory),
            diff=diff_packages(before.tree, after.tree),
            no_diff_reason="",
        )

    async def _inspect(self, zh: Hash) -> InspectedArchive | str | None:
        """Return a cached package's files, an error message if it is unreadable, or None if it is not cached."""
        if zh not in self._inspected:
            try:
                self._inspected[zh] = await self._store.read(
                    zh, lambda file, stop: inspect_package_tree(file, zh, str(zh), stop)
                )
            except ArchiveError as error:
                self._inspected[zh] = error.message
        return self._inspected[zh]
