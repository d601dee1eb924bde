"""A read-only model of provider metadata, following `src/internal/provider` in opentofu/registry.

An absent, empty or zero hash or size counts as unfilled. Edits are made to the original bytes, never by serialising
this model.
"""

import hashlib
import re
from typing import Annotated, Final

import msgspec
from msgspec import Struct

from lockwarden.core.values import Hash, Version
from lockwarden.core.values.errors import InvalidVersionError, MetadataError
from lockwarden.core.values.hashes import ZH
from lockwarden.core.values.json_depth import check_json_depth

MAX_SIZE: Final = 64 * 1024 * 1024
"""Maximum file size in bytes. The largest known file is about 2 MB."""
MAX_VALUES: Final = 400_000
"""Estimated by counting commas and opening brackets. A file of 2 MB has about a tenth as many."""
MAX_OBJECTS: Final = 50_000
"""Estimated by counting opening braces. Even an empty version or package costs memory, for its findings."""
EMPTY_DIGEST: Final = hashlib.sha256(b"").hexdigest()
EMPTY_H1: Final = "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="
"""The `h1` of a package without files."""
Size = Annotated[int, msgspec.Meta(ge=-(2**63), le=2**63 - 1)]
"""A byte count in the range of Go's int64, which the registry's tools use."""
_PATH: Final = re.compile(r"(?:.*/)?providers/([^/]+)/([^/]+)/([^/]+)\.json\Z", re.IGNORECASE)


class Target(Struct, frozen=True, kw_only=True):
    """The package of one platform."""

    os: str = ""
    arch: str = ""
    filename: str = ""
    download_url: str = ""
    shasum: str = ""
    h1: str | None = None
    size: Size | None = None

    @property
    def is_filled(self) -> bool:
        return bool(self.h1) and bool(self.size)

    @property
    def is_half_filled(self) -> bool:
        return bool(self.h1) is not bool(self.size)

    @property
    def platform(self) -> str:
        """`OS_ARCH`."""
        return f"{self.os}_{self.arch}"

    @property
    def key(self) -> str:
        """The package key used in plans and journals."""
        return compute_package_key(self.download_url, self.shasum)

    @property
    def zh(self) -> Hash | None:
        """The expected `zh` hash. None if `shasum` is invalid or is the digest of an empty file."""
        zh = Hash(f"{ZH}:{self.shasum}")
        return zh if zh.usable and self.shasum != EMPTY_DIGEST else None


class MetadataVersion(Struct, frozen=True, kw_only=True):
    version: str = ""
    protocols: tuple[str, ...] | None = None
    shasums_url: str = ""
    shasums_signature_url: str = ""
    targets: tuple[Target, ...] | None = None
    discovered: str | None = None

    @property
    def packages(self) -> tuple[Target, ...]:
        return self.targets or ()

    @property
    def parsed_version(self) -> Version | None:
        """None if the version is invalid."""
        try:
            return Version.parse(self.version)
        except InvalidVersionError:
            return None


class VersionError(Struct, frozen=True, kw_only=True):
    """A version that the registry failed to index."""

    version: str = ""
    message: str = ""
    utc_time: str = ""


class ProviderMetadata(Struct, frozen=True, kw_only=True):
    """The contents of one metadata file."""

    repository: str | None = None
    versions: tuple[MetadataVersion, ...] | None = None
    versions_errors: tuple[VersionError, ...] | None = None
    warnings: tuple[str, ...] | None = None

    @property
    def listed_versions(self) -> tuple[MetadataVersion, ...]:
        return self.versions or ()


_DECODER: Final = msgspec.json.Decoder(ProviderMetadata)
"""Created at import time: msgspec crashes if two threads race to decode a type for the first time."""


def read_metadata(data: bytes, path: str) -> ProviderMetadata:
    """Parse a metadata file. Raises MetadataError, mentioning `path`."""
    check_metadata_size(data, path)
    try:
        check_json_depth(data)
        return _DECODER.decode(data)
    except (msgspec.MsgspecError, UnicodeDecodeError, RecursionError) as error:
        raise MetadataError(
            f"{path} is not a valid registry metadata file: {error}",
            hint="correct the JSON, or restore the file from the registry's Git repository",
        ) from error


def check_metadata_size(data: bytes, path: str) -> None:
    """Raise MetadataError if decoding the file would take too much memory."""
    if len(data) > MAX_SIZE:
        raise MetadataError(f"{path} is too large: {len(data)} bytes (limit: {MAX_SIZE})")
    object_count = data.count(b"{")
    value_count = object_count + data.count(b"[") + data.count(b",")
    if object_count > MAX_OBJECTS or value_count > MAX_VALUES:
        raise MetadataError(
            f"{path} is too large: the limits are {MAX_OBJECTS:,} JSON objects and {MAX_VALUES:,} values",
            hint="check that this is one of the registry's metadata files, which are rarely larger than 2 MB",
        )


def parse_metadata_path(path: str) -> tuple[str, str] | None:
    """Return the provider's namespace and name as written, or None if this is not a metadata path."""
    match = _PATH.match(path)
    return None if match is None else (match[2], match[3])


def compute_package_key(url: str, shasum: str) -> str:
    """Return a unique key for a URL and SHA-256 pair."""
    return hashlib.sha256(f"{url}\n{shasum}".encode("utf-8", "surrogatepass")).hexdigest()
