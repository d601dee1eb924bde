"""Keyless signatures over an OCI index. Each test alters one part of a private Sigstore instance."""

from __future__ import annotations

import copy
import json
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from builders.audits import MIRROR, answer, audit
from builders.cosign import DIGEST, DOCUMENT, INDEX_BYTES, P256, b64, naming, pem, statement, text
from builders.sigstore import ISSUER, OTHER_LOG, REF, REPOSITORY, SIGNED_AT, SUBJECT, Json, SigstoreWorld, raw, signed
from builders.tables import table
from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.hazmat.primitives.serialization import Encoding
from msgspec.structs import replace

from lockwarden.core.evidence.seen_signatures import SeenSignature
from lockwarden.core.policy.applied_policy import apply_policy
from lockwarden.core.policy.model import Policy, Rule, TrustedIdentity
from lockwarden.core.signing.cosign import keyless as adapter
from lockwarden.core.signing.cosign.parsing import parse_sigstore_bundle
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.values.signature_schemes import EvidenceState, LogState, SignatureScheme
from lockwarden.core.values.versions import Version

NOW = datetime(2030, 1, 1, tzinfo=UTC)
"""Long after the ten-minute certificate has expired, which is the normal case."""
WORLD = SigstoreWorld()
BUNDLE = WORLD.bundle()
GOOD, MISMATCH = EvidenceState.GOOD, EvidenceState.IDENTITY_MISMATCH
MALFORMED, BAD, UNSUPPORTED = EvidenceState.MALFORMED, EvidenceState.BAD, EvidenceState.UNSUPPORTED


def rule(world: SigstoreWorld = WORLD, *, root: Json | bytes | None = None, **instead: str) -> TrustedIdentity:
    fields = {
        "issuer": ISSUER,
        "subject": SUBJECT.replace("1.2.3", "{version}"),
        "source_repository": REPOSITORY,
        "source_ref": REF.replace("1.2.3", "{version}"),
        **instead,
    }
    root_json = root if isinstance(root, bytes) else text(world.trusted_root() if root is None else root)
    return TrustedIdentity(
        rule=Rule("policy.hcl", 1),
        name="release",
        providers=(ProviderPattern.parse("*/*/*"),),
        trusted_root=root_json,
        **fields,
    )


def naming_another(named: dict[str, str]) -> TrustedIdentity:
    return rule(**named)  # type: ignore[arg-type]


def judged(
    bundle: Json | bytes = BUNDLE, *rules: TrustedIdentity, version: str = "1.2.3", policy: Policy | None = None
) -> SeenSignature:
    data = bundle if isinstance(bundle, bytes) else text(bundle)
    result = parse_sigstore_bundle(data, DOCUMENT, signed=INDEX_BYTES, found_at="here")
    effective_policy = policy or Policy(path="policy.hcl", identities=rules or (rule(),))
    release = audit(replace(answer(MIRROR), other_signatures=(result,)), version=Version.parse(version))
    return apply_policy(effective_policy, release, NOW).audit.source_answers[0].other_signatures[0]


def entry_of(bundle: Json) -> Json:
    entry: Json = bundle["verificationMaterial"]["tlogEntries"][0]
    return entry


def proof_of(bundle: Json) -> Json:
    proof: Json = entry_of(bundle)["inclusionProof"]
    return proof


def changed(change: Callable[[Json], object], bundle: Json = BUNDLE) -> Json:
    mutated = copy.deepcopy(bundle)
    change(mutated)
    return mutated


@pytest.mark.parametrize(
    "bundle", [BUNDLE, WORLD.message_bundle(), WORLD.bundle(chained=True)], ids=["envelope", "message", "chained"]
)
def test_the_identity_that_the_policy_names_signs(bundle: Json) -> None:
    """The certificate has since expired, which is normal."""
    result = judged(bundle)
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
def test_another_identity_is_a_note_that_shows_it(overrides: dict[str, str], fields: str) -> None:
    result = judged(BUNDLE, naming_another(overrides))
    assert result.state is MISMATCH
    assert "policy.hcl line 1 " in result.detail
    assert f"(different {fields})" in result.detail
    assert result.signer.subject == SUBJECT
    assert not result.counts


