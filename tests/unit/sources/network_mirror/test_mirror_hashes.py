"""Checking a mirror's listed hashes against the package it serves."""

from builders.tables import table

from lockwarden.core.sources.network_mirror.hash_checks import (
    ExpectedHashes,
    ServedHashes,
    find_hash_problems,
    find_listing_problems,
    find_mismatched_hashes,
)
from lockwarden.core.sources.protocols.mirror_documents import MirrorArchive
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.severity import Severity

ZH = Hash("zh:" + "a" * 64)
H1 = Hash("h1:" + "A" * 43 + "=")
H1_FOLDER = Hash("h1:" + "B" * 42 + "A=")
OTHER_ZH = Hash("zh:" + "b" * 64)
OTHER_H1 = Hash("h1:" + "C" * 42 + "A=")
UPPER_ZH = Hash("zh:" + "A" * 64)
UNKNOWN = Hash("h9:x")
SERVED = ServedHashes(zh=ZH, h1_archive=H1, h1_directory=H1_FOLDER)
NO_ARCHIVE = ServedHashes(zh=ZH, h1_archive=None, h1_directory=None, unhashable="it is not a zip archive")


def archive(*hashes: Hash, key: str = "linux_amd64", malformed: tuple[str, ...] = ()) -> MirrorArchive:
    platform = Platform.parse(key) if "_" in key else None
    return MirrorArchive(key=key, platform=platform, url="a.zip", hashes=hashes, malformed=malformed)


def expect(*hashes: Hash, malformed: tuple[str, ...] = ()) -> ExpectedHashes:
    return ExpectedHashes(hashes=hashes, malformed=malformed)


@table(
    ("listed", "matches"),
    [
        ([ZH, H1], {ZH, H1}),
        ([ZH], {ZH}),
        ([OTHER_ZH, H1], {H1}),
        ([ZH, OTHER_H1, UNKNOWN], {ZH}),
        ([], set()),
    ],
)
def test_one_matching_hash_is_enough(listed: list[Hash], matches: set[Hash]) -> None:
    assert expect(*listed).find_matches(SERVED) == matches
    assert expect(*listed).find_rejection(SERVED) == ""


@table(
    ("listed", "reason"),
    [
        ([UNKNOWN], "hash schemes"),
        ([OTHER_ZH], f"does not match the hash that the mirror lists ({OTHER_ZH})"),
        ([UPPER_ZH], f"does not match the hash that the mirror lists ({UPPER_ZH})"),
        ([OTHER_ZH, UNKNOWN], f"does not match the hash that the mirror lists ({OTHER_ZH})"),
        ([OTHER_ZH, OTHER_H1], "matches none of the hashes"),
        ([H1_FOLDER], f"does not match the hash that the mirror lists ({H1_FOLDER})"),
    ],
)
def test_package_without_matching_hash_is_rejected(listed: list[Hash], reason: str) -> None:
    assert expect(*listed).find_matches(SERVED) == frozenset()
    assert reason in expect(*listed).find_rejection(SERVED)


def test_malformed_hash_rejects_matching_package() -> None:
    assert "“abc”" in expect(ZH, malformed=("abc",)).find_rejection(SERVED)
    assert "…" in expect(ZH, malformed=("x" * 500,)).find_rejection(SERVED)


def test_invalid_archive_matches_only_by_zh() -> None:
    assert expect(ZH).find_rejection(NO_ARCHIVE) == ""
    assert expect(ZH).find_matches(NO_ARCHIVE) == {ZH}
    assert "it is not a zip archive" in expect(ZH, H1).find_rejection(NO_ARCHIVE)
    assert f"does not match the hash that the mirror lists ({OTHER_ZH})" in expect(OTHER_ZH).find_rejection(NO_ARCHIVE)


