"""Tests for discovering an index's signatures. A failed lookup must never be reported as unsigned."""

from datetime import UTC, datetime

import pytest
from builders.cosign import DIGEST, ED25519, P256, STRANGER, cosign_policy, fingerprint, payload
from builders.mirrors import LINUX, PLAIN, VERSION, zh
from contract.oci.harness import (
    HOST,
    OciHarness,
    ScriptedRegistry,
    error_response,
    make_in_memory_harness,
    manifest_response,
    redirect,
)
from contract.oci.kinds import Json, MemoryRepository, image
from contract.oci.providers import NAME
from contract.oci.signing import WithReferrers, add_referrers_tag, digest_hex, sign_legacy, sign_with_bundle
from servers.https import Respond
from servers.oci_registry import OCI_INDEX, OCI_MANIFEST, Registry

from lockwarden.core.authentication.evidence.observations import OtherSignature
from lockwarden.core.authentication.evidence.source_answers import Audit, SourceResult
from lockwarden.core.authentication.keys.schemes import EvidenceState
from lockwarden.core.sources.oci import referrers
from lockwarden.core.trust.policy.applied_policy import apply_policy
from lockwarden.core.values.severity import Severity
from lockwarden.demo.world import Response

API = f"/v2/{NAME}/referrers/"
NOW = datetime(2027, 1, 1, tzinfo=UTC)


@pytest.fixture
def harness() -> OciHarness:
    return make_in_memory_harness()


class SignedRepo:
    """A repository with a provider for tests to sign."""

    def __init__(self) -> None:
        self.repo = MemoryRepository()
        self.index: Json = self.repo.provider()
        self.scripted = ScriptedRegistry({NAME: self.repo})

    @property
    def api(self) -> str:
        return f"{API}{self.index['digest']}"


@pytest.fixture
def signed() -> SignedRepo:
    return SignedRepo()


def query(harness: OciHarness, respond: Respond) -> SourceResult:
    harness.server.serve(respond)
    return harness.query(check=False)


def states(result: SourceResult, *keys: object) -> list[str]:
    """Return each signature's fingerprint and state under a policy that trusts `keys`."""
    return [
        f"{signature.signer.fingerprint} {signature.state}" for signature in evaluate(result, *keys).other_signatures
    ]


def evaluate(result: SourceResult, *keys: object) -> SourceResult:
    audit = Audit(address=PLAIN, version=VERSION, source_answers=(result,))
    return apply_policy(cosign_policy(*keys), audit, NOW).audit.source_answers[0]  # type: ignore[arg-type]


GOOD = f"{fingerprint(P256)} good"


def test_signatures_from_all_locations_are_merged(harness: OciHarness, signed: SignedRepo) -> None:
    """Both layouts are found, even if a descriptor has no artifact type."""
    by_stranger = {**sign_with_bundle(signed.repo, signed.index, STRANGER), "artifactType": ""}
    sign_legacy(signed.repo, signed.index, P256, ED25519)
    add_referrers_tag(signed.repo, signed.index, sign_with_bundle(signed.repo, signed.index, P256))
    result = query(harness, WithReferrers(signed.scripted.respond, {signed.index["digest"]: [by_stranger]}).respond)
    assert states(result, P256) == [GOOD, " no known key", f"{fingerprint(STRANGER)} no known key", GOOD]
    assert states(result, P256, ED25519)[:2] == [GOOD, f"{fingerprint(ED25519)} good"]
    locations = [signature.found_at for signature in result.other_signatures]
    assert locations[:2] == [f"the tag sha256-{digest_hex(signed.index)}.sig"] * 2
    assert locations[2].startswith("the registry's list of referrers, manifest sha256:")
    assert locations[3].startswith(f"the tag sha256-{digest_hex(signed.index)}, manifest")
    assert result.signature_gaps == ()


