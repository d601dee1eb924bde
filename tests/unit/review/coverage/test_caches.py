"""`init` reuses a cached or installed provider only if its h1 is locked."""

import pytest
from builders.audits import DARWIN, LINUX, h1, make_source_result, package, zh
from builders.coverage import ACCEPTED, ANYTHING, CACHE, INSTALLED, REFUSED, cell, folder, unhashed
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import Basis
from lockwarden.core.authentication.evidence.source_answers import Outcome, PackageFacts, SourceRef, SourceResult
from lockwarden.core.review.coverage.outcomes import CoverageOutcome, Installability

SKIPPED = CoverageOutcome.PASSED_OVER
BOTH_CACHES = pytest.mark.parametrize("source", [CACHE, INSTALLED], ids=lambda source: source.kind)
NO_EXECUTABLE = "it has no executable file"


def make_cache(source: SourceRef, facts: PackageFacts | None = None) -> SourceResult:
    return make_source_result(source, packages=[folder() if facts is None else facts], platforms=[LINUX])


@BOTH_CACHES
def test_copy_with_locked_h1_is_used(source: SourceRef) -> None:
    coverage = cell(make_cache(source), h1("linux"), zh("other"))
    assert (coverage.outcome, coverage.runtime, coverage.installability) == (ACCEPTED, ACCEPTED, Installability.WORKS)
    assert coverage.reason == "the locked h1 matches"


@BOTH_CACHES
def test_unmatched_copy_is_skipped_without_a_hint(source: SourceRef) -> None:
    for hashes in ((zh("linux"),), (h1("other"),), ()):
        coverage = cell(make_cache(source), *hashes)
        assert (coverage.outcome, coverage.installability, coverage.hint) == (SKIPPED, Installability.UNUSED, "")
        assert "no locked h1" in coverage.reason


def test_installed_provider_is_verified_at_runtime() -> None:
    assert cell(make_cache(INSTALLED), h1("other")).runtime is REFUSED
    assert cell(make_cache(INSTALLED), zh("linux")).runtime is REFUSED
    assert cell(make_cache(INSTALLED)).runtime is ANYTHING
    assert cell(make_cache(CACHE), h1("other")).runtime is None


@BOTH_CACHES
def test_missing_package_is_skipped(source: SourceRef) -> None:
    for result in (
        make_source_result(source, outcome=Outcome.NOT_THERE, platforms=None),
        make_source_result(source, packages=[package(LINUX, outcome=Outcome.NOT_THERE)], platforms=[DARWIN]),
        make_source_result(source, platforms=[DARWIN]),
    ):
        coverage = cell(result, h1("linux"))
        assert (coverage.outcome, coverage.runtime) == (SKIPPED, None)
        assert "not cached" in coverage.reason


def test_locked_package_without_executable_fails() -> None:
    broken = folder(client_refusal=NO_EXECUTABLE)
    cached = cell(make_cache(CACHE, broken), h1("linux"))
    assert (cached.outcome, cached.runtime) == (REFUSED, None)
    installed = cell(make_cache(INSTALLED, broken), h1("linux"))
    assert (installed.outcome, installed.runtime) == (ACCEPTED, REFUSED)
    for coverage in (cached, installed):
        assert coverage.installability is Installability.FAILS
        assert coverage.reason.endswith(NO_EXECUTABLE)
        assert "delete" in coverage.hint
    assert cell(make_cache(INSTALLED, broken)).runtime is REFUSED


@BOTH_CACHES
def test_unhashable_content_is_skipped(source: SourceRef) -> None:
    facts = replace(unhashed(basis=Basis.DIRECTORY), client_refusal="a broken link")
    coverage = cell(make_cache(source, facts), h1("linux"))
    assert (coverage.outcome, coverage.runtime) == (SKIPPED, None)
    assert "a broken link" in coverage.reason


@BOTH_CACHES
def test_unhashed_copy_is_unknown_only_if_h1_is_locked(source: SourceRef) -> None:
    facts = unhashed(basis=Basis.DIRECTORY)
    coverage = cell(make_cache(source, facts), h1("linux"))
    assert (coverage.outcome, coverage.expected, coverage.reason) == (
        CoverageOutcome.UNKNOWN,
        None,
        "the package could not be hashed: it is too large",
    )
    for hashes in ((zh("linux"),), ()):
        skipped = cell(make_cache(source, facts), *hashes)
        assert skipped.outcome is SKIPPED
        assert "no valid h1" in skipped.reason