def test_trusted_mirror_uses_hashes_of_all_platforms() -> None:
    linux, darwin = archive(H1), archive(ZH, key="darwin_arm64", malformed=("abc",))
    weird = archive(OTHER_ZH, H1, key="weird")
    archives = (linux, darwin, weird)
    assert ExpectedHashes.from_archives(linux, archives, trust_all=False) == expect(H1)
    assert ExpectedHashes.from_archives(linux, archives, trust_all=True) == expect(H1, ZH, OTHER_ZH, malformed=("abc",))


def test_listed_hashes_are_checked_individually() -> None:
    listed = archive(ZH, OTHER_H1, UPPER_ZH, UNKNOWN, H1_FOLDER, OTHER_ZH)
    wrong = find_mismatched_hashes(listed, SERVED)
    assert set(wrong) == {OTHER_H1, UPPER_ZH, UNKNOWN, OTHER_ZH}
    assert "can never match" in wrong[UPPER_ZH]
    assert "does not match the listed hash" in wrong[OTHER_ZH]


def test_unhashable_package_has_no_h1_mismatch() -> None:
    assert set(find_mismatched_hashes(archive(H1, OTHER_ZH), NO_ARCHIVE)) == {OTHER_ZH}


def test_mismatch_names_hash_and_platform() -> None:
    (problem,) = find_hash_problems(archive(ZH, OTHER_H1), SERVED, "mirror.example.test")
    assert (problem.code, problem.severity) == ("mirror-hash-mismatch", Severity.ERROR)
    assert str(OTHER_H1) in problem.message
    assert "linux_amd64" in problem.message
    assert problem.source == "mirror.example.test"
    assert problem.hint


@table(
    ("hash_", "served", "code", "severity"),
    [
        (UPPER_ZH, SERVED, "mirror-hash-mismatch", Severity.ERROR),
        (UNKNOWN, SERVED, "mirror-hash-scheme", Severity.NOTE),
        (H1_FOLDER, SERVED, "mirror-hash-of-folder", Severity.WARNING),
        (H1, NO_ARCHIVE, "mirror-hash-unchecked", Severity.WARNING),
    ],
)
def test_hash_problem_code_and_severity(hash_: Hash, served: ServedHashes, code: str, severity: Severity) -> None:
    (problem,) = find_hash_problems(archive(hash_), served, "m")
    assert (problem.code, problem.severity) == (code, severity)


def test_matching_hashes_have_no_problems() -> None:
    same = ServedHashes(zh=ZH, h1_archive=H1, h1_directory=H1)
    assert list(find_hash_problems(archive(ZH, H1), same, "m")) == []


def test_excess_hash_problems_are_summarized() -> None:
    many = [Hash(f"zh:{number:064x}") for number in range(30)]
    problems = list(find_hash_problems(archive(*many), SERVED, "m"))
    assert len(problems) == 21
    assert "10 not shown" in problems[-1].message


def test_missing_hashes_are_reported_once() -> None:
    bare = [archive(key=f"os{number}_arch") for number in range(7)]
    (problem,) = find_listing_problems([archive(ZH), *bare], "m")
    assert (problem.code, problem.severity) == ("mirror-offers-no-hash", Severity.NOTE)
    assert "os0_arch, os1_arch, os2_arch, os3_arch, os4_arch, and 2 more" in problem.message


def test_listing_with_hashes_has_no_problems() -> None:
    assert list(find_listing_problems([archive(ZH)], "m")) == []


def test_malformed_hashes_and_platforms_are_reported_once() -> None:
    archives = [archive(malformed=("abc", "d")), archive(ZH, key="darwin_arm64", malformed=("e",))]
    (malformed,) = find_listing_problems(archives, "m")
    assert (malformed.code, malformed.severity) == ("mirror-hash-malformed", Severity.ERROR)
    assert "“abc” for linux_amd64, “e” for darwin_arm64" in malformed.message
    (bad_platform,) = find_listing_problems([archive(ZH, key="weird"), archive(key="other")], "m")
    assert (bad_platform.code, bad_platform.severity) == ("mirror-platform-malformed", Severity.NOTE)
    assert "“weird”, “other”" in bad_platform.message
