"""Comparing a pasted fingerprint with a key."""

import pytest

from lockwarden.core.authentication.keys.signing_keys import KeySeen, KeyState, SignatureState
from lockwarden.core.review.signers.key_use import KeyUse, SignedByKey
from lockwarden.core.review.signers.stated_fingerprints import FingerprintMatch, compare_fingerprint
from lockwarden.core.values import Hash, ProviderAddress, Version

PRIMARY, SIGNER, ATTACHED = "C3010297A52F3340212B303603A2F049C1D1F562", "AB" * 20, "CD" * 20


def build_use(state=SignatureState.GOOD, hashes=("zh:" + "a" * 64,)):
    key = KeySeen(
        fingerprint=PRIMARY,
        key_id=PRIMARY[-16:],
        user_ids=(),
        algorithm="ed25519",
        created=None,
        expires=None,
        state=KeyState.VALID,
        signing_subkeys=(SIGNER, ATTACHED),
    )
    signing = SignedByKey(
        address=ProviderAddress.parse("registry.terraform.io/acme/widget"),
        version=Version.parse("1.0.0"),
        source="direct",
        document="SHA256SUMS",
        state=state,
        signing_fingerprint=SIGNER,
        signed_at=None,
        valid_when_signed=True,
        detail="",
        hashes=frozenset(map(Hash, hashes)),
    )
    return KeyUse(key=key, signings=(signing,))


@pytest.mark.parametrize(
    ("stated", "expected", "allows_pin"),
    [
        (" ", FingerprintMatch.NOT_STATED, True),
        (" C301 0297 A52F 3340 212B\xa0 3036 03A2 F049 C1D1 F562\t", FingerprintMatch.PRIMARY_KEY, True),
        (bytes.fromhex(PRIMARY).hex(":"), FingerprintMatch.PRIMARY_KEY, True),
        ("0x" + PRIMARY.lower(), FingerprintMatch.PRIMARY_KEY, True),
        ("0X" + SIGNER.lower(), FingerprintMatch.SIGNING_SUBKEY, True),
        (ATTACHED, FingerprintMatch.DIFFERS, False),
        ("D" + PRIMARY[1:], FingerprintMatch.DIFFERS, False),
        (PRIMARY + "0", FingerprintMatch.DIFFERS, False),
        (PRIMARY[-16:], FingerprintMatch.TOO_SHORT, False),
        (PRIMARY[:-1], FingerprintMatch.TOO_SHORT, False),
        ("0x", FingerprintMatch.TOO_SHORT, False),
        (":", FingerprintMatch.TOO_SHORT, False),
        (PRIMARY.replace("C", "\N{CYRILLIC CAPITAL LETTER ES}"), FingerprintMatch.NOT_HEXADECIMAL, False),
    ],
)
def test_comparison(stated, expected, allows_pin):
    result = compare_fingerprint(stated, build_use())
    assert (result, result.allows_pin) == (expected, allows_pin)


@pytest.mark.parametrize("use", [build_use(SignatureState.BAD), build_use(hashes=())])
def test_a_subkey_needs_a_verified_signature(use):
    assert compare_fingerprint(SIGNER, use) is FingerprintMatch.DIFFERS
