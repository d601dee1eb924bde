"""A summary is never better than the exit code, and keeps the limits of a pass."""

from types import SimpleNamespace

import pytest
from builders.audits import ORIGIN, audit, make_source_result
from builders.run_results import locked, make_run_result, review_entries
from builders.sample_reviews import GOOD_HASHES, clean_review, origin
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.reports.model.summary import summarize_root, summarize_run
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem


def add_problem(review, **fields):
    [provider] = review.providers
    problem = Problem(message="", **fields)
    return replace(review, providers=(replace(provider, problems=(*provider.problems, problem)),))


def test_file_without_a_review_or_an_error_does_not_pass():
    warning = Problem(code=ProblemCode.UNSUPPORTED_ARGUMENT, severity=Severity.WARNING, message="")
    file = FileResult(path="a", problems=(warning,))
    assert file.exit_code is ExitCode.UNUSABLE_INPUT
    assert summarize_root(file).attention is Attention.FAILED


@pytest.mark.parametrize(("code", "attention"), [(1, Attention.FAILED), (3, Attention.INCOMPLETE)])
def test_exit_code_of_the_modules_decides_the_run(code, attention, monkeypatch):
    monkeypatch.setattr("lockwarden.core.reports.model.module_findings.collect_module_findings", lambda _: ())
    files = make_run_result(clean_review()).files
    result = RunResult(sources=(), files=files, modules=SimpleNamespace(exit_code=ExitCode(code)))
    assert summarize_run(result).attention is attention


def test_pass_through_a_proxy_has_a_caveat():
    proxied = add_problem(clean_review(), code=ProblemCode.REGISTRY_PROXIED, severity=Severity.NOTE)
    direct = review_entries([locked(*GOOD_HASHES)], audit(origin()), path="other")
    assert summarize_run(make_run_result(direct)).caveats == ()
    [caveat] = summarize_run(make_run_result(direct, proxied)).caveats
    assert "proxy" in caveat


@pytest.mark.parametrize(("severity", "is_listed"), [(Severity.ERROR, True), (Severity.WARNING, False)])
def test_only_a_warning_is_left_out_because_it_repeats_an_unchecked_hash(severity, is_listed):
    down = make_source_result(ORIGIN, outcome=Outcome.NO_ANSWER, detail="refused", platforms=None)
    review = review_entries([locked(*GOOD_HASHES)], audit(down))
    cause = next(reason.cause for reason in review.providers[0].rows[0].reasons if reason.cause)
    review = add_problem(review, code=ProblemCode.TLS_CERTIFICATE, severity=severity, cause=cause)
    codes = {problem.concern.code for problem in summarize_run(make_run_result(review)).problems}
    assert (ProblemCode.TLS_CERTIFICATE in codes) is is_listed
