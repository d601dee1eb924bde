"""Keyless signatures over an OCI index. Each test alters one part of a private Sigstore instance."""

import copy
import json
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from builders.audits import MIRROR, audit, make_source_result
from builders.cosign import DIGEST, DOCUMENT, INDEX_BYTES, P256, b64, cosign_policy, pem, statement, text
from builders.sigstore import (
    ISSUER,
    OTHER_LOG,
    REF,
    REPOSITORY,
    SIGNED_AT,
    SUBJECT,
    Json,
    SigstoreWorld,
    decode_b64,
    signed,
)
from builders.tables import table
from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.hazmat.primitives.serialization import Encoding
from msgspec.structs import replace

from lockwarden.core.authentication.cosign import keyless as adapter
from lockwarden.core.authentication.cosign.parsing import parse_sigstore_bundle
from lockwarden.core.authentication.evidence.seen_signatures import SeenSignature
from lockwarden.core.authentication.keys.schemes import EvidenceState, LogState, SignatureScheme
from lockwarden.core.trust.policy.applied_policy import apply_policy
from lockwarden.core.trust.policy.model import Policy, Rule, TrustedIdentity
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.values.versions import Version

NOW = datetime(2030, 1, 1, tzinfo=UTC)
"""Long after the ten-minute certificate has expired, which is the normal case."""
WORLD = SigstoreWorld()
BUNDLE = WORLD.bundle()
GOOD, MISMATCH = EvidenceState.GOOD, EvidenceState.IDENTITY_MISMATCH
MALFORMED, BAD, UNSUPPORTED = EvidenceState.MALFORMED, EvidenceState.BAD, EvidenceState.UNSUPPORTED


def rule(world: SigstoreWorld = WORLD, *, root: Json | bytes | None = None, **overrides: str) -> TrustedIdentity:
    fields = {
        "issuer": ISSUER,
        "subject": SUBJECT.replace("1.2.3", "{version}"),
        "source_repository": REPOSITORY,
        "source_ref": REF.replace("1.2.3", "{version}"),
        **overrides,
    }
    root_json = root if isinstance(root, bytes) else text(world.trusted_root() if root is None else root)
    return TrustedIdentity(
        rule=Rule("policy.hcl", 1),
        name="release",
        providers=(ProviderPattern.parse("*/*/*"),),
        trusted_root=root_json,
        **fields,
    )


def rule_with(overrides: dict[str, str]) -> TrustedIdentity:
    return rule(**overrides)  # type: ignore[arg-type]


def verify(
    bundle: Json | bytes = BUNDLE, *rules: TrustedIdentity, version: str = "1.2.3", policy: Policy | None = None
) -> SeenSignature:
    data = bundle if isinstance(bundle, bytes) else text(bundle)
    result = parse_sigstore_bundle(data, DOCUMENT, signed=INDEX_BYTES, found_at="here")
    effective_policy = policy or Policy(path="policy.hcl", identities=rules or (rule(),))
    release = audit(replace(make_source_result(MIRROR), other_signatures=(result,)), version=Version.parse(version))
    return apply_policy(effective_policy, release, NOW).audit.source_answers[0].other_signatures[0]


def get_entry(bundle: Json) -> Json:
    entry: Json = bundle["verificationMaterial"]["tlogEntries"][0]
    return entry


def get_proof(bundle: Json) -> Json:
    proof: Json = get_entry(bundle)["inclusionProof"]
    return proof


def mutate(change: Callable[[Json], object], bundle: Json = BUNDLE) -> Json:
    mutated = copy.deepcopy(bundle)
    change(mutated)
    return mutated


@pytest.mark.parametrize(
    "bundle", [BUNDLE, WORLD.message_bundle(), WORLD.bundle(chained=True)], ids=["envelope", "message", "chained"]
)
def test_trusted_identity_is_accepted(bundle: Json) -> None:
    """The certificate has since expired, which is normal."""
    result = verify(bundle)
    assert (result.state, result.rule, result.detail) == (GOOD, "policy.hcl line 1", "")
    assert (result.scheme, result.log, result.signed_at) == (SignatureScheme.SIGSTORE, LogState.VERIFIED, SIGNED_AT)
    signer = result.signer
    assert (signer.issuer, signer.subject) == (ISSUER, SUBJECT)
    assert (signer.source_repository, signer.source_ref) == (REPOSITORY, REF)


