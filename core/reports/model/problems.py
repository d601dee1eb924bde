"""Decide which findings are the same problem.

One problem often causes many findings. An outage leaves hundreds of hashes unchecked, and a planted hash is copied to
every root. The text, Markdown and HTML reports, the TUI and `organisation` group and count findings by the `ProblemKey`
from this module. SARIF, JUnit and JSON each have their own grouping, which is part of their released output.
"""

from collections import Counter, defaultdict
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.reports.model.coverage_findings import list_coverage_warnings
from lockwarden.core.reports.model.findings import (
    Finding,
    LocatedFinding,
    collect_provider_findings,
    convert_to_finding,
    iter_file_level_findings,
    sort_findings,
)
from lockwarden.core.reports.model.folding import Fold, find_folds
from lockwarden.core.reports.model.pending import (
    collect_failures,
    identify_reasons,
    list_unreported_requests,
    omit_platforms,
)
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.context import EMPTY_CONTEXT
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.model.rows import HashRow
from lockwarden.core.review.outages.incomplete_sources import collect_causes
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.key_use import list_signer_fingerprints
from lockwarden.core.review.verdicts.reasons import Reason, ReasonKind
from lockwarden.core.values import ProblemCode, ProviderAddress, Severity, Version
from lockwarden.core.values.hints import get_offer
from lockwarden.core.values.text.amounts import format_count

_ONCE_PER_RUN_CODES: Final = frozenset({ProblemCode.REQUIREMENTS_INCOMPLETE, ProblemCode.LOCK_FILE_MISSING})
"""These describe how a repository is set up, so they are one problem however many roots have them."""
_SOURCE_CHOICE_CODES: Final = frozenset(
    {
        ProblemCode.MIRROR_ONLY,
        ProblemCode.MIRROR_NOT_QUERIED,
        ProblemCode.ORIGIN_REQUIRED,
        ProblemCode.DENIED_KEY_UNCHECKED,
    }
)
_UNUSABLE_SOURCE: Final = frozenset(
    {ReasonKind.SOURCE_FAILED, ReasonKind.SOURCE_NOT_QUERIED, ReasonKind.CHECKSUMS_UNUSABLE}
)


class ProblemKey(Struct, frozen=True, kw_only=True, cache_hash=True):
    """Equal for the findings of one problem, in whichever lock files they are."""

    code: ProblemCode
    severity: Severity
    release: tuple[ProviderAddress, Version] | None = None
    """None if the problem is not about one release, such as an outage or a syntax error."""
    details: Hashable = None
    """The other fields that tell problems with this code apart."""


class KeyedFinding(NamedTuple):
    key: ProblemKey
    finding: Finding


class EntryFindings(NamedTuple):
    """The findings of one lock file entry."""

    own: Sequence[KeyedFinding] = ()
    coverage: Sequence[KeyedFinding] = ()
    """Warnings about the requested platforms, which do not affect the exit code."""

    @property
    def all(self) -> tuple[KeyedFinding, ...]:
        return (*self.own, *self.coverage)


class FoldedProblem(NamedTuple):
    """The problem that stands for all findings of one fault."""

    key: ProblemKey
    finding: Finding
    fold: Fold


def fold_problems(
    findings: Sequence[KeyedFinding], review: Review | None = None, provider: ProviderReview | None = None
) -> dict[ProblemKey, FoldedProblem]:
    """Map the key of each finding that belongs to a fault to the problem that replaces it."""
    context = EMPTY_CONTEXT
    if review is not None:
        context = review.context
    # An approved warning of a passing entry may be left out, and must not take other findings with it.
    if provider is not None and provider.exit_code is ExitCode.OK:
        findings = [keyed for keyed in findings if not keyed.finding.is_approved]
    # A hash that another problem already explains has that problem's code in its key, and follows it.
    keys = {id(finding): key for key, finding in findings if key.code is finding.code}
    folded = {}
    for fold in find_folds(finding for _, finding in findings if id(finding) in keys):
        key, summary = keys[id(fold.worst)], fold.summarize(provider, context)
        if summary.effects:  # Roots share a problem only if its notes are true for each.
            key = replace(key, details=(key.details, summary.effects))
        folded.update(dict.fromkeys((keys[id(member)] for member in fold.members), FoldedProblem(key, summary, fold)))
    return folded


def fold_keys(keys: set[ProblemKey], folded: Mapping[ProblemKey, FoldedProblem]) -> set[ProblemKey]:
    return keys.difference(folded) | {folded[key].key for key in keys.intersection(folded)}