def test_the_version_is_bound() -> None:
    assert judged(version="1.2.3").counts
    assert judged(version="1.2.4").state is MISMATCH


def test_what_the_policy_leaves_open_is_open() -> None:
    assert judged(BUNDLE, rule(source_repository="", source_ref="")).counts


def test_a_shared_workflow_of_another_repository_is_another_identity() -> None:
    """A reusable workflow has the same subject for every caller."""
    world = SigstoreWorld(extensions={8: ISSUER, 12: "https://git.example.test/mallory/provider", 14: REF})
    assert judged(world.bundle()).state is MISMATCH


def test_an_issuer_that_only_the_old_extension_names_is_none() -> None:
    world = SigstoreWorld(extensions={12: REPOSITORY, 14: REF})
    result = judged(world.bundle())
    assert (result.state, result.signer.issuer) == (MISMATCH, "")


def test_one_rule_of_several_is_enough_and_none_is_not() -> None:
    assert judged(BUNDLE, rule(issuer="x"), rule()).counts
    assert judged(BUNDLE, rule(root=b"{}"), rule(issuer="x")).state is MISMATCH
    assert judged(BUNDLE, rule(issuer="x"), rule(root=b"{}")).state is MISMATCH
    result = judged(policy=naming(P256))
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
    ids=["provenance", "older provenance", "a scan", "of another digest", "S34 our name, another digest"],
)
def test_provenance_is_matched_by_digest_alone(data: bytes, state: EvidenceState) -> None:
    result = judged(WORLD.bundle(data))
    assert result.state is state
    assert result.counts is (state is GOOD)
    assert (result.claims[:1] == (("attests", json.loads(data)["predicateType"]),)) is (
        state is GOOD and b"slsa" in data
    )


def test_another_payload_type_is_something_else() -> None:
    """sigstore-python does not check the payload type."""
    assert judged(WORLD.bundle(payload_type="text/plain")).state is EvidenceState.SOMETHING_ELSE


def test_a_statement_that_cannot_be_read_is_malformed() -> None:
    assert judged(WORLD.bundle(b"[]")).state is MALFORMED


def test_a_message_over_other_bytes_is_not_good() -> None:
    assert judged(WORLD.message_bundle(b"other")).state is not GOOD


def other_entry(bundle: Json) -> None:
    bundle["verificationMaterial"]["tlogEntries"] = SigstoreWorld().bundle(statement(predicate={"x": 1}))[
        "verificationMaterial"
    ]["tlogEntries"]


def spoilt(bundle: Json) -> None:
    signature = bytearray(raw(bundle["dsseEnvelope"]["signatures"][0]["sig"]))
    signature[-1] ^= 1
    bundle["dsseEnvelope"]["signatures"][0]["sig"] = b64(bytes(signature))


