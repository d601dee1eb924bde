"""Collect module findings, most severe first, with credentials redacted from source addresses."""

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Final

from msgspec import Struct

from lockwarden.core.reports.model.findings import Finding
from lockwarden.core.reports.model.limits import truncate_text
from lockwarden.core.reports.model.module_lines import format_call_name
from lockwarden.core.reports.model.reason_lines import format_hint_line
from lockwarden.core.review.model.status import ReviewStatus, get_status_for_exit_code
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.review.modules.rules.findings import ModuleFinding, compute_module_exit_code
from lockwarden.core.review.modules.rules.findings import collect_module_findings as collect_call_findings
from lockwarden.core.review.modules.rules.review import LockReview, ModuleReview
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.urls.source_redaction import redact_committed_source

_PRIORITY_CODES: Final = (ProblemCode.MODULE_RELOCKED, ProblemCode.MODULE_LOCK_FALSE, ProblemCode.MODULE_MOVED)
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
    def identity(self) -> str:
        """An identifier that does not depend on the location."""
        return f"module {self.name} {self.source}"


def collect_module_findings(review: ModuleReview) -> tuple[LocatedModuleFinding, ...]:
    findings = [located for listing in review.listings for located in collect_listing_findings(listing)]
    return sort_module_findings(
        (*(located for lock in review.locks for located in iter_module_lock_findings(lock)), *findings)
    )


def sort_module_findings(findings: Iterable[LocatedModuleFinding]) -> tuple[LocatedModuleFinding, ...]:
    """Sort by severity, with relocked and moved modules first."""
    return tuple(sorted(findings, key=lambda located: rank_module_finding(located.finding)))


def rank_module_finding(finding: Finding) -> tuple[int, int]:
    """Return a sort key. Lower is more severe."""
    priority = _PRIORITY_CODES.index(finding.code) if finding.code in _PRIORITY_CODES else len(_PRIORITY_CODES)
    return _SEVERITIES[finding.severity], priority


def collect_listing_findings(listing: ModuleListing) -> tuple[LocatedModuleFinding, ...]:
    return sort_module_findings(_iter_listing_findings(listing))


def _iter_listing_findings(listing: ModuleListing) -> Iterator[LocatedModuleFinding]:
    for problem in listing.problems:
        finding = Finding(
            code=ProblemCode.MODULE_CONFIGURATION_UNREADABLE,
            severity=Severity.ERROR,
            message=problem.message,
            line=problem.line or None,
        )
        yield LocatedModuleFinding(path=problem.path, finding=finding)
    for listed in listing.calls:
        yield from iter_call_findings(listed)


def iter_call_findings(listed: ListedCall) -> Iterator[LocatedModuleFinding]:
    call = listed.call
    source = redact_committed_source(call.source) if call.source else ""
    # Rebuilt from the redacted address, because the line in the file may contain credentials.
    attribute = '"source":' if call.path.endswith(".json") else "source ="
    source_line = f'  {attribute} "{source}"' if source and not call.is_indirect else ""
    for module_finding in collect_call_findings(listed):
        finding = _convert_finding(module_finding, call.line, f"source {source}" if source else "", source_line)
        yield LocatedModuleFinding(path=call.path, finding=finding, name=format_call_name(listed), source=source)


def iter_module_lock_findings(lock: LockReview) -> Iterator[LocatedModuleFinding]:
    """Yield the findings for lock entries that match none of the checked calls."""
    for line, change, finding in lock.findings:
        source = redact_committed_source(change.entry.source)
        yield LocatedModuleFinding(
            path=lock.path, finding=_convert_finding(finding, line, f"source {source}"), source=source
        )


def _convert_finding(finding: ModuleFinding, line: int, source: str, source_line: str = "") -> Finding:
    return Finding(
        code=finding.code,
        severity=finding.severity,
        message=finding.message,
        lines=(*([source] if source else []), format_hint_line(finding.hint)),
        hint=finding.hint,
        line=line or None,
        source_line=source_line,
    )


def get_listing_status(listing: ModuleListing) -> ReviewStatus:
    return get_status_for_exit_code(compute_module_exit_code([listing]))


def format_listing_headline(listing: ModuleListing) -> str:
    """Format a configuration's status, top finding and counts."""
    return f"{get_listing_status(listing).label}: {summarize_listing(listing)}"


def summarize_listing(listing: ModuleListing) -> str:
    """Name the most severe finding of a configuration, and count its findings and module calls."""
    findings = collect_listing_findings(listing)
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


def describe_module_lock(lock: LockReview) -> str:
    """Format the path, revision and digest of a module lock file."""
    revision = f"{lock.revision}, {lock.commit[:_DIGITS]}" if lock.revision else "working tree"
    digest = f"sha256 {lock.digest[:_DIGITS]}" if lock.digest else "not found"
    return f"{truncate_text(lock.path, 200)} ({revision}, {digest})"
