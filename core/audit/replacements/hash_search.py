"""Look for an honest explanation of another root's hashes, before they count against a package.

The cheapest steps come first, and each runs only while the record still disagrees.
"""

from collections.abc import Iterable, Sequence
from contextlib import suppress
from typing import Final, NamedTuple

from msgspec.structs import replace

from lockwarden.core.audit.release_scope.release_plans import PlatformChoice, ReleasePlan
from lockwarden.core.audit.runner import AuditRunner
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.changes.other_versions import rank_other_versions
from lockwarden.core.review.replacements.model import (
    Answer,
    LockRecord,
    NewPackages,
    ReleaseEvidence,
    select_package_hashes,
)
from lockwarden.core.review.replacements.rules import RecordComparison
from lockwarden.core.review.replacements.served import ServedRelease, select_h1, select_zh
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import ClientSettings, Hash, Version
from lockwarden.core.values.errors import SourceError

_MAX_CLAIMED_VERSIONS: Final = 3
_EXPLAIN: Final = PlatformChoice(requested=frozenset(), explain=True)


class Sources(NamedTuple):
    runner: AuditRunner
    specs: Sequence[SourceSpec]
    settings: ClientSettings


class RecordSearch:
    """Adds to `evidence` what the sources say about one record's leftover hashes."""

    def __init__(self, record: LockRecord, new: NewPackages, evidence: ReleaseEvidence, sources: Sources) -> None:
        self._record, self._new, self._sources = record, new, sources
        self.evidence = evidence

    async def run(self, claims: Sequence[LockedProvider]) -> None:
        """`claims` are the entries of other versions in the repository and its history."""
        is_at_origin = ServedRelease(self._new.audit).is_at_origin

        # 1. Another entry has the same hashes. Either entry may be the edited one, so the sources decide.
        doubted = self._find_doubted_hashes()
        # An `h1` that the cache has explained still points to the version that the others belong to.
        unmatched_h1s = select_h1(self._record.hashes) - ServedRelease(self._new.audit).hashes
        claims = [entry for entry in claims if entry.hash_set & unmatched_h1s or doubted <= entry.hash_set]
        for version in list(dict.fromkeys(entry.version for entry in claims))[:_MAX_CLAIMED_VERSIONS]:
            if not await self._try_version(version):
                self._accept_claims(entry for entry in claims if entry.version == version)

        # 2. A `zh` can be looked up in the other versions' checksums. No download could explain it.
        if is_at_origin and select_zh(self._find_doubted_hashes()):
            for version in await self._list_nearest_versions():
                await self._try_version(version)
            if select_zh(self._find_doubted_hashes()):
                return

        # 3. The hash may belong to a platform that the write does not need.
        await self._search_other_platforms()

        # 4. A mirror cannot say which platform an unknown `h1` belongs to, but the cache may.
        if not is_at_origin:
            audit, h1s = self._new.audit, select_h1(self._find_doubted_hashes())
            platforms = await self._sources.runner.store.find_platforms(h1s, audit.address, audit.version)
            self.evidence = replace(self.evidence, cached_platforms=self.evidence.cached_platforms | platforms)

    async def _search_other_platforms(self) -> None:
        await self._search(select_h1(self._find_doubted_hashes()), _EXPLAIN)

        # The `h1` of another entry with the same checksums can show that a mirror repacks its archives.
        for hashes in sorted(self.evidence.committed, key=sorted):
            if select_zh(hashes & self._find_doubted_hashes(Answer.UNCHECKED)):
                await self._search(select_h1(hashes), _EXPLAIN)

        # Behind a mirror, finding a `zh` takes every package. That is worth it only to avoid a refusal.
        checksums = select_zh(self._find_doubted_hashes(Answer.UNCHECKED))
        await self._search(checksums, replace(_EXPLAIN, all_platforms=True))

    async def _search(self, wanted: frozenset[Hash], choice: PlatformChoice) -> None:
        """Download this release's packages until they match the hashes. Each hash is searched for only once."""
        served = self.evidence.combine_with(self._new.audit)
        hashes = wanted - served.hashes - self.evidence.searched
        if not hashes or served.is_fully_downloaded:
            return
        audit = await self._audit(self._new.audit.version, hashes, choice)
        evidence = self.evidence
        self.evidence = replace(
            evidence, further_audits=(*evidence.further_audits, audit), searched=evidence.searched | hashes
        )

    def _find_doubted_hashes(self, threshold: Answer = Answer.UNKNOWN) -> frozenset[Hash]:
        """Return the record's leftover hashes, or nothing once the record no longer contradicts a new package."""
        served = self.evidence.combine_with(self._new.audit)
        comparison = RecordComparison(self._record, self._new, self.evidence, served)
        if comparison.judge_all() >= threshold:
            return comparison.leftovers
        return frozenset()

    async def _try_version(self, version: Version) -> bool:
        """Add the hashes of another version, if they are still needed. Return False if no source has that version."""
        doubted = self._find_doubted_hashes()
        if not doubted:
            return True
        choice = _EXPLAIN
        if select_zh(doubted) and ServedRelease(self._new.audit).is_at_origin:
            doubted = select_zh(doubted)
        elif not select_h1(doubted):
            choice = replace(choice, all_platforms=True)  # A mirror has no list of checksums.
        hashes = ServedRelease(await self._audit(version, doubted, choice)).package_hashes
        self._add_other_release(hashes)
        return bool(hashes)

    def _accept_claims(self, claims: Iterable[LockedProvider]) -> None:
        """Old versions are often deleted from a mirror. Their entries are then all that is known about them."""
        served = self.evidence.combine_with(self._new.audit)
        for entry in claims:
            hashes = select_package_hashes(entry)
            # A newer version that no source has is a typing error, and so is one with this release's packages.
            if entry.version > served.audit.version or hashes & served.package_hashes:
                continue
            # Releases can share a `zh`, such as that of their manifest.
            if not select_zh(self._record.hashes) <= hashes:
                hashes = select_h1(hashes)
            self._add_other_release(hashes)

    def _add_other_release(self, hashes: frozenset[Hash]) -> None:
        self.evidence = replace(self.evidence, other_releases=self.evidence.other_releases | {hashes})

    async def _list_nearest_versions(self) -> list[Version]:
        runner, specs, settings = self._sources
        audit = self._new.audit
        with suppress(SourceError):
            return rank_other_versions(audit.version, await runner.list_versions(audit.address, specs, settings))
        return []

    async def _audit(self, version: Version, hashes: frozenset[Hash], choice: PlatformChoice) -> Audit:
        runner, specs, settings = self._sources
        plan = ReleasePlan(address=self._new.audit.address, version=version, locked=hashes)
        (audit,) = await runner.audit([plan], specs=specs, platforms=choice, settings=settings)
        return audit
