"""Summarise one root's entry for a provider in a few words, for lists that cover a whole repository."""

from collections.abc import Collection, Hashable, Iterable, Iterator, Sequence
from enum import IntEnum, auto
from typing import Final

from msgspec import Struct

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.review.bumps import Bump, SignerChange, find_bumps
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.repair_rules import can_fix
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Platform, ProblemCode, Severity, Version
from lockwarden.core.values.platforms import by_popularity

_MAX_PLATFORMS: Final = 2


class Attention(IntEnum):
    """How urgently an entry needs to be looked at, most urgent first."""

    FAILED = auto()
    INCOMPLETE = auto()
    WARNING = auto()
    PENDING = auto()
    PASSED = auto()

    @property
    def label(self) -> str:
        return "with warnings" if self is Attention.WARNING else self.name.lower()


class EntrySummary(Struct, frozen=True, kw_only=True, cache_hash=True):
    """Equal for two roots only if their hashes, policy and result are the same."""

    attention: Attention
    findings: tuple[str, ...] = ()
    """Short phrases, most severe first."""
    old_versions: tuple[Version, ...] = ()
    """The other versions that the base locked. A merge can have two."""
    signer_change: SignerChange | None = None
    """None unless the version changed."""
    is_fixable: bool = False
    policy: str = ""
    """The paths of the policies in force."""
    inputs: Hashable = None
    """The inputs of the result, and those of them that `findings` omits."""


def summarize_entry(review: Review, provider: ProviderReview) -> EntrySummary:
    problems = [
        problem
        for problem in (*provider.problems, *review.get_configuration_problems(provider))
        if problem.severity is not Severity.NOTE
    ]
    bumps = find_bumps(provider, review.context)
    context, version = review.context, provider.entry.version
    previous = [side.get_previous_entry(provider.address) for side in context.sides if provider.changes]
    rules = tuple(file.digest for file in (*context.policy_files, *context.approval_files))
    verdicts = frozenset((row.hash, row.verdict, row.is_blocking) for row in provider.rows if row.locked)
    codes = frozenset((problem.code, problem.severity, problem.subject) for problem in problems)
    return EntrySummary(
        attention=_rate(provider, problems, bumps),
        old_versions=tuple(dict.fromkeys(old.version for old in previous if old and old.version != version)),
        findings=tuple(dict.fromkeys(_list_findings(provider, problems, bumps))),
        signer_change=max((bump.signer_change for bump in bumps), default=None),
        is_fixable=can_fix(provider, problems),
        policy=", ".join(file.path for file in context.policy_files if not file.proposed),
        inputs=(review.settings, rules, verdicts, codes),
    )


def _rate(provider: ProviderReview, problems: Iterable[Problem], bumps: Iterable[Bump]) -> Attention:
    severities = {problem.severity for problem in problems}
    if provider.has_failed or Severity.ERROR in severities:
        return Attention.FAILED
    if provider.is_pending:
        return Attention.PENDING
    if provider.incomplete:
        return Attention.INCOMPLETE
    has_lost_platforms = any(bump.lost_platforms or bump.lost_h1 for bump in bumps)
    return Attention.WARNING if severities or has_lost_platforms else Attention.PASSED


def _list_findings(provider: ProviderReview, problems: list[Problem], bumps: Sequence[Bump]) -> Iterator[str]:
    lost = {platform for bump in bumps for platform in bump.lost_platforms}
    lost_h1 = {platform for bump in bumps for platform in bump.lost_h1} - lost
    if provider.key_changed:
        yield name_problem(ProblemCode.KEY_CHANGED)
    for verdict in (Verdict.DISOWNED, Verdict.UNEXPLAINED):
        if count := provider.count_blocking(verdict):
            yield f"{count} {verdict}"
    for problem in sorted(problems, key=lambda problem: problem.severity is not Severity.ERROR):
        is_named_below = problem.code is ProblemCode.CHANGE_PROTECTION_REMOVED and (lost or lost_h1)
        if not is_named_below:
            yield name_problem(problem.code)
    if lost_h1:
        yield f"{_name_platforms(lost_h1)} h1 lost"
    if lost:
        yield f"{_name_platforms(lost)} dropped"
    if provider.is_pending:
        return
    if unchecked := provider.counts.get(Verdict.UNCHECKED):
        yield f"{unchecked} {Verdict.UNCHECKED}"
    elif provider.incomplete:
        yield name_problem(ProblemCode.INCOMPLETE)
    if provider.approved_count:
        yield f"{provider.approved_count} approved"
    if provider.reported_count:
        yield f"{provider.reported_count} registry-reported"


def _name_platforms(platforms: Collection[Platform]) -> str:
    if len(platforms) > _MAX_PLATFORMS:
        return f"{len(platforms)} platforms"
    return " and ".join(map(str, sorted(platforms, key=by_popularity)))


def name_problem(code: ProblemCode) -> str:
    from lockwarden.core.reports.catalog.lookup import describe_problem_code  # slow to import

    return describe_problem_code(code).title
