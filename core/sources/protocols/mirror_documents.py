"""Locate and parse a network mirror's `index.json` and `VERSION.json`."""

from typing import Final
from urllib.parse import quote

import msgspec
from msgspec import Struct

from lockwarden.core.sources.protocols.registry_documents import check_limit
from lockwarden.core.values import Hash, Platform, ProblemCode, ProviderAddress, Version
from lockwarden.core.values.errors import (
    BadAnswerError,
    InvalidHashError,
    InvalidPlatformError,
    InvalidVersionError,
    Stage,
)
from lockwarden.core.values.go_json import read_json
from lockwarden.core.values.urls.parsing import resolve_url

MAX_VERSIONS: Final = 50_000
"""The providers with the most releases have several hundred."""
MAX_ARCHIVES: Final = 1_000
"""Per version. Go supports fewer than 50 platforms."""
MAX_HASHES: Final = 1_000
"""Per archive. One hash per scheme is typical."""
MAX_STRING_LENGTH: Final = 8_192
_UNESCAPED: Final = "$&+,:;=@"
"""Characters that Go does not escape in a path, in addition to letters, digits and `-._~`."""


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


def build_mirror_document_url(base: str, address: ProviderAddress, name: str) -> str:
    """Build a document URL as Terraform does, with the provider's host in Punycode.

    A `base` without a trailing slash loses its last segment. The rest is preserved, including any `//`.
    """
    parts = (address.hostname.ascii, address.namespace, address.type, name)
    directory, slash, _ = base.rpartition("/")
    if directory.endswith(":/"):
        directory = base
    return f"{directory}{slash}{'/'.join(quote(part, safe=_UNESCAPED) for part in parts)}"


def resolve_archive_url(document: str, reference: str) -> str:
    """Resolve an archive URL against its document's final URL. Raises BadAnswerError.

    The result may have any scheme and host. The URL rules are enforced when it is requested.
    """
    if not reference:
        raise BadAnswerError(
            "the mirror lists no download URL for the package",
            stage=Stage.ARCHIVES,
            code=ProblemCode.URL_MISSING,
            hint="ask the mirror's administrator to add the package's `url` to this version's JSON file",
        )
    return resolve_url(document, reference, stage=Stage.ARCHIVES)
