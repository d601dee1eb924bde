"""Parser for `gpg --with-colons` key listings, as specified in GnuPG's doc/DETAILS."""

import re
from collections.abc import Iterator
from datetime import UTC, datetime
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.values.text.late_patterns import LazyPattern

_ESCAPE: Final = LazyPattern(rb"\\(?:x([0-9a-fA-F]{2})|([nrfvb0]))")
_SHORT_ESCAPES: Final = {b"n": b"\n", b"r": b"\r", b"f": b"\f", b"v": b"\v", b"b": b"\b", b"0": b"\0"}
_UID_FIELD: Final = 9
"""User ID or fingerprint."""
_CAPABILITIES_FIELD: Final = 11
_CLASS_FIELD: Final = 10
"""The signature class. Records with fewer fields are ignored."""
_DIRECT_KEY_CLASS: Final = b"1f"
"""Terraform and OpenTofu ignore direct-key signatures."""
_CURVE_FIELD: Final = 16
_ALGORITHM_NAMES: Final = {"1": "rsa", "2": "rsa", "3": "rsa", "16": "elg", "17": "dsa", "20": "elg"}


class KeyFacts(Struct, frozen=True, kw_only=True):
    """The time-independent properties of a key or subkey in a gpg listing."""

    fingerprint: str
    algorithm: str
    created: datetime | None
    expires: datetime | None
    revoked: bool
    may_sign: bool
    """Whether the self-signature allows signing documents, regardless of expiry."""
    self_signed_at: datetime | None = None
    """The time of the newest self-signature that gpg verified."""

    def valid_at(self, moment: datetime) -> bool:
        """Check that the key existed and had not expired at `moment`. Does not check revocation."""
        return (self.created is None or self.created <= moment) and (self.expires is None or moment < self.expires)


class Certificate(Struct, frozen=True, kw_only=True):
    """A primary key with the user IDs and subkeys that gpg accepted."""

    primary: KeyFacts
    subkeys: tuple[KeyFacts, ...]
    user_ids: tuple[bytes, ...]
    valid_user_ids: int
    """The number of user IDs that are not revoked."""
    user_attributes: int
    wrong_signature: bool = False
    """Whether gpg retained a self-signature that fails verification."""


class _CertificateBuilder(Struct):
    """Accumulates the records that follow a `pub` record."""

    keys: list[KeyFacts]
    user_ids: list[bytes]
    valid_user_ids: int = 0
    user_attributes: int = 0
    wrong_signature: bool = False

    def finish(self) -> Certificate:
        primary, *subkeys = self.keys
        return Certificate(
            primary=primary,
            subkeys=tuple(subkeys),
            user_ids=tuple(self.user_ids),
            valid_user_ids=self.valid_user_ids,
            user_attributes=self.user_attributes,
            wrong_signature=self.wrong_signature,
        )


def read_certificates(listing: bytes) -> tuple[Certificate, ...]:
    """Parse the certificates in a listing in order, skipping other record types."""
    return tuple(builder.finish() for builder in _group_records(listing))


def _group_records(listing: bytes) -> Iterator[_CertificateBuilder]:
    builder: _CertificateBuilder | None = None
    for line in listing.split(b"\n"):
        fields = line.split(b":")
        if len(fields) <= _CLASS_FIELD:
            continue
        kind = fields[0]
        if kind == b"pub":
            if builder is not None:
                yield builder
            builder = _CertificateBuilder(keys=[_parse_key(fields)], user_ids=[])
        elif builder is not None:
            _add_record(builder, kind, fields)
    if builder is not None:
        yield builder


def _add_record(builder: _CertificateBuilder, kind: bytes, fields: list[bytes]) -> None:
    match kind:
        case b"sub":
            builder.keys.append(_parse_key(fields))
        case b"fpr":
            builder.keys[-1] = replace(builder.keys[-1], fingerprint=fields[_UID_FIELD].decode("ascii", "replace"))
        case b"uid":
            builder.user_ids.append(_unescape(fields[_UID_FIELD]))
            builder.valid_user_ids += not fields[1].startswith(b"r")
        case b"uat":
            builder.user_attributes += 1
        case b"sig" if fields[1] == b"!":
            times = (builder.keys[-1].self_signed_at, read_time(fields[5].decode("ascii", "replace")))
            builder.keys[-1] = replace(builder.keys[-1], self_signed_at=max(filter(None, times), default=None))
        case b"sig" | b"rev" if fields[1] == b"-":
            builder.wrong_signature |= not fields[_CLASS_FIELD].startswith(_DIRECT_KEY_CLASS)
        case _:
            pass


def _parse_key(fields: list[bytes]) -> KeyFacts:
    text = [field.decode("ascii", "replace") for field in fields]
    text += [""] * (_CURVE_FIELD + 1 - len(text))
    curve = text[_CURVE_FIELD]
    return KeyFacts(
        fingerprint="",
        algorithm=curve or f"{_ALGORITHM_NAMES.get(text[3], f'algorithm {text[3]} ')}{text[2]}",
        created=read_time(text[5]),
        expires=read_time(text[6]),
        revoked=text[1].startswith("r"),
        may_sign="s" in text[_CAPABILITIES_FIELD],
    )


def read_time(text: str) -> datetime | None:
    """Parse a gpg timestamp (Unix time or ISO 8601). Returns None if it is empty, zero or invalid."""
    try:
        if "T" in text:
            return datetime.strptime(text, "%Y%m%dT%H%M%S").replace(tzinfo=UTC)
        seconds = int(text)
        return datetime.fromtimestamp(seconds, UTC) if seconds > 0 else None
    except ValueError, OverflowError, OSError:
        return None


def _unescape(value: bytes) -> bytes:
    """Undo the C-style escapes that gpg uses for control characters, colons and backslashes."""

    def decode_escape(match: re.Match[bytes]) -> bytes:
        digits, short = match.groups()
        return bytes([int(digits, 16)]) if digits else _SHORT_ESCAPES[short]

    return _ESCAPE.sub(decode_escape, value)
