"""Collect what a repository knows about the releases that a write adds packages to. Every writer uses this module."""

from collections.abc import Hashable, Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.audit.plan import open_runners, plan_audit
from lockwarden.core.audit.replacements.hash_search import RecordSearch, Sources
from lockwarden.core.audit.runtime import Runtime
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.authentication.evidence.events import EventCallback
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.review.changes.registry_moves import iter_equivalent_addresses
from lockwarden.core.review.model.context import EMPTY_CONTEXT
from lockwarden.core.review.replacements.model import (
    Answer,
    LockRecord,
    NewPackages,
    ReleaseEvidence,
    select_package_hashes,
)
from lockwarden.core.review.replacements.rules import compare_records
from lockwarden.core.review.review import Review, SelectPackages
from lockwarden.core.terraform.lockfile.model import LockedProvider, LockFile
from lockwarden.core.values import Hash
from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.lock_records import LockRecords

_NOT_NEEDED: Final = ReleaseEvidence(records=(), cached=())
_REBUILT_NAMESPACE: Final = "hashicorp"
"""OpenTofu builds these providers itself. For the others, both registries serve the publisher's packages."""


@dataclass
class _Release:
    """The evidence so far. The roots of a repository share it, if they use the same sources."""

    audit: Audit
    files: LockRecords
    evidence: ReleaseEvidence
    claims: dict[frozenset[Hash], list[LockedProvider]] = field(default_factory=dict)
    """For each record that disagrees with a package, the entries of other versions that may explain it."""
    answered: set[Hashable] = field(default_factory=set)
    """The questions that need no further search."""


