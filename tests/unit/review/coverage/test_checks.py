"""The hash schemes that Terraform and OpenTofu check for each package format."""

import pytest
from builders.audits import h1, zh
from builders.coverage import MALFORMED_H1, MALFORMED_ZH, UNKNOWN_SCHEME
from builders.run_results import locked
from builders.tables import table

from lockwarden.core.review.coverage.checks import NO_HASHES, AllowedHashes, HashCheck, PackageShape
from lockwarden.core.values.hashes import Hash

KNOWN = frozenset({zh("a"), h1("a")})


def allowed(*hashes: Hash) -> AllowedHashes:
    return AllowedHashes.from_entry(locked(*hashes))


@table("hashes", [(), (UNKNOWN_SCHEME,)], ids=["no hashes", "only an unknown scheme"])
@table("shape", PackageShape)
def test_check_is_skipped_without_known_scheme(shape: PackageShape, hashes: tuple[Hash, ...]) -> None:
    assert allowed(*hashes).check_install(shape, KNOWN) is HashCheck.SKIPPED
    assert allowed(*hashes).check_runtime(KNOWN) is HashCheck.SKIPPED


@pytest.mark.parametrize("shape", [PackageShape.ARCHIVE, PackageShape.BLOB])
def test_only_malformed_zh_rejects_archives(shape: PackageShape) -> None:
    assert allowed(MALFORMED_ZH).check_install(shape, KNOWN) is HashCheck.FAILS
    assert allowed(MALFORMED_ZH).check_install(shape, NO_HASHES) is HashCheck.FAILS


def test_directory_fails_on_malformed_h1_but_ignores_zh() -> None:
    assert allowed(MALFORMED_H1).check_install(PackageShape.DIRECTORY, NO_HASHES) is HashCheck.FAILS
    assert allowed(MALFORMED_ZH).check_install(PackageShape.DIRECTORY, NO_HASHES) is HashCheck.SKIPPED


def test_archive_passes_if_either_scheme_matches() -> None:
    assert allowed(zh("a"), h1("b")).check_install(PackageShape.ARCHIVE, KNOWN) is HashCheck.PASSES
    assert allowed(zh("b"), h1("a")).check_install(PackageShape.ARCHIVE, KNOWN) is HashCheck.PASSES
    assert allowed(zh("b"), h1("b")).check_install(PackageShape.ARCHIVE, KNOWN) is HashCheck.FAILS


def test_directory_is_checked_by_h1_only() -> None:
    assert allowed(h1("a")).check_install(PackageShape.DIRECTORY, KNOWN) is HashCheck.PASSES
    assert allowed(zh("a"), h1("b")).check_install(PackageShape.DIRECTORY, KNOWN) is HashCheck.FAILS
    assert allowed(zh("b")).check_install(PackageShape.DIRECTORY, KNOWN) is HashCheck.SKIPPED


def test_blob_is_checked_by_zh_only() -> None:
    assert allowed(zh("a")).check_install(PackageShape.BLOB, KNOWN) is HashCheck.PASSES
    assert allowed(h1("a")).check_install(PackageShape.BLOB, KNOWN) is HashCheck.FAILS
    assert allowed(h1("a"), zh("b")).check_install(PackageShape.BLOB, KNOWN) is HashCheck.FAILS


def test_result_is_unknown_only_if_a_locked_hash_could_match() -> None:
    assert allowed(zh("a")).check_install(PackageShape.ARCHIVE, NO_HASHES) is HashCheck.UNKNOWN
    assert allowed(zh("b"), h1("b")).check_install(PackageShape.ARCHIVE, frozenset({zh("a")})) is HashCheck.UNKNOWN
    assert allowed(zh("b")).check_install(PackageShape.ARCHIVE, frozenset({zh("a")})) is HashCheck.FAILS
    assert allowed(h1("b")).check_install(PackageShape.DIRECTORY, NO_HASHES) is HashCheck.UNKNOWN
    assert allowed(h1("b")).check_install(PackageShape.BLOB, NO_HASHES) is HashCheck.FAILS


def test_runtime_check_uses_directory_h1() -> None:
    assert allowed(h1("a")).check_runtime(frozenset({h1("a")})) is HashCheck.PASSES
    assert allowed(zh("a"), h1("b")).check_runtime(frozenset({h1("a")})) is HashCheck.FAILS
    assert allowed(h1("a")).check_runtime(NO_HASHES) is HashCheck.UNKNOWN
    assert allowed(zh("a")).check_runtime(NO_HASHES) is HashCheck.FAILS


def test_filter_usable_drops_malformed_and_unknown_hashes() -> None:
    assert allowed(zh("a"), MALFORMED_ZH, h1("a"), MALFORMED_H1, UNKNOWN_SCHEME).filter_usable() == KNOWN
    assert allowed(zh("a"), h1("a")).filter_usable(frozenset({"zh"})) == {zh("a")}