@table(
    ("overrides", "fields"),
    [
        ({"issuer": ISSUER[:-1]}, "issuer"),
        ({"issuer": f"{ISSUER}/hammer-time"}, "issuer"),
        ({"issuer": ISSUER.upper()}, "issuer"),
        ({"subject": SUBJECT.replace("acme", "Acme")}, "subject"),
        ({"subject": SUBJECT[:-6]}, "subject"),
        ({"source_repository": f"{REPOSITORY}-fork"}, "source repository"),
        ({"source_ref": "refs/heads/main"}, "ref"),
        ({"issuer": "x", "source_ref": "y"}, "issuer, ref"),
    ],
)
def test_identity_mismatch_names_differing_fields(overrides: dict[str, str], fields: str) -> None:
    result = verify(BUNDLE, rule_with(overrides))
    assert result.state is MISMATCH
    assert "policy.hcl line 1 " in result.detail
    assert f"(different {fields})" in result.detail
    assert result.signer.subject == SUBJECT
    assert not result.counts


def test_identity_is_bound_to_version() -> None:
    assert verify(version="1.2.3").counts
    assert verify(version="1.2.4").state is MISMATCH


def test_unset_policy_fields_match_anything() -> None:
    assert verify(BUNDLE, rule(source_repository="", source_ref="")).counts


def test_reusable_workflow_from_other_repository_mismatches() -> None:
    """A reusable workflow has the same subject for every caller."""
    world = SigstoreWorld(extensions={8: ISSUER, 12: "https://git.example.test/mallory/provider", 14: REF})
    assert verify(world.bundle()).state is MISMATCH


def test_deprecated_issuer_extension_is_ignored() -> None:
    world = SigstoreWorld(extensions={12: REPOSITORY, 14: REF})
    result = verify(world.bundle())
    assert (result.state, result.signer.issuer) == (MISMATCH, "")


def test_at_least_one_identity_rule_must_match() -> None:
    assert verify(BUNDLE, rule(issuer="x"), rule()).counts
    assert verify(BUNDLE, rule(root=b"{}"), rule(issuer="x")).state is MISMATCH
    assert verify(BUNDLE, rule(issuer="x"), rule(root=b"{}")).state is MISMATCH
    result = verify(policy=cosign_policy(P256))
    assert (result.state, result.counts) == (EvidenceState.NO_KNOWN_KEY, False)
    assert "not verified" in result.detail
    assert result.signer.subject == SUBJECT  # claimed, not verified


@table(
    ("data", "state"),
    [
        (statement(predicateType="https://slsa.dev/provenance/v1"), GOOD),
        (statement(predicateType="https://slsa.dev/provenance/v0.2"), GOOD),
        (statement(predicateType="https://example.test/scan"), EvidenceState.SOMETHING_ELSE),
        (statement("0" * 64, predicateType="https://slsa.dev/provenance/v1"), EvidenceState.SOMETHING_ELSE),
        (
            statement(subject=[{"name": "index", "digest": {"sha256": "0" * 64}}]),
            EvidenceState.SOMETHING_ELSE,
        ),
    ],
    ids=["provenance", "older provenance", "a scan", "of another digest", "our name, another digest"],
)
def test_provenance_is_matched_by_digest_alone(data: bytes, state: EvidenceState) -> None:
    result = verify(WORLD.bundle(data))
    assert result.state is state
    assert result.counts is (state is GOOD)
    assert (result.claims[:1] == (("attests", json.loads(data)["predicateType"]),)) is (
        state is GOOD and b"slsa" in data
    )


def test_other_payload_type_is_rejected() -> None:
    """sigstore-python does not check the payload type."""
    assert verify(WORLD.bundle(payload_type="text/plain")).state is EvidenceState.SOMETHING_ELSE


def test_invalid_statement_is_malformed() -> None:
    assert verify(WORLD.bundle(b"[]")).state is MALFORMED


def test_message_signature_over_other_data_is_rejected() -> None:
    assert verify(WORLD.message_bundle(b"other")).state is not GOOD


def swap_log_entry(bundle: Json) -> None:
    bundle["verificationMaterial"]["tlogEntries"] = SigstoreWorld().bundle(statement(predicate={"x": 1}))[
        "verificationMaterial"
    ]["tlogEntries"]


def corrupt_signature(bundle: Json) -> None:
    signature = bytearray(decode_b64(bundle["dsseEnvelope"]["signatures"][0]["sig"]))
    signature[-1] ^= 1
    bundle["dsseEnvelope"]["signatures"][0]["sig"] = b64(bytes(signature))


