"""Parse the release dates that the two public registries serve beyond the registry protocol."""

from collections.abc import Iterable, Mapping
from datetime import UTC, datetime
from typing import Any, Final

import msgspec

from lockwarden.core.authentication.evidence.source_answers import RegistryDate
from lockwarden.core.values import Version
from lockwarden.core.values.errors import InvalidVersionError
from lockwarden.core.values.go_json import read_json

_VERSIONS: Final = "provider-versions"
_PLAUSIBLE_YEARS: Final = range(2000, 3000)
"""Excludes placeholders such as Go's zero time, which would make any release look old."""


class ReleaseDates(msgspec.Struct, frozen=True):
    """A provider's dates at one registry."""

    by_version: Mapping[Version, RegistryDate]
    default: RegistryDate
    """The result for any other version."""

    def get(self, version: Version) -> RegistryDate:
        if date := self.by_version.get(version):
            return date
        # A registry that dates older versions has not caught up with this one, which is then probably brand new.
        # The error keeps the signature's date, which the signer can backdate, from being used instead.
        dates_older_version = any(other < version and date.at for other, date in self.by_version.items())
        if dates_older_version and not self.default.error:
            return RegistryDate(error="the registry dates older versions, but not this one yet")
        return self.default


class _ListedVersion(msgspec.Struct):
    version: str = ""
    discovered: Any = None


class _VersionList(msgspec.Struct):
    versions: list[_ListedVersion] = []


class _Attributes(msgspec.Struct, rename="kebab"):
    version: str = ""
    published_at: Any = None


class _Resource(msgspec.Struct):
    type: str = ""
    attributes: _Attributes = msgspec.field(default_factory=_Attributes)


class _ProviderDocument(msgspec.Struct):
    included: list[_Resource] = []


def read_discovered_dates(body: bytes) -> ReleaseDates:
    """Read `discovered` from a version list, if present. Raises BodyError.

    OpenTofu's registry records the field since https://github.com/opentofu/registry/pull/4113.
    """
    entries = read_json(body, _VersionList).versions
    dated = ((entry.version, entry.discovered) for entry in entries if entry.discovered is not None)
    return ReleaseDates(_parse_dates(dated), default=RegistryDate())


def read_published_dates(body: bytes) -> ReleaseDates:
    """Read `published-at` from the Terraform Registry's v2 API. Raises BodyError."""
    resources = (item.attributes for item in read_json(body, _ProviderDocument).included if item.type == _VERSIONS)
    # This registry dates every release. One that is missing is probably the newest of all.
    missing = RegistryDate(error="the response does not list this version")
    return ReleaseDates(_parse_dates((item.version, item.published_at) for item in resources), default=missing)


def _parse_dates(pairs: Iterable[tuple[str, object]]) -> dict[Version, RegistryDate]:
    dates = {}
    for text, value in pairs:
        try:
            version = Version.parse(text)
        except InvalidVersionError:
            continue
        dates[version] = _parse_date(value)
    return dates


def _parse_date(value: object) -> RegistryDate:
    invalid = RegistryDate(error="the response has no valid date for this version")
    try:
        at = datetime.fromisoformat(value if isinstance(value, str) else "")
    except ValueError:
        return invalid
    is_valid = at.tzinfo is not None and at.year in _PLAUSIBLE_YEARS
    return RegistryDate(at=at.astimezone(UTC)) if is_valid else invalid
