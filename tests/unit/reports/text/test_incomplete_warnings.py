"""A warning that causes exit code 3 says so, and no other warning does."""

import pytest
from builders.audits import MIRROR, ORIGIN, audit, make_source_result
from builders.review_contexts import make_review_context
from builders.run_results import locked, make_run_result, review_entries
from builders.sample_reviews import GOOD_HASHES, clean_review, origin, partial_review, unreachable_review
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.reports.text.builder import build_report
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.problem import Problem


def list_marked_codes(*reviews) -> list[ProblemCode]:
    result = make_run_result(*reviews)
    assert result.exit_code is ExitCode.INCOMPLETE
    diagnostics = build_report(result).diagnostics
    return [item.code for item in diagnostics if any("incomplete" in note for note in item.notes)]


def warn(code: ProblemCode, source: str) -> Problem:
    return Problem(code=code, severity=Severity.WARNING, message=str(code), cause=Cause(code=code, source=source))


def test_only_a_code_that_exits_3_is_marked():
    codes = ProblemCode.BASE_MISSING, ProblemCode.CONSTRAINTS_STALE
    problems = [Problem(code=code, severity=Severity.WARNING, message=str(code)) for code in codes]
    assert list_marked_codes(clean_review(make_review_context(problems=problems))) == [ProblemCode.BASE_MISSING]
    assert list_marked_codes(unreachable_review()) == [ProblemCode.UNCHECKED]


def test_incomplete_does_not_repeat_its_own_message():
    assert list_marked_codes(partial_review()) == []


@pytest.mark.parametrize("source", [ORIGIN, MIRROR])
def test_failed_request_is_marked(source):
    problem = warn(ProblemCode.CREDENTIALS_REQUIRED, source.id)
    silent = make_source_result(source, outcome=Outcome.NO_ANSWER, platforms=None)
    answers = [replace(silent, cause=problem.cause, problems=(problem,))]
    if source is MIRROR:
        # These warnings have a cause too, but leave nothing unchecked.
        harmless = tuple(warn(code, ORIGIN.id) for code in (ProblemCode.SIGNING_KEY_EXPIRED, ProblemCode.SUMS_BAD_LINE))
        answers.insert(0, replace(origin(), problems=harmless))
    review = review_entries([locked(*GOOD_HASHES)], audit(*answers))
    assert list_marked_codes(review) == [ProblemCode.CREDENTIALS_REQUIRED]
