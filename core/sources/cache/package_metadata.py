"""Permanent cache of package metadata, keyed by the archive's SHA-256.

Entries take a few hundred bytes and outlive the packages. They describe an archive but do not prove that any source
still serves it. Each is authenticated with the user's key. Corrupt, forged, foreign and outdated entries are ignored.
"""

import contextlib
import os
from collections.abc import Mapping
from datetime import UTC, datetime
from pathlib import Path
from types import MappingProxyType
from typing import Final, Self

import msgspec
from msgspec import Struct

from lockwarden.core.authentication.archives.facts import ArchiveFacts, ArchiveLimits
from lockwarden.core.authentication.archives.oddities import Oddity, OddityCode
from lockwarden.core.sources.cache.package_files import list_cache_files, write_cache_file
from lockwarden.core.sources.cache.user_key import UserKey
from lockwarden.core.system.log import LOG
from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.values import Hash
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.hashes import H1, ZH
from lockwarden.core.values.text.late_patterns import LazyPattern

FORMAT_VERSION: Final = 2
"""Increment whenever archive inspection changes, to invalidate older entries."""
MAX_SIZE: Final = 64 * 1024
"""Entries larger than this many bytes are not cached."""
MAX_SOURCES: Final = 32
"""How many of the most recent sources are recorded per package."""
MAX_SEARCHED: Final = 20_000
"""Maximum number of entries searched for an `h1`."""
_NO_SOURCES: Final[Mapping[str, datetime]] = MappingProxyType({})
_TRANSIENT_ERRORS: Final = frozenset({ArchiveFault.NOT_A_FILE, ArchiveFault.STOPPED, ArchiveFault.UNREADABLE})
"""Errors that concern the read attempt rather than the archive."""
_NAME: Final = LazyPattern(r"[0-9a-f]{64}\Z")


class InspectedPackage(Struct, frozen=True, kw_only=True):
    """The result of inspecting an archive. Exactly one of `facts` and `archive_error` is set."""

    zh: Hash
    size: int
    """Archive size in bytes."""
    facts: ArchiveFacts | None
    archive_error: ArchiveError | None
    """Why the archive is invalid. Its `zh` is still valid."""
    computed_on: datetime | None = None
    """When a cached result was computed. None for a package that was just fetched."""
    givers: Mapping[str, datetime] = msgspec.field(default_factory=lambda: _NO_SOURCES)
    """When each source was last seen serving this package."""

    def filter_by_source(self, source_key: str) -> InspectedPackage | None:
        """Return a copy dated when the source last served it, or None if it never did. An empty key matches any."""
        if not source_key:
            return self
        served_at = self.givers.get(source_key)
        return None if served_at is None else msgspec.structs.replace(self, computed_on=served_at)


class PackageMetadataCache:
    """Metadata files, written atomically and shared between processes. Methods block and run in threads."""

    def __init__(self, directory: Path, key: UserKey, limits: ArchiveLimits) -> None:
        """Entries that were computed with different `limits` are ignored."""
        self._directory = directory
        self._key = key
        limit_values = (limits.members, limits.directory_size, limits.unpacked_size, limits.ratio, limits.ratio_floor)
        self._purpose = f"package facts, rules {FORMAT_VERSION}, limits {limit_values}"

    def has_file(self, zh: Hash) -> bool:
        """Return whether the package has a metadata file, without reading or authenticating it."""
        return os.path.lexists(self._directory / zh.value)

    def find(self, zh: Hash) -> InspectedPackage | None:
        try:
            file = open_to_read(self._directory / zh.value, follow=False)
            with os.fdopen(file, "rb") as stream:
                sealed = stream.read(MAX_SIZE + 1)
        except OSError, ValueError:
            return None
        content = self._key.unseal(self._purpose, sealed)
        if content is None:
            LOG.debug("ignoring the cached hashes of %s, which have another format or key", zh)
            return None
        try:
            record = _DECODER.decode(content)
            return record.to_package() if record.zh == zh.value else None
        except msgspec.DecodeError, ValueError, OverflowError:
            return None

    def find_by_h1(self, h1_hashes: frozenset[Hash]) -> dict[Hash, tuple[Hash, ...]]:
        """Map each `h1` to the `zh` of the cached packages that have it, packed or unpacked."""
        matches: dict[Hash, list[Hash]] = {}
        for path in list_metadata_files(self._directory)[:MAX_SEARCHED]:
            package = self.find(Hash(f"{ZH}:{path.name}"))
            if package is None or package.facts is None:
                continue
            for h1 in {package.facts.h1_archive, package.facts.h1_directory} & h1_hashes:
                if h1 is not None:
                    matches.setdefault(h1, []).append(package.zh)
        return {h1: tuple(sorted(zh_hashes)) for h1, zh_hashes in matches.items()}

    def add(self, package: InspectedPackage, source_key: str = "") -> None:
        """Cache a result and add the source to those already recorded. Write errors are ignored."""
        if package.computed_on is None or (
            package.archive_error is not None and package.archive_error.code in _TRANSIENT_ERRORS
        ):
            return
        previous = self.find(package.zh)
        served_by = {} if previous is None else dict(previous.givers)
        if source_key:
            served_by.pop(source_key, None)
            served_by[source_key] = package.computed_on
        package = msgspec.structs.replace(package, givers=dict(list(served_by.items())[-MAX_SOURCES:]))
        sealed = self._key.seal(self._purpose, msgspec.json.encode(PackageRecord.from_package(package)))
        if len(sealed) > MAX_SIZE:
            return
        with contextlib.suppress(OSError):
            write_cache_file(self._directory / package.zh.value, sealed)


