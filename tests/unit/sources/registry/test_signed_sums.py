"""Acceptance of signed SHA256SUMS files, and the resulting observations and problems."""

import pytest
from builders.listed_sums import MANIFEST, collect_sums_problems, observations, trusted_observations
from builders.registry_cases import (
    DARWIN,
    DARWIN_FILE,
    DARWIN_ZH,
    LINUX,
    LINUX_FILE,
    LINUX_ZH,
    MAIN_KEY,
    OTHER_KEY,
    OTHER_ZH,
    SUMS,
    key_evaluation,
    signed_sums,
    unsigned_sums,
)
from builders.tables import table

from lockwarden.core.authentication.evidence.observations import ReportedByRegistry, SignedBy
from lockwarden.core.authentication.keys.signing_keys import DOCUMENT_MISMATCH, ConclusionKind, SignatureState
from lockwarden.core.sources.registry.signature_problems import find_signature_problems
from lockwarden.core.sources.registry.signed_sums import SignedSums
from lockwarden.core.sources.registry.sums_observations import (
    build_zh_list,
    compute_signer_limit,
    report_omitted_signers,
)
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

ENFORCE_EXPIRATION = ClientSettings(enforce_expiration=True)


def signature_codes(sums: SignedSums) -> dict[str, Severity]:
    return {problem.code: problem.severity for problem in find_signature_problems(sums, source="direct")}


def test_good_signature_covers_every_line() -> None:
    sums = signed_sums()
    assert not sums.rejection
    assert trusted_observations(sums) == [
        ("1", "signed by"),
        ("1", "reported by registry"),
        ("2", "signed by"),
        ("2", "reported by registry"),
    ]
    first = observations(sums)[0][1]
    assert isinstance(first, SignedBy)
    assert (first.line, first.file_name, first.platform) == (1, LINUX_FILE, LINUX)
    assert (first.fingerprint, first.key_id) == (MAIN_KEY, "A" * 16)
    assert first.document == sums.document
    assert sums.platforms == {LINUX, DARWIN}
    assert sums.signature.conclusion.kind is ConclusionKind.ACCEPTED
    assert not signature_codes(sums)


def test_non_package_file_is_signed_without_platform() -> None:
    sums = signed_sums(f"{SUMS}{'3' * 64}  {MANIFEST}\n{'4' * 64}  LICENSE\n")
    signed = {digit: observation for digit, observation in observations(sums) if isinstance(observation, SignedBy)}
    assert signed["3"].platform is None
    assert signed["3"].file_name == MANIFEST
    assert signed["3"].vouches
    assert signed["4"].vouches
    assert not collect_sums_problems(sums)


@table(
    ("state", "valid_when_signed", "reason", "code"),
    [
        (SignatureState.BAD, True, "signature is bad", "signature-bad"),
        (SignatureState.REVOKED, True, "key was revoked", "signing-key-revoked"),
        (SignatureState.EXPIRED_KEY, False, "date is outside", "signed-outside-validity"),
        (SignatureState.EXPIRED_SIGNATURE, False, "validity period", "signed-outside-validity"),
        (SignatureState.UNKNOWN_ISSUER, False, "not signed by", "signature-unknown-issuer"),
        (SignatureState.UNDECODABLE_KEY, False, "signing key cannot be decoded", "signing-key-undecodable"),
        (SignatureState.UNDECODABLE_SIGNATURE, False, "signature cannot be decoded", "signature-undecodable"),
    ],
)
def test_checksums_without_valid_signature_are_rejected(
    state: SignatureState, valid_when_signed: bool, reason: str, code: str
) -> None:
    sums = signed_sums(SUMS, key_evaluation(state, valid_when_signed=valid_when_signed))
    assert reason in sums.rejection
    assert trusted_observations(sums) == []
    assert build_zh_list([sums], complete=True) is None
    assert signature_codes(sums)[code] is Severity.ERROR
    reported = [observation for _, observation in observations(sums) if isinstance(observation, ReportedByRegistry)]
    assert [observation.refused for observation in reported] == [sums.rejection] * 2


def test_unsigned_checksums_are_used_if_client_skips_signing() -> None:
    sums = unsigned_sums()
    assert not sums.rejection
    assert trusted_observations(sums) == [("1", "reported by registry"), ("2", "reported by registry")]
    zh_list = build_zh_list([sums], complete=True)
    assert zh_list is not None
    assert not zh_list.authenticated
    assert zh_list.signers == frozenset()
    assert signature_codes(sums) == {"signing-skipped": Severity.WARNING}


