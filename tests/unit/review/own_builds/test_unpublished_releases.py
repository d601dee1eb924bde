"""A registry that was left out still contradicts a release that is new in the repository."""

import pytest
from builders.audits import DARWIN, LINUX, MIRROR, ORIGIN, audit, h1, make_source_result, origin_with, package, zh
from builders.review_contexts import build_context
from builders.reviews import entry
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome
from lockwarden.core.review.changes.precedents import Precedents, identify_release
from lockwarden.core.review.own_builds.unpublished_releases import check_contradicted_release
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.mirrored_archives import find_unchanged_archives
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.hints import find_remedy
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.remedies import LockVersion

NEW, OLD = entry(h1("new")), entry(h1("old"), version="0.1.0")


def check(precedents, code=ProblemCode.SIGNATURE_BAD, **values):
    problem = Problem(code=code, severity=Severity.ERROR, message="")
    response = replace(make_source_result(ORIGIN), problems=(problem,))
    left_out = replace(audit(make_source_result(MIRROR)), left_out_response=response)
    context = build_context(precedents={identify_release(NEW): precedents}, **values)
    return list(check_contradicted_release(NEW, left_out, context))


@pytest.mark.parametrize(
    ("precedents", "fails"),
    [
        (Precedents(), True),
        (Precedents(own=OLD), True),
        (Precedents(has_unread_roots=True), True),
        (Precedents(own=OLD, others=(NEW,)), False),
        (Precedents(own=OLD, restored=NEW), False),
    ],
)
def test_only_a_release_that_the_repository_has_locked_is_excused(precedents, fails):
    problems = check(precedents)
    assert [problem.severity for problem in problems] == [Severity.ERROR] * fails
    for problem in problems:
        assert (find_remedy(problem.hint, LockVersion) is not None) is (precedents.own is not None)
        assert ("--refetch" in problem.hint) is precedents.has_unread_roots


def test_fault_of_one_download_contradicts_nothing():
    assert check(Precedents(), ProblemCode.ANSWER_FOR_OTHER_PLATFORM) == []


def test_change_that_is_only_shown_warns():
    (problem,) = check(Precedents(), view_only=True)
    assert (problem.severity, problem.is_relaxed) == (Severity.WARNING, True)


def test_archive_is_unchanged_only_if_every_mirror_serves_the_publishers():
    published = origin_with(LINUX, DARWIN)
    faithful = replace(make_source_result(MIRROR), packages=published.packages)
    patch = replace(published.package(LINUX), zh=zh("patch"))
    other = replace(faithful, packages=(patch, package(DARWIN, outcome=Outcome.NOT_THERE)))
    compared = replace(audit(faithful, other, published), has_implied_origin=True)
    assert find_unchanged_archives(Evidence(compared)) == {DARWIN: zh(str(DARWIN))}
