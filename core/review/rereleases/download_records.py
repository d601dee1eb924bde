"""Read a package's download history from backfill journals.

Journals are unauthenticated and do not show who built a package, so they never affect a verdict.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from datetime import UTC, datetime
from enum import StrEnum
from typing import Final

from msgspec import Struct

from lockwarden.core.registry_metadata.journal_lines import JournalLine, State
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.hashes import ZH, Hash
from lockwarden.core.values.urls import redacted
from lockwarden.core.values.versions import Version

MOST: Final = 10
"""Per package. The earliest and latest records are retained."""


class Came(StrEnum):
    """What a request for the package returned."""

    IT = "the package"
    OTHER_BYTES = "other bytes"
    NOTHING = "nothing"


_CAME: Final = {State.CHANGED: Came.OTHER_BYTES, State.MISSING: Came.NOTHING}


class Sighting(Struct, frozen=True, kw_only=True, order=True):
    """One download attempt by a backfill."""

    on: datetime
    place: str
    """URL without query and user information."""
    came: Came
    instead: Hash | None = None
    """The `zh` of a mismatching download, if known."""
    of_this_version: bool = False
    """Whether the registry metadata listed the package for the version under review."""


def sightings(
    lines: Iterable[JournalLine], package: Hash, address: ProviderAddress, version: Version
) -> tuple[Sighting, ...]:
    """Return the journal records for the package with this `zh`, oldest first."""
    records = sorted(
        {record for line in lines if (record := _sighting(line, package, address, version)) is not None}, key=_key
    )
    return tuple(records if len(records) <= MOST else (*records[: MOST // 2], *records[-MOST // 2 :]))


def _sighting(line: JournalLine, package: Hash, address: ProviderAddress, version: Version) -> Sighting | None:
    outcome = Came.IT if line.has_evidence else _CAME.get(line.state)
    finished_at = _moment(line.finished)
    if outcome is None or finished_at is None or f"{ZH}:{line.zh_expected}" != package.text:
        return None
    provider = f"{address.namespace}/{address.type}".lower()
    actual_zh = Hash(f"{ZH}:{line.zh}") if outcome is Came.OTHER_BYTES else None
    return Sighting(
        on=finished_at,
        place=redacted(line.url),
        came=outcome,
        instead=actual_zh if actual_zh is not None and actual_zh.usable else None,
        of_this_version=any(
            (subject.provider, subject.version) == (provider, str(version)) for subject in line.subjects
        ),
    )


def _key(sighting: Sighting) -> tuple[datetime, str, str]:
    return sighting.on, sighting.place, sighting.came


def _moment(text: str) -> datetime | None:
    try:
        timestamp = datetime.fromisoformat(text)
        return timestamp.astimezone(UTC) if timestamp.tzinfo is not None else None
    except (ValueError, OverflowError):
        return None


def packages_with(lines: Iterable[JournalLine], wanted: frozenset[Hash]) -> Mapping[Hash, tuple[Hash, ...]]:
    """Map each `h1` to the `zh` hashes of the journaled packages that have it."""
    by_h1: dict[Hash, set[Hash]] = {}
    for line in lines:
        if line.has_evidence:
            for h1 in {Hash(line.h1_archive), Hash(line.h1_dir)} & wanted:
                by_h1.setdefault(h1, set()).add(Hash(f"{ZH}:{line.zh}"))
    return {h1: tuple(sorted(archives)) for h1, archives in by_h1.items()}
