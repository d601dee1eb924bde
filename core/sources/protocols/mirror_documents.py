"""Parse a network mirror's `index.json` and `VERSION.json`."""

from typing import Final

import msgspec
from msgspec import Struct

from lockwarden.core.sources.protocols.registry_documents import check_limit
from lockwarden.core.values.errors import InvalidHashError, InvalidPlatformError, InvalidVersionError
from lockwarden.core.values.go_json import read_json
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.versions import Version

MAX_VERSIONS: Final = 50_000
"""The providers with the most releases have several hundred."""
MAX_ARCHIVES: Final = 1_000
"""Per version. Go supports fewer than 50 platforms."""
MAX_HASHES: Final = 1_000
"""Per archive. One hash per scheme is typical."""
MAX_STRING_LENGTH: Final = 8_192


class MirrorIndex(Struct, frozen=True, kw_only=True):
    """The versions that a mirror lists for a provider."""

    versions: frozenset[Version]
    skipped: tuple[str, ...]
    """Keys that are not valid versions. Terraform ignores them."""


class MirrorArchive(Struct, frozen=True, kw_only=True):
    key: str
    """The raw platform name."""
    platform: Platform | None
    """None if `key` is invalid. Terraform ignores such entries."""
    url: str
    """The raw URL, relative to the document's final URL."""
    hashes: tuple[Hash, ...]
    malformed: tuple[str, ...]
    """Hashes without a scheme, which Terraform rejects."""


class _EmptyObject(msgspec.Struct):
    pass


class _IndexBody(msgspec.Struct):
    versions: dict[str, _EmptyObject] = {}


class _ArchiveBody(msgspec.Struct):
    url: str = ""
    hashes: list[str] = []


class _ArchivesBody(msgspec.Struct):
    archives: dict[str, _ArchiveBody] = {}


def read_mirror_index(body: bytes) -> MirrorIndex:
    """Read `index.json`. Raises BodyError."""
    keys = read_json(body, _IndexBody).versions
    check_limit(len(keys), MAX_VERSIONS, "versions")
    versions: set[Version] = set()
    skipped: list[str] = []
    for key in keys:
        try:
            versions.add(Version.parse(key))
        except InvalidVersionError:
            skipped.append(key)
    return MirrorIndex(versions=frozenset(versions), skipped=tuple(skipped))


def read_archives(body: bytes) -> tuple[MirrorArchive, ...]:
    """Read `VERSION.json`, preserving the order of its archives. Raises BodyError."""
    archives = read_json(body, _ArchivesBody).archives
    check_limit(len(archives), MAX_ARCHIVES, "platforms")
    return tuple(_parse_archive(key, entry) for key, entry in archives.items())


def _parse_archive(key: str, entry: _ArchiveBody) -> MirrorArchive:
    check_limit(len(entry.hashes), MAX_HASHES, "hashes for one platform")
    check_limit(max(map(len, (key, entry.url, *entry.hashes))), MAX_STRING_LENGTH, "characters in one string")
    hashes: dict[Hash, None] = {}
    malformed: list[str] = []
    for text in entry.hashes:
        try:
            hashes[Hash.parse(text)] = None
        except InvalidHashError:
            malformed.append(text)
    return MirrorArchive(
        key=key, platform=_parse_platform(key), url=entry.url, hashes=tuple(hashes), malformed=tuple(malformed)
    )


def _parse_platform(key: str) -> Platform | None:
    try:
        return Platform.parse(key)
    except InvalidPlatformError:
        return None
