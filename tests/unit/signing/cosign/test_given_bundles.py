"""Attestation files, which are matched to a source's artifacts by digest only."""

from __future__ import annotations

import json
from datetime import UTC, datetime
from pathlib import Path

import pytest
from builders.audits import LINUX, MIRROR, SUMS, answer, audit, computed, h1, listed, reported, signed, zh
from builders.cosign import P256, b64, bundle, naming, statement, text
from builders.sigstore import ISSUER, SUBJECT, Json, SigstoreWorld
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.audit import attestation_files
from lockwarden.core.audit.attestation_files import read_attestations
from lockwarden.core.evidence.observations import ListShape
from lockwarden.core.evidence.source_answers import SourceResult
from lockwarden.core.policy.applied_policy import apply_policy
from lockwarden.core.policy.model import Policy, Rule, TrustedIdentity
from lockwarden.core.signing.cosign import attestations
from lockwarden.core.signing.cosign.attestations import (
    AttestationBundle,
    attach_attestations,
    parse_attestation_bundles,
)
from lockwarden.core.signing.cosign.strict_json import EvidenceError
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.values.signature_schemes import EvidenceState, SignedKind

WORLD = SigstoreWorld()
NOW = datetime(2030, 1, 1, tzinfo=UTC)
PROVENANCE = "https://slsa.dev/provenance/v1"


def hexadecimal(hash_: Hash) -> str:
    return hash_.text.removeprefix("zh:")


def about(*digests: str, name: str = "terraform-provider-widget_1.2.3_linux_amd64.zip") -> Json:
    """Build a provenance bundle for these digests, signed by the trusted identity."""
    subject = [{"name": name, "digest": {"sha256": digest}} for digest in digests]
    return WORLD.bundle(statement(subject=subject, predicateType=PROVENANCE))


def taken(*bundles: Json, asked: SourceResult) -> SourceResult:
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
    policy: Policy = replace(naming(P256), identities=(identity,))
    return apply_policy(policy, audit(attach_attestations(asked, files)), NOW).audit.source_answers[0]


def counted(judged: SourceResult) -> set[Hash]:
    return set(audit(judged).dispositions) & {
        hash_ for hash_, disposition in audit(judged).dispositions.items() if disposition.signed_otherwise_by
    }


ARCHIVES = answer(
    MIRROR, (zh("linux"), computed(LINUX, source=MIRROR, package_zh=zh("linux"))), (h1("linux"), listed())
)


def test_provenance_of_an_archive_covers_that_archive() -> None:
    result = taken(about("0" * 64, hexadecimal(zh("linux"))), asked=ARCHIVES)
    (signature,) = result.other_signatures
    assert (signature.state, signature.rule, signature.document.kind) == (
        EvidenceState.GOOD,
        "policy.hcl line 1",
        SignedKind.PACKAGE,
    )
    assert (signature.document.name, signature.found_at) == ("the package for linux_amd64", "the file given.json")
    assert counted(result) == {zh("linux")}


def test_a_subjects_name_decides_nothing() -> None:
    assert taken(about("0" * 64), asked=ARCHIVES).other_signatures == ()


def test_a_signature_over_the_list_of_checksums_covers_what_it_lists() -> None:
    lines = answer(
        MIRROR,
        (zh("one"), reported(LINUX)),
        (zh("two"), signed(LINUX)),
        (zh("three"), reported(LINUX, shape=ListShape.PACKAGES)),
        (Hash("zh:odd"), listed()),
    )
    result = taken(about(SUMS.sha256), asked=lines)
    (signature,) = result.other_signatures
    assert (signature.document.kind, counted(result)) == (SignedKind.SHA256SUMS, {zh("one"), zh("two")})


def test_a_message_signature_is_found_by_the_digest_that_it_names() -> None:
    data = b"the bytes of an archive"
    import hashlib

    archive = Hash(f"zh:{hashlib.sha256(data).hexdigest()}")
    result = answer(MIRROR, (archive, computed(LINUX, source=MIRROR, package_zh=archive)))
    assert counted(taken(WORLD.message_bundle(data), asked=result)) == {archive}


def test_a_key_signs_by_a_file_as_well_and_a_broken_bundle_covers_nothing() -> None:
    digest = hexadecimal(zh("linux"))
    by_key = taken(bundle(P256, statement(digest)), asked=ARCHIVES)
    assert counted(by_key) == {zh("linux")}
    broken = bundle(P256, statement(digest))
    broken["verificationMaterial"] = {}
    result = taken(broken, asked=ARCHIVES)
    assert ([signature.state for signature in result.other_signatures], counted(result)) == (
        [EvidenceState.MALFORMED],
        set(),
    )


def test_without_files_nothing_changes() -> None:
    assert attach_attestations(ARCHIVES, ()) is ARCHIVES


def test_files_hold_one_bundle_one_a_line_or_a_forges_answer() -> None:
    single = text(about("0" * 64))
    response = json.dumps({"attestations": [{"bundle": about("0" * 64), "bundle_url": "x"}] * 2}).encode()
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
def test_other_files_are_refused(data: bytes, message: str) -> None:
    with pytest.raises(EvidenceError, match=message):
        parse_attestation_bundles(data, "x")


@table("subject", [None, ["x"], [{}], [{"digest": {"sha256": 7}}], [{"digest": {"sha256": "ab"}}]])
def test_subjects_that_are_none_are_about_nothing(subject: object) -> None:
    (parsed,) = parse_attestation_bundles(text(WORLD.bundle(statement(subject=subject))), "x")
    assert parsed.digests == frozenset()


def test_a_vast_bundle_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(attestations, "MAX_BUNDLE_BYTES", 10)
    with pytest.raises(EvidenceError, match="10 bytes"):
        parse_attestation_bundles(text(about("0" * 64)), "x")


def test_read_attestation_files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "good.json").write_bytes(text(about("0" * 64)))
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
