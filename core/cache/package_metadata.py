"""Permanent cache of package metadata, keyed by the archive's SHA-256.

Entries take a few hundred bytes and outlive the packages. They describe an archive but do not prove that any source
still serves it. Each is authenticated with the user's key. Corrupt, forged, foreign and outdated entries are ignored.
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Mapping
from datetime import UTC, datetime
from pathlib import Path
from types import MappingProxyType
from typing import Final, Self

import msgspec
from msgspec import Struct

from lockwarden.core.archives.facts import ArchiveFacts, ArchiveLimits
from lockwarden.core.archives.oddities import Oddity, OddityCode
from lockwarden.core.cache.package_files import ARRIVING, put_in_place
from lockwarden.core.cache.user_key import UserKey
from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.hashes import H1, ZH, Hash
from lockwarden.core.values.late_patterns import LatePattern

RULES: Final = 2
"""Increment whenever archive inspection changes, to invalidate older entries."""
MAX_SIZE: Final = 64 * 1024
"""Entries larger than this many bytes are not cached."""
MAX_GIVERS: Final = 32
"""How many of the most recent sources are recorded per package."""
MAX_SEARCHED: Final = 20_000
"""Maximum number of entries searched for an `h1`."""
_NOBODY: Final[Mapping[str, datetime]] = MappingProxyType({})
_PASSING: Final = frozenset({ArchiveFault.NOT_A_FILE, ArchiveFault.STOPPED, ArchiveFault.UNREADABLE})
"""Errors that concern the read attempt rather than the archive."""
_NAME: Final = LatePattern(r"[0-9a-f]{64}\Z")


class KnownPackage(Struct, frozen=True, kw_only=True):
    """The result of inspecting an archive. Exactly one of `facts` and `archive_error` is set."""

    zh: Hash
    size: int
    """Archive size in bytes."""
    facts: ArchiveFacts | None
    archive_error: ArchiveError | None
    """Why the archive is invalid. Its `zh` is still valid."""
    computed_on: datetime | None = None
    """When a cached result was computed. None for a package that was just fetched."""
    givers: Mapping[str, datetime] = msgspec.field(default_factory=lambda: _NOBODY)
    """When each source was last seen serving this package."""

    def as_given_by(self, giver: str) -> KnownPackage | None:
        """Return a copy dated when the source last served it, or None if it never did. An empty key matches any."""
        if not giver:
            return self
        served_at = self.givers.get(giver)
        return None if served_at is None else msgspec.structs.replace(self, computed_on=served_at)


class KnownFacts:
    """Metadata files, written atomically and shared between processes. Methods block and run in threads."""

    def __init__(self, folder: Path, key: UserKey, limits: ArchiveLimits) -> None:
        """Entries that were computed with different `limits` are ignored."""
        self._folder = folder
        self._key = key
        limit_values = (limits.members, limits.directory_size, limits.unpacked_size, limits.ratio, limits.ratio_floor)
        self._purpose = f"package facts, rules {RULES}, limits {limit_values}"

    def find(self, zh: Hash) -> KnownPackage | None:
        try:
            file = open_to_read(self._folder / zh.value, follow=False)
            with os.fdopen(file, "rb") as stream:
                sealed = stream.read(MAX_SIZE + 1)
        except (OSError, ValueError):
            return None
        content = self._key.opened(self._purpose, sealed)
        if content is None:
            return None
        try:
            record = _READER.decode(content)
            return record.known() if record.zh == zh.value else None
        except (msgspec.DecodeError, ValueError, OverflowError):
            return None

    def with_h1(self, wanted: frozenset[Hash]) -> dict[Hash, tuple[Hash, ...]]:
        """Map each `h1` to the `zh` of the cached packages that have it, packed or unpacked."""
        matches: dict[Hash, list[Hash]] = {}
        for path in fact_files(self._folder)[:MAX_SEARCHED]:
            package = self.find(Hash(f"{ZH}:{path.name}"))
            if package is None or package.facts is None:
                continue
            for h1 in {package.facts.h1_archive, package.facts.h1_directory} & wanted:
                if h1 is not None:
                    matches.setdefault(h1, []).append(package.zh)
        return {h1: tuple(sorted(zh_hashes)) for h1, zh_hashes in matches.items()}

    def add(self, known: KnownPackage, giver: str = "") -> None:
        """Cache a result and add the source to those already recorded. Write errors are ignored."""
        if known.computed_on is None or (known.archive_error is not None and known.archive_error.code in _PASSING):
            return
        previous = self.find(known.zh)
        served_by = {} if previous is None else dict(previous.givers)
        if giver:
            served_by.pop(giver, None)
            served_by[giver] = known.computed_on
        known = msgspec.structs.replace(known, givers=dict(list(served_by.items())[-MAX_GIVERS:]))
        sealed = self._key.seal(self._purpose, msgspec.json.encode(WrittenPackage.of(known)))
        if len(sealed) > MAX_SIZE:
            return
        with contextlib.suppress(OSError):
            put_in_place(self._folder / known.zh.value, sealed)


def fact_files(folder: Path) -> tuple[Path, ...]:
    """List complete and partial entries by file name. A missing directory is treated as empty."""
    try:
        return tuple(path for path in folder.iterdir() if _NAME.match(path.name) or path.suffix == ARRIVING)
    except OSError:
        return ()


class _WrittenOddity(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    code: OddityCode
    message: str
    fatal: bool


class _WrittenFacts(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    h1_archive: str | None
    h1_directory: str | None
    members: int
    unpacked_size: int
    oddities: tuple[_WrittenOddity, ...]
    executables: tuple[str, ...]
    folders: int
    repeated: int


class WrittenError(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A serialised ArchiveError."""

    code: ArchiveFault
    message: str
    hint: str

    @classmethod
    def of(cls, error: ArchiveError) -> Self:
        return cls(error.code, error.message, error.hint)

    def error(self) -> ArchiveError:
        return ArchiveError(self.message, code=self.code, hint=self.hint)


