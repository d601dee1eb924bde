"""Hashes that a registry reports in addition to SHA256SUMS."""

from collections.abc import Mapping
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
    package_response,
    signed_sums,
)
from builders.tables import table

from lockwarden.core.authentication.evidence.observations import ListShape, ReportedByRegistry
from lockwarden.core.sources.protocols.registry_documents import ExtraHashes, PackageClaim, UnsignedPackages
from lockwarden.core.sources.registry.package_response import PackageResponse
from lockwarden.core.sources.registry.reported_hashes import ReportedHashes
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.severity import Severity

OTHER_H1 = Hash("h1:" + "A" * 43 + "=")
Row = tuple[Hash, str | None, bool]


def claim(platform: Platform, *hashes: Hash) -> PackageClaim:
    return PackageClaim(platform=platform, hashes=hashes, size=1)


TRUE_CLAIMS = (claim(LINUX, LINUX_ZH, LINUX_H1), claim(DARWIN, DARWIN_ZH, DARWIN_H1))


def reports(
    *responses: PackageResponse, text: str = SUMS, complete: bool = True, refused: Mapping[Platform, str] | None = None
) -> ReportedHashes:
    return ReportedHashes(
        responses=responses, lists=[signed_sums(text)], complete=complete, refused=refused or {}, source="direct"
    )


def response_with(*claims: PackageClaim, **changes: Any) -> PackageResponse:
    return package_response(packages=UnsignedPackages(claims=claims), **changes)


def summarize(reported: ReportedHashes) -> list[Row]:
    rows: list[Row] = []
    for hash_, observation in reported.iter_observations():
        assert isinstance(observation, ReportedByRegistry)
        platform = None if observation.platform is None else str(observation.platform)
        rows.append((hash_, platform, observation.vouches))
    return rows


def test_packages_report_each_hash_with_its_platform() -> None:
    reported = reports(response_with(*TRUE_CLAIMS))
    assert summarize(reported) == [
        (LINUX_ZH, "linux_amd64", True),
        (LINUX_H1, "linux_amd64", True),
        (DARWIN_ZH, "darwin_arm64", True),
        (DARWIN_H1, "darwin_arm64", True),
    ]
    assert {observation.shape for _, observation in reported.iter_observations()} == {ListShape.PACKAGES}  # type: ignore[union-attr]
    assert not list(reported.iter_problems())
    assert reported.claimed == {LINUX: {LINUX_ZH, LINUX_H1}, DARWIN: {DARWIN_ZH, DARWIN_H1}}


def test_duplicate_reports_are_merged() -> None:
    reported = reports(
        response_with(*TRUE_CLAIMS), package_response(DARWIN, packages=UnsignedPackages(claims=TRUE_CLAIMS))
    )
    assert len(summarize(reported)) == 4


def test_zh_that_differs_from_checksums_is_contradiction() -> None:
    reported = reports(response_with(claim(LINUX, OTHER_ZH, LINUX_H1), TRUE_CLAIMS[1]), complete=False)
    assert summarize(reported)[:2] == [(OTHER_ZH, "linux_amd64", False), (LINUX_H1, "linux_amd64", False)]
    assert all(vouches for _, _, vouches in summarize(reported)[2:])
    (problem,) = reported.iter_problems()
    assert (problem.code, problem.severity) == ("reported-hashes-contradict-sums", Severity.ERROR)
    assert str(OTHER_ZH) in problem.message
    assert "linux_amd64" in problem.message


@pytest.mark.parametrize("complete", [True, False])
def test_unlisted_zh_is_untrusted_and_contradicts_complete_list(
    complete: bool,
) -> None:
    only_linux = f"{LINUX_ZH.value}  {LINUX_FILE}\n"
    reported = reports(response_with(*TRUE_CLAIMS), text=only_linux, complete=complete)
    assert summarize(reported)[2:] == [(DARWIN_ZH, "darwin_arm64", False), (DARWIN_H1, "darwin_arm64", False)]
    assert len(list(reported.iter_problems())) == complete


@table("complete", [True, False])
@table("hashes", [(DARWIN_H1,), (LINUX_ZH, DARWIN_H1), ()])
def test_unlisted_platform_is_untrusted(hashes: tuple[Hash, ...], complete: bool) -> None:
    """This applies even if the platform claims another platform's archive."""
    plan9 = Platform("plan9", "amd64")
    reported = reports(response_with(*TRUE_CLAIMS, claim(plan9, *hashes)), complete=complete)
    assert [vouches for _, platform, vouches in summarize(reported) if platform == "plan9_amd64"] == [False] * len(
        hashes
    )
    assert all(vouches for _, platform, vouches in summarize(reported) if platform != "plan9_amd64")
    problems = list(reported.iter_problems())
    expected = ["reported-hashes-contradict-sums"] if complete and LINUX_ZH in hashes else []
    assert [problem.code for problem in problems] == expected
    assert all(str(LINUX_ZH) in problem.message and "plan9_amd64" in problem.message for problem in problems)


