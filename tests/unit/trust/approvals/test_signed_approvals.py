"""Verifying the signature on an approvals file, and determining which records it applies to."""

from datetime import UTC, datetime
from pathlib import Path

import pytest
from builders.document_signing import NAMESPACE, Minisigner, Signer, all_signers, ed25519, security_key
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.keys.schemes import EvidenceState
from lockwarden.core.trust.approvals.model import Approvals, DocumentVerdict
from lockwarden.core.trust.approvals.read import read_approvals
from lockwarden.core.trust.approvals.signed_approvals import verify_approvals_signature
from lockwarden.core.trust.policy.model import NO_POLICY, Policy, combine_policies
from lockwarden.core.trust.policy.read import read_policy

ADA, EVE = ed25519(), ed25519(bytes(32))
NOW = datetime(2026, 6, 1, tzinfo=UTC)
HOST = "registry.example.test"


def make_record(name: str = "acme/widget") -> str:
    return (
        f'approval "{HOST}/{name}" {{\n  version = "1.2.3"\n'
        '  hashes = ["h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="]\n'
        '  verdict = "unexplained"\n  by = "Ada"\n  at = "2026-05-28T05:00:00Z"\n  reason = "ours"\n}\n'
    )


TEXT = 'document {\n  serial = 7\n  signer = "ada@example.test"\n}\n' + make_record() + make_record("other/gadget")
DOCUMENT = TEXT.encode()
APPROVALS = read_approvals(DOCUMENT, path=".lockwarden/approvals.hcl")


def key_block(
    signer: Signer | Minisigner = ADA, scheme: str = "sshsig", providers: str = "*/*/*", extra: str = ""
) -> str:
    name = signer.fingerprint if isinstance(signer, Signer) else signer.public
    body = f'  scheme = "{scheme}"\n  owner = "Ada Example"\n  providers = ["{providers}"]\n'
    return f'signing_key "{name}" {{\n{body}{extra}}}\n'


def make_policy(*blocks: str, allowed: str = "") -> Policy:
    text = "".join(blocks)
    return read_policy(
        text.encode(), path=".lockwarden.hcl", folder=Path("/srv"), named_file=lambda _: allowed.encode()
    )


def verify(
    signature: str | bytes | None, *policies: Policy, approvals: Approvals = APPROVALS
) -> tuple[list[bool], DocumentVerdict | None]:
    """Return whether the signature applies to each record, and the verdict."""
    data = signature.encode() if isinstance(signature, str) else signature
    marked, verdict = verify_approvals_signature(
        approvals, data, combine_policies(policies or [make_policy(key_block())]), NOW
    )
    assert [replace(approval, signature=None) for approval in marked.records] == list(approvals.records)
    return [approval.signature is not None for approval in marked.records], verdict


def reject(signature: str | bytes, *policies: Policy, approvals: Approvals = APPROVALS) -> tuple[EvidenceState, str]:
    """Assert that the signature is rejected, and return its state and detail."""
    applies, verdict = verify(signature, *policies, approvals=approvals)
    assert not any(applies)
    assert verdict is not None
    assert not verdict.is_accepted
    return verdict.state, verdict.detail


def test_unsigned_file_has_no_verdict() -> None:
    assert verify(None) == ([False, False], None)


@table("signer", all_signers(), ids=lambda signer: signer.name)
def test_trusted_key_of_any_type_is_accepted(signer: Signer) -> None:
    marked, verdict = verify_approvals_signature(
        APPROVALS, signer.over(DOCUMENT).encode(), make_policy(key_block(signer)), NOW
    )
    assert verdict is not None
    assert (verdict.is_accepted, verdict.serial) == (True, 7)
    assert verdict.signer_label == f"Ada Example ({signer.fingerprint})"
    signature = marked.records[0].signature
    assert signature is not None
    assert (signature.scheme, signature.signer, signature.serial) == ("sshsig", signer.fingerprint, 7)
    assert signature.rules == (".lockwarden.hcl line 1",)


def test_signature_applies_only_to_keys_providers() -> None:
    applies, verdict = verify(ADA.over(DOCUMENT), make_policy(key_block(providers=f"{HOST}/acme/*")))
    assert applies == [True, False]
    assert verdict is not None
    assert verdict.is_accepted