def apply_folds(findings: Iterable[KeyedFinding], folded: Mapping[ProblemKey, FoldedProblem]) -> Iterator[KeyedFinding]:
    """Replace each fault's findings with its summary. Its hashes stay, so that the report can count them."""
    for key, finding in findings:
        problem = folded.get(key)
        if problem is None:
            yield KeyedFinding(key, finding)
        elif finding is problem.fold.worst:
            yield KeyedFinding(problem.key, problem.finding)
        elif finding.all_reasons or finding not in problem.fold.members:
            yield KeyedFinding(problem.key, finding)


def format_tally(problems: Iterable[ProblemKey], *, other_warnings: int = 0) -> str:
    """Return text such as "2 errors, 1 warning". Notes are not counted."""
    counts = Counter(problem.severity for problem in set(problems))
    counts[Severity.WARNING] += other_warnings
    severities = [severity for severity in (Severity.ERROR, Severity.WARNING) if counts[severity]]
    return ", ".join(format_count(counts[severity], severity) for severity in severities)


def group_problems(files: Iterable[FileResult], *, folds: bool = False) -> dict[ProblemKey, list[LocatedFinding]]:
    """Return each problem with its findings, most severe first."""
    located_findings = []
    keys: dict[int, ProblemKey] = {}
    for file in files:
        for key, located in _locate_findings(file, folds=folds):
            located_findings.append(located)
            keys[id(located)] = key

    groups: defaultdict[ProblemKey, list[LocatedFinding]] = defaultdict(list)
    for located in sort_findings(located_findings):
        groups[keys[id(located)]].append(located)
    return dict(groups)


def list_ignored_problems(files: Iterable[FileResult]) -> set[ProblemKey]:
    """Return the problems that an `ignore` block hides in at least one of the files."""
    problems = set()
    for file in files:
        if file.review is None or file.review.context.ignores:
            problems |= {key for key, located in _locate_findings(file) if located.finding.ignored_by is not None}
    return problems


def _locate_findings(file: FileResult, *, folds: bool = False) -> Iterator[tuple[ProblemKey, LocatedFinding]]:
    def select(findings: Sequence[KeyedFinding], provider: ProviderReview | None) -> Iterable[KeyedFinding]:
        if folds and findings:
            return apply_folds(findings, fold_problems(findings, file.review, provider))
        return findings

    for key, finding in select(identify_file_findings(file), None):
        yield key, LocatedFinding(file=file, provider=None, finding=finding)
    if file.review is None:
        return
    for provider in file.review.providers:
        for key, finding in select(identify_entry_findings(file.review, provider).all, provider):
            yield key, LocatedFinding(file=file, provider=provider, finding=finding, weight=provider.sort_key)


def identify_file_findings(file: FileResult) -> list[KeyedFinding]:
    return [KeyedFinding(identify_file_finding(finding), finding) for finding in iter_file_level_findings(file)]


def identify_file_finding(finding: Finding) -> ProblemKey:
    """Return the key of a finding that belongs to a lock file or its configuration."""
    if finding.code in _ONCE_PER_RUN_CODES:
        return ProblemKey(code=finding.code, severity=finding.severity, details=finding.facts or None)
    return ProblemKey(code=finding.code, severity=finding.severity, details=_list_fields_with_plan(finding))


def identify_entry_findings(review: Review, provider: ProviderReview) -> EntryFindings:
    identifier = _EntryIdentifier(provider)
    own = [keyed for finding in collect_provider_findings(provider) for keyed in identifier.identify(finding)]
    warnings = list_coverage_warnings(review, provider)
    coverage = [KeyedFinding(identifier.identify_problem(finding), finding) for finding in warnings]
    return EntryFindings(own=own, coverage=coverage)


def identify_known_findings(pending: ProviderReview) -> list[KeyedFinding]:
    """Return the findings of an entry whose audit is still running, except that it is incomplete."""
    if not pending.problems and not pending.rows:
        return []
    identifier = _EntryIdentifier(pending)
    findings = (finding for finding in collect_provider_findings(pending) if finding.code is not ProblemCode.INCOMPLETE)
    return [keyed for finding in findings for keyed in identifier.identify(finding)]


def identify_entry_problem(provider: ProviderReview, finding: Finding) -> ProblemKey:
    """Return the key of a finding that is not about a hash or an unfinished request."""
    return _EntryIdentifier(provider).identify_problem(finding)


def _list_fields(finding: Finding) -> Hashable:
    # Most problems keep their values only in the message. It is compared as a whole and never inspected.
    return finding.subject, finding.cause or finding.facts or finding.message


def _list_fields_with_plan(finding: Finding) -> Hashable:
    """The planner can give each root another remedy."""
    if finding.cause is None and get_offer(finding.hint) is not finding.hint:
        return _list_fields(finding), finding.hint
    return _list_fields(finding)


