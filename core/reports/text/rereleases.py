"""Packages that were kept and that nobody gives out now, as lines of plain text; whoever shows them reveals them."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from lockwarden.core.reports.modules.text_package_diff import package_lines
from lockwarden.core.review.rereleases.download_records import Came, Sighting
from lockwarden.core.review.rereleases.model import PackageRelation, Rerelease, SameKey
from lockwarden.core.values.severity import Severity

TITLE = "Kept packages of hashes that nothing vouches for"


class DetailLine(NamedTuple):
    """A line about a replaced package. `severity` selects its colour; None is plain text."""

    text: str
    severity: Severity | None = None


def rerelease_lines(rereleases: Iterable[Rerelease]) -> Iterator[str]:
    """Each package: what it was, since when it is gone, who signed, and what differs; nothing for none."""
    for number, rerelease in enumerate(rereleases):
        if number == 0:
            yield TITLE
        yield f"  {rerelease.address} {rerelease.version}"
        yield from (f"    {line.text}" for line in describe_rerelease(rerelease))


def describe_rerelease(found: Rerelease) -> Iterator[DetailLine]:
    """Yield the history of one replaced package and its differences from the current one."""
    kept = "was seen" if found.diff is None and not found.given_out and found.sightings else "is kept"
    yield DetailLine(f"{found.old} {kept}; locked are {', '.join(map(str, found.locked))}")
    yield DetailLine(when_words(found), Severity.WARNING)
    for giver, on in found.given_out:
        yield DetailLine(f"  seen at {giver or 'some place'}, last on {on:%Y-%m-%d}")
    yield from (DetailLine(f"  {_sighting_words(each)}") for each in found.sightings)
    yield DetailLine(f"  {signers_words(found)}")
    if found.relation is None or found.diff is None:
        yield DetailLine(f"? what is other today is not known: {found.why_not}", Severity.WARNING)
        return
    mark, severity = (
        ("▲", Severity.WARNING) if found.relation is PackageRelation.SAME_CONTENT else ("✗", Severity.ERROR)
    )
    yield DetailLine(
        f"{mark} {found.relation.label}, beside the {found.platform} package of today, which is the most like it",
        severity,
    )
    yield from map(DetailLine, package_lines(found.diff))


def when_words(found: Rerelease) -> str:
    """Whether it was this version's, and since when it is not, as far as earlier runs have seen."""
    if found.had_until is None and any(each.of_this_version for each in found.sightings):
        return "▲ it was this version's, as the metadata of a registry had it"
    if found.had_until is None:
        return "? no earlier run saw that it was this version's: it may be another release's"
    host = found.address.hostname.display
    gone = f", and first without it on {found.gone_since:%Y-%m-%d}" if found.gone_since else ""
    return f"▲ the release was made anew: {host} had it when it was asked on {found.had_until:%Y-%m-%d}{gone}"


def _sighting_words(sighting: Sighting) -> str:
    instead = f": {sighting.instead}" if sighting.instead is not None else ""
    came = {
        Came.IT: "got it from",
        Came.OTHER_BYTES: "got other bytes from",
        Came.NOTHING: "found nothing at",
    }[sighting.came]
    return f"a backfill {came} {sighting.place} on {sighting.on:%Y-%m-%d}{instead}"


def signers_words(found: Rerelease) -> str:
    """Who signed then and now."""
    now = ", ".join(sorted(found.signers_now)) or "nobody"
    then = next((state.signers for state in reversed(found.states) if state.had_the_old and state.signers), frozenset())
    match found.same_key:
        case SameKey.SAME:
            return f"signed by {found.same_key.label} as then: {now}"
        case SameKey.OTHER:
            return f"signed by {found.same_key.label} than then: {now} today, {', '.join(sorted(then))} then"
        case _:
            return f"signed by {now} today; who signed then is not known"