MUTATIONS: dict[str, tuple[Callable[[Json], object], EvidenceState]] = {
    "a good entry of another signature": (swap_log_entry, BAD),
    "the promise of another": (
        lambda doc: get_entry(doc).update(inclusionPromise={"signedEntryTimestamp": b64(signed(OTHER_LOG, b"x"))}),
        BAD,
    ),
    "another signature": (corrupt_signature, BAD),
    "the time changed": (
        lambda doc: get_entry(doc).update(integratedTime=str(int(SIGNED_AT.timestamp()) + 60)),
        BAD,
    ),
    "a time without end": (lambda doc: get_entry(doc).update(integratedTime=str(10**17)), MALFORMED),
    "an index below zero": (lambda doc: get_entry(doc).update(logIndex="-1"), MALFORMED),
    "a size that is a list": (lambda doc: get_entry(doc)["inclusionProof"].update(treeSize=[]), MALFORMED),
    "no promise": (lambda doc: get_entry(doc).pop("inclusionPromise"), EvidenceState.LOG_PROOF_MISSING),
    "no proof": (lambda doc: get_entry(doc).pop("inclusionProof"), EvidenceState.LOG_PROOF_MISSING),
    "no entry": (lambda doc: doc["verificationMaterial"].update(tlogEntries=[]), EvidenceState.LOG_PROOF_MISSING),
    "one entry twice": (
        lambda doc: doc["verificationMaterial"].update(tlogEntries=[get_entry(doc), get_entry(doc)]),
        UNSUPPORTED,
    ),
    "entries that are texts": (lambda doc: doc["verificationMaterial"].update(tlogEntries=["x"]), MALFORMED),
    "an entry of another kind": (
        lambda doc: get_entry(doc).update(kindVersion={"kind": "intoto", "version": "0.0.2"}),
        UNSUPPORTED,
    ),
    "an entry of no kind": (lambda doc: get_entry(doc).pop("kindVersion"), UNSUPPORTED),
    "an entry of no log": (lambda doc: get_entry(doc).pop("logId"), MALFORMED),
    "a proof without end": (lambda doc: get_entry(doc)["inclusionProof"].update(hashes=["AAAA"] * 65), MALFORMED),
    "another root in the proof": (lambda doc: get_entry(doc)["inclusionProof"].update(rootHash=b64(bytes(32))), BAD),
    "a checkpoint of nobody": (
        lambda doc: get_entry(doc)["inclusionProof"].update(checkpoint={"envelope": "log\n1\nAAAA\n\n"}),
        BAD,
    ),
    "no checkpoint": (lambda doc: get_entry(doc)["inclusionProof"].pop("checkpoint"), MALFORMED),
    "a key for a certificate": (
        lambda doc: doc["verificationMaterial"].update(certificate={"rawBytes": b64(pem(P256))}),
        MALFORMED,
    ),
    "no certificate in it": (lambda doc: doc["verificationMaterial"].update(certificate={}), MALFORMED),
    "a certificate that is a text": (lambda doc: doc["verificationMaterial"].update(certificate="x"), MALFORMED),
    "too many time-stamps": (
        lambda doc: doc["verificationMaterial"].update(
            timestampVerificationData={"rfc3161Timestamps": [{"signedTimestamp": "AAAA"}] * 33}
        ),
        MALFORMED,
    ),
    "a time-stamp that is none": (
        lambda doc: doc["verificationMaterial"].update(
            timestampVerificationData={"rfc3161Timestamps": [{"signedTimestamp": "AAAA"}]}
        ),
        MALFORMED,
    ),
}


@table(("change", "state"), MUTATIONS.values(), ids=MUTATIONS.keys())
def test_tampered_bundle_is_rejected(change: Callable[[Json], object], state: EvidenceState) -> None:
    result = verify(mutate(change))
    assert result.state is state, result.detail
    assert not result.counts
    assert result.signed_at is None


def test_empty_certificate_chain_is_malformed() -> None:
    chained = mutate(
        lambda doc: doc["verificationMaterial"].update(x509CertificateChain={"certificates": []}),
        WORLD.bundle(chained=True),
    )
    assert verify(chained).state is MALFORMED


def test_log_missing_from_trusted_root_is_unknown() -> None:
    result = verify(BUNDLE, rule(root=WORLD.trusted_root(log=OTHER_LOG)))
    assert result.state is EvidenceState.LOG_UNKNOWN


@pytest.mark.parametrize(
    ("root", "message"),
    [
        (b"{", "JSON"),
        ({"mediaType": "application/vnd.dev.sigstore.trustedroot.v0.2+json"}, "version"),
    ],
    ids=["no JSON", "version 0.2"],
)
def test_unreadable_trusted_root_is_unsupported(root: Json | bytes, message: str) -> None:
    result = verify(BUNDLE, rule(root=root))
    assert (result.state, message in result.detail) == (UNSUPPORTED, True)


