"""Compare the fingerprint that a publisher states with a key, so that the user need not do it by eye."""

from enum import Enum, auto
from string import hexdigits
from typing import Final

from lockwarden.core.authentication.keys.signing_keys import SignatureState
from lockwarden.core.review.signers.key_use import KeyUse

_MIN_DIGITS: Final = 40
_VERIFIED: Final = frozenset({SignatureState.GOOD, SignatureState.EXPIRED_KEY, SignatureState.EXPIRED_SIGNATURE})


class FingerprintMatch(Enum):
    NOT_STATED = auto()
    PRIMARY_KEY = auto()
    SIGNING_SUBKEY = auto()
    DIFFERS = auto()
    TOO_SHORT = auto()
    NOT_HEXADECIMAL = auto()

    @property
    def allows_pin(self) -> bool:
        return self in {FingerprintMatch.NOT_STATED, FingerprintMatch.PRIMARY_KEY, FingerprintMatch.SIGNING_SUBKEY}


def compare_fingerprint(stated: str, use: KeyUse) -> FingerprintMatch:
    """`stated` is the text as it was pasted, with any spaces, colons, `0x` or lower case."""
    if not stated.strip():
        return FingerprintMatch.NOT_STATED
    digits = "".join(stated.split()).replace(":", "").removeprefix("0x").removeprefix("0X")
    if not set(digits) <= set(hexdigits):
        return FingerprintMatch.NOT_HEXADECIMAL

    # Anybody can generate a key with another key's ID.
    if len(digits) < _MIN_DIGITS:
        return FingerprintMatch.TOO_SHORT
    if digits.upper() == use.key.fingerprint:
        return FingerprintMatch.PRIMARY_KEY

    # Anybody can attach the publisher's key as a subkey, but cannot sign with it.
    verified = (signing for signing in use.signings if signing.hashes and signing.state in _VERIFIED)
    if any(signing.signing_fingerprint == digits.upper() for signing in verified):
        return FingerprintMatch.SIGNING_SUBKEY
    return FingerprintMatch.DIFFERS
