"""JSON models for re-released packages in `lockwarden check --verbose`."""

from typing import Self

from msgspec import Struct

from lockwarden.core.reports.model.json_values import encode_hash
from lockwarden.core.reports.modules.json_package_diff import FileDiffJson
from lockwarden.core.review.rereleases.download_records import DownloadOutcome, DownloadRecord
from lockwarden.core.review.rereleases.model import PackageRelation, Rerelease, SameKey


class GivenOutJson(Struct, frozen=True, kw_only=True):
    """A location that previously served the package."""

    place: str
    last_on: str
    """The date when the package was last seen at this location, as YYYY-MM-DD."""


class SightingJson(Struct, frozen=True, kw_only=True):
    """A download attempt recorded in the journal of `lockwarden registry backfill`."""

    place: str
    on: str
    """The date of the download attempt, as YYYY-MM-DD."""
    came: DownloadOutcome
    instead: str | None
    """The zh of the package that was served instead, if known."""
    of_this_version: bool
    """Whether the registry's metadata listed the package for this version."""

    @classmethod
    def from_model(cls, sighting: DownloadRecord) -> Self:
        return cls(
            place=sighting.url,
            on=f"{sighting.on:%Y-%m-%d}",
            came=sighting.outcome,
            instead=encode_hash(sighting.actual_zh),
            of_this_version=sighting.same_version,
        )


class RereleaseJson(Struct, frozen=True, kw_only=True):
    """An old package that matches a locked hash which is no longer confirmed.

    The package is known from an earlier run or from the journal of `lockwarden registry backfill`.
    """

    address: str
    version: str
    locked: list[str]
    """The locked hashes that match the old package."""
    old: str
    """The zh hash of the old package."""
    new: str | None
    """The zh of the most similar current package. Null if none could be compared."""
    platform: str | None
    """The current package's platform."""
    relation: PackageRelation | None
    unknown: str | None
    """Why the packages could not be compared. Otherwise null."""
    given_out: list[GivenOutJson]
    had_until: str | None
    """A date when the origin registry still listed the old package. Null if Lockwarden never saw it listed.

    The package may have stayed listed after this date.
    """
    gone_since: str | None
    """The date when the origin registry was first seen without the package, if ever."""
    sightings: list[SightingJson]
    """Download attempts from the files passed to --journal, oldest first."""
    key: SameKey
    """Whether the old and current releases have the same signing keys."""
    files: list[FileDiffJson]
    """The files that differ."""
    alike: int
    """The number of identical files."""
    left_out: int
    """The number of differing files omitted from `files`."""

    @classmethod
    def from_model(cls, rerelease: Rerelease) -> Self:
        diff = rerelease.diff
        return cls(
            address=str(rerelease.address),
            version=str(rerelease.version),
            locked=[hash_.text for hash_ in rerelease.locked],
            old=rerelease.old.text,
            new=encode_hash(rerelease.new),
            platform=None if rerelease.platform is None else str(rerelease.platform),
            relation=rerelease.relation,
            unknown=None if diff is not None else rerelease.no_diff_reason,
            given_out=[
                GivenOutJson(place=location, last_on=f"{day:%Y-%m-%d}") for location, day in rerelease.served_by
            ],
            had_until=None if rerelease.last_listed_at is None else f"{rerelease.last_listed_at:%Y-%m-%d}",
            gone_since=None if rerelease.missing_since is None else f"{rerelease.missing_since:%Y-%m-%d}",
            sightings=[SightingJson.from_model(record) for record in rerelease.downloads],
            key=rerelease.same_key,
            files=[] if diff is None else [FileDiffJson.from_model(file) for file in diff.files],
            alike=0 if diff is None else diff.unchanged,
            left_out=0 if diff is None else diff.omitted,
        )
