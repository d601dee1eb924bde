"""Collect module findings, most severe first, with credentials redacted from source addresses."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Final

from msgspec import Struct

from lockwarden.core.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.modules.rules.findings import ModuleFinding, exit_code_of, findings_of
from lockwarden.core.modules.rules.review import LockReview, ModuleReview
from lockwarden.core.reports.model.findings import Finding
from lockwarden.core.reports.model.limits import shortened
from lockwarden.core.reports.model.module_lines import call_name
from lockwarden.core.review.status import Answer, answer_for
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.source_redaction import redacted_source

_LOUDEST: Final = (ProblemCode.MODULE_RELOCKED, ProblemCode.MODULE_LOCK_FALSE, ProblemCode.MODULE_MOVED)
_SEVERITIES: Final = {severity: index for index, severity in enumerate(Severity)}
_DIGITS: Final = 12
"""The displayed length of commit IDs and digests. JSON reports have the full values."""


class LocatedModuleFinding(Struct, frozen=True, kw_only=True):
    """A finding at a module call or a module lock entry."""

    path: str
    finding: Finding
    name: str = ""
    """The module call's name, if there is a call."""
    source: str = ""
    """The redacted source address."""

    @property
    def release(self) -> str:
        """The module's display name, or an empty string."""
        return f"module {self.name}" if self.name else ""

    @property
    def about(self) -> str:
        """An identifier that does not depend on the location."""
        return f"module {self.name} {self.source}"


def findings_of_modules(review: ModuleReview) -> tuple[LocatedModuleFinding, ...]:
    """Return the findings of all configurations and module lock files."""
    findings = [located for listing in review.listings for located in findings_of_listing(listing)]
    return loudest_modules_first((*(located for lock in review.locks for located in findings_of_lock(lock)), *findings))


def loudest_modules_first(told: Iterable[LocatedModuleFinding]) -> tuple[LocatedModuleFinding, ...]:
    """Sort by severity, with relocked and moved modules first."""
    return tuple(sorted(told, key=lambda located: module_rank(located.finding)))


def module_rank(finding: Finding) -> tuple[int, int]:
    """Return a sort key. Lower is more severe."""
    priority = _LOUDEST.index(finding.code) if finding.code in _LOUDEST else len(_LOUDEST)
    return _SEVERITIES[finding.severity], priority


def findings_of_listing(listing: ModuleListing) -> tuple[LocatedModuleFinding, ...]:
    return loudest_modules_first(_of_listing(listing))


def _of_listing(listing: ModuleListing) -> Iterator[LocatedModuleFinding]:
    for problem in listing.problems:
        finding = Finding(
            code=ProblemCode.MODULE_CONFIGURATION_UNREADABLE,
            severity=Severity.ERROR,
            message=problem.message,
            line=problem.line or None,
        )
        yield LocatedModuleFinding(path=problem.path, finding=finding)
    for listed in listing.calls:
        yield from findings_of_call(listed)


def findings_of_call(listed: ListedCall) -> Iterator[LocatedModuleFinding]:
    call = listed.call
    source = redacted_source(call.source) if call.source else ""
    for module_finding in findings_of(listed):
        finding = _finding(module_finding, call.line, f"source {source}" if source else "")
        yield LocatedModuleFinding(path=call.path, finding=finding, name=call_name(listed), source=source)


def findings_of_lock(lock: LockReview) -> Iterator[LocatedModuleFinding]:
    """Yield the findings for lock entries that match none of the checked calls."""
    for line, change, finding in lock.findings:
        source = redacted_source(change.entry.source)
        yield LocatedModuleFinding(path=lock.path, finding=_finding(finding, line, f"source {source}"), source=source)


def _finding(found: ModuleFinding, line: int, source: str) -> Finding:
    return Finding(
        code=found.code,
        severity=found.severity,
        message=found.message,
        lines=(*([source] if source else []), f"→ {found.hint}"),
        hint=found.hint,
        line=line or None,
    )


def answer_of_listing(listing: ModuleListing) -> Answer:
    return answer_for(exit_code_of([listing]))


def listing_headline(listing: ModuleListing) -> str:
    """Format a configuration's status, top finding and counts."""
    return f"{answer_of_listing(listing).label}: {summarize_listing(listing)}"


def summarize_listing(listing: ModuleListing) -> str:
    """Name the most severe finding of a configuration, and count its findings and module calls."""
    findings = findings_of_listing(listing)
    counts = Counter(located.finding.severity for located in findings)
    parts = [
        f"{counts[severity]} {severity}{'s'[: counts[severity] != 1]}" for severity in Severity if counts[severity]
    ]
    total = len(listing.calls)
    parts.append(f"{total} module call{'s'[: total != 1]}")
    if listing.not_installed:
        parts.append(f"{listing.not_installed} not installed (nested calls not checked)")
    first = findings[0] if findings and findings[0].finding.severity is not Severity.NOTE else None
    top_finding = [] if first is None else [f"{first.finding.name}{f' in {first.name}' if first.name else ''}"]
    return ": ".join([*top_finding, ", ".join(parts)])


def lock_line(lock: LockReview) -> str:
    """Format the path, revision and digest of a module lock file."""
    revision = f"{lock.revision}, {lock.commit[:_DIGITS]}" if lock.revision else "working tree"
    digest = f"sha256 {lock.digest[:_DIGITS]}" if lock.digest else "not found"
    return f"{shortened(lock.path, 200)} ({revision}, {digest})"
