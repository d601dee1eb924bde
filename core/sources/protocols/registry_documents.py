"""Parse an origin registry's discovery, version list and package metadata responses.

Errors in essential fields are raised. Individual versions, `packages` and the proposed `hashes` field are parsed
separately and record their own errors, so that the rest of the response stays usable.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Final

import msgspec
from msgspec import Struct

from lockwarden.core.values import Hash, Platform, Version
from lockwarden.core.values.errors import InvalidHashError, InvalidPlatformError, InvalidVersionError
from lockwarden.core.values.go_json import BodyError, BodyLimitError, read_json

MAX_VERSIONS: Final = 50_000
"""The providers with the most releases have several hundred."""
MAX_PLATFORMS: Final = 256
"""Per version. Go supports fewer than 50 platforms."""
MAX_HASHES: Final = 10_000
"""Per response. One hash per scheme and platform is typical."""
MAX_KEYS: Final = 64
"""Further keys are ignored. One or two are typical."""
MAX_STRING_LENGTH: Final = 8_192


class VersionList(Struct, frozen=True, kw_only=True):
    versions: tuple[Version, ...]
    """In the registry's order."""
    platforms: Mapping[Version, frozenset[Platform]]
    """The platforms listed for each version, if any. Terraform ignores them."""
    invalid: tuple[str, ...]
    """Invalid version strings. Terraform rejects the whole list if there are any."""
    warnings: tuple[str, ...]


class PackageClaim(Struct, frozen=True, kw_only=True):
    """One platform's entry in the `packages` object."""

    platform: Platform
    hashes: tuple[Hash, ...]
    size: int
    """In bytes, or 0 if unspecified."""


class UnsignedPackages(Struct, frozen=True, kw_only=True):
    """The optional `packages` object."""

    claims: tuple[PackageClaim, ...] = ()
    parse_error: str = ""
    """Why OpenTofu rejects the object, phrased to follow "the response". Valid entries are still in `claims`."""

    def get_claim(self, platform: Platform) -> PackageClaim | None:
        return next((claim for claim in self.claims if claim.platform == platform), None)


class ExtraHashes(Struct, frozen=True, kw_only=True):
    """The `hashes` field in either proposed format. Neither Terraform nor OpenTofu reads it yet."""

    by_zh: tuple[tuple[Hash, tuple[Hash, ...]], ...] = ()
    flat: tuple[Hash, ...] = ()
    parse_error: str = ""
    """The parse error, phrased to follow "the response"."""


class RegistryPackageMetadata(Struct, frozen=True, kw_only=True):
    protocols: tuple[str, ...]
    os: str
    arch: str
    filename: str
    download_url: str
    """All three URLs are raw, and relative to the response's final URL."""
    shasum: str
    shasums_url: str
    shasums_signature_url: str
    keys: tuple[str, ...]
    """Armoured keys in the registry's order, with an empty string for an entry without one."""
    surplus_keys: int = 0
    """The number of keys dropped because of MAX_KEYS."""
    packages: UnsignedPackages = UnsignedPackages()
    extra: ExtraHashes = ExtraHashes()

    @property
    def reported_hashes(self) -> tuple[Hash, ...]:
        """All hashes in `packages` and `hashes`, including duplicates."""
        claimed = (hash_ for claim in self.packages.claims for hash_ in claim.hashes)
        paired = (hash_ for zh, contents in self.extra.by_zh for hash_ in (zh, *contents))
        return (*claimed, *paired, *self.extra.flat)


class _VersionBody(msgspec.Struct):
    version: str = ""
    protocols: list[str] = []
    platforms: Any = None


class _VersionsBody(msgspec.Struct):
    versions: list[_VersionBody] = []
    warnings: list[str] = []


class _PlatformBody(msgspec.Struct):
    os: str = ""
    arch: str = ""


class _KeyBody(msgspec.Struct):
    ascii_armor: str = ""


class _KeysBody(msgspec.Struct):
    gpg_public_keys: list[_KeyBody | None] = []


class _MetadataBody(msgspec.Struct):
    protocols: list[str] = []
    os: str = ""
    arch: str = ""
    filename: str = ""
    download_url: str = ""
    shasum: str = ""
    shasums_url: str = ""
    shasums_signature_url: str = ""
    signing_keys: _KeysBody = msgspec.field(default_factory=_KeysBody)


class _PackageBody(msgspec.Struct):
    hashes: list[str] = []
    package_size: int = 0


class _PackagesBody(msgspec.Struct):
    packages: dict[str, _PackageBody] = {}


class _HashesBody(msgspec.Struct):
    hashes: Any = None


def read_services(body: bytes) -> Mapping[str, Any]:
    """Parse a discovery document. Service names are case-sensitive. Raises BodyError."""
    return read_json(body, dict[str, Any], whole=True)


def read_versions(body: bytes) -> VersionList:
    """Parse a version list, collecting bad versions in `invalid`. Raises BodyError."""
    response = read_json(body, _VersionsBody)
    check_limit(len(response.versions), MAX_VERSIONS, "versions")
    versions: dict[Version, None] = {}
    platforms: dict[Version, frozenset[Platform]] = {}
    invalid: list[str] = []
    for entry in response.versions:
        try:
            version = Version.parse(entry.version)
        except InvalidVersionError:
            invalid.append(entry.version)
            continue
        versions[version] = None
        if version_platforms := _parse_platforms(entry.platforms):
            platforms[version] = platforms.get(version, frozenset()) | version_platforms
    return VersionList(
        versions=tuple(versions),
        platforms=platforms,
        invalid=tuple(invalid),
        warnings=tuple(warning for warning in response.warnings if warning),
    )


