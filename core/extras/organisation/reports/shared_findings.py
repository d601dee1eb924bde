"""Merge identical findings across repositories, for the JSON report. `problems.py` groups them for people."""

from collections import Counter
from collections.abc import Hashable, Iterator

from msgspec import Struct, json

from lockwarden.core.extras.organisation.reports.finding_variants import identify_variant, keep_common_notes
from lockwarden.core.extras.organisation.reports.result import OrganisationResult
from lockwarden.core.reports.json.context import ApprovalJson
from lockwarden.core.reports.model.findings import (
    Finding,
    collect_provider_findings,
    iter_file_level_findings,
    rank_finding,
)
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.outages.incomplete_sources import iter_open_requests
from lockwarden.core.review.verdicts.reasons import Reason
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import ProblemCode, ProviderAddress, Severity, Version
from lockwarden.core.values.hints import get_offer
from lockwarden.core.values.text.amounts import format_count


class RepositoryLocation(Struct, frozen=True):
    label: str
    """Repository name and revision."""
    path: str
    """Relative to the repository root."""
    line: int | None


class SharedFinding(Struct, frozen=True, kw_only=True, dict=True):
    """A finding and every location where it occurs."""

    finding: Finding
    """The first occurrence, with only the notes that all occurrences have."""
    address: ProviderAddress | None
    """None if the finding applies to a whole lock file."""
    version: Version | None
    message: str
    locations: tuple[RepositoryLocation, ...]
    subject: str
    """The subject of the finding, or empty if `message` summarizes unchecked hashes."""
    releases: tuple[tuple[ProviderAddress, Version | None], ...] = ()
    """The affected releases, if this finding stands for one cause that several of them share."""
    hides_hint: bool = False
    """Whether reports must leave out the finding's hint, because it applies only to the first occurrence."""

    @property
    def labels(self) -> tuple[str, ...]:
        return tuple(dict.fromkeys(location.label for location in self.locations))

    @property
    def kind(self) -> str:
        """The HTML filter category: a verdict, "approved", "open" or a severity."""
        if self.finding.approval is not None:
            return "approved"
        if self.finding.code in {ProblemCode.DISOWNED, ProblemCode.UNEXPLAINED}:
            return self.finding.code.value
        return "open" if self.finding.is_incomplete else self.finding.severity.value


def merge_findings(result: OrganisationResult) -> tuple[SharedFinding, ...]:
    """Merge errors, warnings and approvals, ordered by severity and then by number of repositories."""
    groups: dict[Hashable, _FindingGroup] = {}
    cache = _FindingCache()

    def add_file_level_findings(label: str, path: str, file: FileResult) -> None:
        for finding in filter(is_reportable, iter_file_level_findings(file)):
            occurrence = _KeyedFinding(key=_build_key(None, finding), finding=finding, entry=None)
            # A finding about a version constraint points at the configuration instead of the lock file.
            location = RepositoryLocation(label, finding.path or path, finding.line)
            groups.setdefault(occurrence.key, _FindingGroup(occurrence)).add(occurrence, location)

    for repository in result.repositories:
        for root in repository.unlocked_roots:
            add_file_level_findings(repository.label, root.path, root)
    for repository, file in result.files:
        add_file_level_findings(repository.label, file.path, file.result)
        for provider in () if file.result.review is None else file.result.review.providers:
            for occurrence in cache.get(provider):
                location = RepositoryLocation(repository.label, file.path, _find_line(occurrence, provider))
                groups.setdefault(occurrence.key, _FindingGroup(occurrence)).add(occurrence, location)
    return tuple(sorted((group.merge() for group in groups.values()), key=rank_shared_finding))


class _KeyedFinding(Struct, frozen=True, kw_only=True):
    """A finding with the key that identifies its duplicates."""

    key: Hashable
    finding: Finding
    entry: LockedProvider | None
    reasons: tuple[tuple[str, Reason], ...] = ()
    """Unchecked hashes and the reason for each."""


def build_findings_key(provider: ProviderReview) -> Hashable:
    """Return a value that is equal for entries with the same findings. Line numbers are left out."""
    reported_rows = (row for row in provider.rows if row.verdict is not Verdict.CONFIRMED)
    rows = tuple((row.hash, row.locked, row.verdict, row.reasons, row.approval) for row in reported_rows)
    requests = None
    if provider.incomplete:
        requests = tuple(iter_open_requests(provider))
    # Roots that lock the same hashes can have other sources, advice and `ignore` blocks.
    return provider.address, provider.entry.version, rows, requests, provider.problems, provider.ignores


