"""Authenticating evidence bundles by signature, namespace, allowed signers and age."""

from datetime import UTC, datetime, timedelta

import pytest
from builders.document_signing import Signer, ecdsa, ed25519, security_key
from builders.tables import table

from lockwarden.core.audit.bundles.authentication import (
    NAMESPACE,
    BundleAuthentication,
    authenticate_bundle,
    check_bundle_age,
    exceeds_max_age,
)
from lockwarden.core.authentication.ssh.allowed_signers import AllowedSigners, read_allowed_signers
from lockwarden.core.values.errors import InputError

DATA = b"evidence"
NOW = datetime(2026, 6, 1, tzinfo=UTC)
ALICE = ed25519()


def parse_signers(*lines: str) -> AllowedSigners:
    return read_allowed_signers("\n".join(lines).encode(), path="signers")


def authenticate(
    signer: Signer, signers: AllowedSigners | None, *, namespace: str = NAMESPACE, content: bytes = DATA
) -> BundleAuthentication:
    text = signer.over(content, namespace=namespace).encode()
    return authenticate_bundle(DATA, text, signers, name="evidence.tar", now=NOW)


def test_unsigned_bundle_is_untrusted() -> None:
    result = authenticate_bundle(DATA, None, parse_signers(), name="evidence.tar", now=NOW)
    assert (result.fingerprint, result.signer) == ("", "")
    assert "not signed" in result.untrusted_reason


@pytest.mark.parametrize("signer", [ALICE, ecdsa("nistp256"), security_key("sk-ssh-ed25519@openssh.com")])
def test_allowed_signer_is_trusted(signer: Signer) -> None:
    line = f'alice@example.test,build namespaces="{NAMESPACE}" {signer.public}'
    result = authenticate(signer, parse_signers(line))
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
def test_disallowed_signer_is_untrusted_with_reason(line: str, reason: str) -> None:
    result = authenticate(ALICE, parse_signers(line))
    assert (result.fingerprint, result.signer) == (ALICE.fingerprint, "")
    assert reason in result.untrusted_reason
    assert ALICE.fingerprint in result.untrusted_reason


def test_signer_is_untrusted_without_allowed_signers() -> None:
    result = authenticate(ALICE, None)
    assert (result.fingerprint, result.signer) == (ALICE.fingerprint, "")
    assert "no allowed signers" in result.untrusted_reason


def test_security_key_requires_user_presence() -> None:
    signer = security_key("sk-ssh-ed25519@openssh.com", flags=0)
    result = authenticate(signer, parse_signers(f'alice namespaces="{NAMESPACE}" {signer.public}'))
    assert (result.fingerprint, result.signer) == ("", "")
    assert "did not confirm by touching" in result.untrusted_reason


def test_wrong_namespace_content_or_format_is_rejected() -> None:
    signers = parse_signers(f'alice namespaces="*" {ALICE.public}')
    for namespace in ("git", "approved-hashes@lockwarden", "file"):
        with pytest.raises(InputError, match=f"namespace “{namespace}”"):
            authenticate(ALICE, signers, namespace=namespace)
    with pytest.raises(InputError, match=r"evidence\.tar\.sig does not match evidence\.tar"):
        authenticate(ALICE, signers, content=DATA + b"!")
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
def test_old_or_future_bundle_is_untrusted(age: timedelta, max_days: int | None, reason: str) -> None:
    signed = BundleAuthentication(fingerprint=ALICE.fingerprint, signer="alice", untrusted_reason="")
    result = check_bundle_age(signed, NOW - age, NOW, max_age=None if max_days is None else timedelta(days=max_days))
    assert (result == signed) is not bool(reason)
    assert reason in result.untrusted_reason
    assert result.fingerprint == ("" if reason else ALICE.fingerprint)
    assert check_bundle_age(BundleAuthentication(), NOW - age, NOW, max_age=timedelta(days=1)) == BundleAuthentication()


def test_bundle_is_too_old_only_after_the_limit() -> None:
    limit = timedelta(days=30)
    assert not exceeds_max_age(NOW - limit, NOW, limit)
    assert exceeds_max_age(NOW - limit - timedelta(seconds=1), NOW, limit)
    assert not exceeds_max_age(NOW - 100 * limit, NOW, None)
