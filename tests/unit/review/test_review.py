"""Review status, exit code, suggestions and the resulting lock file."""

import pytest
from builders.audits import (
    ADDRESS,
    DARWIN,
    LINUX,
    MIRROR,
    ORIGIN,
    VERSION,
    audit,
    computed,
    h1,
    make_source_result,
    origin_with,
    package,
    reported,
    zh,
)
from builders.reading import SECOND_READER
from builders.reviews import HEADER, entry_text, lock_file, review
from fakes.reviews import audited, not_audited
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import ListShape
from lockwarden.core.authentication.evidence.source_answers import Audit, Outcome
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.decisions import Decision, Decisions, HashKey
from lockwarden.core.review.model.status import ReviewStatus
from lockwarden.core.review.review import Review
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

OWN = (h1("linux_amd64"), zh("linux_amd64"))


def decide(initial: Review, *choices: tuple[Hash, Decision]) -> Review:
    return initial.with_decisions(
        Decisions().decide([(HashKey.from_hash(ADDRESS, hash_), choice) for hash_, choice in choices])
    )


class TestStatus:
    def test_confirmed_hashes_pass(self) -> None:
        result = review(OWN, audit(origin_with(LINUX)))
        assert (result.exit_code, result.status) == (ExitCode.OK, "Nothing to object to")
        assert result.counts == {Verdict.CONFIRMED: 2}

    def test_addable_hashes_do_not_fail(self) -> None:
        result = review(OWN[:1], audit(origin_with(LINUX)))
        assert result.counts == {Verdict.CONFIRMED: 1, Verdict.NEW: 1}
        assert result.exit_code == 0

    @pytest.mark.parametrize("planted", [zh("planted"), h1("planted")])
    def test_planted_hash_is_a_finding(self, planted: Hash) -> None:
        result = review((*OWN, planted), audit(origin_with(LINUX)))
        assert (result.exit_code, result.status) == (ExitCode.FINDINGS, "Do not commit yet")

    def test_unavailable_origin_is_incomplete(self) -> None:
        down = make_source_result(ORIGIN, outcome=Outcome.NO_ANSWER, detail="refused", platforms=None)
        result = review(OWN, audit(down))
        assert (result.exit_code, result.status) == (ExitCode.INCOMPLETE, "Not everything was checked")

    def test_unavailable_mirror_is_incomplete_despite_confirmed_hashes(self) -> None:
        down = make_source_result(MIRROR, outcome=Outcome.NO_ANSWER, detail="refused", platforms=None)
        assert review(OWN, audit(origin_with(LINUX), down)).exit_code is ExitCode.INCOMPLETE

    def test_failed_download_is_incomplete(self) -> None:
        source = origin_with(LINUX, listed_too=[DARWIN])
        failed = replace(source, packages=(*source.packages, package(DARWIN, outcome=Outcome.NO_ANSWER)))
        assert review(OWN, audit(failed)).exit_code is ExitCode.INCOMPLETE

    def test_mirror_without_the_release_passes(self) -> None:
        absent = make_source_result(MIRROR, outcome=Outcome.NOT_THERE, platforms=None)
        assert review(OWN, audit(origin_with(LINUX), absent)).exit_code is ExitCode.OK

    def test_findings_take_precedence_over_incomplete(self) -> None:
        down = make_source_result(MIRROR, outcome=Outcome.NO_ANSWER, detail="refused", platforms=None)
        assert review((zh("planted"),), audit(origin_with(LINUX), down)).exit_code is ExitCode.FINDINGS

    def test_pending_review_is_incomplete_with_no_counts(self) -> None:
        initial = review(OWN)
        assert (initial.exit_code, initial.status, initial.counts) == (ExitCode.INCOMPLETE, "Still checking", {})

    def test_empty_lock_file_passes(self) -> None:
        empty = Review.start(lock_file(), settings=ClientSettings(), platforms=[LINUX])
        assert empty.exit_code is ExitCode.OK