class _FindingCache:
    """Computes findings once per distinct provider entry."""

    def __init__(self) -> None:
        self._cache: dict[Hashable, tuple[_KeyedFinding, ...]] = {}

    def get(self, provider: ProviderReview) -> tuple[_KeyedFinding, ...]:
        key = build_findings_key(provider)
        if key not in self._cache:
            self._cache[key] = tuple(_collect_findings(provider))
        return self._cache[key]


def _collect_findings(provider: ProviderReview) -> Iterator[_KeyedFinding]:
    """Yield an entry's findings, with all of its unchecked hashes combined into one."""
    entry, unchecked = provider.entry, list[Finding]()
    for finding in filter(is_reportable, collect_provider_findings(provider)):
        if finding.code is ProblemCode.UNCHECKED:
            unchecked.append(finding)
        else:
            yield _KeyedFinding(key=_build_key(entry, finding), finding=finding, entry=entry)
    if unchecked:
        reasons = tuple((finding.subject, finding.reasons[0]) for finding in unchecked)
        yield _KeyedFinding(
            key=(entry.address, entry.version, ProblemCode.UNCHECKED),
            finding=unchecked[0],
            entry=entry,
            reasons=reasons,
        )


class _FindingGroup:
    def __init__(self, occurrence: _KeyedFinding) -> None:
        self._first = occurrence
        self._findings: dict[int, Finding] = {}
        self._locations: dict[RepositoryLocation, None] = {}
        self._reasons: dict[str, Reason] = {}

    def add(self, occurrence: _KeyedFinding, location: RepositoryLocation) -> None:
        self._locations.setdefault(location)
        if id(occurrence.finding) not in self._findings:
            self._findings[id(occurrence.finding)] = occurrence.finding
            self._reasons |= occurrence.reasons

    def merge(self) -> SharedFinding:
        entry, message = self._first.entry, self._first.finding.message
        if self._reasons:
            count = len(self._reasons)
            (reason, _), *others = Counter(self._reasons.values()).most_common()
            more = f" (and {format_count(len(others), 'other reason')})" if others else ""
            message = f"{count} {'hashes were' if count > 1 else 'hash was'} not checked: {reason}{more}"
        return SharedFinding(
            finding=self._drop_false_lines(),
            address=None if entry is None else entry.address,
            version=None if entry is None else entry.version,
            message=message,
            subject="" if self._reasons else self._first.finding.subject,
            locations=tuple(self._locations),
        )

    def _drop_false_lines(self) -> Finding:
        """Programs read `lines`, so they change only if one of them is false for another lock file."""
        first = self._first.finding
        # The lines of several unchecked hashes describe only the first hash.
        common = keep_common_notes([finding for finding in self._findings.values() if finding.subject == first.subject])
        if set(first.lines) <= set(common.lines):
            return first
        return common


def is_reportable(finding: Finding) -> bool:
    return finding.severity is not Severity.NOTE or finding.approval is not None


def _build_key(entry: LockedProvider | None, finding: Finding) -> Hashable:
    release = None if entry is None else (entry.address, entry.version)
    # The facts and the planner's hint tell apart the advice for roots with different constraints.
    plan = ""
    if finding.hint != get_offer(finding.hint):
        plan = finding.hint
    # One repository's approval must not be shown for another, even if it has expired.
    variant = None
    if finding.all_reasons:
        variant = identify_variant(finding), _encode_approval(finding)
    return release, finding.key, finding.facts, plan, variant


def _encode_approval(finding: Finding) -> bytes:
    """Two records that differ only in what the report omits are one finding."""
    if finding.approval is None:
        return b""
    return json.encode(ApprovalJson.from_model(finding.approval))


def _find_line(occurrence: _KeyedFinding, provider: ProviderReview) -> int | None:
    """Return the line of the hash, or the first line of the provider block."""
    if occurrence.reasons:
        return None
    subject = occurrence.finding.subject
    return next((row.line for row in provider.rows if row.hash.text == subject), provider.entry.line)


def rank_shared_finding(shared: SharedFinding) -> tuple[object, ...]:
    address = () if shared.address is None else shared.address.sort_key
    return (rank_finding(shared.finding), -len(shared.labels), address, shared.finding.code, shared.subject)
