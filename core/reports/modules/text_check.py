"""The module section of the `check` text report."""

from __future__ import annotations

from collections.abc import Iterator

from lockwarden.core.modules.rules.review import ModuleReview
from lockwarden.core.reports.model.module_findings import (
    LocatedModuleFinding,
    findings_of_listing,
    findings_of_lock,
    listing_headline,
    lock_line,
    loudest_modules_first,
)
from lockwarden.core.reports.model.module_lines import module_lines


def module_headlines(review: ModuleReview) -> Iterator[str]:
    """Yield one status line per configuration."""
    for listing in review.listings:
        yield f"modules of {listing.path}: {listing_headline(listing)}"
    if not review.listings:
        yield "modules: no configuration found"


def module_sections(review: ModuleReview, *, every_call: bool) -> Iterator[str]:
    """Yield the findings for each module lock and configuration, and optionally list all calls."""
    for lock in review.locks:
        findings = loudest_modules_first(findings_of_lock(lock))
        if findings:
            yield from ("", f"Entries in {lock.path} not used by any checked configuration")
            yield from (line for finding in findings for line in module_finding_lines(finding))
    for listing in review.listings:
        findings = findings_of_listing(listing)
        if findings:
            yield from ("", f"Modules of {listing.path}")
            yield from (line for finding in findings for line in module_finding_lines(finding))
    if every_call:
        yield from ("", "All module calls")
        yield from (f"  {line}" for line in module_lines(review.listings))


def module_finding_lines(told: LocatedModuleFinding) -> Iterator[str]:
    finding = told.finding
    location = told.path if finding.line is None else f"{told.path}:{finding.line}"
    subject = f"  {told.name}" if told.name else ""
    yield f"  {location}{subject}  {finding.severity}: {finding.name}: {finding.message}"
    yield from (f"    {line}" for line in finding.lines)


def module_lock_lines(review: ModuleReview) -> Iterator[str]:
    for lock in review.locks:
        yield f"Module lock: {lock_line(lock)}"