class WrittenPackage(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A serialised InspectedPackage."""

    zh: str
    size: int
    computed_on: int
    """Unix time."""
    facts: _WrittenFacts | None
    error: WrittenError | None
    givers: dict[str, int] = {}
    """The Unix time at which each source last served the package."""

    @classmethod
    def of(cls, known: KnownPackage) -> Self:
        metadata, error = known.facts, known.archive_error
        return cls(
            zh=known.zh.value,
            size=known.size,
            computed_on=0 if known.computed_on is None else int(known.computed_on.timestamp()),
            facts=None if metadata is None else _facts_written(metadata),
            error=None if error is None else WrittenError.of(error),
            givers={source_key: int(served_at.timestamp()) for source_key, served_at in known.givers.items()},
        )

    def known(self) -> KnownPackage | None:
        """Return None if the record is inconsistent. Raises ValueError, OverflowError or InvalidHashError."""
        if (self.facts is None) == (self.error is None):
            return None
        return KnownPackage(
            zh=Hash(f"{ZH}:{self.zh}"),
            size=self.size,
            facts=None if self.facts is None else _facts_read(self.facts),
            archive_error=None if self.error is None else self.error.error(),
            computed_on=datetime.fromtimestamp(self.computed_on, UTC),
            givers={
                source_key: datetime.fromtimestamp(served_at, UTC) for source_key, served_at in self.givers.items()
            },
        )


_READER: Final = msgspec.json.Decoder(WrittenPackage)
"""Created at import time: msgspec crashes if two threads decode a type for the first time at once."""


def _facts_written(facts: ArchiveFacts) -> _WrittenFacts:
    return _WrittenFacts(
        h1_archive=None if facts.h1_archive is None else facts.h1_archive.value,
        h1_directory=None if facts.h1_directory is None else facts.h1_directory.value,
        members=facts.members,
        unpacked_size=facts.unpacked_size,
        oddities=tuple(_WrittenOddity(anomaly.code, anomaly.message, anomaly.fatal) for anomaly in facts.oddities),
        executables=facts.executables,
        folders=facts.folders,
        repeated=facts.repeated,
    )


def _facts_read(facts: _WrittenFacts) -> ArchiveFacts:
    return ArchiveFacts(
        h1_archive=None if facts.h1_archive is None else Hash(f"{H1}:{facts.h1_archive}"),
        h1_directory=None if facts.h1_directory is None else Hash(f"{H1}:{facts.h1_directory}"),
        members=facts.members,
        unpacked_size=facts.unpacked_size,
        oddities=tuple(
            Oddity(code=anomaly.code, message=anomaly.message, fatal=anomaly.fatal) for anomaly in facts.oddities
        ),
        executables=facts.executables,
        folders=facts.folders,
        repeated=facts.repeated,
    )