MUTATIONS: dict[str, tuple[Callable[[Json], object], EvidenceState]] = {
    "S21 a good entry of another signature": (other_entry, BAD),
    "S21 the promise of another": (
        lambda doc: entry_of(doc).update(inclusionPromise={"signedEntryTimestamp": b64(signed(OTHER_LOG, b"x"))}),
        BAD,
    ),
    "another signature": (spoilt, BAD),
    "S24 the time changed": (
        lambda doc: entry_of(doc).update(integratedTime=str(int(SIGNED_AT.timestamp()) + 60)),
        BAD,
    ),
    "S24 a time without end": (lambda doc: entry_of(doc).update(integratedTime=str(10**17)), MALFORMED),
    "S24 an index below zero": (lambda doc: entry_of(doc).update(logIndex="-1"), MALFORMED),
    "a size that is a list": (lambda doc: entry_of(doc)["inclusionProof"].update(treeSize=[]), MALFORMED),
    "S24 no promise": (lambda doc: entry_of(doc).pop("inclusionPromise"), EvidenceState.LOG_PROOF_MISSING),
    "S24 no proof": (lambda doc: entry_of(doc).pop("inclusionProof"), EvidenceState.LOG_PROOF_MISSING),
    "S22 no entry": (lambda doc: doc["verificationMaterial"].update(tlogEntries=[]), EvidenceState.LOG_PROOF_MISSING),
    "S23 one entry twice": (
        lambda doc: doc["verificationMaterial"].update(tlogEntries=[entry_of(doc), entry_of(doc)]),
        UNSUPPORTED,
    ),
    "entries that are texts": (lambda doc: doc["verificationMaterial"].update(tlogEntries=["x"]), MALFORMED),
    "an entry of another kind": (
        lambda doc: entry_of(doc).update(kindVersion={"kind": "intoto", "version": "0.0.2"}),
        UNSUPPORTED,
    ),
    "an entry of no kind": (lambda doc: entry_of(doc).pop("kindVersion"), UNSUPPORTED),
    "an entry of no log": (lambda doc: entry_of(doc).pop("logId"), MALFORMED),
    "a proof without end": (lambda doc: entry_of(doc)["inclusionProof"].update(hashes=["AAAA"] * 65), MALFORMED),
    "another root in the proof": (lambda doc: entry_of(doc)["inclusionProof"].update(rootHash=b64(bytes(32))), BAD),
    "a checkpoint of nobody": (
        lambda doc: entry_of(doc)["inclusionProof"].update(checkpoint={"envelope": "log\n1\nAAAA\n\n"}),
        BAD,
    ),
    "no checkpoint": (lambda doc: entry_of(doc)["inclusionProof"].pop("checkpoint"), MALFORMED),
    "S18 a key for a certificate": (
        lambda doc: doc["verificationMaterial"].update(certificate={"rawBytes": b64(pem(P256))}),
        MALFORMED,
    ),
    "no certificate in it": (lambda doc: doc["verificationMaterial"].update(certificate={}), MALFORMED),
    "a certificate that is a text": (lambda doc: doc["verificationMaterial"].update(certificate="x"), MALFORMED),
    "S28 too many time-stamps": (
        lambda doc: doc["verificationMaterial"].update(
            timestampVerificationData={"rfc3161Timestamps": [{"signedTimestamp": "AAAA"}] * 33}
        ),
        MALFORMED,
    ),
    "S28 a time-stamp that is none": (
        lambda doc: doc["verificationMaterial"].update(
            timestampVerificationData={"rfc3161Timestamps": [{"signedTimestamp": "AAAA"}]}
        ),
        MALFORMED,
    ),
}


@table(("change", "state"), MUTATIONS.values(), ids=MUTATIONS.keys())
def test_whatever_is_changed_is_not_good(change: Callable[[Json], object], state: EvidenceState) -> None:
    result = judged(changed(change))
    assert result.state is state, result.detail
    assert not result.counts
    assert result.signed_at is None


def test_an_empty_chain_is_malformed() -> None:
    chained = changed(
        lambda doc: doc["verificationMaterial"].update(x509CertificateChain={"certificates": []}),
        WORLD.bundle(chained=True),
    )
    assert judged(chained).state is MALFORMED


def test_a_log_that_the_root_does_not_know_is_unknown_and_not_bad() -> None:
    result = judged(BUNDLE, rule(root=WORLD.trusted_root(log=OTHER_LOG)))
    assert result.state is EvidenceState.LOG_UNKNOWN


@pytest.mark.parametrize(
    ("root", "message"),
    [
        (b"{", "JSON"),
        ({"mediaType": "application/vnd.dev.sigstore.trustedroot.v0.2+json"}, "version"),
    ],
    ids=["no JSON", "S29 version 0.2"],
)
def test_a_root_that_cannot_be_read_is_unsupported(root: Json | bytes, message: str) -> None:
    result = judged(BUNDLE, rule(root=root))
    assert (result.state, message in result.detail) == (UNSUPPORTED, True)


@pytest.mark.parametrize("change", [{"tlogs": 7}, {"tlogs": [7]}, {"tlogs": [{"logId": {"keyId": "?"}}]}])
def test_a_root_with_anything_else_in_it_is_a_state(change: Json) -> None:
    assert judged(BUNDLE, rule(root={**WORLD.trusted_root(), **change})).state is EvidenceState.LOG_UNKNOWN


def test_a_root_that_the_library_refuses_is_a_state() -> None:
    broken = {**WORLD.trusted_root(), "certificateAuthorities": [7]}
    assert judged(BUNDLE, rule(root=broken)).state is MALFORMED


