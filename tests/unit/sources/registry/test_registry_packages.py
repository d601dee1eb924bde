"""Verification of a registry package, and whether Terraform and OpenTofu would accept it."""

from typing import Any

import pytest
from builders.registry_cases import (
    DARWIN,
    DARWIN_H1,
    DARWIN_ZH,
    LINUX,
    LINUX_FILE,
    LINUX_H1,
    LINUX_ZH,
    OTHER_ZH,
    SUMS,
    archive_facts,
    key_evaluation,
    package_response,
    signed_sums,
    unsigned_sums,
)
from builders.tables import table

from lockwarden.core.authentication.archives.oddities import Oddity, OddityCode
from lockwarden.core.authentication.evidence.observations import Basis, ComputedLocally
from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.authentication.keys.signing_keys import SignatureState
from lockwarden.core.sources.protocols.registry_documents import PackageClaim, UnsignedPackages
from lockwarden.core.sources.registry.checks import find_metadata_rejection
from lockwarden.core.sources.registry.package_response import PackageResponse
from lockwarden.core.sources.registry.packages import ReceivedPackage, find_response_problems
from lockwarden.core.sources.registry.signed_sums import SignedSums
from lockwarden.core.sources.registry.sums_observations import find_conflicting_files
from lockwarden.core.values.clients import Client, ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.severity import Severity

OPENTOFU = ClientSettings()
TERRAFORM = ClientSettings(client=Client.TERRAFORM)
SIZE = 100


def make_package(
    response: PackageResponse | None = None,
    sums: SignedSums | None = None,
    *,
    settings: ClientSettings = OPENTOFU,
    zh: Hash = LINUX_ZH,
    **changes: Any,
) -> ReceivedPackage:
    document = sums or signed_sums(settings=settings)
    values: dict[str, Any] = {"facts": archive_facts(), "size": SIZE} | changes
    return ReceivedPackage(
        response=response or package_response(),
        checksums=document,
        conflicts=find_conflicting_files([document]),
        settings=settings,
        source="direct",
        location="https://example.test/package.zip",
        zh=zh,
        **values,
    )


def packages(*hashes: str, size: int = SIZE, platform: Platform = LINUX, parse_error: str = "") -> UnsignedPackages:
    claim = PackageClaim(platform=platform, hashes=tuple(Hash(text) for text in hashes), size=size)
    return UnsignedPackages(claims=(claim,), parse_error=parse_error)


def codes(package: ReceivedPackage) -> dict[str, Severity]:
    return {problem.code: problem.severity for problem in package.iter_problems()}


def computed(package: ReceivedPackage) -> dict[Hash, ComputedLocally]:
    by_hash = {}
    for hash_, observation in package.iter_observations():
        assert isinstance(observation, ComputedLocally)
        by_hash[hash_] = observation
    return by_hash


def test_package_matching_response_and_checksums_is_accepted() -> None:
    package = make_package()
    facts = package.package_facts
    assert facts.outcome is Outcome.ANSWERED
    assert (facts.zh, facts.size, facts.promised) == (LINUX_ZH, SIZE, frozenset({LINUX_ZH}))
    assert not facts.client_refusal
    assert not facts.detail
    assert not codes(package)
    by_hash = computed(package)
    assert set(by_hash) == {LINUX_ZH, LINUX_H1}
    assert all(observation.vouches for observation in by_hash.values())
    assert by_hash[LINUX_H1].package_zh == LINUX_ZH
    assert by_hash[LINUX_H1].platform == LINUX


def test_directory_h1_is_recorded_separately() -> None:
    by_hash = computed(make_package(facts=archive_facts(LINUX_H1, DARWIN_H1)))
    assert {hash_: observation.basis for hash_, observation in by_hash.items()} == {
        LINUX_ZH: Basis.ARCHIVE,
        LINUX_H1: Basis.ARCHIVE,
        DARWIN_H1: Basis.DIRECTORY,
    }
    assert set(computed(make_package(facts=archive_facts(None, DARWIN_H1)))) == {LINUX_ZH, DARWIN_H1}
    assert set(computed(make_package(facts=archive_facts(LINUX_H1, None)))) == {LINUX_ZH, LINUX_H1}


def test_checksum_mismatch_is_rejected() -> None:
    package = make_package(zh=OTHER_ZH)
    facts = package.package_facts
    assert OTHER_ZH.value in facts.client_refusal
    assert facts.promised == frozenset()
    assert "registry's response" in facts.detail
    assert not any(observation.vouches for observation in computed(package).values())
    assert codes(package) == {"package-contradicts-shasum": Severity.ERROR}


def test_shasum_mismatch_reports_all_digests() -> None:
    package = make_package(package_response(shasum=OTHER_ZH.value))
    (problem,) = package.iter_problems()
    assert problem.code == "shasum-contradicts-sums"
    assert OTHER_ZH.value in problem.message
    assert problem.message.count(LINUX_ZH.value) == 2
    assert "SHA256SUMS line 1" in package.package_facts.client_refusal
    assert package.rejection
    stale_list = make_package(package_response(shasum=OTHER_ZH.value), zh=OTHER_ZH)
    assert "checksum in SHA256SUMS" in stale_list.rejection
    assert stale_list.package_facts.promised == frozenset()


