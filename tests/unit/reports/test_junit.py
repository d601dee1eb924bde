"""The JUnit report has one test case per provider, most severe first, and skips unchecked providers."""

from xml.etree import ElementTree as ET

import pytest
from builders.audits import LINUX, VERSION, audit, h1, origin_with, zh
from builders.junit_schema import load_junit_schema
from builders.review_contexts import approval, make_review_context, side
from builders.run_results import PATH, locked, make_run_result, review_entries
from builders.sample_reviews import (
    ATTACK,
    GADGET,
    GOOD_HASHES,
    UNKNOWN_H1,
    attacked,
    clean_review,
    origin,
    partial_review,
    swapped,
    unreachable_review,
    unreadable,
    widget_label,
)
from msgspec.structs import replace

from lockwarden.core.reports.junit import render_junit
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.review import Review
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.text.printable import escape_controls


def make_approved_review() -> Review:
    context = make_review_context(approvals=[approval(UNKNOWN_H1)])
    return review_entries([locked(*GOOD_HASHES, UNKNOWN_H1)], audit(origin_with(LINUX)), standards=context)


CASES = {
    "well": make_run_result(clean_review()),
    "swapped": make_run_result(swapped()),
    "silent": make_run_result(unreachable_review()),
    "half answered": make_run_result(partial_review()),
    "approved": make_run_result(make_approved_review()),
    "nothing": RunResult(sources=(), files=()),
    "unreadable": RunResult(sources=(), files=(unreadable(), FileResult(path="x"))),
    "waiting": make_run_result(review_entries([locked(*GOOD_HASHES)])),
    "no provider": make_run_result(review_entries([])),
    "attacked": attacked(),
}


def render_suites(result: RunResult) -> list[ET.Element]:
    return list(ET.fromstring(render_junit(result)))


def render_cases(*reviews: Review) -> list[ET.Element]:
    return [case for suite in render_suites(make_run_result(*reviews)) for case in suite.iter("testcase")]


def get_counts(element: ET.Element) -> tuple[str | None, ...]:
    return tuple(element.get(name) for name in ("tests", "failures", "errors", "skipped"))


def get_child(case: ET.Element, tag: str) -> ET.Element:
    child = case.find(tag)
    assert child is not None
    return child


@pytest.mark.parametrize("name", CASES)
def test_report_matches_schema(name: str) -> None:
    assert [str(error) for error in load_junit_schema().iter_errors(render_junit(CASES[name]))] == []


def test_schema_rejects_invalid_report() -> None:
    text = render_junit(make_run_result(swapped())).replace("<failure ", '<failure severity="high" ')
    assert not load_junit_schema().is_valid(text)
    assert not load_junit_schema().is_valid(
        render_junit(make_run_result(clean_review())).replace('tests="1"', 'tests="one"')
    )


def test_lock_file_maps_to_suite_and_provider_to_case() -> None:
    (suite,) = render_suites(make_run_result(clean_review()))
    (case,) = suite.iter("testcase")
    assert suite.get("name") == PATH
    assert (case.get("classname"), case.get("name")) == (PATH, widget_label(clean_review()))
    assert get_counts(suite) == ("1", "0", "0", "0")
    assert [child.tag for child in case] == []


def test_suite_output_contains_the_status() -> None:
    (suite,) = render_suites(make_run_result(swapped()))
    assert get_child(suite, "system-out").text == (
        "Failed: hashes swapped in acme/widget 1.2.3: 1 unexplained, 3 confirmed, 1 new, 1 error, 1 warning"
        "\nchecked with: no policy; no approvals"
    )


def test_swapped_hash_fails_first_case_with_details() -> None:
    first, second = render_cases(swapped())
    assert (first.get("name"), second.get("name")) == (widget_label(swapped()), f"{GADGET} {VERSION}")
    failure = get_child(first, "failure")
    assert failure.get("type") == "change-hashes-swapped"
    assert (failure.get("message") or "").startswith("hashes swapped: h1 hashes changed")
    assert (failure.get("message") or "").endswith("(and 1 more)")
    lines = (failure.text or "").splitlines()
    assert lines[0].startswith("error: hashes swapped: ")
    (finding,) = [line for line in lines if line.startswith("error: hash not confirmed by any source: ")]
    assert UNKNOWN_H1.text in finding
    assert finding.endswith("(line 6)")
    assert any(line.startswith("  → remove this hash") for line in lines)
    assert second.find("failure") is None


def test_most_severe_provider_comes_first() -> None:
    entries = [locked(*GOOD_HASHES, address=GADGET), locked(zh("made up"), line=30)]
    test_cases = render_cases(review_entries(entries, audit(origin()), audit(origin(), address=GADGET)))
    assert test_cases[0].find("failure") is not None
    assert get_child(test_cases[0], "failure").get("type") == "disowned"


