"""Authenticating evidence bundles by signature, namespace, allowed signers and age."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

import pytest
from builders.document_signing import Signer, ecdsa, ed25519, security_key
from builders.tables import table

from lockwarden.core.bundles.authentication import (
    NAMESPACE,
    BundleAuthentication,
    authenticate_bundle,
    check_bundle_age,
)
from lockwarden.core.signing.ssh.allowed_signers import AllowedSigners, read_allowed_signers
from lockwarden.core.values.errors import InputError

DATA = b"evidence"
NOW = datetime(2026, 6, 1, tzinfo=UTC)
ALICE = ed25519()


def names(*lines: str) -> AllowedSigners:
    return read_allowed_signers("\n".join(lines).encode(), path="signers")


def of(
    signer: Signer, signers: AllowedSigners | None, *, namespace: str = NAMESPACE, over: bytes = DATA
) -> BundleAuthentication:
    text = signer.over(over, namespace=namespace).encode()
    return authenticate_bundle(DATA, text, signers, name="evidence.tar", now=NOW)


def test_unsigned_bundle_is_untrusted() -> None:
    result = authenticate_bundle(DATA, None, names(), name="evidence.tar", now=NOW)
    assert (result.fingerprint, result.signer) == ("", "")
    assert "not signed" in result.untrusted_reason


@pytest.mark.parametrize("signer", [ALICE, ecdsa("nistp256"), security_key("sk-ssh-ed25519@openssh.com")])
def test_whom_the_list_names_for_evidence_vouches(signer: Signer) -> None:
    line = f'alice@example.test,build namespaces="{NAMESPACE}" {signer.public}'
    result = of(signer, names(line))
    assert (result.fingerprint, result.signer, result.untrusted_reason) == (
        signer.fingerprint,
        "alice@example.test, build",
        "",
    )


@table(
    ("line", "reason"),
    [
        ("", "not allow that key to sign bundles (namespace evidence@lockwarden"),
        (f"alice {ALICE.public}", "not allow that key to sign bundles (namespace evidence@lockwarden"),
        (f'alice namespaces="git" {ALICE.public}', "not allow that key to sign bundles (namespace evidence@lockwarden"),
        (f'bob namespaces="{NAMESPACE}" {ed25519(b"x" * 32).public}', "not allow that key"),
        (f'alice namespaces="{NAMESPACE}",valid-before="20260531Z" {ALICE.public}', "expired or is not yet valid"),
        (f'alice namespaces="{NAMESPACE}",valid-after="20260602Z" {ALICE.public}', "expired or is not yet valid"),
    ],
)
def test_whom_it_does_not_name_does_not_vouch_and_is_told(line: str, reason: str) -> None:
    result = of(ALICE, names(line))
    assert (result.fingerprint, result.signer) == (ALICE.fingerprint, "")
    assert reason in result.untrusted_reason
    assert ALICE.fingerprint in result.untrusted_reason


def test_without_a_list_nobody_vouches_and_the_key_is_told() -> None:
    result = of(ALICE, None)
    assert (result.fingerprint, result.signer) == (ALICE.fingerprint, "")
    assert "no allowed signers" in result.untrusted_reason


def test_a_security_key_that_nobody_touched_does_not_vouch_at_all() -> None:
    signer = security_key("sk-ssh-ed25519@openssh.com", flags=0)
    result = of(signer, names(f'alice namespaces="{NAMESPACE}" {signer.public}'))
    assert (result.fingerprint, result.signer) == ("", "")
    assert "did not confirm by touching" in result.untrusted_reason


def test_a_signature_for_something_else_or_over_something_else_is_refused() -> None:
    signers = names(f'alice namespaces="*" {ALICE.public}')
    for namespace in ("git", "approved-hashes@lockwarden", "file"):
        with pytest.raises(InputError, match=f"namespace “{namespace}”"):
            of(ALICE, signers, namespace=namespace)
    with pytest.raises(InputError, match=r"evidence\.tar\.sig does not match evidence\.tar"):
        of(ALICE, signers, over=DATA + b"!")
    for broken in (b"", b"\xff\xfe", b"-----BEGIN SSH SIGNATURE-----\n"):
        with pytest.raises(InputError, match="BEGIN SSH SIGNATURE"):
            authenticate_bundle(DATA, broken, signers, name="evidence.tar", now=NOW)


@table(
    ("age", "max_days", "reason"),
    [
        (timedelta(days=900), None, ""),
        (timedelta(days=7), 7, ""),
        (timedelta(days=7, seconds=1), 7, "7 days"),
        (timedelta(minutes=-5), 7, ""),
        (timedelta(minutes=-6), None, "in the future"),
    ],
)
def test_nobody_vouches_for_evidence_of_a_wrong_age(age: timedelta, max_days: int | None, reason: str) -> None:
    signed = BundleAuthentication(fingerprint=ALICE.fingerprint, signer="alice", untrusted_reason="")
    result = check_bundle_age(signed, NOW - age, NOW, max_age=None if max_days is None else timedelta(days=max_days))
    assert (result == signed) is not bool(reason)
    assert reason in result.untrusted_reason
    assert result.fingerprint == ("" if reason else ALICE.fingerprint)
    assert check_bundle_age(BundleAuthentication(), NOW - age, NOW, max_age=timedelta(days=1)) == BundleAuthentication()
