"""Tests for keys with colliding short IDs (the last eight hex digits)."""

import base64
import hashlib
import os
from dataclasses import dataclass
from datetime import UTC, datetime

import pytest
from builders.verifying import verify_now
from contract.gpg_signatures.forge import CREATED, Forge
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from lockwarden.core.authentication.gpg.verify import SignatureVerifier, find_gpg
from lockwarden.core.authentication.keys.signing_keys import SignatureState

DOCUMENT = b"0" * 64 + b"  terraform-provider-widget_1.0.0_linux_amd64.zip\n"
USER_ID = b"Widget Releases <releases@widget.example>"
SEARCH_SECONDS = 150_000
"""The number of creation times to try for each key."""


@dataclass
class TimedForge(Forge):
    """A key with a chosen creation time, which affects its fingerprint."""

    created_at: int = CREATED

    @property
    def body(self) -> bytes:
        body = super().body
        return body[:1] + self.created_at.to_bytes(4, "big") + body[5:]


def compute_short_ids(forge: TimedForge) -> dict[bytes, int]:
    """Map each candidate short ID to the creation time that produces it."""
    before, after = forge.framed[:4], forge.framed[8:]
    times = range(CREATED - SEARCH_SECONDS, CREATED)
    return {hashlib.sha1(before + time.to_bytes(4, "big") + after).digest()[-4:]: time for time in times}


@pytest.fixture(scope="module")
def twins() -> tuple[TimedForge, TimedForge]:
    """Two keys with the same user ID and short ID. Fixed secrets guarantee that a collision is found."""
    first, second = (TimedForge(secret=Ed25519PrivateKey.from_private_bytes(bytes([seed]) * 32)) for seed in (1, 2))
    first_ids, second_ids = compute_short_ids(first), compute_short_ids(second)
    shared = min(first_ids.keys() & second_ids.keys())
    return TimedForge(first.secret, created_at=first_ids[shared]), TimedForge(
        second.secret, created_at=second_ids[shared]
    )


def armor(forge: Forge) -> str:
    text = base64.encodebytes(forge.block(USER_ID)).decode()
    return f"-----BEGIN PGP PUBLIC KEY BLOCK-----\n\n{text}-----END PGP PUBLIC KEY BLOCK-----\n"


def test_keys_with_same_short_id_are_distinguished(twins: tuple[TimedForge, TimedForge]) -> None:
    signer, other = twins
    assert signer.fingerprint[-8:] == other.fingerprint[-8:]
    assert signer.fingerprint[-16:] != other.fingerprint[-16:]
    verifier = SignatureVerifier(find_gpg(os.environ), clock=lambda: datetime(2026, 6, 1, tzinfo=UTC))
    report = verify_now(
        verifier, document=DOCUMENT, signature=signer.signature(DOCUMENT), offered=[armor(other), armor(signer)]
    )
    assert [result.state for result in report.judgements] == [SignatureState.UNKNOWN_ISSUER, SignatureState.GOOD]
    assert [result.keys[0].fingerprint for result in report.judgements] == [other.fingerprint, signer.fingerprint]
    assert report.judgements[1].signing_fingerprint == signer.fingerprint
