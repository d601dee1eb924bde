"""Describe previously seen packages that no source serves any more. Callers must escape the lines."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from lockwarden.core.reports.modules.text_package_diff import package_lines
from lockwarden.core.review.rereleases.download_records import Came, Sighting
from lockwarden.core.review.rereleases.model import PackageRelation, Rerelease, SameKey
from lockwarden.core.values.severity import Severity

TITLE = "Previously seen packages that match unconfirmed hashes"


class DetailLine(NamedTuple):
    """A line about a replaced package. `severity` selects its colour; None is plain text."""

    text: str
    severity: Severity | None = None


def rerelease_lines(rereleases: Iterable[Rerelease]) -> Iterator[str]:
    """Yield a section on the replaced packages, if there are any."""
    for number, rerelease in enumerate(rereleases):
        if number == 0:
            yield TITLE
        yield f"  {rerelease.address} {rerelease.version}"
        yield from (f"    {line.text}" for line in describe_rerelease(rerelease))


def describe_rerelease(found: Rerelease) -> Iterator[DetailLine]:
    """Yield the history of one replaced package and its differences from the current one."""
    state = "was seen" if found.diff is None and not found.given_out and found.sightings else "is cached"
    yield DetailLine(f"{found.old} {state}. Locked hashes: {', '.join(map(str, found.locked))}")
    yield DetailLine(when_words(found), Severity.WARNING)
    for source, last_seen in found.given_out:
        yield DetailLine(f"  seen at {source or 'an unknown source'}, last on {last_seen:%Y-%m-%d}")
    yield from (DetailLine(f"  {_sighting_words(sighting)}") for sighting in found.sightings)
    yield DetailLine(f"  {signers_words(found)}")
    if found.relation is None or found.diff is None:
        yield DetailLine(f"? cannot compare with the current package: {found.why_not}", Severity.WARNING)
        return
    mark, severity = (
        ("▲", Severity.WARNING) if found.relation is PackageRelation.SAME_CONTENT else ("✗", Severity.ERROR)
    )
    yield DetailLine(
        f"{mark} {found.relation.label}, compared with the closest current package ({found.platform})",
        severity,
    )
    yield from map(DetailLine, package_lines(found.diff))


def when_words(found: Rerelease) -> str:
    """Say whether and until when earlier runs saw the package in this release."""
    if found.had_until is None and any(sighting.of_this_version for sighting in found.sightings):
        return "▲ registry metadata listed this package for this version"
    if found.had_until is None:
        return "? no earlier run saw this package in this version, so it may belong to another release"
    host = found.address.hostname.display
    gone = f", but not on {found.gone_since:%Y-%m-%d}" if found.gone_since else ""
    return f"▲ the release was republished: {host} had this package on {found.had_until:%Y-%m-%d}{gone}"


def _sighting_words(sighting: Sighting) -> str:
    instead = f": {sighting.instead}" if sighting.instead is not None else ""
    outcome = {
        Came.IT: "downloaded this package from",
        Came.OTHER_BYTES: "downloaded a different package from",
        Came.NOTHING: "found nothing at",
    }[sighting.came]
    return f"a backfill {outcome} {sighting.place} on {sighting.on:%Y-%m-%d}{instead}"


def signers_words(found: Rerelease) -> str:
    current = ", ".join(sorted(found.signers_now)) or "no accepted key"
    previous = next(
        (state.signers for state in reversed(found.states) if state.had_the_old and state.signers), frozenset()
    )
    match found.same_key:
        case SameKey.SAME:
            return f"signed by the same key as before: {current}"
        case SameKey.OTHER:
            return f"signing key changed from {', '.join(sorted(previous))} to {current}"
        case _:
            return f"now signed by {current} (previous signer unknown)"
