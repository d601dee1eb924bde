"""Parses the OpenPGP key fingerprints in a policy."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from lockwarden.core.values.errors import InvalidFingerprintError
from lockwarden.core.values.hints import Action, Hint
from lockwarden.core.values.late_patterns import LatePattern

_KEY_ID_LENGTHS: Final = frozenset({8, 16})
_VERSION_3_DIGITS: Final = 32
_LONGEST: Final = 64
_LENGTHS: Final = frozenset({40, _LONGEST})
"""Fingerprint lengths for version 4 keys (SHA-1) and for versions 5 and 6 (SHA-256)."""
_GROUPS: Final = LatePattern(r"[0-9A-Fa-f]{4}(?: {1,2}[0-9A-Fa-f]{4})+")
"""Groups of four digits, as the TUI shows them. GnuPG puts two spaces in the middle."""
_DIGITS: Final = LatePattern(r"(?:0[xX])?(?P<digits>[0-9A-Fa-f]+)")
_SHOWN: Final = 100
_WHERE: Final = Hint("use the full fingerprint shown by `lockwarden keys`", Action.SHOW_FINGERPRINT)


def read_fingerprint(text: str, *, known: Iterable[str] = ()) -> str:
    """Normalise a full fingerprint to upper case without spaces. Raises InvalidFingerprintError.

    Key IDs are rejected because they can be forged. If one matches a fingerprint in `known`, the hint suggests it.
    """
    match = _DIGITS.fullmatch(text.replace(" ", "") if _GROUPS.fullmatch(text) else text)
    if match is None:
        excerpt = text if len(text) <= _SHOWN else f"{text[:_SHOWN]}…"
        raise InvalidFingerprintError(
            f"invalid key fingerprint “{excerpt}”: expected 40 or 64 hexadecimal digits", hint=_WHERE
        )
    digits = match["digits"].upper()
    if len(digits) in _LENGTHS:
        return digits
    raise InvalidFingerprintError(_what_it_is(digits), hint=_to_write(digits, known))


def _what_it_is(digits: str) -> str:
    if len(digits) in _KEY_ID_LENGTHS:
        return f"{digits} is a key ID, not a fingerprint. Different keys can share the same {len(digits)}-digit ID"
    if len(digits) == _VERSION_3_DIGITS:
        return f"{digits} looks like a version 3 (MD5) fingerprint, which can be forged"
    return f"invalid key fingerprint: expected 40 or 64 hexadecimal digits, found {len(digits)}"


def _to_write(digits: str, known: Iterable[str]) -> str:
    """Suggest the only known fingerprint with this key ID, which is a prefix for version 5 and later."""
    if len(digits) in _KEY_ID_LENGTHS:
        matches = {fingerprint for fingerprint in known if _has_id(fingerprint, digits)}
        if len(matches) == 1:
            return f"use the full fingerprint: {matches.pop()}"
    return _WHERE


def _has_id(fingerprint: str, digits: str) -> bool:
    if len(fingerprint) == _LONGEST:
        return fingerprint.startswith(digits)
    return fingerprint.endswith(digits)