def list_metadata_files(directory: Path) -> tuple[Path, ...]:
    return list_cache_files(directory, _NAME.match)


class _AnomalyRecord(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    code: OddityCode
    message: str
    fatal: bool


class _ArchiveRecord(msgspec.Struct, frozen=True, omit_defaults=True, forbid_unknown_fields=True):
    h1_archive: str | None
    h1_directory: str | None
    members: int
    unpacked_size: int
    oddities: tuple[_AnomalyRecord, ...]
    executables: tuple[str, ...]
    folders: int
    repeated: int
    without_execute_bit: tuple[str, ...] = ()
    """Absent before 0.5.0. Those records stay valid, because a warning is not worth downloading every package again."""


class ArchiveErrorRecord(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    code: ArchiveFault
    message: str
    hint: str

    @classmethod
    def from_error(cls, error: ArchiveError) -> Self:
        return cls(error.code, error.message, error.hint)

    def to_error(self) -> ArchiveError:
        return ArchiveError(self.message, code=self.code, hint=self.hint)


class PackageRecord(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A serialised InspectedPackage."""

    zh: str
    size: int
    computed_on: int
    """Unix time."""
    facts: _ArchiveRecord | None
    error: ArchiveErrorRecord | None
    givers: dict[str, int] = {}
    """The Unix time at which each source last served the package."""

    @classmethod
    def from_package(cls, package: InspectedPackage) -> Self:
        metadata, error = package.facts, package.archive_error
        return cls(
            zh=package.zh.value,
            size=package.size,
            computed_on=0 if package.computed_on is None else int(package.computed_on.timestamp()),
            facts=None if metadata is None else _encode_metadata(metadata),
            error=None if error is None else ArchiveErrorRecord.from_error(error),
            givers={source_key: int(served_at.timestamp()) for source_key, served_at in package.givers.items()},
        )

    def to_package(self) -> InspectedPackage | None:
        """Return None if the record is inconsistent. Raises ValueError, OverflowError or InvalidHashError."""
        if (self.facts is None) == (self.error is None):
            return None
        return InspectedPackage(
            zh=Hash(f"{ZH}:{self.zh}"),
            size=self.size,
            facts=None if self.facts is None else _decode_metadata(self.facts),
            archive_error=None if self.error is None else self.error.to_error(),
            computed_on=datetime.fromtimestamp(self.computed_on, UTC),
            givers={
                source_key: datetime.fromtimestamp(served_at, UTC) for source_key, served_at in self.givers.items()
            },
        )


_DECODER: Final = msgspec.json.Decoder(PackageRecord)
"""Created at import time: msgspec crashes if two threads decode a type for the first time at once."""


def _encode_metadata(metadata: ArchiveFacts) -> _ArchiveRecord:
    return _ArchiveRecord(
        h1_archive=None if metadata.h1_archive is None else metadata.h1_archive.value,
        h1_directory=None if metadata.h1_directory is None else metadata.h1_directory.value,
        members=metadata.members,
        unpacked_size=metadata.unpacked_size,
        oddities=tuple(_AnomalyRecord(anomaly.code, anomaly.message, anomaly.fatal) for anomaly in metadata.oddities),
        executables=metadata.executables,
        without_execute_bit=metadata.without_execute_bit,
        folders=metadata.folders,
        repeated=metadata.repeated,
    )


def _decode_metadata(record: _ArchiveRecord) -> ArchiveFacts:
    return ArchiveFacts(
        h1_archive=None if record.h1_archive is None else Hash(f"{H1}:{record.h1_archive}"),
        h1_directory=None if record.h1_directory is None else Hash(f"{H1}:{record.h1_directory}"),
        members=record.members,
        unpacked_size=record.unpacked_size,
        oddities=tuple(
            Oddity(code=anomaly.code, message=anomaly.message, fatal=anomaly.fatal) for anomaly in record.oddities
        ),
        executables=record.executables,
        without_execute_bit=record.without_execute_bit,
        folders=record.folders,
        repeated=record.repeated,
    )
