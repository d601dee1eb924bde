"""Format module calls as text, with credentials redacted from source addresses."""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Final

from lockwarden.core.reports.model.limits import truncate_text
from lockwarden.core.review.modules.model.comparison import CopyState
from lockwarden.core.review.modules.model.installed import InstalledState
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.review.modules.model.pinning import Pinning
from lockwarden.core.review.modules.model.resolution import Resolved
from lockwarden.core.review.modules.rules.findings import collect_module_findings
from lockwarden.core.values import Severity
from lockwarden.core.values.text.amounts import format_count
from lockwarden.core.values.urls.source_redaction import redact_committed_source

_MAX_LENGTH: Final = 200
GLYPHS: Final = {
    Pinning.IMMUTABLE: "✓",
    Pinning.NAMED: "▲",
    Pinning.FLOATING: "▲",
    Pinning.LOCAL: "·",
    Pinning.UNKNOWN: "?",
    Pinning.REFUSED: "✗",
}

SIGNS: Final = {Severity.ERROR: "✗", Severity.WARNING: "?", Severity.NOTE: "·"}
"""A module warning means that a check is incomplete."""


def format_module_listings(listings: Sequence[ModuleListing]) -> Iterator[str]:
    """Yield each call's location, source, pinning and findings."""
    for index, listing in enumerate(listings):
        if index:
            yield ""
        yield f"{listing.path}: {_format_counts(listing)}"
        for call in listing.calls:
            yield from _format_call(call)
        if listing.not_installed:
            init, count = f"{listing.client.command} init", listing.not_installed
            yield (
                f"  {format_count(count, 'module is', 'modules are')} not installed. Run `{init}` to list nested "
                "module calls too."
            )


def explain_module_calls(listings: Sequence[ModuleListing], key: str) -> Iterator[str]:
    """Yield the details of the calls with this key, such as `network.subnets`."""
    for listing in listings:
        calls = [call for call in listing.calls if call.key == key and not call.call.test]
        if calls:
            yield f"{listing.path}: {listing.client.command}"
        for call in calls:
            yield from _format_call(call)


def _format_counts(listing: ModuleListing) -> str:
    counts = Counter(call.classification.pinning for call in listing.calls)
    total = f"{len(listing.calls)} module call{'s'[: len(listing.calls) != 1]}"
    return "; ".join([total, *(f"{counts[pinning]} {pinning.label}" for pinning in Pinning if counts[pinning])])


def _format_call(listed: ListedCall) -> Iterator[str]:
    call, classified = listed.call, listed.classification
    kind = f", {classified.kind}" if classified.kind and classified.kind != classified.pinning else ""
    location = f"{call.path}:{call.line}"
    yield f"  {GLYPHS[classified.pinning]} {location}  {format_call_name(listed)}  {classified.pinning.label}{kind}"
    if call.source:
        version = f"  version {truncate_text(call.version, _MAX_LENGTH)}" if call.version else ""
        yield f"      {redact_committed_source(call.source)}{version}"
    if classified.pinning not in {Pinning.UNKNOWN, Pinning.REFUSED}:  # their reason is a finding
        yield f"      {classified.reason}"
    if listed.installed is InstalledState.INSTALLED:
        yield f"      installed{f' {listed.version}' if listed.version else ''} in {listed.directory}"
    if isinstance(listed.resolution, Resolved):
        yield from _format_resolution(listed.resolution)
    if listed.lock_comparison is not None and listed.lock_comparison.entry is not None:
        entry = listed.lock_comparison.entry
        revision = f" as {entry.revision}" if entry.revision else ""
        files = f", {entry.h1} of {len(entry.files)} file{'s'[: len(entry.files) != 1]}" if entry.files else ""
        yield f"      locked{revision}{files}, by {truncate_text(entry.by, _MAX_LENGTH)} on {entry.at:%Y-%m-%d}"
    if listed.comparison is not None and listed.comparison.state is CopyState.EQUAL:
        yield f"      installed files match the upstream package: {listed.comparison.installed}"
    for finding in collect_module_findings(listed):
        glyph = SIGNS[finding.severity]
        yield f"      {glyph} {finding.message}"
        yield f"        → {finding.hint}"


def _format_resolution(resolved: Resolved) -> Iterator[str]:
    package = f", package {resolved.package}" if resolved.package else ""
    yield f"      resolves to {resolved.revision}{package}: {truncate_text(resolved.description, _MAX_LENGTH)}"
    if resolved.pinned:
        yield f"        pinned: {redact_committed_source(resolved.pinned)}"


def format_call_name(listed: ListedCall) -> str:
    """Return the call's dotted path, prefixed with `run.` in a test file."""
    return truncate_text(f"run.{listed.key}" if listed.call.test else listed.key, _MAX_LENGTH)
