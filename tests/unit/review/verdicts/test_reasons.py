"""Reason messages and their supporting evidence."""

from builders.audits import FINGERPRINT, FOLDER, LINUX, computed, listed, reported, signed, trusted, zh
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import Basis, ListShape, Observation
from lockwarden.core.authentication.keys.signing_keys import SignatureState
from lockwarden.core.review.verdicts.reasons import Reason, Tone, describe_observation, format_fingerprint

HASH = zh("any")


def describe(observation: Observation, *, sufficient: bool = True, contradiction: str = "") -> Reason:
    return describe_observation(HASH, observation, sufficient=sufficient, contradiction=contradiction)


@table(
    ("observation", "message"),
    [
        (signed(), "SHA256SUMS line 1 was signed by 89ABCDEF01234567 on 2026-05-01: good signature"),
        (
            signed(state=SignatureState.EXPIRED_KEY),
            "SHA256SUMS line 1 was signed by 89ABCDEF01234567 on 2026-05-01: expired key, valid at signing time",
        ),
        (
            signed(state=SignatureState.REVOKED),
            "SHA256SUMS line 1 was signed by 89ABCDEF01234567 on 2026-05-01: revoked key",
        ),
        (
            replace(signed(), signed_at=None, line=None),
            "SHA256SUMS was signed by 89ABCDEF01234567: good signature",
        ),
        (reported(file_name="a.zip"), "listed by the origin registry in SHA256SUMS as a.zip"),
        (reported(), "listed by the origin registry in SHA256SUMS"),
        (
            reported(LINUX, shape=ListShape.PACKAGES),
            "reported by the origin registry for linux_amd64 in the “packages” list of its API response",
        ),
        (trusted(LINUX), "listed by the trusted mirror mirror"),
        (listed(LINUX), "listed by mirror for linux_amd64 (not proof of authenticity)"),
        (listed(), "listed by mirror (not proof of authenticity)"),
        (computed(LINUX), "computed locally from the linux_amd64 package (source: the origin registry)"),
        (
            computed(LINUX, source=FOLDER, basis=Basis.DIRECTORY),
            "computed locally from the linux_amd64 directory (source: folder)",
        ),
    ],
)
def test_observation_message(observation: Observation, message: str) -> None:
    assert str(describe(observation)) == message


def test_only_sufficient_observation_supports_hash() -> None:
    assert describe(signed()).tone is Tone.FOR
    assert describe(listed(), sufficient=False).tone is Tone.NOTE


def test_contradiction_and_rejection_include_the_cause() -> None:
    contradicted = describe(computed(LINUX), sufficient=False, contradiction="the origin has other bytes")
    assert (contradicted.tone, contradicted.text.endswith("but the origin has other bytes")) == (Tone.AGAINST, True)
    refused = describe(reported(refused="the list is not signed"), sufficient=False)
    assert (refused.tone, refused.text.endswith("but the list is not signed")) == (Tone.AGAINST, True)


def test_evidence_has_full_fingerprints_digests_and_urls() -> None:
    subkey = "F" * 40
    evidence = describe(replace(signed(), signing_fingerprint=subkey)).evidence
    assert f"key {format_fingerprint(FINGERPRINT)}" in evidence
    assert f"signing subkey {format_fingerprint(subkey)}" in evidence
    assert f"SHA256SUMS sha256 {'5' * 64}, https://registry.example.test/SHA256SUMS" in evidence
    assert describe(computed(LINUX, package_zh=zh("archive"))).evidence[-1] == f"archive {zh('archive')}"
    assert describe(replace(computed(LINUX), location="")).evidence == ()


def test_primary_key_signature_omits_subkey() -> None:
    assert not any("subkey" in line for line in describe(signed()).evidence)


def test_fingerprint_is_grouped_in_fours() -> None:
    assert format_fingerprint("0123456789ABCDEF0123") == "0123 4567 89AB CDEF 0123"