def test_index_signature_covers_every_platform(harness: OciHarness, signed: SignedRepo) -> None:
    sign_legacy(signed.repo, signed.index, P256)
    result = evaluate(query(harness, signed.scripted.respond), P256)
    covered = {
        (str(observation.platform), hash_)
        for hash_, observation in result.observations
        if isinstance(observation, OtherSignature) and observation.vouches
    }
    assert len(covered) == 3
    assert ("linux_amd64", zh(LINUX)) in covered
    assert {hash_.scheme for _, hash_ in covered} == {"zh"}
    assert not harness.list_requests("/blobs/sha256:" + zh(LINUX).text[3:])


def test_unavailable_manifest_is_reported_as_gap(harness: OciHarness, signed: SignedRepo) -> None:
    sign_legacy(signed.repo, signed.index, P256)
    first = next(iter(signed.repo.manifests))
    signed.scripted.overrides[f"/v2/{NAME}/manifests/{first}"] = error_response(500, "UNKNOWN")
    result = query(harness, signed.scripted.respond)
    (gap,) = result.signature_gaps
    assert "linux_amd64" in gap
    assert states(result, P256) == [GOOD]


def test_referrers_are_paginated(harness: OciHarness, signed: SignedRepo) -> None:
    listed = [sign_with_bundle(signed.repo, signed.index, key) for key in (STRANGER, P256)]
    result = query(harness, WithReferrers(signed.scripted.respond, {signed.index["digest"]: listed}, page=1).respond)
    assert states(result, P256)[1] == GOOD
    assert len(harness.list_requests(API)) == 2


WITHOUT_API: dict[str, Response] = {
    "404 text": Response(status=404, body=b"not found"),
    "404 method": error_response(404, "METHOD_UNKNOWN"),
    "404 manifest": error_response(404, "MANIFEST_UNKNOWN"),
    "404 name": error_response(404, "NAME_UNKNOWN"),
    "405": error_response(405, "UNSUPPORTED"),
    "406": error_response(406, "UNSUPPORTED"),
    "501": Response(status=501),
    "a web page": Response(body=b"<!doctype html><html>", headers=(("Content-Type", "text/html"),)),
    "some JSON": Response.from_json([]),
    "an empty list": manifest_response(OCI_INDEX, b'{"schemaVersion":2,"manifests":[]}'),
    "elsewhere": redirect("https://elsewhere.example.test/web", 303),
    "elsewhere, insecurely": redirect("http://elsewhere.example.test/web", 303),
}
API_FAILURES: dict[str, Response] = {
    "400": error_response(400, "BAD"),
    "401": Response(status=401),
    "403": error_response(403, "DENIED"),
    "429": Response(status=429),
    "503": Response(status=503),
}


@pytest.mark.parametrize("response", WITHOUT_API.values(), ids=WITHOUT_API.keys())
def test_missing_referrers_api_falls_back_to_tag(harness: OciHarness, signed: SignedRepo, response: Response) -> None:
    add_referrers_tag(signed.repo, signed.index, sign_with_bundle(signed.repo, signed.index, P256))
    signed.scripted.overrides[signed.api] = response
    respond = lambda host, path, headers: (  # noqa: E731
        signed.scripted.respond(host, path, headers) if host == HOST else Response(body=b"<html>")
    )
    result = query(harness, respond)
    assert states(result, P256) == [GOOD]
    assert result.signature_gaps == ()


@pytest.mark.parametrize("response", API_FAILURES.values(), ids=API_FAILURES.keys())
def test_referrers_failure_is_reported_as_gap(harness: OciHarness, signed: SignedRepo, response: Response) -> None:
    signed.scripted.overrides[signed.api] = response
    result = query(harness, signed.scripted.respond)
    (gap,) = result.signature_gaps
    assert "cannot list the signatures" in gap
    audit = Audit(address=PLAIN, version=VERSION, source_answers=(result,))
    severities = {
        bool(keys): [problem.severity for problem in apply_policy(cosign_policy(*keys), audit, NOW).problems]
        for keys in ((), (P256,))
    }
    assert severities == {False: [Severity.NOTE], True: [Severity.WARNING]}


