"""JSON models for re-released packages in `lockwarden check --verbose`."""

from __future__ import annotations

from typing import Self

from msgspec import Struct

from lockwarden.core.reports.model.json_values import hash_json
from lockwarden.core.reports.modules.json_package_diff import FileDiffJson
from lockwarden.core.review.rereleases.download_records import Came, Sighting
from lockwarden.core.review.rereleases.model import PackageRelation, Rerelease, SameKey


class GivenOutJson(Struct, frozen=True, kw_only=True):
    """A location that previously served the package."""

    place: str
    last_on: str
    """The date, as YYYY-MM-DD."""


class SightingJson(Struct, frozen=True, kw_only=True):
    """A download attempt recorded in a backfill journal."""

    place: str
    on: str
    """The date, as YYYY-MM-DD."""
    came: Came
    instead: str | None
    """The zh of the package that was served instead, if known."""
    of_this_version: bool
    """Whether the registry's metadata listed the package for this version."""

    @classmethod
    def of(cls, sighting: Sighting) -> Self:
        return cls(
            place=sighting.place,
            on=f"{sighting.on:%Y-%m-%d}",
            came=sighting.came,
            instead=hash_json(sighting.instead),
            of_this_version=sighting.of_this_version,
        )


class RereleaseJson(Struct, frozen=True, kw_only=True):
    """A package seen by an earlier run or backfill that matches a locked hash no source confirms any more."""

    address: str
    version: str
    locked: list[str]
    """The locked hashes that match the old package."""
    old: str
    """The old package's zh."""
    new: str | None
    """The zh of the most similar current package. Null if none could be compared."""
    platform: str | None
    """The current package's platform."""
    relation: PackageRelation | None
    unknown: str | None
    """Why the packages could not be compared. Otherwise null."""
    given_out: list[GivenOutJson]
    had_until: str | None
    """The date when the origin registry's last listing with this package was first seen. Null if never seen."""
    gone_since: str | None
    """The date when the origin registry was first seen without the package, if ever."""
    sightings: list[SightingJson]
    """Entries from the supplied journals, oldest first."""
    key: SameKey
    """Whether the old and current releases have the same signing keys."""
    files: list[FileDiffJson]
    """The files that differ."""
    alike: int
    """The number of identical files."""
    left_out: int
    """The number of differing files omitted from `files`."""

    @classmethod
    def of(cls, found: Rerelease) -> Self:
        diff = found.diff
        return cls(
            address=str(found.address),
            version=str(found.version),
            locked=[hash_.text for hash_ in found.locked],
            old=found.old.text,
            new=hash_json(found.new),
            platform=None if found.platform is None else str(found.platform),
            relation=found.relation,
            unknown=None if diff is not None else found.why_not,
            given_out=[GivenOutJson(place=location, last_on=f"{day:%Y-%m-%d}") for location, day in found.given_out],
            had_until=None if found.had_until is None else f"{found.had_until:%Y-%m-%d}",
            gone_since=None if found.gone_since is None else f"{found.gone_since:%Y-%m-%d}",
            sightings=[SightingJson.of(record) for record in found.sightings],
            key=found.same_key,
            files=[] if diff is None else [FileDiffJson.of(file) for file in diff.files],
            alike=0 if diff is None else diff.alike,
            left_out=0 if diff is None else diff.left_out,
        )