@pytest.mark.parametrize("change", [{"tlogs": 7}, {"tlogs": [7]}, {"tlogs": [{"logId": {"keyId": "?"}}]}])
def test_malformed_tlogs_give_unknown_log(change: Json) -> None:
    assert verify(BUNDLE, rule(root={**WORLD.trusted_root(), **change})).state is EvidenceState.LOG_UNKNOWN


def test_root_rejected_by_sigstore_is_malformed() -> None:
    broken = {**WORLD.trusted_root(), "certificateAuthorities": [7]}
    assert verify(BUNDLE, rule(root=broken)).state is MALFORMED


@pytest.mark.parametrize("name", ["certificateAuthorities", "tlogs", "ctlogs"])
def test_authority_must_be_valid_at_signing_time(name: str) -> None:
    """sigstore-python does not check the validity period."""
    expired = SigstoreWorld(valid_for={name: {"end": "2026-05-01T00:00:00Z"}})
    result = verify(expired.bundle(), rule(expired))
    assert (result.state, "outside the period" in result.detail) == (EvidenceState.CERTIFICATE_NOT_VALID, True)
    ended_later = SigstoreWorld(valid_for={name: {"end": "2026-07-01T00:00:00"}})
    assert verify(ended_later.bundle(), rule(ended_later)).counts


def test_unused_expired_log_is_ignored() -> None:
    root = WORLD.trusted_root()
    root["tlogs"].append(
        {**WORLD.trusted_root(log=OTHER_LOG)["tlogs"][0], "publicKey": {**root["tlogs"][0]["publicKey"]}}
    )
    root["tlogs"][1]["publicKey"]["validFor"] = {"start": "2026-01-01T00:00:00Z", "end": "2026-02-01T00:00:00Z"}
    assert verify(BUNDLE, rule(root=root)).counts


def test_authority_without_validity_period_does_not_expire() -> None:
    root = WORLD.trusted_root()
    del root["certificateAuthorities"][0]["validFor"]
    root["timestampAuthorities"] = [{"validFor": {"end": "2026-05-01T00:00:00Z"}, "certChain": {"certificates": []}}]
    assert verify(BUNDLE, rule(root=root)).state in {GOOD, MALFORMED}


@pytest.mark.parametrize(
    "world",
    [
        SigstoreWorld(at=SIGNED_AT + timedelta(hours=1)),
        SigstoreWorld(at=SIGNED_AT - timedelta(hours=1)),
        SigstoreWorld(intermediate_until=SIGNED_AT - timedelta(days=1)),
    ],
    ids=["signed too late", "signed too early", "the authority had expired"],
)
def test_signature_outside_certificate_validity_is_rejected(world: SigstoreWorld) -> None:
    assert verify(world.bundle(), rule(world)).state is EvidenceState.CERTIFICATE_NOT_VALID


def test_untrusted_certificate_authority_is_rejected() -> None:
    root = WORLD.trusted_root()
    own = SigstoreWorld(intermediate_until=SIGNED_AT - timedelta(days=2))
    root["certificateAuthorities"][0]["certChain"] = own.trusted_root()["certificateAuthorities"][0]["certChain"]
    assert verify(BUNDLE, rule(root=root)).state is EvidenceState.CERTIFICATE_NOT_VALID


def test_missing_sigstore_extra_is_unsupported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(adapter, "is_sigstore_installed", lambda: False)
    result = verify(WORLD.bundle(statement(predicate={"once": "more"})))
    assert (result.state, "sigstore" in result.detail) == (UNSUPPORTED, True)


def test_rsa_certificate_is_rejected() -> None:
    world = SigstoreWorld()
    world.key = rsa.generate_private_key(public_exponent=65537, key_size=2048)  # type: ignore[assignment]
    der = {"rawBytes": b64(world.leaf.public_bytes(Encoding.DER))}
    swapped = mutate(lambda doc: doc["verificationMaterial"].update(certificate=der))
    assert verify(swapped).state in {UNSUPPORTED, MALFORMED, BAD}


def test_malformed_json_never_raises() -> None:
    """sigstore-python leaks three exception types for such input."""
    bad_values: tuple[Any, ...] = (7, "x", [], None, {}, [[]], {"x": 1})
    for bad_value in bad_values:
        for get_section in (get_entry, get_proof):
            for name in get_section(BUNDLE):
                mutated = copy.deepcopy(BUNDLE)
                get_section(mutated)[name] = bad_value
                assert verify(mutated).state in set(EvidenceState)
    assert verify(BUNDLE).counts
    assert DIGEST.startswith("sha256:")
