"""The text report lists coverage problems for requested platforms, grouped by reason."""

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
    zh,
)
from builders.coverage import archive, folder
from builders.run_results import locked, review_entries

from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.reports.text.coverage import format_coverage
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform

LINUX_HASHES = (zh("linux_amd64"), h1("linux_amd64"))


def render_lines(
    *results: SourceResult, hashes: tuple[Hash, ...], platforms: tuple[Platform, ...] = (LINUX, DARWIN)
) -> list[str]:
    review = review_entries([locked(*hashes)], *([audit(*results)] if results else []), platforms=platforms)
    return list(format_coverage(review, review.providers[0]))


def make_mirror(*platforms: Platform) -> SourceResult:
    return make_source_result(
        MIRROR, packages=[archive(str(platform), platform) for platform in platforms], platforms=platforms
    )


def test_no_output_without_coverage_problems() -> None:
    assert render_lines(origin_with(LINUX), make_mirror(LINUX), hashes=LINUX_HASHES, platforms=(LINUX,)) == []
    assert render_lines(hashes=LINUX_HASHES) == []


def test_unknown_coverage_is_omitted() -> None:
    unavailable = make_source_result(MIRROR, outcome=Outcome.NO_ANSWER, platforms=None)
    assert render_lines(origin_with(LINUX), unavailable, hashes=LINUX_HASHES, platforms=(LINUX,)) == []


def test_only_requested_platforms_are_reported() -> None:
    assert render_lines(origin_with(LINUX, DARWIN, WINDOWS), hashes=LINUX_HASHES, platforms=(LINUX,)) == []


def test_sources_with_same_reason_share_a_line_and_hint() -> None:
    assert render_lines(origin_with(LINUX, DARWIN), make_mirror(LINUX, DARWIN), hashes=LINUX_HASHES) == [
        (
            "✗ unusable on darwin_arm64 from registry.example.test, mirror: "
            "hashes are locked only for other platforms: linux_amd64"
        ),
        "  → review the package, then add its hashes with `lockwarden lock --platform darwin_arm64`",
    ]


def test_sources_with_different_reasons_have_separate_lines() -> None:
    unpacked = make_source_result(FOLDER, packages=[folder("linux_amd64")], platforms=[LINUX])
    output = render_lines(origin_with(LINUX), unpacked, hashes=(zh("linux_amd64"),), platforms=(LINUX,))
    assert [line.partition(": ")[0] for line in output if not line.startswith("  ")] == [
        "▲ on linux_amd64 from registry.example.test",
        "▲ on linux_amd64 from folder",
    ]
    assert output[0].startswith("▲ on linux_amd64 from registry.example.test: the locked zh matches")
    assert output[2].startswith("▲ on linux_amd64 from folder: `init` accepts any package")


def test_missing_version_is_a_failure() -> None:
    missing = make_source_result(ORIGIN, outcome=Outcome.NOT_THERE, detail="1.2.3 was withdrawn", platforms=None)
    output = render_lines(missing, hashes=LINUX_HASHES, platforms=(LINUX,))
    assert output[0] == "✗ unusable on linux_amd64: 1.2.3 was withdrawn"
    assert output[1].startswith("  → use a registry or mirror")
