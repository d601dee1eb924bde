"""Ordering and summary of the platform coverage matrix."""

from builders.audits import (
    DARWIN,
    FOLDER,
    LINUX,
    MIRROR,
    ORIGIN,
    WINDOWS,
    audit,
    h1,
    make_source_result,
    origin_with,
    package,
    zh,
)
from builders.coverage import CACHE, archive, folder
from builders.run_results import locked

from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.review.coverage.matrix import CoverageMatrix, collect_release_platforms
from lockwarden.core.review.coverage.outcomes import CoverageOutcome, Installability
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform

PLATFORMS = (LINUX, DARWIN, WINDOWS)
SETTINGS = ClientSettings()


def matrix(
    *results: SourceResult, hashes: tuple[Hash, ...], platforms: tuple[Platform, ...] = PLATFORMS
) -> CoverageMatrix:
    return CoverageMatrix.from_audit(locked(*hashes), audit(*results), settings=SETTINGS, platforms=platforms)


def make_hashes(*platforms: Platform) -> tuple[Hash, ...]:
    return tuple(make(str(platform)) for platform in platforms for make in (zh, h1))


def mirror(*platforms: Platform) -> SourceResult:
    return make_source_result(
        MIRROR, packages=[archive(str(platform), platform) for platform in platforms], platforms=platforms
    )


def test_rows_sort_by_popularity_and_columns_keep_source_order() -> None:
    table = matrix(
        mirror(*PLATFORMS), origin_with(*PLATFORMS), hashes=make_hashes(*PLATFORMS), platforms=(WINDOWS, LINUX, DARWIN)
    )
    assert table.platforms == (LINUX, DARWIN, WINDOWS)
    assert table.sources == (MIRROR, ORIGIN)
    assert [[(cell.platform, cell.source) for cell in row] for row in table.rows] == [
        [(platform, "mirror"), (platform, "direct")] for platform in (LINUX, DARWIN, WINDOWS)
    ]
    assert table.cells[DARWIN, "direct"].outcome is CoverageOutcome.ACCEPTED
    assert len(table.cells) == 6


def test_summary_of_success() -> None:
    table = matrix(origin_with(*PLATFORMS), mirror(*PLATFORMS), hashes=make_hashes(*PLATFORMS))
    assert table.worst is Installability.WORKS
    assert table.summary == "`init` would succeed for all checked platforms and sources"


def test_skipped_cache_does_not_affect_the_summary() -> None:
    cached = make_source_result(CACHE, packages=[folder("something else")], platforms=[LINUX])
    table = matrix(origin_with(LINUX), cached, hashes=make_hashes(LINUX), platforms=(LINUX,))
    assert table.summary == "`init` would succeed for all checked platforms and sources"
    assert table.worst is Installability.WORKS
    only = matrix(cached, hashes=make_hashes(LINUX), platforms=(LINUX,))
    assert only.summary == "none of the sources that `init` would install from was checked"
    assert only.worst is Installability.UNUSED


def test_summary_lists_worst_outcome_first() -> None:
    unpacked = make_source_result(FOLDER, packages=[folder()], platforms=[LINUX])
    results = (origin_with(LINUX, listed_too=[DARWIN]), mirror(LINUX), unpacked)
    table = matrix(*results, hashes=(zh("linux_amd64"),), platforms=(LINUX, DARWIN))
    assert table.worst is Installability.FAILS
    assert table.summary == (
        "`init` would fail on darwin_arm64 from mirror and folder; "
        "no usable hash is locked, so `init` would accept any package on linux_amd64 from folder; "
        "`init` would add a missing h1 hash to the lock file for linux_amd64 from the origin registry and mirror; "
        "cannot tell whether `init` would succeed on darwin_arm64 from the origin registry"
    )


def test_uniform_outcome_is_summarized_once() -> None:
    unknown = (zh("x"), h1("x"))
    assert (
        matrix(origin_with(*PLATFORMS), hashes=unknown).summary
        == "`init` would fail for all checked platforms and sources"
    )
    assert matrix(origin_with(*PLATFORMS), hashes=()).summary == (
        "no usable hash is locked, so `init` would accept any package from every checked source"
    )
    zips = tuple(zh(str(platform)) for platform in PLATFORMS)
    assert matrix(origin_with(*PLATFORMS), hashes=zips).summary == (
        "the lock file is missing an h1 hash for every checked platform and source, so `init` would modify it"
    )
    unreachable = make_source_result(ORIGIN, outcome=Outcome.NO_ANSWER, platforms=None)
    assert (
        matrix(unreachable, hashes=unknown).summary
        == "cannot tell whether `init` would succeed, because no package could be fully checked"
    )


def test_long_summary_is_truncated() -> None:
    many = tuple(Platform("os", str(number)) for number in range(5))
    table = matrix(origin_with(LINUX, *many), hashes=make_hashes(LINUX), platforms=(LINUX, *many))
    assert table.summary == (
        "`init` would fail on os_0 from the origin registry, os_1 from the origin registry, "
        "os_2 from the origin registry, and 2 more"
    )


def test_matrix_without_sources_or_platforms_is_empty() -> None:
    assert matrix(hashes=make_hashes(LINUX)).rows == ()
    assert matrix(origin_with(LINUX), hashes=(), platforms=()).rows == ()
    assert matrix(hashes=()).worst is Installability.UNUSED


def test_platforms_include_requested_listed_and_checked() -> None:
    evidence = audit(
        make_source_result(ORIGIN, platforms=[DARWIN]),
        make_source_result(MIRROR, platforms=None, packages=[package(WINDOWS, outcome=Outcome.NO_ANSWER)]),
    )
    assert collect_release_platforms(evidence, [LINUX]) == {LINUX, DARWIN, WINDOWS}
