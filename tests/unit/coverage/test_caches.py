"""`init` reuses a cached or installed provider only if its h1 is locked."""

from __future__ import annotations

import pytest
from builders.audits import DARWIN, LINUX, answer, h1, package, zh
from builders.coverage import ACCEPTED, ANYTHING, CACHE, INSTALLED, REFUSED, cell, folder, unhashed
from msgspec.structs import replace

from lockwarden.core.coverage.outcomes import CoverageOutcome, Installability
from lockwarden.core.evidence.observations import Basis
from lockwarden.core.evidence.source_answers import Outcome, PackageFacts, SourceRef, SourceResult

PASSED_OVER = CoverageOutcome.PASSED_OVER
BOTH = pytest.mark.parametrize("source", [CACHE, INSTALLED], ids=lambda source: source.kind)
NO_PROGRAM = "it has no executable file"


def holding(source: SourceRef, facts: PackageFacts | None = None) -> SourceResult:
    return answer(source, packages=[folder() if facts is None else facts], platforms=[LINUX])


@BOTH
def test_a_locked_h1_is_used_and_runs(source: SourceRef) -> None:
    coverage = cell(holding(source), h1("linux"), zh("other"))
    assert (coverage.outcome, coverage.runtime, coverage.installability) == (ACCEPTED, ACCEPTED, Installability.WORKS)
    assert coverage.reason == "the locked h1 matches"


@BOTH
def test_unmatched_copy_is_skipped_without_a_hint(source: SourceRef) -> None:
    for hashes in ((zh("linux"),), (h1("other"),), ()):
        coverage = cell(holding(source), *hashes)
        assert (coverage.outcome, coverage.installability, coverage.hint) == (PASSED_OVER, Installability.UNUSED, "")
        assert "no locked h1" in coverage.reason


def test_what_is_installed_runs_until_init_replaces_it_only_by_the_locked_hashes() -> None:
    assert cell(holding(INSTALLED), h1("other")).runtime is REFUSED
    assert cell(holding(INSTALLED), zh("linux")).runtime is REFUSED
    assert cell(holding(INSTALLED)).runtime is ANYTHING
    assert cell(holding(CACHE), h1("other")).runtime is None


@BOTH
def test_missing_package_is_skipped(source: SourceRef) -> None:
    for result in (
        answer(source, outcome=Outcome.NOT_THERE, platforms=None),
        answer(source, packages=[package(LINUX, outcome=Outcome.NOT_THERE)], platforms=[DARWIN]),
        answer(source, platforms=[DARWIN]),
    ):
        coverage = cell(result, h1("linux"))
        assert (coverage.outcome, coverage.runtime) == (PASSED_OVER, None)
        assert "not cached" in coverage.reason


def test_locked_package_without_executable_fails() -> None:
    broken = folder(client_refusal=NO_PROGRAM)
    cached = cell(holding(CACHE, broken), h1("linux"))
    assert (cached.outcome, cached.runtime) == (REFUSED, None)
    installed = cell(holding(INSTALLED, broken), h1("linux"))
    assert (installed.outcome, installed.runtime) == (ACCEPTED, REFUSED)
    for coverage in (cached, installed):
        assert coverage.installability is Installability.FAILS
        assert coverage.reason.endswith(NO_PROGRAM)
        assert "delete" in coverage.hint
    assert cell(holding(INSTALLED, broken)).runtime is REFUSED


@BOTH
def test_unhashable_content_is_skipped(source: SourceRef) -> None:
    facts = replace(unhashed(basis=Basis.DIRECTORY), client_refusal="a broken link")
    coverage = cell(holding(source, facts), h1("linux"))
    assert (coverage.outcome, coverage.runtime) == (PASSED_OVER, None)
    assert "a broken link" in coverage.reason


@BOTH
def test_content_that_was_not_hashed_is_unknown_unless_no_h1_could_match(source: SourceRef) -> None:
    facts = unhashed(basis=Basis.DIRECTORY)
    coverage = cell(holding(source, facts), h1("linux"))
    assert (coverage.outcome, coverage.expected, coverage.reason) == (
        CoverageOutcome.UNKNOWN,
        None,
        "the package could not be hashed: it is too large",
    )
    for hashes in ((zh("linux"),), ()):
        skipped = cell(holding(source, facts), *hashes)
        assert skipped.outcome is PASSED_OVER
        assert "no valid h1" in skipped.reason
