"""Attestation files, which are matched to a source's artifacts by digest only."""

import json
from datetime import UTC, datetime
from pathlib import Path

import pytest
from builders.audits import LINUX, MIRROR, SUMS, audit, computed, h1, listed, make_source_result, reported, signed, zh
from builders.cosign import P256, b64, bundle, cosign_policy, statement, text
from builders.memory import MIB, assert_peak_memory
from builders.sigstore import ISSUER, SUBJECT, Json, SigstoreWorld
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.audit.settings import attestation_files
from lockwarden.core.audit.settings.attestation_files import read_attestations
from lockwarden.core.authentication.cosign import attestations
from lockwarden.core.authentication.cosign.attestations import (
    AttestationBundle,
    attach_attestations,
    parse_attestation_bundles,
)
from lockwarden.core.authentication.cosign.strict_json import EvidenceError
from lockwarden.core.authentication.evidence.observations import ListShape
from lockwarden.core.authentication.evidence.source_answers import SourceResult
from lockwarden.core.authentication.keys.schemes import EvidenceState, SignedKind
from lockwarden.core.trust.policy.applied_policy import apply_policy
from lockwarden.core.trust.policy.model import Policy, Rule, TrustedIdentity
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.provider_patterns import ProviderPattern

WORLD = SigstoreWorld()
NOW = datetime(2030, 1, 1, tzinfo=UTC)
PROVENANCE = "https://slsa.dev/provenance/v1"


def hex_digest(hash_: Hash) -> str:
    return hash_.text.removeprefix("zh:")


def provenance(*digests: str, name: str = "terraform-provider-widget_1.2.3_linux_amd64.zip") -> Json:
    """Build a provenance bundle for these digests, signed by the trusted identity."""
    subject = [{"name": name, "digest": {"sha256": digest}} for digest in digests]
    return WORLD.bundle(statement(subject=subject, predicateType=PROVENANCE))


def attach(*bundles: Json, result: SourceResult) -> SourceResult:
    """Attach the bundles to the result and apply a policy that trusts the identity and one key."""
    files = tuple(parsed for value in bundles for parsed in parse_attestation_bundles(text(value), "given.json"))
    identity = TrustedIdentity(
        rule=Rule("policy.hcl", 1),
        name="release",
        issuer=ISSUER,
        subject=SUBJECT,
        source_repository="",
        source_ref="",
        providers=(ProviderPattern.parse("*/*/*"),),
        trusted_root=text(WORLD.trusted_root()),
    )
    policy: Policy = replace(cosign_policy(P256), identities=(identity,))
    return apply_policy(policy, audit(attach_attestations(result, files)), NOW).audit.source_answers[0]


def signed_hashes(result: SourceResult) -> set[Hash]:
    return set(audit(result).dispositions) & {
        hash_ for hash_, disposition in audit(result).dispositions.items() if disposition.signed_otherwise_by
    }


ARCHIVES = make_source_result(
    MIRROR, (zh("linux"), computed(LINUX, source=MIRROR, package_zh=zh("linux"))), (h1("linux"), listed())
)


def test_archive_provenance_covers_archive() -> None:
    result = attach(provenance("0" * 64, hex_digest(zh("linux"))), result=ARCHIVES)
    (signature,) = result.other_signatures
    assert (signature.state, signature.rule, signature.document.kind) == (
        EvidenceState.GOOD,
        "policy.hcl line 1",
        SignedKind.PACKAGE,
    )
    assert (signature.document.name, signature.found_at) == ("the package for linux_amd64", "the file given.json")
    assert signed_hashes(result) == {zh("linux")}


def test_subject_name_is_ignored() -> None:
    assert attach(provenance("0" * 64), result=ARCHIVES).other_signatures == ()


def test_checksums_signature_covers_listed_hashes() -> None:
    lines = make_source_result(
        MIRROR,
        (zh("one"), reported(LINUX)),
        (zh("two"), signed(LINUX)),
        (zh("three"), reported(LINUX, shape=ListShape.PACKAGES)),
        (Hash("zh:odd"), listed()),
    )
    result = attach(provenance(SUMS.sha256), result=lines)
    (signature,) = result.other_signatures
    assert (signature.document.kind, signed_hashes(result)) == (SignedKind.SHA256SUMS, {zh("one"), zh("two")})


