"""Describe previously seen packages that no source serves any more. Callers must escape the lines."""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from lockwarden.core.reports.modules.text_package_diff import render_package_diff
from lockwarden.core.review.rereleases.download_records import DownloadOutcome, DownloadRecord
from lockwarden.core.review.rereleases.model import PackageRelation, Rerelease, SameKey
from lockwarden.core.values import Severity

TITLE = "Unconfirmed hashes that match previously seen packages"


class DetailLine(NamedTuple):
    """A line about a replaced package. `severity` selects its colour; None is plain text."""

    text: str
    severity: Severity | None = None


def format_rereleases(rereleases: Iterable[Rerelease]) -> Iterator[str]:
    """Yield a section on the replaced packages, if there are any."""
    for number, rerelease in enumerate(rereleases):
        if number == 0:
            yield TITLE
        yield f"  {rerelease.address} {rerelease.version}"
        yield from (f"    {line.text}" for line in describe_rerelease(rerelease))


def describe_rerelease(rerelease: Rerelease) -> Iterator[DetailLine]:
    """Yield the history of one replaced package and its differences from the current one."""
    is_journal_only = rerelease.diff is None and not rerelease.served_by and rerelease.downloads
    location = "the journal of `lockwarden registry backfill`" if is_journal_only else "the cache"
    hashes = ", ".join(map(str, rerelease.locked))
    yield DetailLine(f"package {rerelease.old}, found in {location}, matches these locked hashes: {hashes}")
    yield DetailLine(describe_release_history(rerelease), Severity.WARNING)
    for source, last_seen in rerelease.served_by:
        yield DetailLine(f"  seen at {source or 'an unknown source'}, last on {last_seen:%Y-%m-%d}")
    yield from (DetailLine(f"  {_describe_sighting(sighting)}") for sighting in rerelease.downloads)
    yield DetailLine(f"  {describe_signer_history(rerelease)}")
    if rerelease.relation is None or rerelease.diff is None:
        yield DetailLine(f"? cannot compare with the current package: {rerelease.no_diff_reason}", Severity.WARNING)
        return
    mark, severity = (
        ("▲", Severity.WARNING) if rerelease.relation is PackageRelation.SAME_CONTENT else ("✗", Severity.ERROR)
    )
    yield DetailLine(
        f"{mark} compared with the most similar package in the current release ({rerelease.platform}): "
        f"{rerelease.relation.label}",
        severity,
    )
    yield from map(DetailLine, render_package_diff(rerelease.diff))


def describe_release_history(rerelease: Rerelease) -> str:
    """Say whether and until when earlier runs saw the package in this release."""
    if rerelease.last_listed_at is None and any(sighting.same_version for sighting in rerelease.downloads):
        return "▲ the registry previously listed this package for this version"
    if rerelease.last_listed_at is None:
        return "? no earlier run saw this package listed for this version, so it may belong to another release"
    host = rerelease.address.hostname.display
    gone = f", but no longer on {rerelease.missing_since:%Y-%m-%d}" if rerelease.missing_since else ""
    return (
        f"▲ the release was republished: {host} listed this older package on {rerelease.last_listed_at:%Y-%m-%d}{gone}"
    )


def _describe_sighting(sighting: DownloadRecord) -> str:
    instead = f": {sighting.actual_zh}" if sighting.actual_zh is not None else ""
    outcome = {
        DownloadOutcome.MATCH: "downloaded this package from",
        DownloadOutcome.MISMATCH: "downloaded a different package from",
        DownloadOutcome.MISSING: "found nothing at",
    }[sighting.outcome]
    return f"`lockwarden registry backfill` {outcome} {sighting.url} on {sighting.on:%Y-%m-%d}{instead}"


def describe_signer_history(rerelease: Rerelease) -> str:
    current = ", ".join(sorted(rerelease.signers_now)) or "no accepted key"
    previous = next(
        (state.signers for state in reversed(rerelease.states) if state.had_old_package and state.signers), frozenset()
    )
    match rerelease.same_key:
        case SameKey.SAME:
            return f"signed by the same key as before: {current}"
        case SameKey.OTHER:
            return f"signing key changed from {', '.join(sorted(previous))} to {current}"
        case _:
            return f"now signed by {current} (previous signer unknown)"
