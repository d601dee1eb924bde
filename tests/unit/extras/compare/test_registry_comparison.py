"""Comparing a release's packages, signers and locked hashes across two registries."""

import pytest
from builders.audits import (
    ADDRESS,
    DARWIN,
    FINGERPRINT,
    LINUX,
    ORIGIN,
    WINDOWS,
    audit,
    computed,
    h1,
    make_source_result,
    origin_with,
    package,
    reported,
    signed,
    zh,
    zh_list,
)
from builders.run_results import locked
from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import Observation
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.extras.compare.registry_comparison import (
    ComparedFile,
    Likeness,
    PackageComparison,
    RegistryComparison,
    compare_registries,
)
from lockwarden.core.review.evaluation.entry import review_provider
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.errors import Stage
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.problem import Problem

OTHER = replace(ADDRESS, hostname=Hostname.parse("other.example.test"))
AMD = (zh("linux_amd64"), h1("linux_amd64"))
BOTH = origin_with(LINUX, DARWIN)


def make_origin(platform: Platform, zh_seed: str, h1_seed: str = "", *, fingerprint: str = FINGERPRINT) -> SourceResult:
    """Build a registry result with one package, which was downloaded if `h1_seed` is set."""
    digest = zh(zh_seed)
    observations: list[tuple[Hash, Observation]] = [
        (digest, signed(platform, fingerprint=fingerprint)),
        (digest, reported(platform)),
    ]
    if h1_seed:
        observations += [(hash_, computed(platform, package_zh=digest)) for hash_ in (digest, h1(h1_seed))]
    packages = [package(platform, zh=digest, h1=h1(h1_seed), promised=[digest])] if h1_seed else []
    return make_source_result(ORIGIN, *observations, platforms=[platform], lists=[zh_list(digest)], packages=packages)


def compare(first: SourceResult, second: SourceResult, *hashes: Hash) -> RegistryComparison:
    reviews = [
        review_provider(
            locked(*hashes, address=address),
            audit(result, address=address),
            settings=ClientSettings(),
            platforms=frozenset({LINUX}),
        )
        for address, result in ((ADDRESS, first), (OTHER, second))
    ]
    return compare_registries(reviews[0], reviews[1], ADDRESS)


def results_by_platform(comparison: RegistryComparison) -> dict[str, PackageComparison]:
    return {str(compared_package.platform): compared_package.result for compared_package in comparison.packages}


def test_identical_releases_match() -> None:
    comparison = compare(BOTH, BOTH, *AMD)
    assert (comparison.availability, comparison.platforms, comparison.signers) == (Likeness.SAME,) * 3
    assert set(results_by_platform(comparison).values()) == {PackageComparison.SAME_BYTES}
    assert [hash_.result for hash_ in comparison.hashes] == [Likeness.SAME, Likeness.SAME]
    assert comparison.exit_code is ExitCode.OK
    assert (comparison.first.host, comparison.second.host) == ("registry.example.test", "other.example.test")
    assert str(comparison.version) == "1.2.3"


@table(
    ("first", "second", "expected"),
    [
        (make_origin(LINUX, "a", "x"), make_origin(LINUX, "b", "x"), PackageComparison.SAME_CONTENT),
        (make_origin(LINUX, "a", "x"), make_origin(LINUX, "b", "y"), PackageComparison.OTHER_CONTENT),
        (make_origin(LINUX, "a", "x"), make_origin(LINUX, "b"), PackageComparison.OTHER_ARCHIVE),
        (make_origin(LINUX, "a"), make_origin(LINUX, "b", "x"), PackageComparison.OTHER_ARCHIVE),
    ],
)
def test_different_archives_are_compared_by_content(
    first: SourceResult, second: SourceResult, expected: PackageComparison
) -> None:
    comparison = compare(first, second)
    assert results_by_platform(comparison) == {"linux_amd64": expected}
    assert comparison.exit_code is ExitCode.FINDINGS


def test_platform_and_signer_differences_are_reported() -> None:
    comparison = compare(make_origin(LINUX, "a"), make_origin(DARWIN, "a", fingerprint="F" * 40))
    assert (comparison.platforms, comparison.signers) == (Likeness.OTHER, Likeness.OTHER)
    assert results_by_platform(comparison) == {
        "darwin_arm64": PackageComparison.ONLY_SECOND,
        "linux_amd64": PackageComparison.ONLY_FIRST,
    }
    assert comparison.exit_code is ExitCode.FINDINGS


def test_platform_without_checksum_is_unknown() -> None:
    announced = replace(make_origin(LINUX, "a"), platforms=frozenset({LINUX, WINDOWS}))
    comparison = compare(announced, announced)
    assert results_by_platform(comparison)["windows_amd64"] is PackageComparison.UNKNOWN
    assert comparison.exit_code is ExitCode.INCOMPLETE
    unlisted = replace(announced, platforms=None)
    comparison = compare(unlisted, announced)
    assert comparison.platforms is Likeness.UNKNOWN
    assert results_by_platform(comparison)["windows_amd64"] is PackageComparison.UNKNOWN
    assert results_by_platform(compare(announced, unlisted))["windows_amd64"] is PackageComparison.UNKNOWN