class TestProblems:
    @pytest.mark.parametrize("locked", [(), (Hash("h9:unknown"),)])
    def test_entry_without_usable_hash_is_an_error(self, locked: tuple[Hash, ...]) -> None:
        result = review(locked, audit(origin_with(LINUX)))
        assert result.exit_code is ExitCode.FINDINGS
        assert result.providers[0].problems[0].code == "accepts-any-package"

    def test_entry_with_only_malformed_hashes_is_an_error(self) -> None:
        result = review((Hash("zh:ABC"),), audit(origin_with(LINUX)))
        assert [problem.code for problem in result.providers[0].problems] == ["refuses-every-archive"]
        assert result.exit_code is ExitCode.FINDINGS

    def test_non_ascii_host_is_a_note_with_punycode(self) -> None:
        text = entry_text(*OWN, address="r\u0435gistry.example.test/acme/widget")
        result = Review.start(lock_file(text), settings=ClientSettings(), platforms=[LINUX])
        (problem,) = result.providers[0].problems
        assert (problem.code, problem.severity) == ("international-host", Severity.NOTE)
        assert "xn--rgistry-7gg.example.test" in problem.message
        assert "CYRILLIC SMALL LETTER IE" in problem.message

    @pytest.mark.parametrize("name", ["\u0430cme/widget", "acme/w\u0456dget"])
    def test_non_ascii_namespace_or_type_is_a_note(self, name: str) -> None:
        text = entry_text(*OWN, address=f"registry.example.test/{name}")
        result = Review.start(lock_file(text), settings=ClientSettings(), platforms=[LINUX])
        (problem,) = result.providers[0].problems
        assert (problem.code, problem.severity) == ("international-name", Severity.NOTE)
        (letter,) = (char for char in name if not char.isascii())
        assert name in problem.message
        assert f"{letter} is CYRILLIC SMALL LETTER" in problem.message

    def test_entry_without_hashes_fails_before_audit(self) -> None:
        assert review(()).exit_code is ExitCode.FINDINGS

    def test_source_error_fails_the_review(self) -> None:
        problem = Problem(code=ProblemCode.SIGNATURE_BAD, severity=Severity.ERROR, message="bad", source=ORIGIN.id)
        result = review(OWN, audit(replace(origin_with(LINUX), problems=(problem,))))
        assert problem in result.providers[0].problems
        assert result.exit_code is ExitCode.FINDINGS

    def test_source_warning_does_not_fail_the_review(self) -> None:
        problem = Problem(
            code=ProblemCode.SIGNING_SKIPPED, severity=Severity.WARNING, message="no key", source=ORIGIN.id
        )
        assert review(OWN, audit(replace(origin_with(LINUX), problems=(problem,)))).exit_code == 0

    def test_registry_h1_mismatch_is_an_error_with_both_hashes(self) -> None:
        source = origin_with(LINUX)
        lie = (h1("lie"), reported(LINUX, shape=ListShape.PACKAGES))
        result = review(OWN, audit(replace(source, observations=(*source.observations, lie))))
        (problem,) = result.providers[0].problems
        assert problem.code == "registry-h1-differs"
        assert str(h1("lie")) in problem.message
        assert str(h1("linux_amd64")) in problem.message
        assert result.exit_code is ExitCode.FINDINGS

    def test_mirror_package_mismatch_is_one_error(self) -> None:
        other = make_source_result(
            MIRROR,
            (zh("other"), computed(LINUX, source=MIRROR, package_zh=zh("other"))),
            (h1("other"), computed(LINUX, source=MIRROR, package_zh=zh("other"))),
        )
        result = review(OWN, audit(origin_with(LINUX), other))
        assert [problem.code for problem in result.providers[0].problems] == ["other-bytes"]
        assert result.exit_code is ExitCode.FINDINGS

    def test_release_missing_from_origin_is_reported(self) -> None:
        missing = make_source_result(ORIGIN, outcome=Outcome.NOT_THERE, detail="404 Not Found", platforms=None)
        codes = [problem.code for problem in review(OWN, audit(missing)).providers[0].problems]
        assert codes == ["not-at-origin"]

    def test_platform_missing_from_origin_is_reported(self) -> None:
        source = origin_with(LINUX)
        lacking = replace(source, packages=(*source.packages, package(DARWIN, outcome=Outcome.NOT_THERE)))
        result = review(OWN, audit(lacking), platforms=[LINUX, DARWIN])
        assert [problem.code for problem in result.providers[0].problems] == ["platform-missing"]

    def test_unchecked_platform_is_not_reported_as_missing(self) -> None:
        assert review(OWN, audit(origin_with(LINUX)), platforms=[LINUX, DARWIN]).providers[0].problems == ()

    def test_advertised_platform_is_not_reported_as_missing(self) -> None:
        source = origin_with(LINUX, listed_too=[DARWIN])
        lacking = replace(source, packages=(*source.packages, package(DARWIN, outcome=Outcome.NOT_THERE)))
        assert review(OWN, audit(lacking), platforms=[LINUX, DARWIN]).providers[0].problems == ()