def test_referrers_failure_keeps_other_signatures(harness: OciHarness, signed: SignedRepo) -> None:
    sign_legacy(signed.repo, signed.index, P256)
    signed.scripted.overrides[signed.api] = error_response(400, "BAD")
    result = query(harness, signed.scripted.respond)
    assert states(result, P256) == [GOOD]
    audit = Audit(address=PLAIN, version=VERSION, source_answers=(result,))
    assert {problem.severity for problem in apply_policy(cosign_policy(P256), audit, NOW).problems} == {Severity.NOTE}


def test_unsigned_index_has_no_signatures_or_gaps(harness: OciHarness, signed: SignedRepo) -> None:
    result = query(harness, WithReferrers(signed.scripted.respond).respond)
    assert (result.other_signatures, result.signature_gaps) == ((), ())


@pytest.mark.parametrize("digest", ["sha256:" + "0" * 64, None], ids=["of something else", "of nothing"])
def test_wrong_subject_is_reported_but_signature_is_verified(
    harness: OciHarness, signed: SignedRepo, digest: str | None
) -> None:
    subject = None if digest is None else {"mediaType": OCI_INDEX, "digest": digest, "size": 1}
    listed = sign_with_bundle(signed.repo, signed.index, P256, subject=subject)
    result = query(harness, WithReferrers(signed.scripted.respond, {signed.index["digest"]: [listed]}).respond)
    assert "`subject`" in result.signature_gaps[0]
    assert states(result, P256) == [GOOD]


def test_signature_copied_from_other_digest_is_detected(harness: OciHarness, signed: SignedRepo) -> None:
    """A signature's location does not prove what it signs."""
    sign_legacy(signed.repo, signed.index, P256, over=payload(DIGEST))
    assert states(query(harness, signed.scripted.respond), P256) == [f"{fingerprint(P256)} of something else"]


@pytest.mark.parametrize("part", ["manifest", "layer"])
def test_signature_with_digest_mismatch_is_rejected(harness: OciHarness, signed: SignedRepo, part: str) -> None:
    listed = sign_with_bundle(signed.repo, signed.index, P256)
    if part == "manifest":
        _, body = signed.repo.manifests[listed["digest"]]
        signed.repo.manifests[listed["digest"]] = (OCI_MANIFEST, body.replace(b"2", b"3", 1))
    else:
        bundle = next(digest for digest, body in signed.repo.blobs.items() if b"dsseEnvelope" in body)
        signed.repo.blobs[bundle] = signed.repo.blobs[bundle].replace(b"sig", b"gis")
    result = query(harness, WithReferrers(signed.scripted.respond, {signed.index["digest"]: [listed]}).respond)
    assert result.other_signatures == ()
    assert "cannot fetch" in result.signature_gaps[0]


def flood(signed: SignedRepo, kind: str) -> Respond:
    listed = [sign_with_bundle(signed.repo, signed.index, P256)]
    if kind == "referrers":
        listed += [{"mediaType": OCI_INDEX, "digest": f"sha256:{n:064x}", "size": 1} for n in range(900)]
    if kind == "entries":
        listed += [{"mediaType": OCI_INDEX, "digest": f"sha256:{n:064x}", "size": 1} for n in range(10_000)]
    if kind == "a vast manifest":
        listed.append({"mediaType": OCI_MANIFEST, "digest": f"sha256:{1:064x}", "size": 10**9})
    if kind == "a vast layer":
        layer = {"mediaType": "application/vnd.dev.sigstore.bundle.v0.3+json", "digest": f"sha256:{1:064x}"}
        document = image(signed.repo.empty(), [{**layer, "size": 10**9}])
        listed.append(signed.repo.manifest({**document, "subject": signed.index}, OCI_MANIFEST))
    if kind == "layers":
        sign_legacy(signed.repo, signed.index, *[P256] * 70)
    return WithReferrers(signed.scripted.respond, {signed.index["digest"]: listed}, page=100_000).respond


