"""The text report lists coverage problems for requested platforms, grouped by reason."""

from __future__ import annotations

from builders.audits import DARWIN, FOLDER, LINUX, MIRROR, ORIGIN, WINDOWS, answer, audit, h1, origin_with, zh
from builders.coverage import archive, folder
from builders.run_results import locked, review_of

from lockwarden.core.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.reports.text.coverage import format_coverage
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform

LINUX_HASHES = (zh("linux_amd64"), h1("linux_amd64"))


def lines(
    *said: SourceResult, hashes: tuple[Hash, ...], platforms: tuple[Platform, ...] = (LINUX, DARWIN)
) -> list[str]:
    review = review_of([locked(*hashes)], *([audit(*said)] if said else []), platforms=platforms)
    return list(format_coverage(review, review.providers[0]))


def mirror(*platforms: Platform) -> SourceResult:
    return answer(MIRROR, packages=[archive(str(platform), platform) for platform in platforms], platforms=platforms)


def test_nothing_is_said_where_nothing_stands_in_the_way() -> None:
    assert lines(origin_with(LINUX), mirror(LINUX), hashes=LINUX_HASHES, platforms=(LINUX,)) == []
    assert lines(hashes=LINUX_HASHES) == []


def test_what_is_not_known_is_told_elsewhere() -> None:
    unavailable = answer(MIRROR, outcome=Outcome.NO_ANSWER, platforms=None)
    assert lines(origin_with(LINUX), unavailable, hashes=LINUX_HASHES, platforms=(LINUX,)) == []


def test_only_platforms_that_were_asked_for_are_told_of() -> None:
    assert lines(origin_with(LINUX, DARWIN, WINDOWS), hashes=LINUX_HASHES, platforms=(LINUX,)) == []


def test_sources_with_one_reason_share_a_line_with_its_remedy() -> None:
    assert lines(origin_with(LINUX, DARWIN), mirror(LINUX, DARWIN), hashes=LINUX_HASHES) == [
        (
            "✗ unusable on darwin_arm64 from registry.example.test, mirror: "
            "hashes are locked only for other platforms: linux_amd64"
        ),
        "  → review the package, then add its hashes with `lockwarden lock --platform darwin_arm64`",
    ]


def test_sources_with_different_reasons_have_lines_of_their_own() -> None:
    unpacked = answer(FOLDER, packages=[folder("linux_amd64")], platforms=[LINUX])
    output = lines(origin_with(LINUX), unpacked, hashes=(zh("linux_amd64"),), platforms=(LINUX,))
    assert [line.partition(": ")[0] for line in output if not line.startswith("  ")] == [
        "▲ on linux_amd64 from registry.example.test",
        "▲ on linux_amd64 from folder",
    ]
    assert output[0].startswith("▲ on linux_amd64 from registry.example.test: the locked zh matches")
    assert output[2].startswith("▲ on linux_amd64 from folder: `init` accepts any package")


def test_a_version_that_is_not_there_is_a_failure() -> None:
    missing = answer(ORIGIN, outcome=Outcome.NOT_THERE, detail="1.2.3 was withdrawn", platforms=None)
    output = lines(missing, hashes=LINUX_HASHES, platforms=(LINUX,))
    assert output[0] == "✗ unusable on linux_amd64: 1.2.3 was withdrawn"
    assert output[1].startswith("  → use a registry or mirror")
