"""Search the cache for packages that a lock file references but no source serves any more."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Final

from msgspec.structs import replace

from lockwarden.core.audit.options import AuditOptions
from lockwarden.core.audit.release_history import SeenReleases
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.cache.package_metadata import KnownPackage
from lockwarden.core.cache.packages import PackageStore
from lockwarden.core.cache.user_key import KEY_FILE, UserKey
from lockwarden.core.compare.package_trees import LookedInto, look_into
from lockwarden.core.registry_metadata.journal_lines import JournalLine
from lockwarden.core.review.changes.other_versions import signers_of
from lockwarden.core.review.package_diff import package_diff
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.rereleases.download_records import Sighting, packages_with, sightings
from lockwarden.core.review.rereleases.model import (
    OriginState,
    PackageRelation,
    Rerelease,
    Wondered,
    given_out_today,
    most_like,
    nearest,
    wondered_at,
)
from lockwarden.core.review.review import Review
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.hashes import H1, ZH, Hash

_MOST: Final = 20


async def find_rereleases(
    reviews: Iterable[Review], options: AuditOptions, runtime: Runtime, journal: Sequence[JournalLine] = ()
) -> tuple[Rerelease, ...]:
    """Find cached or journaled packages that match unconfirmed locked hashes, without using the network.

    The result is empty if there is no backfill journal and the cache is unavailable or disabled.
    """
    return await rereleases_of(
        (provider for review in reviews for provider in review.providers), options, runtime, journal
    )


async def rereleases_of(
    providers: Iterable[ProviderReview], options: AuditOptions, runtime: Runtime, journal: Sequence[JournalLine] = ()
) -> tuple[Rerelease, ...]:
    """Like `find_rereleases`, for individual providers."""
    candidates = [candidate for provider in providers if (candidate := wondered_at(provider)) is not None]
    cache_dir, state_dir = (runtime.cache_folder, runtime.state_folder) if options.keep_cache else (None, None)
    if not candidates or ((cache_dir is None or state_dir is None) and not journal):
        return ()
    key = None if cache_dir is None or state_dir is None else UserKey.at(state_dir / KEY_FILE)
    history = SeenReleases.at(cache_dir, state_dir)
    async with PackageStore(cache_dir, key=key, now=lambda: runtime.now().timestamp()) as store:
        finder = _Finder(store, history, journal)
        h1s = frozenset(hash_ for entry in candidates for hash_ in entry.hashes if hash_.scheme == H1)
        finder.by_h1 = await finder.with_h1(h1s) if h1s else {}
        rereleases: dict[object, Rerelease] = {}
        for entry in candidates:
            matches = await finder.of(entry, at_most=_MOST - len(rereleases))
            rereleases |= {(rerelease.address, rerelease.version, rerelease.old): rerelease for rerelease in matches}
    return tuple(rereleases.values())


class _Finder:
    """Searches a package store, inspecting each package at most once."""

    def __init__(self, store: PackageStore, seen: SeenReleases | None, journal: Sequence[JournalLine]) -> None:
        self._store, self._seen, self._journal = store, seen, journal
        self._looked: dict[Hash, LookedInto | str | None] = {}
        self.by_h1: dict[Hash, tuple[Hash, ...]] = {}
        """Maps an `h1` to the `zh` hashes of known packages with that content."""

    async def with_h1(self, wanted: frozenset[Hash]) -> dict[Hash, tuple[Hash, ...]]:
        """Map each `h1` to the matching `zh` hashes in the store and the journal."""
        cached = await self._store.with_h1(wanted)
        journaled = packages_with(self._journal, wanted)
        return {h1: tuple(sorted({*cached.get(h1, ()), *journaled.get(h1, ())})) for h1 in wanted}

    async def of(self, wondered: Wondered, *, at_most: int) -> list[Rerelease]:
        """Return up to `limit` earlier packages for one provider."""
        current = given_out_today(wondered.provider)
        old_packages: dict[Hash, list[Hash]] = {}
        for hash_ in wondered.hashes:
            for zh in (hash_,) if hash_.scheme == ZH else self.by_h1.get(hash_, ()):
                if zh not in current:
                    old_packages.setdefault(zh, []).append(hash_)
        rereleases: list[Rerelease] = []
        for old, hashes in old_packages.items():
            if len(rereleases) >= at_most:
                break
            cached = await self._store.find(old)
            downloads = sightings(self._journal, old, wondered.provider.address, wondered.provider.entry.version)
            if cached is not None or downloads:
                rerelease = self._made(wondered, old, cached, tuple(hashes), downloads)
                rereleases.append(rerelease if cached is None else await self._compared(rerelease, wondered, cached))
        return rereleases

    def _made(
        self,
        wondered: Wondered,
        old: Hash,
        known: KnownPackage | None,
        hashes: tuple[Hash, ...],
        seen: tuple[Sighting, ...],
    ) -> Rerelease:
        provider = wondered.provider
        audit = provider.audit
        assert audit is not None  # noqa: S101 - candidates always have an audit
        states = () if self._seen is None else self._seen.states(provider.address, provider.entry.version)
        return Rerelease(
            address=provider.address,
            version=provider.entry.version,
            locked=hashes,
            old=old,
            new=None,
            given_out=() if known is None else tuple(known.givers.items()),
            states=tuple(
                OriginState(on=state.on, had_the_old=old in state.hashes, signers=state.signers) for state in states
            ),
            signers_now=signers_of(audit),
            sightings=seen,
            why_not="the old package is recorded in a backfill journal but is not cached",
        )

    async def _compared(self, made: Rerelease, wondered: Wondered, known: KnownPackage) -> Rerelease:
        provider, old = wondered.provider, known.zh
        before = await self._look(old)
        if not isinstance(before, LookedInto):
            reason = before or "only the old package's metadata is still cached"
            return replace(made, why_not=reason)
        current = given_out_today(provider)
        inspected = {zh: await self._look(zh) for zh in nearest(known.size, current)}
        trees = {zh: package for zh, package in inspected.items() if isinstance(package, LookedInto)}
        new = most_like(before.tree, ((zh, package.tree) for zh, package in trees.items()))
        if new is None:
            return replace(made, why_not="no current package is cached for comparison")
        after = trees[new]
        return replace(
            made,
            new=new,
            platform=current[new].platform,
            relation=PackageRelation.of(old, new, before.facts.h1_directory, after.facts.h1_directory),
            diff=package_diff(before.tree, after.tree),
            why_not="",
        )

    async def _look(self, zh: Hash) -> LookedInto | str | None:
        """Return a cached package's files, an error message if it is unreadable, or None if it is not cached."""
        if zh not in self._looked:
            try:
                self._looked[zh] = await self._store.read(zh, lambda file, stop: look_into(file, zh, str(zh), stop))
            except ArchiveError as error:
                self._looked[zh] = error.message
        return self._looked[zh]