@pytest.mark.parametrize(
    ("kind", "limit"),
    [
        ("referrers", "64 of the 901"),
        ("entries", "1048576 bytes"),
        ("a vast manifest", "1000000000 bytes, limit 1048576"),
        ("a vast layer", "1000000000 bytes, limit 1048576"),
        ("layers", "first 64 of 71"),
    ],
)
def test_exceeding_limit_keeps_signatures_already_found(
    harness: OciHarness, signed: SignedRepo, kind: str, limit: str
) -> None:
    sign_legacy(signed.repo, signed.index, P256)
    result = query(harness, flood(signed, kind))
    assert any(limit in gap for gap in result.signature_gaps), result.signature_gaps
    assert GOOD in states(result, P256)
    assert len(harness.list_requests("/blobs/")) < 10


def test_referrers_page_limit_applies(harness: OciHarness, signed: SignedRepo, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(referrers, "MAX_PAGES", 3)
    sign_legacy(signed.repo, signed.index, P256)
    number = iter(range(1_000))

    def endless(headers: object) -> Response:
        link = f'<{signed.api}?page={next(number)}>; rel="next"'
        return Response(headers=(("Content-Type", OCI_INDEX), ("Link", link)), body=b'{"manifests":[]}')

    signed.scripted.overrides[signed.api] = endless
    result = query(harness, signed.scripted.respond)
    assert "3 pages" in result.signature_gaps[0]
    assert states(result, P256) == [GOOD]
    assert len(harness.list_requests(API)) == 3


@pytest.mark.parametrize("tag", ["", ".sig"])
def test_invalid_or_denied_signature_tag_is_reported_as_gap(harness: OciHarness, signed: SignedRepo, tag: str) -> None:
    wrong = image(signed.repo.empty(), []) if not tag else {"manifests": [signed.index]}
    signed.repo.manifest(wrong, OCI_MANIFEST, f"sha256-{digest_hex(signed.index)}{tag}")
    (gap,) = query(harness, signed.scripted.respond).signature_gaps
    assert "was expected" in gap
    signed.scripted.overrides[f"/v2/{NAME}/manifests/sha256-{digest_hex(signed.index)}{tag}"] = error_response(
        403, "DENIED"
    )
    result = query(harness, signed.scripted.respond)
    (gap,) = result.signature_gaps
    assert "DENIED" in gap
    assert [cause.is_temporary for cause, _ in result.signature_failures] == [False]


def test_unavailable_signature_tag_is_a_temporary_failure(harness: OciHarness, signed: SignedRepo) -> None:
    path = f"/v2/{NAME}/manifests/sha256-{digest_hex(signed.index)}.sig"
    signed.scripted.overrides[path] = error_response(503, "UNAVAILABLE")
    result = query(harness, signed.scripted.respond)
    assert [cause.is_temporary for cause, _ in result.signature_failures] == [True]


def test_non_image_referrer_is_reported(harness: OciHarness, signed: SignedRepo) -> None:
    listed = signed.repo.manifest({"manifests": [signed.index]}, OCI_MANIFEST)
    result = query(harness, WithReferrers(signed.scripted.respond, {signed.index["digest"]: [listed]}).respond)
    assert "was expected" in result.signature_gaps[0]


def test_signature_count_limit_applies(
    harness: OciHarness, signed: SignedRepo, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("lockwarden.core.sources.oci_mirror.signatures.MAX_SIGNATURES", 1)
    sign_legacy(signed.repo, signed.index, P256, STRANGER)
    result = query(harness, signed.scripted.respond)
    assert (len(result.other_signatures), "1 of 2 signatures" in result.signature_gaps[0]) == (1, True)


def test_both_layouts_are_found_in_real_registry(harness: OciHarness, registry: Registry, signed: SignedRepo) -> None:
    sign_legacy(signed.repo, signed.index, P256, STRANGER)
    add_referrers_tag(signed.repo, signed.index, sign_with_bundle(signed.repo, signed.index, P256))
    signed.repo.push(registry, "signed/plain")
    harness.server.serve(registry.respond)
    result = harness.query(f"{HOST}/signed/{{type}}", check=False)
    assert states(result, P256) == [GOOD, " no known key", GOOD]
    assert all(signature.state is EvidenceState.NO_KNOWN_KEY for signature in result.other_signatures)
    assert result.signature_gaps == ()
