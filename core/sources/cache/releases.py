"""Cache of the hashes that origin registries published for each release.

Entries are authenticated with the user's key, and corrupt, forged or foreign ones are ignored. They record what a
registry published in the past, so they can discredit a hash but never confirm one.
"""

import contextlib
import hashlib
import os
import tempfile
from collections.abc import Iterable
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

import msgspec
from msgspec import Struct

from lockwarden.core.sources.cache.package_files import PARTIAL_SUFFIX, list_cache_files, make_private_directory
from lockwarden.core.sources.cache.user_key import UserKey
from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.values import Hash, ProviderAddress, Version
from lockwarden.core.values.errors import InvalidVersionError
from lockwarden.core.values.hashes import ZH
from lockwarden.core.values.text.late_patterns import LazyPattern

FORMAT_VERSION: Final = 1
"""Increment whenever the stored format changes."""
MAX_SIZE: Final = 256 * 1024
"""Maximum bytes per provider."""
MAX_RELEASES: Final = 50
"""Maximum releases per provider. The oldest entries are evicted first."""
MAX_STATES: Final = 3
"""Maximum earlier states per release."""
_ZH_PREFIX: Final = f"{ZH}:"
_NAME: Final = LazyPattern(r"[0-9a-f]{64}\Z")
"""Files are named after the SHA-256 of the provider address."""


class CachedRelease(Struct, frozen=True, kw_only=True):
    """The package hashes that an origin registry published for one release."""

    version: Version
    hashes: frozenset[Hash]
    on: datetime
    """When this exact set of hashes was first seen."""
    signers: frozenset[str] = frozenset()
    """Fingerprints of the keys that signed the checksums. Empty if unsigned or not recorded."""


class _StateRecord(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    hashes: tuple[str, ...]
    on: int
    """Unix time."""
    signers: tuple[str, ...] = ()


class _ReleaseRecord(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    hashes: tuple[str, ...]
    on: int
    """Unix time."""
    signers: tuple[str, ...] = ()
    before: tuple[_StateRecord, ...] = ()
    """States from before packages were replaced, oldest first."""


_DECODER: Final = msgspec.json.Decoder(dict[str, _ReleaseRecord])
"""Created at import time: msgspec crashes if two threads decode a type for the first time at once."""


class ReleaseCache:
    """Release records, shared between processes. Methods block.

    Each provider's file is replaced atomically, so one of two concurrent updates is lost.
    """

    def __init__(self, directory: Path, key: UserKey) -> None:
        """`directory` need not exist."""
        self._directory = directory
        self._key = key

    def list_releases(self, address: ProviderAddress, *, with_history: bool = False) -> tuple[CachedRelease, ...]:
        """Return the last state of each release. `with_history` puts its earlier states before it."""
        releases = []
        for version, record in self._read(address).items():
            states: tuple[_ReleaseRecord | _StateRecord, ...] = (record,)
            if with_history:
                states = (*record.before, record)
            with contextlib.suppress(InvalidVersionError, ValueError, OverflowError, OSError):
                releases += [_decode_release(Version.parse(version), state) for state in states]
        return tuple(releases)

    def list_states(self, address: ProviderAddress, version: Version) -> tuple[CachedRelease, ...]:
        """Return a release's recorded states, oldest first. There are several if it was republished."""
        return tuple(state for state in self.list_releases(address, with_history=True) if state.version == version)

    def add(
        self,
        address: ProviderAddress,
        version: Version,
        hashes: Iterable[Hash],
        *,
        now: float,
        signers: Iterable[str] = (),
    ) -> None:
        """Record a release at Unix time `now`. Write errors are ignored."""
        records, hash_texts = self._read(address), tuple(sorted(hash_.text for hash_ in hashes))
        previous = records.pop(str(version), None)
        # A run that downloaded fewer packages must not discard recorded hashes.
        if not hash_texts or (previous is not None and set(hash_texts) <= set(previous.hashes)):
            return
        retained = [*records.items()][-(MAX_RELEASES - 1) :]
        signers = tuple(sorted(signers))
        release = _ReleaseRecord(
            hashes=hash_texts, on=int(now), signers=signers, before=_build_history(previous, hash_texts, signers)
        )
        content = msgspec.json.encode({**dict(retained), str(version): release})
        sealed = self._key.seal(_build_purpose(address), content)
        if len(sealed) > MAX_SIZE:
            return
        with contextlib.suppress(OSError):
            make_private_directory(self._directory)
            file, name = tempfile.mkstemp(suffix=PARTIAL_SUFFIX, dir=self._directory)
            try:
                with os.fdopen(file, "wb") as stream:
                    stream.write(sealed)
                Path(name).replace(self._get_path(address))
            except OSError:
                Path(name).unlink(missing_ok=True)

    def _read(self, address: ProviderAddress) -> dict[str, _ReleaseRecord]:
        try:
            with os.fdopen(open_to_read(self._get_path(address), follow=False), "rb") as stream:
                sealed = stream.read(MAX_SIZE + 1)
        except OSError:
            return {}
        content = self._key.unseal(_build_purpose(address), sealed)
        if content is None:
            return {}
        try:
            return _DECODER.decode(content)
        except msgspec.DecodeError:
            return {}

    def _get_path(self, address: ProviderAddress) -> Path:
        return self._directory / hashlib.sha256(str(address).encode()).hexdigest()


def _decode_release(version: Version, record: _ReleaseRecord | _StateRecord) -> CachedRelease:
    return CachedRelease(
        version=version,
        hashes=frozenset(map(Hash, record.hashes)),
        on=datetime.fromtimestamp(record.on, UTC),
        signers=frozenset(record.signers),
    )


def _build_history(
    previous: _ReleaseRecord | None, hash_texts: Iterable[str], signers: Iterable[str]
) -> tuple[_StateRecord, ...]:
    """Return the earlier states. The previous record becomes one only if a `zh` hash or a signer disappeared."""
    if previous is None:
        return ()
    archives = {hash_ for hash_ in previous.hashes if hash_.startswith(_ZH_PREFIX)}
    if archives <= set(hash_texts) and set(previous.signers) <= set(signers):
        return previous.before
    last = _StateRecord(hashes=previous.hashes, on=previous.on, signers=previous.signers)
    return (*previous.before, last)[-MAX_STATES:]


def list_release_files(directory: Path) -> tuple[Path, ...]:
    return list_cache_files(directory, _NAME.match)


def _build_purpose(address: ProviderAddress) -> str:
    """Bind the record to one provider, so that files cannot be swapped."""
    return f"known releases of {address}, rules {FORMAT_VERSION}"
