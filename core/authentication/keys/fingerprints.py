"""Parses the OpenPGP key fingerprints in a policy."""

from typing import Final

from lockwarden.core.values.errors import InvalidFingerprintError
from lockwarden.core.values.hints import Action, Hint
from lockwarden.core.values.text.late_patterns import LazyPattern

_KEY_ID_LENGTHS: Final = frozenset({8, 16})
_VERSION_3_DIGITS: Final = 32
_SHA256_DIGITS: Final = 64
_LENGTHS: Final = frozenset({40, _SHA256_DIGITS})
"""Fingerprint lengths for version 4 keys (SHA-1) and for versions 5 and 6 (SHA-256)."""
_GROUPS: Final = LazyPattern(r"[0-9A-Fa-f]{4}(?: {1,2}[0-9A-Fa-f]{4})+")
"""Groups of four digits, as the TUI shows them. GnuPG puts two spaces in the middle."""
_DIGITS: Final = LazyPattern(r"(?:0[xX])?(?P<digits>[0-9A-Fa-f]+)")
_MAX_DISPLAY_LENGTH: Final = 100
_FINGERPRINT_HINT: Final = Hint("use the full fingerprint shown by `lockwarden keys`", Action.SHOW_FINGERPRINT)


def read_fingerprint(text: str) -> str:
    """Normalise a full fingerprint to upper case without spaces. Raises InvalidFingerprintError.

    Key IDs are rejected because they can be forged.
    """
    match = _DIGITS.fullmatch(text.replace(" ", "") if _GROUPS.fullmatch(text) else text)
    if match is None:
        excerpt = text if len(text) <= _MAX_DISPLAY_LENGTH else f"{text[:_MAX_DISPLAY_LENGTH]}…"
        raise InvalidFingerprintError(
            f"invalid key fingerprint “{excerpt}”: expected 40 or 64 hexadecimal digits", hint=_FINGERPRINT_HINT
        )
    digits = match["digits"].upper()
    if len(digits) in _LENGTHS:
        return digits
    raise InvalidFingerprintError(_describe_wrong_length(digits), hint=_FINGERPRINT_HINT)


def _describe_wrong_length(digits: str) -> str:
    if len(digits) in _KEY_ID_LENGTHS:
        return f"{digits} is a key ID, not a fingerprint. Different keys can share the same {len(digits)}-digit ID"
    if len(digits) == _VERSION_3_DIGITS:
        return f"{digits} looks like a version 3 (MD5) fingerprint, which can be forged"
    return f"invalid key fingerprint: expected 40 or 64 hexadecimal digits, found {len(digits)}"
