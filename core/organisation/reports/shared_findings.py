"""Merge identical findings across repositories."""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Iterable, Iterator, Sequence

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.evidence.causes import Cause
from lockwarden.core.evidence.source_answers import Outcome, PackageFacts, SourceAnswer
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.organisation.reports.result import OrganisationResult
from lockwarden.core.reports.model.findings import Finding, file_findings, provider_findings, rank_of
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.verdicts.reasons import Reason
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.versions import Version


class Where(Struct, frozen=True):
    """The location of a finding."""

    label: str
    """Repository name and revision."""
    path: str
    """Relative to the repository root."""
    line: int | None


class SharedFinding(Struct, frozen=True, kw_only=True, dict=True):
    """A finding and every location where it occurs."""

    finding: Finding
    """The first occurrence."""
    address: ProviderAddress | None
    """None if the finding applies to a whole lock file."""
    version: Version | None
    message: str
    where: tuple[Where, ...]
    subject: str
    """The subject of the finding, or empty if `message` summarizes unchecked hashes."""
    causes: frozenset[Cause | None] = frozenset()
    """The failures that left the check incomplete. None stands for a reason that is not a source failure."""
    releases: tuple[str, ...] = ()
    """The affected releases, if this finding stands for one cause that several of them share."""

    @property
    def labels(self) -> tuple[str, ...]:
        """The distinct repository labels."""
        return tuple(dict.fromkeys(location.label for location in self.where))

    @property
    def kind(self) -> str:
        """The HTML filter category: a verdict, "approved", "open" or a severity."""
        if self.finding.approval is not None:
            return "approved"
        if self.finding.code in {ProblemCode.DISOWNED, ProblemCode.UNEXPLAINED}:
            return self.finding.code.value
        return "open" if self.finding.is_open else self.finding.severity.value

    @property
    def release(self) -> str:
        """The provider and version, or empty for a file-level finding."""
        return "" if self.address is None else f"{self.address} {self.version}"


def shared_findings(result: OrganisationResult) -> tuple[SharedFinding, ...]:
    """Merge errors, warnings and approvals, ordered by severity and then by number of repositories."""
    groups: dict[Hashable, _Collected] = {}
    cache = _Known()
    for repository, file in result.files:
        for finding in file_findings(file.result):
            if _counts(finding):
                occurrence = _Told(key=_key(None, finding), finding=finding, entry=None)
                groups.setdefault(occurrence.key, _Collected(occurrence)).add(
                    occurrence, Where(repository.label, file.path, finding.line)
                )
        for provider in () if file.result.review is None else file.result.review.providers:
            for occurrence in cache.of(provider):
                location = Where(repository.label, file.path, _line(occurrence, provider))
                groups.setdefault(occurrence.key, _Collected(occurrence)).add(occurrence, location)
    return tuple(sorted((group.shared() for group in groups.values()), key=_order))


def group_by_cause(findings: Iterable[SharedFinding]) -> Iterator[SharedFinding]:
    """Combine the warnings of one registry's releases that have the same cause, such as an outage."""
    groups: dict[Hashable, list[SharedFinding]] = {}
    for index, shared in enumerate(findings):
        key: Hashable = index
        if shared.address and shared.finding.severity is Severity.WARNING and shared.causes and all(shared.causes):
            # With several causes, different codes may each describe a different one.
            key = shared.address.hostname, shared.causes, shared.finding.code if len(shared.causes) > 1 else None
        groups.setdefault(key, []).append(shared)
    return (group[0] if len(group) == 1 else _combine(group) for group in groups.values())


def _combine(group: Sequence[SharedFinding]) -> SharedFinding:
    # The failure itself describes the cause best, followed by the reason of an unchecked hash.
    lead = max(group, key=lambda shared: (shared.finding.cause is not None, bool(shared.finding.reasons)))
    releases = tuple(dict.fromkeys(shared.release for shared in group))
    locations = tuple(dict.fromkeys(replace(location, line=None) for shared in group for location in shared.where))
    if len(releases) == 1:
        return replace(lead, where=locations)
    return replace(
        lead,
        address=None,
        version=None,
        message=lead.finding.reasons[0].text if lead.finding.reasons else lead.message,
        where=locations,
        releases=releases,
    )


