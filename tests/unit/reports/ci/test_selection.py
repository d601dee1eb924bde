"""Both reports for a pull request have the errors and warnings, and always show an incomplete check."""

from collections.abc import Callable

import pytest
from builders.ci_reports import read_annotations, read_code_quality
from builders.review_contexts import make_review_context
from builders.run_results import PATH, locked, make_run_result, review_entries
from builders.sample_reviews import GOOD_HASHES, clean_review, partial_review, unreachable_review

from lockwarden.core.reports.ci.github import render_annotations
from lockwarden.core.reports.ci.gitlab import render_code_quality
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.problem import Problem

Reader = Callable[[RunResult], list]
pytestmark = pytest.mark.parametrize(
    "read",
    [
        lambda result: read_annotations(render_annotations(result)),
        lambda result: read_code_quality(render_code_quality(result)),
    ],
    ids=["github", "gitlab"],
)


def make_run(*problems: tuple[ProblemCode, Severity]) -> RunResult:
    reported = [Problem(code=code, severity=severity, message="wrong") for code, severity in problems]
    return make_run_result(clean_review(make_review_context(problems=reported)))


def test_pass_with_a_note_has_no_entries(read: Reader) -> None:
    assert read(make_run((ProblemCode.LOCK_FILE_NEW, Severity.NOTE))) == []


@pytest.mark.parametrize("review", [unreachable_review(), partial_review(), review_entries([locked(*GOOD_HASHES)])])
def test_incomplete_check_has_only_its_own_warnings(read: Reader, review) -> None:
    result = make_run_result(review)
    entries = read(result)
    assert result.exit_code is ExitCode.INCOMPLETE
    assert {entry.severity for entry in entries} in ({"warning"}, {"major"})
    assert not any("job's log" in entry.message for entry in entries)


def test_incomplete_check_has_a_warning_even_if_only_a_note_explains_it(read: Reader) -> None:
    result = make_run((ProblemCode.MODULE_NOT_READ, Severity.NOTE), (ProblemCode.NOT_SIGNED, Severity.WARNING))
    assert result.exit_code is ExitCode.INCOMPLETE
    assert [(entry.code, entry.file) for entry in read(result)] == [("incomplete", PATH), ("not-signed", PATH)]


def test_warning_about_a_key_does_not_explain_an_incomplete_check(read: Reader) -> None:
    code = ProblemCode.SIGNING_KEY_EXPIRED
    expired = Problem(code=code, severity=Severity.WARNING, message="expired", cause=Cause(code=code))
    unread = Problem(code=ProblemCode.MODULE_NOT_READ, severity=Severity.NOTE, message="not read")
    result = make_run_result(clean_review(make_review_context(problems=[expired, unread])))
    assert [entry.code for entry in read(result)] == ["incomplete", "signing-key-expired"]
