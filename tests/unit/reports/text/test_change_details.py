"""Reports put errors first, state each fact about a change once, and claim no more than was checked."""

from functools import partial

import pytest
from builders.audits import DARWIN, LINUX, audit, h1, origin_with, reported, zh
from builders.review_contexts import make_review_context, policy_with_keys, side
from builders.run_results import locked, make_run_result, review_entries
from builders.sample_reviews import GOOD_HASHES, UNKNOWN_H1, swapped
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import ListShape
from lockwarden.core.reports.markdown.report import markdown_report
from lockwarden.core.reports.model.report import Mark
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.reports.review_page import render_review_page
from lockwarden.core.reports.text.builder import build_report
from lockwarden.core.reports.text.report import render_text_report
from lockwarden.core.values import ProblemCode, Severity, Version
from lockwarden.core.values.problem import Problem

MAC_HASHES = (zh(str(DARWIN)), h1(str(DARWIN)))
BOTH_PLATFORMS = audit(origin_with(LINUX, DARWIN))


def bump(path, hashes=GOOD_HASHES, *, old="1.2.2", old_hashes=GOOD_HASHES, new_audit=BOTH_PLATFORMS, **context):
    version = Version.parse(old)
    base = side(locked(*old_hashes, version=version), audits=[replace(BOTH_PLATFORMS, version=version)])
    return review_entries([locked(*hashes)], new_audit, path=path, standards=make_review_context(base, **context))


def describe(*reviews, verbose=False):
    return build_report(make_run_result(*reviews), verbose=verbose).overview[0].items[0]


@pytest.mark.parametrize("render", [render_text_report, markdown_report, partial(render_review_page, version="1")])
def test_errors_precede_the_changes(render):
    text = render(make_run_result(swapped()))
    assert text.index("error[unexplained]") < text.index("changed since")


def test_more_roots_with_other_old_versions_add_no_lines():
    roots = [bump(f"root{number}", old=f"1.0.{number}") for number in range(13)]
    assert len(describe(*roots).details) == len(describe(*roots[:2]).details)


def test_problem_names_only_the_root_that_has_it():
    change = describe(bump("good"), bump("bad", (*GOOD_HASHES, UNKNOWN_H1)))
    assert change.mark is Mark.FAILED
    assert "(in bad)" in change.columns[-1]


def test_key_that_one_policy_rejects_is_not_shown_as_pinned_everywhere():
    reviews = bump("a", policy=policy_with_keys()), bump("b", policy=policy_with_keys("F" * 40))
    assert "not the pinned one (in b)" in describe(*reviews).columns[-1]
    details = describe(*reviews, verbose=True).details
    assert any("not the key that the policy pins" in line and "signed by" in line for line in details)


@pytest.mark.parametrize(
    ("old_hashes", "new_hashes", "names_mac"),
    [
        ((*GOOD_HASHES, *MAC_HASHES), (*GOOD_HASHES, *MAC_HASHES), False),
        (GOOD_HASHES, (*GOOD_HASHES, *MAC_HASHES), True),
        ((*GOOD_HASHES, *MAC_HASHES), GOOD_HASHES, True),
    ],
    ids=["same", "gained", "lost"],
)
def test_only_changed_platforms_are_named(old_hashes, new_hashes, names_mac):
    review = bump("a", new_hashes, old_hashes=old_hashes)
    change = describe(review)
    details = " ".join((*change.columns, *change.details))
    assert (str(DARWIN) in details) is names_mac
    assert str(LINUX) not in details
    assert str(LINUX) in " ".join(describe(review, verbose=True).details)


def test_all_confirmed_says_that_hashes_are_only_registry_reported():
    origin = origin_with(LINUX, listed_too=[DARWIN])
    reports = [
        (h1(str(platform)), replace(reported(platform, shape=ListShape.PACKAGES), package_zh=zh(str(platform))))
        for platform in (LINUX, DARWIN)
    ]
    trusting = replace(
        audit(replace(origin, observations=(*origin.observations, *reports))), trusts_registry_hashes=True
    )
    review = bump("a", (*GOOD_HASHES, *MAC_HASHES), new_audit=trusting)
    assert "1 only registry-reported" in describe(review).columns[-1]
    details = describe(review, verbose=True).details
    assert "2 hashes added (all confirmed, 1 only registry-reported), 0 removed" in details
    assert "1 only registry-reported" in build_report(make_run_result(review)).headline


@pytest.mark.parametrize(("severity", "is_shown"), [(Severity.NOTE, False), (Severity.WARNING, True)])
def test_untouched_root_adds_no_notes_with_changed_only(severity, is_shown):
    problem = Problem(code=ProblemCode.REQUIREMENTS_INCOMPLETE, severity=severity, message="a module is not installed")
    entry = locked(*GOOD_HASHES)
    context = make_review_context(side(entry), problems=[problem])
    checked = review_entries([entry], BOTH_PLATFORMS, standards=context)
    skipped = make_run_result(replace(checked, providers=(), skipped=(entry,)))
    assert bool(build_report(skipped).diagnostics) is is_shown
    assert build_report(skipped, verbose=True).diagnostics
    assert bool(build_report(make_run_result(checked)).diagnostics) is is_shown
    # The result line still says that something was not read.
    assert is_shown or "partly read" in build_report(make_run_result(checked)).conclusion.text


def test_headline_of_a_pass_mentions_skipped_providers():
    review = replace(bump("a"), skipped=(locked(UNKNOWN_H1),))
    assert "not verified" in build_report(make_run_result(review)).headline


def test_failed_write_is_not_called_unreadable():
    problem = Problem(code=ProblemCode.NOT_WRITTEN, severity=Severity.ERROR, message="the disk is full")
    text = render_text_report(RunResult(sources=(), files=(FileResult(path="a", problems=(problem,)),)))
    assert "1 file could not be written" in text
    assert "be read" not in text