def _parse_platforms(value: Any) -> frozenset[Platform]:
    """Return a version's platforms, or an empty set if they are missing, malformed or too many."""
    try:
        entries = msgspec.convert(value, list[_PlatformBody] | None)
    except msgspec.ValidationError:
        return frozenset()
    if entries is None or len(entries) > MAX_PLATFORMS:
        return frozenset()
    platforms = {
        Platform(entry.os, entry.arch)
        for entry in entries
        if _is_platform_part(entry.os) and _is_platform_part(entry.arch)
    }
    return frozenset(platforms)


def _is_platform_part(text: str) -> bool:
    return text.isascii() and text.isalnum() and len(text) <= 64


def read_package_metadata(body: bytes) -> RegistryPackageMetadata:
    """Parse package metadata. Raises BodyError if Terraform and OpenTofu could not parse it."""
    response = read_json(body, _MetadataBody)
    keys = tuple(_iter_armored_keys(response.signing_keys.gpg_public_keys))
    texts = (
        response.os,
        response.arch,
        response.filename,
        response.download_url,
        response.shasum,
        response.shasums_url,
        response.shasums_signature_url,
        *response.protocols,
    )
    check_limit(max(map(len, texts)), MAX_STRING_LENGTH, "characters in one string")
    return RegistryPackageMetadata(
        protocols=tuple(response.protocols),
        os=response.os,
        arch=response.arch,
        filename=response.filename,
        download_url=response.download_url,
        shasum=response.shasum,
        shasums_url=response.shasums_url,
        shasums_signature_url=response.shasums_signature_url,
        keys=keys[:MAX_KEYS],
        surplus_keys=max(0, len(keys) - MAX_KEYS),
        packages=_read_packages(body),
        extra=_read_extra(body),
    )


def _iter_armored_keys(keys: Sequence[_KeyBody | None]) -> Iterator[str]:
    for key in keys:
        if key is None:
            raise BodyError("contains a null signing key, which crashes Terraform and OpenTofu")
        yield key.ascii_armor


def _read_packages(body: bytes) -> UnsignedPackages:
    try:
        entries = read_json(body, _PackagesBody).packages
        check_limit(len(entries), MAX_PLATFORMS, "platforms in `packages`")
        check_limit(sum(len(entry.hashes) for entry in entries.values()), MAX_HASHES, "hashes in `packages`")
    except BodyError as error:
        return UnsignedPackages(parse_error=str(error))
    claims: list[PackageClaim] = []
    errors: list[str] = []
    for key, entry in entries.items():
        hashes, malformed = _parse_hashes(entry.hashes)
        errors += [
            f"has a hash without a scheme prefix (such as `h1:`) in its `packages` field: “{_truncate(text)}”"
            for text in malformed
        ]
        try:
            claims.append(PackageClaim(platform=Platform.parse(key), hashes=hashes, size=entry.package_size))
        except InvalidPlatformError:
            errors.append(f"has an invalid platform in its `packages` field: “{_truncate(key)}”")
    return UnsignedPackages(claims=tuple(claims), parse_error=errors[0] if errors else "")


def _read_extra(body: bytes) -> ExtraHashes:
    value = read_json(body, _HashesBody).hashes
    if value is None:
        return ExtraHashes()
    try:
        if isinstance(value, dict):
            return _parse_hash_map(msgspec.convert(value, dict[str, list[str]]))
        flat, malformed = _parse_hashes(msgspec.convert(value, list[str]))
        check_limit(len(flat), MAX_HASHES, "hashes in `hashes`")
    except (msgspec.ValidationError, BodyError) as error:
        return ExtraHashes(parse_error=f"has an invalid `hashes` field: {error}")
    return ExtraHashes(flat=flat, parse_error=_describe_malformed(malformed))


def _parse_hash_map(entries: Mapping[str, list[str]]) -> ExtraHashes:
    check_limit(sum(len(texts) for texts in entries.values()) + len(entries), MAX_HASHES, "hashes in `hashes`")
    pairs: list[tuple[Hash, tuple[Hash, ...]]] = []
    malformed: list[str] = []
    for key, texts in entries.items():
        zh, bad_key = _parse_hashes([key])
        contents, bad = _parse_hashes(texts)
        malformed += [*bad_key, *bad]
        pairs += [(hash_, contents) for hash_ in zh]
    return ExtraHashes(by_zh=tuple(pairs), parse_error=_describe_malformed(tuple(malformed)))


def _parse_hashes(texts: list[str]) -> tuple[tuple[Hash, ...], tuple[str, ...]]:
    """Return the unique valid hashes and the malformed strings."""
    hashes: dict[Hash, None] = {}
    malformed: list[str] = []
    for text in texts:
        try:
            check_limit(len(text), MAX_STRING_LENGTH, "characters in one hash")
            hashes[Hash.parse(text)] = None
        except InvalidHashError, BodyError:
            malformed.append(text)
    return tuple(hashes), tuple(malformed)


def _describe_malformed(texts: tuple[str, ...]) -> str:
    if not texts:
        return ""
    return f"has a hash without a scheme prefix (such as `h1:`) in its `hashes` field: “{_truncate(texts[0])}”"


def _truncate(text: str) -> str:
    return text if len(text) <= 80 else f"{text[:80]}…"


def check_limit(count: int, limit: int, unit: str) -> None:
    if count > limit:
        raise BodyLimitError(f"has {count} {unit}; the limit is {limit}")