@pytest.mark.parametrize(
    ("address", "settings"),
    [
        ("example.test", ClientSettings()),
        ("registry.opentofu.org", ClientSettings(enforce_validation=True)),
        ("registry.opentofu.org", ClientSettings(client=Client.TERRAFORM)),
    ],
)
def test_unsigned_checksums_are_rejected_if_client_requires_key(address: str, settings: ClientSettings) -> None:
    from lockwarden.core.values.addresses import ProviderAddress

    sums = unsigned_sums(address=ProviderAddress.parse(f"{address}/acme/widget"), settings=settings)
    assert "no signing key" in sums.rejection
    assert trusted_observations(sums) == []
    assert signature_codes(sums) == {"signing-key-missing": Severity.ERROR}


def test_key_expired_after_signing_warns() -> None:
    sums = signed_sums(SUMS, key_evaluation(SignatureState.EXPIRED_KEY))
    assert ("1", "signed by") in trusted_observations(sums)
    assert signature_codes(sums) == {"signing-key-expired": Severity.WARNING}


@pytest.mark.parametrize("state", [SignatureState.EXPIRED_KEY, SignatureState.EXPIRED_SIGNATURE])
def test_expired_key_is_rejected_when_enforced(state: SignatureState) -> None:
    sums = signed_sums(SUMS, key_evaluation(state), settings=ENFORCE_EXPIRATION)
    assert "expired" in sums.rejection
    assert trusted_observations(sums) == []
    refused = [observation.refused for _, observation in observations(sums) if isinstance(observation, SignedBy)]
    assert ["expired" in reason for reason in refused] == [True, True]
    assert signature_codes(sums) == {"signing-key-expired": Severity.ERROR}


def test_expired_key_is_ignored_if_another_is_valid() -> None:
    expired = key_evaluation(SignatureState.EXPIRED_KEY, fingerprint=OTHER_KEY)
    sums = signed_sums(SUMS, expired, key_evaluation(position=1), settings=ENFORCE_EXPIRATION)
    assert not sums.rejection
    zh_list = build_zh_list([sums], complete=True)
    assert zh_list is not None
    assert zh_list.signers == {MAIN_KEY}
    assert signature_codes(sums) == {"signing-key-expired": Severity.WARNING}


def test_key_after_unreadable_key_verifies_but_client_rejects() -> None:
    sums = signed_sums(
        SUMS, key_evaluation(SignatureState.UNDECODABLE_KEY, detail="not armour"), key_evaluation(position=1)
    )
    assert not sums.rejection
    assert ("1", "signed by") in trusted_observations(sums)
    assert signature_codes(sums) == {
        "signing-key-undecodable": Severity.ERROR,
        "client-refuses-signature": Severity.WARNING,
    }
    warning = next(p for p in find_signature_problems(sums, source="direct") if p.code == "client-refuses-signature")
    assert "OpenTofu" in warning.message
    assert "key number 1" in warning.message


def test_undecodable_key_after_good_key_warns() -> None:
    sums = signed_sums(SUMS, key_evaluation(), key_evaluation(SignatureState.UNDECODABLE_KEY, position=1))
    assert signature_codes(sums) == {"signing-key-undecodable": Severity.WARNING}


def test_unknown_issuer_lists_registry_keys() -> None:
    sums = signed_sums(SUMS, key_evaluation(SignatureState.UNKNOWN_ISSUER), issuers=[OTHER_KEY])
    (problem,) = find_signature_problems(sums, source="direct")
    assert OTHER_KEY in problem.message
    assert MAIN_KEY in problem.message
    no_issuer = signed_sums(SUMS, key_evaluation(SignatureState.UNDECODABLE_KEY), issuers=[])
    messages = {p.code: p.message for p in find_signature_problems(no_issuer, source="direct")}
    assert "unidentified key" in messages[ProblemCode.SIGNATURE_UNKNOWN_ISSUER]
    assert "no readable signing key" in messages[ProblemCode.SIGNATURE_UNKNOWN_ISSUER]


def test_checksums_listing_own_signature_explain_failure() -> None:
    edited = f"{SUMS}{'9' * 64}  terraform-provider-widget_1.0.0_SHA256SUMS.sig\n"
    (problem,) = find_signature_problems(signed_sums(edited, key_evaluation(SignatureState.BAD)), source="direct")
    assert "line 3" in problem.message
    assert "changed after signing" in problem.message
    (other,) = find_signature_problems(signed_sums(SUMS, key_evaluation(SignatureState.BAD)), source="direct")
    assert "does not match" in other.message


def test_other_signature_fault_does_not_claim_tampering() -> None:
    edited = f"{SUMS}{'9' * 64}  terraform-provider-widget_1.0.0_SHA256SUMS.sig\n"
    bad = key_evaluation(SignatureState.BAD, detail="it carries a critical notation, which nobody here knows")
    (problem,) = find_signature_problems(signed_sums(edited, bad), source="direct")
    assert problem.message.endswith(bad.detail)
    assert "changed" not in problem.message
    (same,) = find_signature_problems(
        signed_sums(SUMS, key_evaluation(SignatureState.BAD, detail=DOCUMENT_MISMATCH)), source="direct"
    )
    assert "does not match" in same.message