@pytest.mark.parametrize(
    ("outcome", "availability", "code"),
    [
        (Outcome.NOT_THERE, Likeness.OTHER, ExitCode.FINDINGS),
        (Outcome.NO_ANSWER, Likeness.UNKNOWN, ExitCode.INCOMPLETE),
        (Outcome.NOT_ASKED, Likeness.UNKNOWN, ExitCode.INCOMPLETE),
    ],
)
def test_unavailable_registry_differs_from_missing_release(
    outcome: Outcome, availability: Likeness, code: ExitCode
) -> None:
    comparison = compare(BOTH, make_source_result(ORIGIN, outcome=outcome, detail="so it is", platforms=None), *AMD)
    assert comparison.availability is availability
    assert comparison.exit_code is code
    assert comparison.packages == ()
    assert (comparison.second.outcome, comparison.second.detail) == (outcome, "so it is")


def test_unselected_registry_is_not_queried() -> None:
    reviews = [
        review_provider(
            locked(*AMD, address=address), evidence, settings=ClientSettings(), platforms=frozenset({LINUX})
        )
        for address, evidence in ((ADDRESS, None), (OTHER, audit(address=OTHER)))
    ]
    comparison = compare_registries(reviews[0], reviews[1], ADDRESS)
    for registry in (comparison.first, comparison.second):
        assert (registry.outcome, registry.detail) == (
            Outcome.NOT_ASKED,
            "the registry was not queried because it is not among the selected sources",
        )
        assert (registry.platforms, registry.signers, registry.zh) == (None, frozenset(), {})
    assert comparison.exit_code is ExitCode.INCOMPLETE


def test_locked_hash_must_be_confirmed_at_both_registries() -> None:
    rebuilt = make_origin(LINUX, "rebuilt", "rebuilt")
    comparison = compare(BOTH, rebuilt, *AMD, zh("rebuilt"), zh("darwin_arm64"))
    assert [hash_.result for hash_ in comparison.hashes] == [Likeness.OTHER] * 4
    unchecked = compare(make_origin(LINUX, "a", "linux_amd64"), make_origin(LINUX, "b"), h1("linux_amd64"))
    assert [hash_.result for hash_ in unchecked.hashes] == [Likeness.UNKNOWN]
    assert unchecked.exit_code is ExitCode.FINDINGS


@pytest.mark.parametrize("swapped", [False, True])
def test_h1_matches_via_shared_zh_without_second_download(swapped: bool) -> None:
    sides = [make_origin(LINUX, "a", "x"), make_origin(LINUX, "a")]
    comparison = compare(*reversed(sides) if swapped else sides, h1("x"))
    assert [(hash_.same_package, hash_.result) for hash_ in comparison.hashes] == [(True, Likeness.SAME)]
    assert comparison.exit_code is ExitCode.OK


def test_file_exit_code_is_worst_or_incomplete_if_empty() -> None:
    same, other = compare(BOTH, BOTH), compare(make_origin(LINUX, "a"), make_origin(LINUX, "b"))
    file = ComparedFile(path="lock", comparisons=(same, other), skipped=())
    assert file.exit_code is ExitCode.FINDINGS
    assert replace(file, comparisons=(same,)).exit_code is ExitCode.OK
    assert replace(file, comparisons=()).exit_code is ExitCode.INCOMPLETE


def with_problem(code: ProblemCode, severity: Severity, cause: Cause | None = None) -> SourceResult:
    return replace(BOTH, problems=(Problem(code=code, severity=severity, message="a fault", cause=cause),))


def with_package(**facts) -> SourceResult:
    return replace(BOTH, packages=(BOTH.packages[0], replace(BOTH.packages[1], **facts)))


GONE = Cause(code=ProblemCode.HTTP_STATUS, stage=Stage.PACKAGE, status=404)


@pytest.mark.parametrize(
    ("damaged", "expected"),
    [
        (with_problem(ProblemCode.SHASUM_CONTRADICTS_SUMS, Severity.ERROR), ExitCode.FINDINGS),
        (with_problem(ProblemCode.PACKAGE_SIZE_DIFFERS, Severity.ERROR), ExitCode.FINDINGS),
        (with_problem(ProblemCode.HTTP_STATUS, Severity.WARNING, GONE), ExitCode.FINDINGS),
        (with_package(outcome=Outcome.NOT_THERE), ExitCode.FINDINGS),
        (with_package(client_refusal="another file name"), ExitCode.FINDINGS),
        (with_package(outcome=Outcome.NO_ANSWER, cause=replace(GONE, status=503)), ExitCode.INCOMPLETE),
        (with_problem(ProblemCode.SIGNING_KEY_EXPIRED, Severity.WARNING), ExitCode.OK),
        (replace(BOTH, packages=(*BOTH.packages, package(WINDOWS, outcome=Outcome.NOT_THERE))), ExitCode.OK),
    ],
    ids=["stale", "size", "deleted", "no metadata", "rejected", "outage", "warning", "platform that neither lists"],
)
def test_equal_checksums_do_not_hide_a_broken_release(damaged: SourceResult, expected: ExitCode) -> None:
    for sides in ((damaged, BOTH), (BOTH, damaged), (damaged, damaged)):
        comparison = compare(*sides, *AMD)
        assert (comparison.differs, comparison.exit_code) == (False, expected)