class TestOrdering:
    def test_providers_are_sorted_by_worst_finding(self) -> None:
        confirmed = audit(origin_with(LINUX))
        down = audit(make_source_result(ORIGIN, outcome=Outcome.NO_ANSWER, platforms=None))
        reviews = [
            review((zh("planted"),), confirmed),
            review((h1("planted"),), confirmed),
            review((), confirmed),
            review(OWN, down),
            review(OWN[:1], confirmed),
            review(OWN),
            review(OWN, confirmed),
        ]
        order = [result.providers[0].sort_key for result in reviews]
        assert order == sorted(order)
        assert len(set(order)) == len(order)


class TestDecisions:
    def test_confirmed_hashes_default_to_keep_and_others_to_undecided(self) -> None:
        result = review((*OWN, zh("planted")), audit(origin_with(LINUX, DARWIN)), platforms=[LINUX, DARWIN])
        (provider,) = result.providers
        assert {row.verdict: result.get_decision(provider, row) for row in provider.rows} == {
            Verdict.DISOWNED: Decision.UNDECIDED,
            Verdict.CONFIRMED: Decision.KEEP,
            Verdict.NEW: Decision.UNDECIDED,
        }

    def test_undecided_changes_nothing(self) -> None:
        result = review((*OWN, zh("planted")), audit(origin_with(LINUX, DARWIN)), platforms=[LINUX, DARWIN])
        assert result.changes == {}
        assert result.render_lock_file(SECOND_READER) == result.lock_file.data

    def test_only_new_hashes_are_suggested(self) -> None:
        locked = (*OWN, zh("darwin_arm64"), zh("planted"))
        result = review(locked, audit(origin_with(LINUX, DARWIN)), platforms=[LINUX, DARWIN])
        assert dict(result.list_suggestions(result.providers)) == {
            HashKey.from_hash(ADDRESS, h1("darwin_arm64")): Decision.ADD
        }

    def test_decided_hash_is_not_suggested_again(self) -> None:
        result = review(OWN, audit(origin_with(LINUX, DARWIN)), platforms=[LINUX, DARWIN])
        added = decide(result, (h1("darwin_arm64"), Decision.ADD))
        assert HashKey.from_hash(ADDRESS, h1("darwin_arm64")) not in dict(added.list_suggestions(added.providers))

    def test_rendered_lock_file_applies_decisions(self) -> None:
        result = review((*OWN, zh("planted")), audit(origin_with(LINUX, DARWIN)), platforms=[LINUX, DARWIN])
        after = decide(result, (zh("planted"), Decision.DROP), (h1("darwin_arm64"), Decision.ADD))
        assert after.render_lock_file(SECOND_READER).decode() == HEADER + entry_text(*OWN, h1("darwin_arm64"))

    def test_adding_mirror_hash_adds_only_that_hash(self) -> None:
        other = make_source_result(MIRROR, (zh("other"), computed(LINUX, source=MIRROR, package_zh=zh("other"))))
        result = review(OWN, audit(origin_with(LINUX, DARWIN), other), platforms=[LINUX, DARWIN])
        row = next(row for row in result.providers[0].rows if row.hash == zh("other"))
        assert row.verdict is Verdict.OFFERED
        after = decide(result, (zh("other"), Decision.ADD))
        assert after.render_lock_file(SECOND_READER).decode() == HEADER + entry_text(*OWN, zh("other"))

    def test_stale_decision_falls_back_to_default(self) -> None:
        result = review(OWN, audit(origin_with(LINUX)))
        stale = decide(result, (OWN[0], Decision.ADD))
        (provider,) = stale.providers
        row = next(row for row in provider.rows if row.hash == OWN[0])
        assert stale.get_decision(provider, row) is Decision.KEEP
        assert stale.changes == {}

    def test_dropping_unlocked_hash_is_a_no_op(self) -> None:
        result = review(OWN, audit(origin_with(LINUX, DARWIN)))
        assert decide(result, (zh("darwin_arm64"), Decision.DROP)).changes == {}


