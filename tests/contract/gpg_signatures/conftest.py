"""Fixtures for GPG-generated keys and the signature verifier."""

import shutil
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path

import pytest
from builders.verifying import verify_now
from contract.gpg_signatures.forge import Forge
from contract.gpg_signatures.gpg_keyring import (
    DOCUMENT,
    NOW,
    GpgKeyring,
    Key,
    MakeGpg,
    SignatureEvaluator,
    VerifierAt,
    open_keyring,
)

from lockwarden.core.authentication.gpg.verify import SignatureVerifier
from lockwarden.core.authentication.keys.signing_keys import KeyEvaluation


@pytest.fixture(scope="session")
def gpg_program() -> Path:
    """The gpg under test: the first one on PATH, which LOCKWARDEN_TEST_GPG can select."""
    path = shutil.which("gpg")
    assert path, "gpg is needed for these tests"
    return Path(path)


@pytest.fixture(scope="session")
def keyring() -> Iterator[GpgKeyring]:
    with open_keyring() as opened:
        yield opened


@pytest.fixture
def homes(tmp_path: Path) -> Path:
    """The parent of the verifier's temporary GnuPG homes, so that tests can check cleanup."""
    directory = tmp_path / "homes"
    directory.mkdir()
    return directory


@pytest.fixture
def verifier_at(gpg_program: Path, homes: Path) -> VerifierAt:
    """Create a verifier with a fixed clock."""
    return lambda now: SignatureVerifier(gpg_program, clock=lambda: now, folder=homes)


@pytest.fixture
def verifier(verifier_at: VerifierAt) -> SignatureVerifier:
    return verifier_at(NOW)


@pytest.fixture
def evaluate(verifier: SignatureVerifier) -> SignatureEvaluator:
    """Evaluate a signature against one armored key block."""

    def evaluate_signature(signature: bytes, armor: str, document: bytes = DOCUMENT) -> KeyEvaluation:
        (result,) = verify_now(verifier, document=document, signature=signature, offered=[armor]).judgements
        return result

    return evaluate_signature


@pytest.fixture(scope="session")
def key(keyring: GpgKeyring) -> Key:
    """A valid signing key."""
    return keyring.make()


@pytest.fixture(scope="session")
def stranger(keyring: GpgKeyring) -> Key:
    """A different key with the same user ID."""
    return keyring.make()


@pytest.fixture(scope="session")
def armor(keyring: GpgKeyring, key: Key) -> str:
    return keyring.armor(key)


@pytest.fixture(scope="session")
def signature(keyring: GpgKeyring, key: Key) -> bytes:
    """The signature of `key` over `DOCUMENT`."""
    return keyring.sign(key)


@pytest.fixture(scope="session")
def split_key(keyring: GpgKeyring) -> Key:
    """A primary key that only certifies, and a subkey that signs."""
    return keyring.add_subkey(keyring.make(usage="cert"))


@pytest.fixture(scope="session")
def rsa_key(keyring: GpgKeyring) -> Key:
    return keyring.make("RSA <rsa@widget.example>", algorithm="rsa2048")


@pytest.fixture(scope="session")
def document() -> bytes:
    return DOCUMENT


@pytest.fixture(scope="session")
def now() -> datetime:
    return NOW


@pytest.fixture
def forge() -> Forge:
    """A key whose packets are built without GnuPG."""
    return Forge()


@pytest.fixture
def make_gpg(tmp_path: Path, gpg_program: Path) -> MakeGpg:
    """Create a shell script that replaces gpg. The script can call the real gpg as `$GPG`."""

    def make(script: str) -> Path:
        path = tmp_path / "gpg-in-between"
        path.write_text(f"#!/bin/sh\nGPG='{gpg_program}'\n{script}\n")
        path.chmod(0o755)
        return path

    return make
