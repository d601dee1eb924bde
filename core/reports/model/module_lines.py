"""Format module calls as text, with credentials redacted from source addresses."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Final

from lockwarden.core.modules.model.comparison import CopyState
from lockwarden.core.modules.model.installed import InstalledState
from lockwarden.core.modules.model.listing import ListedCall, ModuleListing
from lockwarden.core.modules.model.pinning import Pinning
from lockwarden.core.modules.model.resolution import Resolved
from lockwarden.core.modules.rules.findings import findings_of
from lockwarden.core.reports.model.limits import shortened
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.source_redaction import redacted_source

_LONGEST: Final = 200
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


def module_lines(listings: Sequence[ModuleListing]) -> Iterator[str]:
    """Yield each call's location, source, pinning and findings."""
    for index, listing in enumerate(listings):
        if index:
            yield ""
        yield f"{listing.path}: {_counts(listing)}"
        for call in listing.calls:
            yield from _call_lines(call)
        if listing.not_installed:
            init, count = f"{listing.client.command} init", listing.not_installed
            yield f"  Not installed: {count}. Run `{init}` to include their nested module calls."


def explained_calls(listings: Sequence[ModuleListing], key: str) -> Iterator[str]:
    """Yield the details of the calls with this key, such as `network.subnets`."""
    for listing in listings:
        calls = [call for call in listing.calls if call.key == key and not call.call.test]
        if calls:
            yield f"{listing.path}: {listing.client.command}"
        for call in calls:
            yield from _call_lines(call)


def _counts(listing: ModuleListing) -> str:
    counts = Counter(call.classified.pinning for call in listing.calls)
    total = f"{len(listing.calls)} module call{'s'[: len(listing.calls) != 1]}"
    return "; ".join([total, *(f"{counts[pinning]} {pinning.label}" for pinning in Pinning if counts[pinning])])


def _call_lines(listed: ListedCall) -> Iterator[str]:
    call, classified = listed.call, listed.classified
    kind = f", {classified.kind}" if classified.kind and classified.kind != classified.pinning else ""
    location = f"{call.path}:{call.line}"
    yield f"  {GLYPHS[classified.pinning]} {location}  {call_name(listed)}  {classified.pinning.label}{kind}"
    if call.source:
        version = f"  version {shortened(call.version, _LONGEST)}" if call.version else ""
        yield f"      {redacted_source(call.source)}{version}"
    if classified.pinning not in {Pinning.UNKNOWN, Pinning.REFUSED}:  # their reason is a finding
        yield f"      {classified.reason}"
    if listed.installed is InstalledState.INSTALLED:
        yield f"      installed{f' {listed.version}' if listed.version else ''} in {listed.folder}"
    if isinstance(listed.resolution, Resolved):
        yield from _resolved_lines(listed.resolution)
    if listed.held_against is not None and listed.held_against.entry is not None:
        entry = listed.held_against.entry
        revision = f" as {entry.revision}" if entry.revision else ""
        files = f", {entry.h1} of {len(entry.files)} file{'s'[: len(entry.files) != 1]}" if entry.files else ""
        yield f"      locked{revision}{files}, by {shortened(entry.by, _LONGEST)} on {entry.at:%Y-%m-%d}"
    if listed.comparison is not None and listed.comparison.state is CopyState.EQUAL:
        yield f"      installed files match the upstream package: {listed.comparison.installed}"
    for finding in findings_of(listed):
        glyph = SIGNS[finding.severity]
        yield f"      {glyph} {finding.message}"
        yield f"        → {finding.hint}"


def _resolved_lines(resolved: Resolved) -> Iterator[str]:
    package = f", package {resolved.package}" if resolved.package else ""
    yield f"      resolves to {resolved.revision}{package}: {shortened(resolved.how, _LONGEST)}"
    if resolved.pinned:
        yield f"        pinned: {redacted_source(resolved.pinned)}"


def call_name(listed: ListedCall) -> str:
    """Return the call's dotted path, prefixed with `run.` in a test file."""
    return shortened(f"run.{listed.key}" if listed.call.test else listed.key, _LONGEST)