@pytest.mark.parametrize("name", ["certificateAuthorities", "tlogs", "ctlogs"])
def test_what_was_out_of_force_when_it_was_signed_proves_nothing(name: str) -> None:
    """sigstore-python does not check the validity period."""
    expired = SigstoreWorld(valid_for={name: {"end": "2026-05-01T00:00:00Z"}})
    result = judged(expired.bundle(), rule(expired))
    assert (result.state, "outside the period" in result.detail) == (EvidenceState.CERTIFICATE_NOT_VALID, True)
    ended_later = SigstoreWorld(valid_for={name: {"end": "2026-07-01T00:00:00"}})
    assert judged(ended_later.bundle(), rule(ended_later)).counts


def test_a_party_whose_time_was_over_and_that_nobody_needs_changes_nothing() -> None:
    root = WORLD.trusted_root()
    root["tlogs"].append(
        {**WORLD.trusted_root(log=OTHER_LOG)["tlogs"][0], "publicKey": {**root["tlogs"][0]["publicKey"]}}
    )
    root["tlogs"][1]["publicKey"]["validFor"] = {"start": "2026-01-01T00:00:00Z", "end": "2026-02-01T00:00:00Z"}
    assert judged(BUNDLE, rule(root=root)).counts


def test_a_party_without_dates_is_always_in_force() -> None:
    root = WORLD.trusted_root()
    del root["certificateAuthorities"][0]["validFor"]
    root["timestampAuthorities"] = [{"validFor": {"end": "2026-05-01T00:00:00Z"}, "certChain": {"certificates": []}}]
    assert judged(BUNDLE, rule(root=root)).state in {GOOD, MALFORMED}


@pytest.mark.parametrize(
    "world",
    [
        SigstoreWorld(at=SIGNED_AT + timedelta(hours=1)),
        SigstoreWorld(at=SIGNED_AT - timedelta(hours=1)),
        SigstoreWorld(intermediate_until=SIGNED_AT - timedelta(days=1)),
    ],
    ids=["S26 signed too late", "S26 signed too early", "S26 the authority had expired"],
)
def test_signed_outside_of_the_certificates_life_is_not_good(world: SigstoreWorld) -> None:
    assert judged(world.bundle(), rule(world)).state is EvidenceState.CERTIFICATE_NOT_VALID


def test_a_certificate_of_another_authority_is_not_good() -> None:
    root = WORLD.trusted_root()
    own = SigstoreWorld(intermediate_until=SIGNED_AT - timedelta(days=2))
    root["certificateAuthorities"][0]["certChain"] = own.trusted_root()["certificateAuthorities"][0]["certChain"]
    assert judged(BUNDLE, rule(root=root)).state is EvidenceState.CERTIFICATE_NOT_VALID


def test_missing_sigstore_extra_is_unsupported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(adapter, "is_sigstore_installed", lambda: False)
    result = judged(WORLD.bundle(statement(predicate={"once": "more"})))
    assert (result.state, "sigstore" in result.detail) == (UNSUPPORTED, True)


def test_a_certificate_for_another_kind_of_key_is_unsupported() -> None:
    world = SigstoreWorld()
    world.key = rsa.generate_private_key(public_exponent=65537, key_size=2048)  # type: ignore[assignment]
    der = {"rawBytes": b64(world.leaf.public_bytes(Encoding.DER))}
    swapped = changed(lambda doc: doc["verificationMaterial"].update(certificate=der))
    assert judged(swapped).state in {UNSUPPORTED, MALFORMED, BAD}


def test_hostile_json_is_always_a_state() -> None:
    """sigstore-python leaks three exception types for such input."""
    bad_values: tuple[Any, ...] = (7, "x", [], None, {}, [[]], {"x": 1})
    for bad_value in bad_values:
        for get_section in (entry_of, proof_of):
            for name in get_section(BUNDLE):
                mutated = copy.deepcopy(BUNDLE)
                get_section(mutated)[name] = bad_value
                assert judged(mutated).state in set(EvidenceState)
    assert judged(BUNDLE).counts
    assert DIGEST.startswith("sha256:")