def test_every_policy_must_trust_the_key() -> None:
    acme, other = (
        make_policy(key_block(providers=f"{HOST}/acme/*")),
        make_policy(key_block(providers=f"{HOST}/other/*")),
    )
    assert verify(ADA.over(DOCUMENT), acme, acme)[0] == [True, False]
    assert verify(ADA.over(DOCUMENT), acme, other)[0] == [False, False]
    assert reject(ADA.over(DOCUMENT), acme, make_policy(key_block(EVE)))[0] is EvidenceState.NO_KNOWN_KEY
    assert reject(ADA.over(DOCUMENT), NO_POLICY)[0] is EvidenceState.NO_KNOWN_KEY


def test_unlisted_key_is_rejected() -> None:
    assert reject(EVE.over(DOCUMENT))[0] is EvidenceState.NO_KNOWN_KEY
    other = make_policy(key_block(Minisigner(), "minisign"), key_block(Minisigner(), "signify"))
    assert reject(ADA.over(DOCUMENT), other)[0] is EvidenceState.NO_KNOWN_KEY


def test_signature_over_other_content_is_bad() -> None:
    assert reject(ADA.over(DOCUMENT + b" "))[0] is EvidenceState.BAD
    changed = read_approvals(DOCUMENT.replace(b"1.2.3", b"1.2.4"), path="p")
    assert reject(ADA.over(DOCUMENT), approvals=changed)[0] is EvidenceState.BAD


def test_wrong_namespace_is_rejected() -> None:
    result, detail = reject(ADA.over(DOCUMENT, namespace="git"))
    assert result is EvidenceState.SOMETHING_ELSE
    assert "“git”" in detail


@table("signature", [b"", b"\xff", "hello", "-----BEGIN SSH SIGNATURE-----\n", ADA.over(DOCUMENT)[:-9]])
def test_unparsable_signature_is_malformed(signature: str | bytes) -> None:
    assert reject(signature)[0] is EvidenceState.MALFORMED


def test_certificates_and_untouched_security_keys_are_unsupported() -> None:
    certificate = ADA.over(DOCUMENT)
    signer = replace(ADA, blob=b"\0\0\0\x20ssh-ed25519-cert-v01@openssh.com" + ADA.blob[15:])
    result, detail = reject(signer.over(DOCUMENT))
    assert (result, "certificate" in detail) == (EvidenceState.UNSUPPORTED, True)
    untouched = security_key("sk-ssh-ed25519@openssh.com", flags=0)
    key_state, key_detail = reject(untouched.over(DOCUMENT), make_policy(key_block(untouched)))
    assert (key_state, "user presence" in key_detail) == (EvidenceState.UNSUPPORTED, True)
    assert certificate


def test_policy_that_lacks_the_key_does_not_hide_a_revocation() -> None:
    revoking = make_policy(f'approvals {{\n  revoked = ["{ADA.fingerprint}"]\n}}\n')
    _, verdict = verify(ADA.over(DOCUMENT), make_policy(), revoking)
    assert verdict is not None
    assert verdict.state is EvidenceState.KEY_REVOKED


def test_expired_or_revoked_key_is_rejected() -> None:
    expired = make_policy(key_block(extra='  not_after = "2026-05-31T00:00:00Z"\n'))
    result, detail = reject(ADA.over(DOCUMENT), expired)
    assert (result, "2026-05-31" in detail) == (EvidenceState.KEY_EXPIRED, True)
    assert verify(ADA.over(DOCUMENT), make_policy(key_block(extra='  not_after = "2026-06-01T00:00:00Z"\n')))[0] == [
        True,
        True,
    ]
    renewed = make_policy(
        key_block(extra='  not_after = "2026-05-31T00:00:00Z"\n'), key_block(providers=f"{HOST}/acme/*")
    )
    assert verify(ADA.over(DOCUMENT), renewed)[0] == [True, False]
    revoked = make_policy(key_block(), f'approvals {{\n  revoked = ["{ADA.fingerprint}"]\n}}\n')
    assert reject(ADA.over(DOCUMENT), revoked)[0] is EvidenceState.KEY_REVOKED


SIGNERS_BLOCK = 'approvals {\n  allowed_signers = "keys/allowed"\n}\n'


def allow_signers(*lines: str) -> Policy:
    return make_policy(SIGNERS_BLOCK, allowed="".join(f"{line}\n" for line in lines))


def test_allowed_signer_applies_to_all_providers() -> None:
    line = f'*@example.test namespaces="{NAMESPACE}" {ADA.public}'
    applies, verdict = verify(ADA.over(DOCUMENT), allow_signers("# ours", line))
    assert applies == [True, True]
    assert verdict is not None
    assert (verdict.owner, verdict.signer) == ("ada@example.test", ADA.fingerprint)