def test_revocation_reason_is_reported() -> None:
    (problem,) = find_signature_problems(
        signed_sums(SUMS, key_evaluation(SignatureState.REVOKED, detail="compromised")), source="direct"
    )
    assert "(compromised)" in problem.message
    (undecodable,) = find_signature_problems(
        signed_sums(SUMS, key_evaluation(SignatureState.UNDECODABLE_SIGNATURE, detail="ASCII armour")), source="direct"
    )
    assert undecodable.message.endswith("cannot be decoded: ASCII armour")


@pytest.mark.parametrize("digest", ["sha1", "SHA1", "md5"])
def test_weak_digest_warns(digest: str) -> None:
    assert signature_codes(signed_sums(digests=[digest])) == {"signature-weak-digest": Severity.WARNING}


def test_each_distinct_signer_is_recorded_once() -> None:
    sums = signed_sums(
        SUMS, key_evaluation(), key_evaluation(fingerprint=OTHER_KEY, position=1), key_evaluation(position=2)
    )
    signers = [
        observation.fingerprint
        for digit, observation in observations(sums)
        if isinstance(observation, SignedBy) and digit == "1"
    ]
    assert signers == [MAIN_KEY, OTHER_KEY]


def test_signer_limit_prefers_valid_signers() -> None:
    lines = "".join(f"{number:064}  file{number}\n" for number in range(2_000))
    results = [
        key_evaluation(
            SignatureState.REVOKED if number == 0 else SignatureState.GOOD, fingerprint=f"{number:040}", position=number
        )
        for number in range(27)
    ]
    sums = signed_sums(lines, *results)
    signed = [
        observation
        for digit, observation in observations(sums)
        if isinstance(observation, SignedBy) and observation.line == 1
    ]
    assert [signed_by.fingerprint for signed_by in signed] == [f"{number:040}" for number in range(1, 26)]
    zh_list = build_zh_list([sums], complete=True)
    assert zh_list is not None
    assert len(zh_list.signers) == 26
    (warning,) = report_omitted_signers([sums], source="direct")
    assert (warning.code, warning.severity) == ("too-many-signers", Severity.WARNING)
    assert "omits 2 of" in warning.message


def test_signer_limit_is_shared_across_lists() -> None:
    lines = "".join(f"{number:064}  file{number}\n" for number in range(2_000))
    results = [
        key_evaluation(SignatureState.GOOD, fingerprint=f"{number:040}", position=number) for number in range(13)
    ]
    lists = [signed_sums(lines, *results), signed_sums(lines.upper(), *results)]
    assert compute_signer_limit(lists) == 12
    assert ["omits 1 of" in problem.message for problem in report_omitted_signers(lists, source="direct")] == [
        True,
        True,
    ]
    assert not [*report_omitted_signers(lists[:1], source="direct")]


def test_conflicting_hashes_are_neither_confirmed_nor_disowned() -> None:
    sums = signed_sums(f"{SUMS}{OTHER_ZH.value}  {LINUX_FILE}\n")
    assert trusted_observations(sums) == [("2", "signed by"), ("2", "reported by registry")]
    zh_list = build_zh_list([sums], complete=True)
    assert zh_list is not None
    assert zh_list.hashes == {LINUX_ZH, DARWIN_ZH, OTHER_ZH}
    (problem,) = collect_sums_problems(sums)
    assert (problem.code, problem.severity) == ("sums-conflict", Severity.ERROR)
    assert LINUX_FILE in problem.message
    assert "lines 1, 3" in problem.message


def test_conflict_across_lists_leaves_file_unconfirmed() -> None:
    first = signed_sums(f"{LINUX_ZH.value}  {LINUX_FILE}\n")
    second = signed_sums(f"{OTHER_ZH.value}  {LINUX_FILE}\n{DARWIN_ZH.value}  {DARWIN_FILE}\n")
    assert trusted_observations(first, second) == [("2", "signed by"), ("2", "reported by registry")]
    assert [problem.code for problem in collect_sums_problems(first, second)] == ["sums-conflict"] * 2


def test_rejected_list_causes_no_conflict() -> None:
    bad = signed_sums(f"{OTHER_ZH.value}  {LINUX_FILE}\n", key_evaluation(SignatureState.BAD))
    assert ("1", "signed by") in trusted_observations(signed_sums(), bad)
    zh_list = build_zh_list([signed_sums(), bad], complete=True)
    assert zh_list is not None
    assert zh_list.hashes == {LINUX_ZH, DARWIN_ZH}
    assert len(zh_list.documents) == 1


def test_excess_conflicts_are_summarized() -> None:
    lines = "".join(f"{digit * 64}  file{number}\n" for number in range(7) for digit in "12")
    problems = [problem for problem in collect_sums_problems(signed_sums(lines)) if problem.code == "sums-conflict"]
    assert len(problems) == 6
    assert "2 not shown" in problems[-1].message
