"""Merge a source failure that affects many providers, and the hashes it left unchecked, into one finding."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence

from msgspec import Struct

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.reports.model.findings import Finding, LocatedFinding, finding_message
from lockwarden.core.reports.model.grouping import named
from lockwarden.core.reports.model.incomplete_sources import collect_causes
from lockwarden.core.reports.model.pending import failures_met, group_by_key, name_of, waiting
from lockwarden.core.reports.model.reason_lines import ranges
from lockwarden.core.reports.model.result import FileResult
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.values.amounts import counted
from lockwarden.core.values.problem_codes import ProblemCode

Waiting = tuple[FileResult, ProviderReview]


class FindingsOnce(Struct, frozen=True, kw_only=True):
    """The findings of a run, with shared failures merged."""

    told: tuple[LocatedFinding, ...]
    """In the original order. A shared failure takes the position of its first occurrence."""
    waiting: Mapping[tuple[str, str], tuple[Problem, ...]]
    """The shared failures that block each provider, by lock file path and provider address."""


def failures_of(files: Iterable[FileResult]) -> Mapping[Problem, tuple[Waiting, ...]]:
    """Return the source failures that affect more than one lock file entry."""
    pairs = (
        (problem, (file, provider))
        for file in files
        if file.review is not None
        for provider in file.review.providers
        for problem in failures_met(provider)
    )
    groups = group_by_key(pairs, lambda problem: problem.cause)
    return {problem: tuple(affected) for problem, affected in groups.items() if len(affected) > 1}


def paths_of(waits: Iterable[Waiting]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(file.path for file, _ in waits))


def who_waits(waits: Iterable[Waiting]) -> str:
    return waiting(tuple({name_of(provider): provider for _, provider in waits}.values()))


def findings_once(told: Sequence[LocatedFinding], files: Sequence[FileResult]) -> FindingsOnce:
    """Report each shared failure once, and drop findings that only follow from it."""
    failures = failures_of(files)
    if not failures:
        return FindingsOnce(told=tuple(told), waiting={})
    by_cause = {problem.cause: problem for problem in failures}
    failures_by_entry = {
        (file.path, str(provider.address)): tuple(
            by_cause[problem.cause] for problem in failures_met(provider) if problem.cause in by_cause
        )
        for pairs in failures.values()
        for file, provider in pairs
    }
    # An expired key is grouped like a failure, but leaves nothing unchecked.
    blocking = {
        entry_key: tuple(problem for problem in problems if problem.code is not ProblemCode.SIGNING_KEY_EXPIRED)
        for entry_key, problems in failures_by_entry.items()
    }
    retained: list[LocatedFinding | Problem] = []
    unchecked_lines: defaultdict[tuple[str, str], list[int]] = defaultdict(list)
    for located in told:
        entry_key = (located.file.path, "" if located.provider is None else str(located.provider.address))
        problem = by_cause.get(located.finding.cause)
        if entry_key in failures_by_entry and problem in failures_by_entry[entry_key]:
            retained += [problem] if problem not in retained else []
        elif blocking.get(entry_key) and _is_open_for(located.finding, blocking[entry_key]):
            unchecked_lines[entry_key].append(located.finding.line or 1)
        else:
            retained.append(located)
    merged = (
        _of_failure(located, failures[located], unchecked_lines) if isinstance(located, Problem) else located
        for located in retained
    )
    return FindingsOnce(told=tuple(merged), waiting=blocking)


def _is_open_for(finding: Finding, problems: Sequence[Problem]) -> bool:
    """Return whether the finding only reports a check that these failures prevented."""
    if finding.code == ProblemCode.INCOMPLETE:
        return not finding.lines
    if finding.code != ProblemCode.UNCHECKED:
        return False
    causes = {reason.cause for reason in finding.reasons}
    return bool(causes) and causes <= collect_causes(problems)


def _of_failure(
    problem: Problem, waits: Sequence[Waiting], open_: Mapping[tuple[str, str], Sequence[int]]
) -> LocatedFinding:
    (file, provider), *_ = waits
    paths = paths_of(waits)
    lines = [f"→ {problem.hint}"] if problem.hint else []
    lines.append(who_waits(waits))
    if len(paths) > 1:
        lines.append(f"in {len(paths)} files: {', '.join(named(paths))}")
    for affected_file, affected_provider in waits:
        numbers = sorted(open_.get((affected_file.path, str(affected_provider.address)), ()))
        if numbers:
            prefix = f"{affected_file.path}: " if len(paths) > 1 else ""
            hashes = counted(len(numbers), "hash", "hashes")
            lines.append(f"? {prefix}{name_of(affected_provider)}: {hashes} unchecked, {_lines(numbers)}")
    finding = Finding(
        code=problem.code,
        severity=problem.severity,
        message=finding_message(problem),
        lines=tuple(lines),
        line=provider.entry.line,
        subject="" if problem.cause is None else problem.cause.id,
        cause=problem.cause,
    )
    return LocatedFinding(file=file, provider=None, finding=finding)


def _lines(places: Sequence[int]) -> str:
    return f"line{'s'[: len(places) != 1]} {ranges(places)}"