class EvidenceCollector:
    def __init__(self, finder: ContextFinder, selected: Iterable[LockFile] = (), *, at_base: bool = False) -> None:
        """With `at_base`, the lock files and their history are those of the finder's base."""
        self._finder, self._selected, self._at_base = finder, tuple(selected), at_base
        self._files: dict[Path | None, LockRecords] = {}
        self._releases: dict[Hashable, _Release] = {}

    def read(self, lock_file: LockFile, new: NewPackages) -> ReleaseEvidence | None:
        """Return the evidence, or None if `collect` has to query the sources for it. Blocks."""
        if not new.hashes:
            return _NOT_NEEDED
        release = self._open_release(lock_file, new.audit)
        if self._list_open_records(release, lock_file, new):
            return None
        return release.evidence

    async def collect(self, lock_file: LockFile, new: NewPackages, sources: Sources) -> ReleaseEvidence:
        """Return the evidence. This sends no request if the other lock files agree with the new packages."""
        if not new.hashes:
            return _NOT_NEEDED
        release = self._open_release(lock_file, new.audit)
        for record in self._list_open_records(release, lock_file, new):
            search = RecordSearch(record, new, release.evidence, sources)
            await search.run(release.claims[record.hashes])
            release.evidence = search.evidence
        release.answered.add(new.identity)
        return release.evidence

    def _open_release(self, lock_file: LockFile, audit: Audit) -> _Release:
        files = self.open_files(Path(lock_file.path))
        key = files, id(audit)
        if key not in self._releases:
            states = self._finder.list_cached_states(audit.address)
            records = files.list_records(audit.address, audit.version)
            if self._at_base and not records:
                records = self._read_last_record(lock_file, audit)
            evidence = ReleaseEvidence(
                records=records,
                read_error=files.read_error,
                cached=tuple(state.hashes for state in states if state.version == audit.version),
                other_releases=frozenset(state.hashes for state in states if state.version != audit.version),
            )
            self._releases[key] = _Release(audit, files, evidence)
        return self._releases[key]

    def _read_last_record(self, lock_file: LockFile, audit: Audit) -> tuple[LockRecord, ...]:
        """Only the last entry applies, because the team may have accepted a replacement before it left the release."""
        entry = self._finder.history.find_last_entry(Path(lock_file.path), audit.address, audit.version)
        if entry is None:
            return ()
        record = LockRecord(
            hashes=select_package_hashes(entry),
            paths=(lock_file.path,),
            revision=self._finder.base,
            is_current=False,
            is_from_history=True,
        )
        return (record,)

    def open_files(self, path: Path) -> LockRecords:
        finder = self._finder
        repository = finder.repositories.find(path)
        root = base = None
        if repository is not None:
            root = repository.root
        if root not in self._files:
            if repository is not None and self._at_base:
                base = finder.history.find_baselines(path, finder.base)[-1]
            self._files[root] = LockRecords(repository, self._selected, finder.second_reader, base)
        return self._files[root]

    def _list_open_records(self, release: _Release, lock_file: LockFile, new: NewPackages) -> list[LockRecord]:
        """Return the records that may contradict a new package, despite their approvals and the Git history."""
        question = new.identity
        if question in release.answered:
            return []
        served = release.evidence.combine_with(new.audit)
        for comparison in compare_records(new, release.evidence, served):
            # A root that locks both the old and the new package seems to agree, until its history is read.
            disagrees = (
                served.has_unpublished(comparison.leftovers) or comparison.judge_all() is not Answer.NOT_REPLACED
            )
            if disagrees and comparison.record.rules is None:
                self._add_rules(release, comparison.record, lock_file)
                self._add_history(release, comparison.record, comparison.leftovers)

        threshold = Answer.UNKNOWN
        # Behind a mirror, more downloads could only clear the record, and `check` does not report a mere doubt.
        if self._at_base and not served.is_at_origin:
            threshold = Answer.UNCHECKED
        comparisons = compare_records(new, release.evidence, served)
        records = [comparison.record for comparison in comparisons if comparison.judge_all() >= threshold]
        if not records:
            release.answered.add(question)
        return records

    def _add_rules(self, release: _Release, record: LockRecord, lock_file: LockFile) -> None:
        rules = EMPTY_CONTEXT
        # Another root's invalid policy explains no hash, but it is not this root's error.
        with suppress(InputError):
            rules = self._finder.load_rules(replace(lock_file, path=record.paths[0]))
        records = list(release.evidence.records)
        records[records.index(record)] = replace(record, rules=rules)
        release.evidence = replace(release.evidence, records=tuple(records))

    def _add_history(self, release: _Release, record: LockRecord, leftovers: frozenset[Hash]) -> None:
        address, version, path = release.audit.address, release.audit.version, Path(record.paths[0])
        # The commits of a change under review must not explain away the evidence against it.
        revision = "HEAD"
        if self._at_base:
            revision = self._finder.base
        history = self._finder.history.list_committed_entries(path, address, leftovers, revision)
        entries = (*history, *release.files.list_entries(address))
        release.claims[record.hashes] = [entry for entry in entries if entry.version != version]
        committed = {select_package_hashes(entry) for entry in history if entry.version == version}

        # Someone may have edited the registry's name and left the hashes.
        other_builds = set()
        if address.namespace == _REBUILT_NAMESPACE:
            for other in iter_equivalent_addresses(address):
                moved = map(
                    select_package_hashes, self._finder.history.list_committed_entries(path, other, leftovers, revision)
                )
                other_builds |= {hashes for hashes in moved if leftovers <= hashes}

        evidence = release.evidence
        release.evidence = replace(
            evidence, committed=evidence.committed | committed, other_releases=evidence.other_releases | other_builds
        )


def read_evidence(review: Review, select: SelectPackages, collector: EvidenceCollector) -> Review | None:
    """Return the review with its `evidence`, or None if that takes requests. Blocks."""
    by_address = {}
    for provider in review.providers:
        if (new := select(review, provider)) is not None:
            evidence = collector.read(review.lock_file, new)
            if evidence is None:
                return None
            by_address[provider.address] = evidence
    return replace(review, evidence=by_address)


async def search_evidence(
    review: Review, select: SelectPackages, collector: EvidenceCollector, sources: Sources
) -> Review:
    """Return the review with its `evidence`."""
    by_address = {}
    for provider in review.providers:
        if (new := select(review, provider)) is not None:
            by_address[provider.address] = await collector.collect(review.lock_file, new, sources)
    return replace(review, evidence=by_address)


async def add_evidence(
    reviews: Sequence[Review],
    select: SelectPackages,
    collector: EvidenceCollector,
    options: AuditOptions,
    runtime: Runtime,
    report: EventCallback,
) -> list[Review]:
    """Return the reviews with their `evidence`. A lock file's sources are opened only if it needs them."""
    results = []
    for review in reviews:
        result = read_evidence(review, select, collector)
        if result is None:
            plan = plan_audit([(review.lock_file, review.context)], options, runtime)
            async with open_runners(plan, options, report) as [(group, runner)]:
                sources = Sources(runner, group.sources, group.settings)
                result = await search_evidence(review, select, collector, sources)
        results.append(result)
    return results