def test_custom_filename_may_belong_to_any_one_platform() -> None:
    response = response_with(*TRUE_CLAIMS, filename="linux.zip")
    reported = reports(response, text=f"{LINUX_ZH.value}  linux.zip\n{DARWIN_ZH.value}  mac.zip\n")
    assert all(vouches for _, _, vouches in summarize(reported))
    other = response_with(TRUE_CLAIMS[0], claim(DARWIN, LINUX_ZH, DARWIN_H1), filename="linux.zip")
    reported = reports(other, text=f"{LINUX_ZH.value}  linux.zip\n{DARWIN_ZH.value}  mac.zip\n")
    assert [vouches for _, _, vouches in summarize(reported)] == [True, True, False, False]


def test_standard_filenames_exclude_other_files_as_packages() -> None:
    plan9 = Platform("plan9", "amd64")
    response = response_with(*TRUE_CLAIMS, claim(plan9, OTHER_ZH, OTHER_H1))
    own = package_response(plan9, filename="LICENSE", shasum=OTHER_ZH.value)
    reported = reports(response, own, text=f"{SUMS}{OTHER_ZH.value}  LICENSE\n")
    assert [vouches for hash_, _, vouches in summarize(reported) if hash_ == OTHER_H1] == [False]


def test_line_for_other_release_is_ignored() -> None:
    foreign = f"{OTHER_ZH.value}  terraform-provider-other_1.0.0_linux_amd64.zip\n"
    reported = reports(
        response_with(*TRUE_CLAIMS),
        package_response(filename="x", extra=ExtraHashes(flat=(OTHER_ZH,))),
        text=SUMS + foreign,
    )
    assert reported.listed_hashes == {LINUX_ZH, DARWIN_ZH}
    assert summarize(reported)[-1] == (OTHER_ZH, None, False)


def test_platforms_may_share_an_archive() -> None:
    darwin_file = LINUX_FILE.replace("linux_amd64", "darwin_arm64")
    text = f"{LINUX_ZH.value}  {LINUX_FILE}\n{LINUX_ZH.value}  {darwin_file}\n"
    reported = reports(response_with(claim(LINUX, LINUX_ZH), claim(DARWIN, LINUX_ZH)), text=text)
    assert summarize(reported) == [(LINUX_ZH, "linux_amd64", True), (LINUX_ZH, "darwin_arm64", True)]
    assert not list(reported.iter_problems())


def test_custom_filename_takes_platform_from_response() -> None:
    response = package_response(filename="widget.zip", extra=ExtraHashes(by_zh=((LINUX_ZH, (LINUX_H1,)),)))
    reported = reports(response, text=f"{LINUX_ZH.value}  widget.zip\n")
    assert summarize(reported) == [(LINUX_ZH, "linux_amd64", True), (LINUX_H1, "linux_amd64", True)]
    wrong_target = package_response(filename="widget.zip", os="plan9")
    assert reports(wrong_target, text=f"{LINUX_ZH.value}  widget.zip\n").claimed == {}


def test_hashes_by_zh_have_the_platform_of_the_archive() -> None:
    reported = reports(package_response(extra=ExtraHashes(by_zh=((DARWIN_ZH, (DARWIN_H1,)), (OTHER_ZH, (LINUX_H1,))))))
    assert summarize(reported) == [
        (DARWIN_ZH, "darwin_arm64", True),
        (DARWIN_H1, "darwin_arm64", True),
        (OTHER_ZH, None, False),
        (LINUX_H1, None, False),
    ]
    assert reported.claimed[DARWIN] == {DARWIN_ZH, DARWIN_H1}
    (problem,) = reported.iter_problems()
    assert problem.code == "reported-hashes-contradict-sums"
    assert str(OTHER_ZH) in problem.message


def test_flat_list_has_no_platforms() -> None:
    reported = reports(package_response(extra=ExtraHashes(flat=(LINUX_ZH, LINUX_H1, OTHER_ZH))))
    assert summarize(reported) == [(LINUX_ZH, None, True), (LINUX_H1, None, True), (OTHER_ZH, None, False)]
    assert len(list(reported.iter_problems())) == 1


def test_response_with_rejected_checksums_is_untrusted() -> None:
    reported = reports(response_with(*TRUE_CLAIMS), refused={LINUX: "its signature is bad"})
    assert not any(vouches for _, _, vouches in summarize(reported))
    both = reports(
        response_with(*TRUE_CLAIMS),
        package_response(DARWIN, packages=UnsignedPackages(claims=TRUE_CLAIMS)),
        refused={LINUX: "its signature is bad"},
    )
    assert [vouches for _, _, vouches in summarize(both)] == [False] * 4 + [True] * 4


def test_parse_errors_are_reported_once() -> None:
    flawed = package_response(
        packages=UnsignedPackages(parse_error="is odd"), extra=ExtraHashes(parse_error="is odder")
    )
    reported = reports(flawed, flawed)
    assert [(problem.code, problem.message.split()[-1]) for problem in reported.iter_problems()] == [
        ("reported-hashes-unreadable", "odd"),
        ("reported-hashes-unreadable", "odder"),
    ]
    assert summarize(reported) == []