class _Told(Struct, frozen=True, kw_only=True):
    """A finding with the key that identifies its duplicates."""

    key: Hashable
    finding: Finding
    entry: LockedProvider | None
    reasons: tuple[tuple[str, Reason], ...] = ()
    """Unchecked hashes and the reason for each."""
    causes: frozenset[Cause | None] = frozenset()


class _Known:
    """Computes findings once per distinct provider entry."""

    def __init__(self) -> None:
        self._told: dict[int, tuple[_Told, ...]] = {}

    def of(self, provider: ProviderReview) -> tuple[_Told, ...]:
        # Identical entries share one `counts` object. The result keeps it alive, so its id is a safe key.
        key = id(provider.counts)
        if key not in self._told:
            self._told[key] = tuple(_of_entry(provider))
        return self._told[key]


def _of_entry(provider: ProviderReview) -> Iterator[_Told]:
    """Yield an entry's findings, with all of its unchecked hashes combined into one."""
    entry, unchecked = provider.entry, list[Finding]()
    for finding in filter(_counts, provider_findings(provider)):
        if finding.code is ProblemCode.UNCHECKED:
            unchecked.append(finding)
        else:
            yield _Told(key=_key(entry, finding), finding=finding, entry=entry, causes=_find_causes(provider, finding))
    if unchecked:
        reasons = tuple((finding.subject, finding.reasons[0]) for finding in unchecked)
        yield _Told(
            key=(entry.address, entry.version, ProblemCode.UNCHECKED),
            finding=unchecked[0],
            entry=entry,
            reasons=reasons,
            causes=frozenset(reason.cause for _, reason in reasons),
        )


def _find_causes(provider: ProviderReview, finding: Finding) -> frozenset[Cause | None]:
    if finding.code is not ProblemCode.INCOMPLETE or provider.audit is None:
        return frozenset({finding.cause})
    results: list[SourceAnswer | PackageFacts] = [*provider.audit.source_answers]
    results += [package for source in provider.audit.source_answers for package in source.packages]
    return frozenset(result.cause for result in results if result.outcome in {Outcome.NO_ANSWER, Outcome.NOT_ASKED})


class _Collected:
    def __init__(self, told: _Told) -> None:
        self._first = told
        self._taken: set[int] = set()
        self._where: dict[Where, None] = {}
        self._reasons: dict[str, Reason] = {}

    def add(self, told: _Told, where: Where) -> None:
        self._where.setdefault(where)
        if told.reasons and id(told) not in self._taken:
            self._taken.add(id(told))
            self._reasons |= told.reasons

    def shared(self) -> SharedFinding:
        entry, message = self._first.entry, self._first.finding.message
        if self._reasons:
            count = len(self._reasons)
            (reason, _), *others = Counter(self._reasons.values()).most_common()
            more = f" (and {len(others)} more)" if others else ""
            message = f"{count} {'hashes were' if count > 1 else 'hash was'} not checked: {reason}{more}"
        return SharedFinding(
            finding=self._first.finding,
            address=None if entry is None else entry.address,
            version=None if entry is None else entry.version,
            message=message,
            subject="" if self._reasons else self._first.finding.subject,
            where=tuple(self._where),
            causes=self._first.causes | {reason.cause for reason in self._reasons.values()},
        )


def _counts(finding: Finding) -> bool:
    return finding.severity is not Severity.NOTE or finding.approval is not None


def _key(entry: LockedProvider | None, finding: Finding) -> Hashable:
    release = None if entry is None else (entry.address, entry.version)
    return release, finding.key


def _line(told: _Told, provider: ProviderReview) -> int | None:
    """Return the line of the hash, or the first line of the provider block."""
    if told.reasons:
        return None
    subject = told.finding.subject
    return next((row.line for row in provider.rows if row.hash.text == subject), provider.entry.line)


def _order(shared: SharedFinding) -> tuple[object, ...]:
    address = () if shared.address is None else shared.address.sort_key
    return (rank_of(shared.finding), -len(shared.labels), address, shared.finding.code, shared.subject)
