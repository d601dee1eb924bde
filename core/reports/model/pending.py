"""Group source failures by cause."""

from __future__ import annotations

from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from typing import TypeVar

from msgspec import Struct

from lockwarden.core.evidence.causes import Cause
from lockwarden.core.evidence.source_answers import Outcome, Problem, SourceAnswer
from lockwarden.core.reports.model.incomplete_sources import OpenRequest, collect_causes, unanswered
from lockwarden.core.reports.model.reason_lines import by_reasons, ranges, reason_lines
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.rows import HashRow
from lockwarden.core.review.verdicts.reasons import Reason, Tone
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.amounts import counted
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

_Item = TypeVar("_Item")
_Member = TypeVar("_Member")


class OpenHashes(Struct, frozen=True):
    """Hashes of one provider that are open for the same reasons."""

    provider: ProviderReview
    rows: Sequence[HashRow]


def group_by_key(
    pairs: Iterable[tuple[_Item, _Member]], key: Callable[[_Item], Hashable]
) -> dict[_Item, list[_Member]]:
    """Group the members whose items have the same key. The first item represents its group."""
    groups: dict[Hashable, tuple[_Item, list[_Member]]] = {}
    for item, member in pairs:
        groups.setdefault(key(item), (item, []))[1].append(member)
    return dict(groups.values())


def failures_met(provider: ProviderReview) -> tuple[Problem, ...]:
    """Return one problem for each cause that made a source or a package unavailable, and for each expired key."""
    failures: dict[Cause | None, Problem] = {}
    for result in () if provider.audit is None else provider.audit.source_answers:
        for problem in _failures(result):
            failures.setdefault(problem.cause, problem)
    for problem in provider.problems:
        if problem.code is ProblemCode.SIGNING_KEY_EXPIRED and problem.cause is not None:
            failures.setdefault(problem.cause, problem)
    return tuple(failures.values())


def _failures(answer: SourceAnswer) -> Iterable[Problem]:
    if answer.outcome is Outcome.NO_ANSWER:
        return [problem for problem in answer.problems if problem.cause is not None]
    causes = collect_causes(package for package in answer.packages if package.outcome is Outcome.NO_ANSWER)
    # An error means more than an unavailable package, so it stays with its provider.
    causes -= collect_causes(problem for problem in answer.problems if problem.severity is Severity.ERROR)
    return [problem for problem in answer.problems if problem.cause in causes]


def shared_problems(providers: Iterable[ProviderReview]) -> Mapping[Problem, tuple[ProviderReview, ...]]:
    """Return one problem for each cause that affects several providers, such as an unreachable host."""
    pairs = ((problem, provider) for provider in providers for problem in failures_met(provider))
    groups = group_by_key(pairs, lambda problem: problem.cause)
    return {problem: tuple(affected) for problem, affected in groups.items() if len(affected) > 1}


def identify_reasons(reasons: Iterable[Reason]) -> Hashable:
    """Return a key that compares failures by cause, and other reasons by value."""
    return tuple(
        reason if reason.cause is None else (reason.kind, reason.source, reason.platform, reason.cause)
        for reason in reasons
    )


def shared_reasons(providers: Iterable[ProviderReview]) -> Mapping[tuple[Reason, ...], tuple[OpenHashes, ...]]:
    """Group the hashes of several providers that are unchecked for the same reasons."""
    pairs = (
        (reasons, OpenHashes(provider, rows))
        for provider in providers
        for reasons, rows in by_reasons(provider, lambda row: row.verdict is Verdict.UNCHECKED)
    )
    groups = group_by_key(pairs, identify_reasons)
    return {reasons: tuple(hashes) for reasons, hashes in groups.items() if len(hashes) > 1}


def open_lines(provider: ProviderReview) -> tuple[OpenRequest, ...]:
    """Return the open requests whose cause is not already reported by a problem or an unchecked hash."""
    reasons = (reason for row in provider.rows if row.verdict is Verdict.UNCHECKED for reason in row.reasons)
    return tuple(unanswered(provider, told=collect_causes(provider.problems) | collect_causes(reasons)))


def shared_lines(providers: Iterable[ProviderReview]) -> Mapping[OpenRequest, tuple[ProviderReview, ...]]:
    """Group the open requests that several providers share, such as those to a mirror that was not queried."""
    pairs = ((request, provider) for provider in providers for request in open_lines(provider))
    groups = group_by_key(pairs, lambda request: request.key)
    return {request: tuple(affected) for request, affected in groups.items() if len(affected) > 1}


def waiting(providers: Sequence[ProviderReview]) -> str:
    """List the providers that a shared problem affects, on one line."""
    return f"{counted(len(providers), 'provider', 'providers')} affected: {', '.join(map(name_of, providers))}"


def open_hashes(groups: Sequence[OpenHashes]) -> Iterator[str]:
    """How many hashes of which provider are open, and where they stand, a line each."""
    for group in groups:
        lines = ranges(sorted(row.line for row in group.rows if row.line is not None))
        count = len(group.rows)
        yield f"{name_of(group.provider)}: {count} hash{'es' if count > 1 else ''}, line{'s'[: count != 1]} {lines}"


def open_reasons(reasons: Iterable[Reason], told: Collection[Problem]) -> Iterator[str]:
    """The reasons as lines; where problems told all of them already they are not told again, nor their hints."""
    every = tuple(reasons)
    causes = {reason.cause for reason in every if reason.tone is not Tone.ADVICE}
    if not causes <= collect_causes(told):
        yield from reason_lines(every)
        return
    hints = [reason for reason in every if reason.tone is Tone.ADVICE]
    if hints and not causes <= collect_causes(problem for problem in told if problem.hint):
        yield from reason_lines(hints)
    else:
        yield "? see the problems"


def name_of(provider: ProviderReview) -> str:
    """Return `host/namespace/type version`."""
    return f"{provider.address} {provider.entry.version}"