def test_stale_checksum_does_not_explain_a_package_that_is_not_the_signed_one() -> None:
    package = make_package(package_response(shasum=DARWIN_ZH.value), zh=OTHER_ZH)
    assert set(codes(package)) == {"shasum-contradicts-sums", "package-contradicts-shasum"}


def test_unlisted_package_is_untrusted() -> None:
    package = make_package(sums=signed_sums(f"{DARWIN_ZH.value}  {LINUX_FILE}x\n"))
    assert "not listed" in package.rejection
    assert package.package_facts.client_refusal == f"SHA256SUMS has no hash for “{LINUX_FILE}”"
    assert codes(package) == {"package-not-listed": Severity.ERROR}
    both = make_package(sums=signed_sums(f"{DARWIN_ZH.value}  {LINUX_FILE}x\n"), zh=OTHER_ZH)
    assert set(codes(both)) == {"package-not-listed", "package-contradicts-shasum"}


def test_url_as_filename_is_verified_but_not_installable() -> None:
    package = make_package(package_response(filename=f"https://dl.example.test/{LINUX_FILE}"))
    assert package.package_facts.client_refusal == f"SHA256SUMS has no hash for “https://dl.example.test/{LINUX_FILE}”"
    assert not package.rejection
    assert package.package_facts.promised == {LINUX_ZH}
    assert codes(package) == {"package-listed-otherwise": Severity.WARNING}


def test_custom_filename_in_checksums_is_accepted() -> None:
    package = make_package(
        package_response(filename="widget-linux.zip"), signed_sums(f"{LINUX_ZH.value}  widget-linux.zip\n")
    )
    assert not package.rejection
    assert not package.package_facts.client_refusal


def test_other_listed_file_is_installable_but_untrusted() -> None:
    other = package_response(filename="terraform-provider-widget_1.0.0_debug.zip", shasum=OTHER_ZH.value)
    package = make_package(
        other, signed_sums(f"{SUMS}{OTHER_ZH.value}  terraform-provider-widget_1.0.0_debug.zip\n"), zh=OTHER_ZH
    )
    assert "disagree about which file" in package.rejection
    assert not package.package_facts.client_refusal
    assert package.package_facts.promised == {OTHER_ZH}
    (problem,) = package.iter_problems()
    assert problem.code == "shasum-contradicts-sums"
    assert "terraform-provider-widget_1.0.0_debug.zip" in problem.message
    assert "`init` may accept" in problem.hint


@table(
    ("suffix", "other"),
    [("darwin_arm64", "darwin_arm64"), ("linux_amd64", ""), ("Linux_AMD64", ""), ("linux_armv6", ""), ("debug", "")],
)
def test_filename_mismatch_requires_well_known_platform(suffix: str, other: str) -> None:
    response = package_response(filename=f"terraform-provider-widget_1.0.0_{suffix}.zip")
    assert response.other_file == other
    assert response.is_mismatched is bool(other)
    codes = [problem.code for problem in find_response_problems(response, OPENTOFU, source="direct")]
    assert codes == (["answer-for-other-platform"] if other else [])


def test_binary_marker_makes_client_reject_package() -> None:
    package = make_package(sums=signed_sums(f"{LINUX_ZH.value} *{LINUX_FILE}\n"))
    assert package.package_facts.client_refusal == f"SHA256SUMS has no hash for “{LINUX_FILE}”"
    assert not package.rejection


def test_malformed_digest_makes_client_reject_package() -> None:
    package = make_package(sums=signed_sums(f"{'1' * 66}  {LINUX_FILE}\n{SUMS}"))
    assert "line 1 has 66 hexadecimal digits" in package.package_facts.client_refusal
    assert not package.rejection


def test_file_with_two_hashes_is_installable_but_untrusted() -> None:
    package = make_package(sums=signed_sums(f"{SUMS}{OTHER_ZH.value}  {LINUX_FILE}\n"))
    assert not package.package_facts.client_refusal
    assert package.rejection == f"the registry lists conflicting checksums for {LINUX_FILE}"
    assert not any(observation.vouches for observation in computed(package).values())
    wrong_first = make_package(sums=signed_sums(f"{OTHER_ZH.value}  {LINUX_FILE}\n{SUMS}"))
    assert "SHA256SUMS line 1" in wrong_first.package_facts.client_refusal


def test_bad_signature_rejects_package() -> None:
    package = make_package(sums=signed_sums(SUMS, key_evaluation(SignatureState.BAD)))
    assert "signature is bad" in package.rejection
    assert "key number 1" in package.package_facts.client_refusal
    assert package.package_facts.promised == {LINUX_ZH}


def test_package_is_accepted_when_signing_is_skipped() -> None:
    package = make_package(sums=unsigned_sums())
    assert not package.rejection
    assert not package.package_facts.client_refusal