def test_multiple_findings_produce_one_failure() -> None:
    hashes = [h1(str(number)) for number in range(5)]
    (case,) = render_cases(review_entries([locked(*hashes)], audit(origin())))
    assert len(case.findall("failure")) == 1
    assert (get_child(case, "failure").get("message") or "").endswith("(and 4 more)")
    assert all(hash_.text in (get_child(case, "failure").text or "") for hash_ in hashes)


def test_unchecked_provider_is_skipped_with_reason() -> None:
    (suite,) = render_suites(make_run_result(unreachable_review()))
    (case,) = suite.iter("testcase")
    assert get_counts(suite) == ("1", "0", "0", "1")
    assert "connection refused" in (get_child(case, "skipped").get("message") or "")
    assert "? registry.example.test: unavailable: connection refused" in (get_child(case, "skipped").text or "")


def test_failed_case_reports_unchecked_package_without_skipping() -> None:
    down = replace(partial_review().providers[0].audit or audit(), address=GADGET)
    (case,) = render_cases(review_entries([locked(zh("made up"), address=GADGET)], down))
    assert [child.tag for child in case] == ["failure", "system-out"]
    assert "darwin_arm64 package: unavailable: status 503" in (get_child(case, "system-out").text or "")


def test_confirmed_provider_with_failed_download_is_skipped() -> None:
    (case,) = render_cases(partial_review())
    assert "status 503" in (get_child(case, "skipped").get("message") or "")


def test_warnings_go_to_system_out() -> None:
    problem = Problem(
        code=ProblemCode.REGISTRY_WARNING, severity=Severity.WARNING, message="moves soon", hint="ask", source="x"
    )
    (case,) = render_cases(review_entries([locked(*GOOD_HASHES)], audit(replace(origin(), problems=(problem,)))))
    assert [child.tag for child in case] == ["system-out"]
    assert get_child(case, "system-out").text == "warning: registry warning: moves soon (x) (line 1)\n  → ask"


def test_approved_finding_passes_with_a_note() -> None:
    (case,) = render_cases(make_approved_review())
    assert [child.tag for child in case] == ["system-out"]
    assert "approved by Ada Example <ada@example.test> on 2026-05-20" in (get_child(case, "system-out").text or "")


def test_unreadable_file_is_an_error() -> None:
    (suite,) = render_suites(RunResult(sources=(), files=(unreadable(),)))
    (case,) = suite.iter("testcase")
    assert get_counts(suite) == ("1", "0", "1", "0")
    assert get_child(case, "error").get("type") == "unsupported-argument"
    assert get_child(case, "error").get("message") == "unsupported argument: no such thing"
    assert "(line 7)" in (get_child(case, "error").text or "")


def test_file_level_problems_have_their_own_case() -> None:
    changed = Problem(code=ProblemCode.APPROVALS_CHANGED, severity=Severity.ERROR, message="the policy changes, too")
    review = clean_review(
        make_review_context(side(locked(*GOOD_HASHES), locked(*GOOD_HASHES, address=GADGET)), problems=[changed])
    )
    note = Problem(code=ProblemCode.BYTE_ORDER_MARK, severity=Severity.NOTE, message="it begins with a mark", line=1)
    (suite,) = render_suites(RunResult(sources=(), files=(FileResult(path=PATH, review=review, problems=(note,)),)))
    first, last = suite.iter("testcase")
    assert first.get("name") == widget_label(review)
    assert first.find("failure") is None
    assert get_child(last, "failure").get("type") == "approvals-changed"
    output = get_child(last, "system-out").text or ""
    assert "it begins with a mark" in output
    assert f"{GADGET} 1.2.3 was removed" in output


def test_empty_lock_file_has_one_case() -> None:
    (suite,) = render_suites(make_run_result(review_entries([])))
    assert get_counts(suite) == ("1", "0", "0", "0")


def test_root_element_sums_suite_counts() -> None:
    root = ET.fromstring(
        render_junit(
            RunResult(sources=(), files=(*make_run_result(swapped(), unreachable_review()).files, unreadable()))
        )
    )
    assert get_counts(root) == ("4", "1", "1", "1")


def test_hostile_text_is_escaped() -> None:
    text = render_junit(attacked())
    assert text.isascii()
    root = ET.fromstring(text)
    assert {element.tag for element in root.iter()} <= {
        "testsuites",
        "testsuite",
        "testcase",
        "failure",
        "error",
        "skipped",
        "system-out",
    }
    assert root[-1].get("name") == escape_controls(ATTACK)
    for element in root.iter():
        values = [element.text or "", *element.attrib.values()]
        assert all(char == "\n" or char.isprintable() for value in values for char in value)