@table(
    ("line", "expected", "message"),
    [
        (f"ada@example.test {ADA.public}", EvidenceState.NO_KNOWN_KEY, NAMESPACE),
        (f'ada@example.test namespaces="git" {ADA.public}', EvidenceState.NO_KNOWN_KEY, NAMESPACE),
        (f'bob@example.test namespaces="{NAMESPACE}" {ADA.public}', EvidenceState.NO_KNOWN_KEY, "“ada@example.test”"),
        (
            f'ada@example.test namespaces="{NAMESPACE}" {EVE.public}',
            EvidenceState.NO_KNOWN_KEY,
            "not listed",
        ),
        (
            f'ada@example.test namespaces="{NAMESPACE}",valid-after="20260701Z" {ADA.public}',
            EvidenceState.KEY_NOT_YET_VALID,
            "2026-07-01",
        ),
        (
            f'ada@example.test namespaces="{NAMESPACE}",valid-before="20260501Z" {ADA.public}',
            EvidenceState.KEY_EXPIRED,
            "2026-05-01",
        ),
        (
            f'ada@example.test cert-authority,namespaces="{NAMESPACE}" {ADA.public}',
            EvidenceState.NO_KNOWN_KEY,
            "not listed",
        ),
    ],
)
def test_allowed_signers_rejection_gives_the_reason(line: str, expected: EvidenceState, message: str) -> None:
    result, detail = reject(ADA.over(DOCUMENT), allow_signers(line))
    assert result is expected
    assert message in detail


def test_allowed_signers_require_a_signer_name() -> None:
    data = DOCUMENT.replace(b'  signer = "ada@example.test"\n', b"")
    line = f'* namespaces="{NAMESPACE}" {ADA.public}'
    _, detail = reject(ADA.over(data), allow_signers(line), approvals=read_approvals(data, path="p"))
    assert "`signer`" in detail


def test_signed_file_requires_serial() -> None:
    data = make_record().encode()
    result, detail = reject(ADA.over(data), approvals=read_approvals(data, path="p"))
    assert (result, "no `serial`" in detail) == (EvidenceState.SOMETHING_ELSE, True)


MINISIGNER = Minisigner()


@pytest.mark.parametrize(
    ("scheme", "text"), [("minisign", MINISIGNER.over(DOCUMENT)), ("signify", MINISIGNER.by_signify(DOCUMENT))]
)
def test_minisign_and_signify_require_matching_scheme(scheme: str, text: str) -> None:
    applies, verdict = verify(text, make_policy(key_block(MINISIGNER, scheme)))
    assert applies == [True, True]
    assert verdict is not None
    assert (verdict.scheme, verdict.signer) == (scheme, MINISIGNER.public)
    other = "signify" if scheme == "minisign" else "minisign"
    assert reject(text, make_policy(key_block(MINISIGNER, other)))[0] is EvidenceState.NO_KNOWN_KEY


def test_key_id_collision_is_bad_and_other_id_is_unknown() -> None:
    result, detail = reject(MINISIGNER.over(DOCUMENT), make_policy(key_block(Minisigner(bytes(32)), "minisign")))
    assert (result, "does not verify" in detail) == (EvidenceState.BAD, True)
    applies, verdict = verify(MINISIGNER.over(DOCUMENT), make_policy(key_block(Minisigner(id=bytes(8)), "minisign")))
    assert not any(applies)
    assert verdict is not None
    assert (verdict.state, verdict.signer_label) == (EvidenceState.NO_KNOWN_KEY, "key ID 0706050403020100")
    both = make_policy(key_block(Minisigner(bytes(32)), "minisign"), key_block(MINISIGNER, "minisign"))
    assert verify(MINISIGNER.over(DOCUMENT), both)[0] == [True, True]


def test_minisign_rejects_edited_comment_and_invalid_key() -> None:
    text = MINISIGNER.over(DOCUMENT, comment="serial 7").replace("serial 7", "serial 8")
    assert reject(text, make_policy(key_block(MINISIGNER, "minisign")))[0] is EvidenceState.BAD
    expired = make_policy(key_block(MINISIGNER, "minisign", extra='  not_after = "2026-05-31T00:00:00Z"\n'))
    assert reject(MINISIGNER.over(DOCUMENT), expired)[0] is EvidenceState.KEY_EXPIRED
    revoked = make_policy(key_block(MINISIGNER, "minisign"), f'approvals {{\n  revoked = ["{MINISIGNER.public}"]\n}}\n')
    applies, verdict = verify(MINISIGNER.over(DOCUMENT), revoked)
    assert not any(applies)
    assert verdict is not None
    assert (verdict.state, verdict.signer) == (EvidenceState.KEY_REVOKED, MINISIGNER.public)