def test_message_signature_is_matched_by_digest() -> None:
    data = b"the bytes of an archive"
    import hashlib

    archive = Hash(f"zh:{hashlib.sha256(data).hexdigest()}")
    result = make_source_result(MIRROR, (archive, computed(LINUX, source=MIRROR, package_zh=archive)))
    assert signed_hashes(attach(WORLD.message_bundle(data), result=result)) == {archive}


def test_key_bundle_covers_archive_unless_malformed() -> None:
    digest = hex_digest(zh("linux"))
    by_key = attach(bundle(P256, statement(digest)), result=ARCHIVES)
    assert signed_hashes(by_key) == {zh("linux")}
    broken = bundle(P256, statement(digest))
    broken["verificationMaterial"] = {}
    result = attach(broken, result=ARCHIVES)
    assert ([signature.state for signature in result.other_signatures], signed_hashes(result)) == (
        [EvidenceState.MALFORMED],
        set(),
    )


def test_no_attestations_leaves_result_unchanged() -> None:
    assert attach_attestations(ARCHIVES, ()) is ARCHIVES


def test_parses_json_jsonl_and_api_response() -> None:
    single = text(provenance("0" * 64))
    response = json.dumps({"attestations": [{"bundle": provenance("0" * 64), "bundle_url": "x"}] * 2}).encode()
    assert [
        len(parse_attestation_bundles(content, "x")) for content in (single, single + b"\n" + single + b"\n", response)
    ] == [1, 2, 2]
    assert parse_attestation_bundles(single, "x")[0].digests == {"0" * 64}


@table(
    ("data", "message"),
    [
        (b"", "not valid JSON"),
        (b"{}", "Sigstore bundle"),
        (b"x\ny\n", "not valid JSON"),
        (b'{"attestations":[{"bundle_url":"https://x.example.test"}]}', "without its Sigstore bundle"),
        (b'{"attestations":["x"]}', "without its Sigstore bundle"),
        (text({"messageSignature": {}}), "message digest"),
        (text({"dsseEnvelope": {"payload": b64(b"[]")}}), "JSON object"),
    ],
)
def test_invalid_file_is_rejected(data: bytes, message: str) -> None:
    with pytest.raises(EvidenceError, match=message):
        parse_attestation_bundles(data, "x")


@table("subject", [None, ["x"], [{}], [{"digest": {"sha256": 7}}], [{"digest": {"sha256": "ab"}}]])
def test_malformed_subject_has_no_digests(subject: object) -> None:
    (parsed,) = parse_attestation_bundles(text(WORLD.bundle(statement(subject=subject))), "x")
    assert parsed.digests == frozenset()


def test_oversized_bundle_is_rejected(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(attestations, "MAX_BUNDLE_BYTES", 10)
    with pytest.raises(EvidenceError, match="10 bytes"):
        parse_attestation_bundles(text(provenance("0" * 64)), "x")


def test_read_attestation_files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "good.json").write_bytes(text(provenance("0" * 64)))
    (tmp_path / "bad.json").write_bytes(b"{}")
    (parsed,) = read_attestations(["good.json"], directory=tmp_path)
    assert isinstance(parsed, AttestationBundle)
    for name, message in (("gone.json", "not found"), ("bad.json", "Sigstore bundle"), (".", "directory")):
        with pytest.raises(InputError, match=message):
            read_attestations([name], directory=tmp_path)
    monkeypatch.setattr(attestation_files, "MAX_BUNDLES", 1)
    with pytest.raises(InputError, match="too many"):
        read_attestations(["good.json"] * 2, directory=tmp_path)
    monkeypatch.setattr(attestation_files, "MAX_BYTES", 10)
    with pytest.raises(InputError, match="larger than the limit"):
        read_attestations(["good.json"], directory=tmp_path)


def test_file_of_many_short_lines_uses_bounded_memory() -> None:
    data = b"{}\n" * (MIB // 3)
    with assert_peak_memory(2 * MIB), pytest.raises(EvidenceError):
        parse_attestation_bundles(data, "lines.json")