class _EntryIdentifier:
    """Assigns the findings of one entry to problems."""

    def __init__(self, provider: ProviderReview) -> None:
        self._provider = provider
        self._release = (provider.address, provider.entry.version)
        self._failures = {problem.cause: problem for problem in collect_failures(provider)}
        self._hash_keys: dict[str, ProblemKey] = {}

    def identify(self, finding: Finding) -> Iterator[KeyedFinding]:
        if finding.code is ProblemCode.INCOMPLETE and not self._provider.is_pending:
            yield from self._split_requests(finding)
        elif finding.code is ProblemCode.UNCHECKED:
            yield KeyedFinding(self._identify_unchecked_hash(finding), finding)
        elif finding.all_reasons:
            yield KeyedFinding(self._identify_hash(finding), finding)
        else:
            yield KeyedFinding(self.identify_problem(finding), finding)

    def identify_problem(self, finding: Finding) -> ProblemKey:
        key = ProblemKey(code=finding.code, severity=finding.severity)
        # A failed source, a signing key and the choice of sources are each one problem for all releases.
        if finding.cause in self._failures:
            return replace(key, details=finding.cause)
        signers = list_signer_fingerprints(self._provider.audit)
        if finding.code is ProblemCode.KEY_CHANGED and signers:
            return replace(key, details=signers)
        if finding.code in _SOURCE_CHOICE_CODES:
            return replace(key, details=_list_fields(finding))
        # A broken release is one problem, although each root may have another way out of it.
        if self._provider.way_out:
            return replace(key, release=self._release, details=_list_fields(finding))
        return replace(key, release=self._release, details=_list_fields_with_plan(finding))

    def _split_requests(self, finding: Finding) -> Iterator[KeyedFinding]:
        """Yield one finding for each failed request that no other finding reports."""
        for request in list_unreported_requests(self._provider):
            details = (request.key, request.cause or request.text)
            key = ProblemKey(code=finding.code, severity=finding.severity, details=details)
            yield KeyedFinding(key, replace(finding, message=request.text, hint=request.hint))

    def _identify_unchecked_hash(self, finding: Finding) -> ProblemKey:
        # The hash belongs to a failure that is reported anyway, if nothing else kept it from being checked.
        causes = [reason.cause for reason in omit_rejected_observations(finding.reasons)]
        reported = collect_causes(self._provider.problems).intersection(self._failures)
        if causes and set(causes) <= reported:
            failure = self._failures[causes[0]]
            return ProblemKey(code=failure.code, severity=failure.severity, details=causes[0])
        reasons = identify_reasons(omit_rejected_observations(finding.reasons))
        return ProblemKey(code=finding.code, severity=finding.severity, details=reasons)

    def _identify_hash(self, finding: Finding) -> ProblemKey:
        if not self._hash_keys:
            self._hash_keys = self._identify_bad_hashes()
        approved = ProblemKey(code=finding.code, severity=finding.severity, release=self._release)
        return self._hash_keys.get(finding.subject, approved)

    def _identify_bad_hashes(self) -> dict[str, ProblemKey]:
        """Return the key of each bad hash. An entry's hashes that fail for the same reasons are one problem."""
        keys: dict[str, ProblemKey] = {}
        alike: defaultdict[Hashable, list[HashRow]] = defaultdict(list)
        key_change = self._identify_key_change()
        for row in self._provider.rows:
            if row.is_blocking and row.awaits_pin and key_change is not None:
                keys[row.hash.text] = key_change
            elif row.is_blocking:
                alike[row.verdict, identify_reasons(omit_platforms(row.reasons))].append(row)

        for rows in alike.values():
            # Roots with other bad hashes have another problem, because each hash needs its own investigation.
            hashes = frozenset(row.hash for row in rows)
            code = ProblemCode(rows[0].verdict.value)
            key = ProblemKey(code=code, severity=Severity.ERROR, release=self._release, details=hashes)
            keys |= dict.fromkeys((row.hash.text for row in rows), key)
        return keys

    def _identify_key_change(self) -> ProblemKey | None:
        for problem in self._provider.problems:
            if problem.code is ProblemCode.KEY_CHANGED:
                return self.identify_problem(convert_to_finding(problem, address=self._provider.address))
        return None


def omit_rejected_observations(reasons: tuple[Reason, ...]) -> tuple[Reason, ...]:
    """If a whole source is unusable, drop what it said about one hash, so that its hashes have the same reasons."""
    if not any(reason.kind in _UNUSABLE_SOURCE for reason in reasons):
        return reasons
    return tuple(reason for reason in reasons if reason.kind is not ReasonKind.OBSERVATION)