def test_empty_checksum_line_makes_client_fail() -> None:
    package = make_package(sums=signed_sums(f"{SUMS}\n"))
    assert "line 3" in package.package_facts.client_refusal
    assert not package.rejection


@table(
    ("claims", "refusal", "code"),
    [
        (packages(str(LINUX_ZH)), "", None),
        (packages(str(LINUX_ZH), "h9:x", str(LINUX_H1)), "", None),
        (packages(str(LINUX_ZH), size=101), "101 bytes", "package-size-differs"),
        (
            packages(str(LINUX_ZH), size=0),
            "invalid package size (0) in its `packages` field (only OpenTofu 1.12 and",
            None,
        ),
        (packages(str(LINUX_ZH), size=-5), "invalid package size (-5)", None),
        (packages(str(DARWIN_ZH), platform=DARWIN), "no entry for linux_amd64", None),
        (packages(str(LINUX_ZH), str(OTHER_ZH)), str(OTHER_ZH), None),
        (packages(str(LINUX_H1)), "no zh hash for linux_amd64", None),
        (packages(f"zh:{'A' * 64}"), f"zh:{'A' * 64}", None),
        (packages(str(LINUX_ZH), parse_error="is odd"), "is odd", None),
    ],
)
def test_only_opentofu_validates_packages_field(claims: UnsignedPackages, refusal: str, code: str | None) -> None:
    response = package_response(packages=claims)
    package = make_package(response)
    message = package.package_facts.client_refusal
    assert refusal in message
    assert bool(message) == bool(refusal)
    assert set(codes(package)) == ({code} if code else set())
    assert not package.rejection
    assert not make_package(response, settings=TERRAFORM).package_facts.client_refusal


@table(
    ("changes", "refusal", "code"),
    [
        ({"protocols": ("4.0",)}, "protocol 4.0", "protocol-unsupported"),
        ({"protocols": ("7.0", "4.1")}, "protocol 7.0, 4.1", "protocol-unsupported"),
        ({"protocols": ("five",)}, "invalid plugin protocol version “five”", "protocol-unsupported"),
        ({"os": "plan9"}, "a package for plan9_amd64 instead of linux_amd64", "answer-for-other-platform"),
        ({"shasum": "xyz"}, "invalid SHA-256 digest “xyz”", "answer-without-digest"),
    ],
)
def test_metadata_rejected_by_clients_is_reported(changes: dict[str, Any], refusal: str, code: str) -> None:
    response = package_response(**changes)
    assert refusal in find_metadata_rejection(response, OPENTOFU)
    assert refusal in make_package(response).package_facts.client_refusal
    assert [problem.code for problem in find_response_problems(response, TERRAFORM, source="direct")] == [code]


@table("protocols", [(), ("5.0",), ("6.3",), ("4.0", "5.2"), ("6",)])
def test_supported_protocol_is_accepted(protocols: tuple[str, ...]) -> None:
    response = package_response(protocols=protocols)
    assert not find_metadata_rejection(response, OPENTOFU)
    assert not list(find_response_problems(response, OPENTOFU, source="direct"))


def test_digest_comparison_ignores_case() -> None:
    zh = Hash(f"zh:{'ab' * 32}")
    package = make_package(package_response(shasum="AB" * 32), signed_sums(f"{'aB' * 32}  {LINUX_FILE}\n"), zh=zh)
    assert not package.rejection
    assert not package.package_facts.client_refusal


@pytest.mark.parametrize(
    ("changes", "code"),
    [
        ({"packages": packages(str(DARWIN_ZH), platform=DARWIN)}, "packages-incomplete"),
        ({"packages": packages(str(LINUX_ZH), size=0)}, "package-size-invalid"),
        ({"surplus_keys": 3}, "too-many-signing-keys"),
    ],
)
def test_response_anomaly_is_a_warning(changes: dict[str, Any], code: str) -> None:
    (problem,) = find_response_problems(package_response(**changes), OPENTOFU, source="direct")
    assert (problem.code, problem.severity) == (code, Severity.WARNING)


def test_invalid_archive_has_only_zh() -> None:
    package = make_package(zh=OTHER_ZH, facts=None, archive_error="it is a web page")
    assert set(computed(package)) == {OTHER_ZH}
    assert set(codes(package)) == {"package-contradicts-shasum", "package-not-an-archive"}
    assert package.package_facts.h1s == frozenset()
    promised = make_package(facts=None, archive_error="it is a web page")
    assert promised.package_facts.detail == "it is a web page"


def test_archive_anomalies_are_reported() -> None:
    warning = Oddity(code=OddityCode.JUNK_PREFIX, message="it starts with 3 other bytes")
    fatal = Oddity(code=OddityCode.ENCRYPTED, message="“a” is encrypted", fatal=True)
    package = make_package(facts=archive_facts(None, None, (fatal, warning)))
    assert codes(package) == {"archive-encrypted": Severity.ERROR, "archive-junk-prefix": Severity.WARNING}
    assert set(computed(package)) == {LINUX_ZH}