class TestAudits:
    def test_audit_updates_only_its_provider(self) -> None:
        other = ProviderAddress.parse("registry.example.test/acme/other")
        initial = Review.start(
            lock_file(entry_text(*OWN), entry_text(zh("x"), address=str(other))),
            settings=ClientSettings(),
            platforms=[LINUX],
        )
        result = initial.with_audit(audit(origin_with(LINUX)))
        assert [provider.is_pending for provider in result.providers] == [False, True]
        assert result.get_provider(other) is initial.get_provider(other)

    def test_unknown_provider_raises_key_error(self) -> None:
        with pytest.raises(KeyError, match="acme/other"):
            review(OWN).get_provider(ProviderAddress.parse("registry.example.test/acme/other"))

    def test_duplicate_hash_has_one_row_at_its_first_line(self) -> None:
        text = f'\nprovider "{ADDRESS}" {{\n  version = "1.2.3"\n  hashes = ["{OWN[0]}",\n    "{OWN[0]}"]\n}}\n'
        initial = Review.start(lock_file(text), settings=ClientSettings(), platforms=[LINUX])
        assert [(row.hash, row.line) for row in initial.providers[0].rows] == [(OWN[0], 6)]

    def test_audit_exposes_summary_and_origin(self) -> None:
        result = Audit(
            address=ADDRESS, version=VERSION, source_answers=(make_source_result(MIRROR), origin_with(LINUX))
        )
        assert result.origin is result.source_answers[1]
        assert result.summary == "signed"
        assert result.source_answers[1].package(LINUX) is not None
        assert result.source_answers[1].package(DARWIN) is None
        assert audit(make_source_result(MIRROR)).origin is None

    def test_no_summary_if_no_source_responded(self) -> None:
        unavailable = [
            make_source_result(source, outcome=outcome)
            for source in (ORIGIN, MIRROR)
            for outcome in Outcome
            if outcome != "answered"
        ]
        assert audit(*unavailable).summary is None
        assert audit(*unavailable, make_source_result(MIRROR)).summary == "unauthenticated"
        assert audit().summary is None


def test_pending_review_is_incomplete_once_stopped() -> None:
    initial = not_audited()

    assert initial.get_status(running=True) is ReviewStatus.CHECKING
    assert initial.get_status(running=False) is ReviewStatus.INCOMPLETE
    assert audited().get_status(running=True) is ReviewStatus.FINDINGS


def test_blocking_statuses() -> None:
    assert {status for status in ReviewStatus if status.is_blocking} == {
        ReviewStatus.UNREADABLE,
        ReviewStatus.UNWRITTEN,
        ReviewStatus.FINDINGS,
    }


def test_a_skipped_entry_has_no_result() -> None:
    pending = review(OWN)

    skipping = pending.skip({ADDRESS})

    assert (skipping.providers, skipping.skipped) == ((), tuple(pending.lock_file.entries))
    assert pending.skip(()) is pending
