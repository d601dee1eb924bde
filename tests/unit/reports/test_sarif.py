"""Validity, locations, ordering and limits of the SARIF report."""

import json
import re
from collections.abc import Iterator
from datetime import date
from typing import Any

import pytest
from builders.audits import ADDRESS, LINUX, audit, h1, origin_with, zh
from builders.review_contexts import approval, make_review_context, side
from builders.run_results import locked, make_run_result, review_entries
from builders.sample_reviews import (
    GOOD_HASHES,
    UNKNOWN_H1,
    attacked,
    clean_review,
    origin,
    partial_review,
    swapped,
    unreachable_review,
    unreadable,
)
from builders.sarif_schema import SCHEMA, VALIDATOR
from msgspec.structs import replace

from lockwarden.core.reports import sarif
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.reports.sarif import relativize_paths, render_sarif
from lockwarden.core.review.review import Review
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

LEVELS = ["error", "warning", "note"]


def render_log(result: RunResult) -> Any:
    return json.loads(render_sarif(result, version="1.2.3"))


def render_run(*reviews: Review) -> Any:
    return render_log(make_run_result(*reviews))["runs"][0]


def render_results(*reviews: Review) -> list[Any]:
    entries: list[Any] = render_run(*reviews)["results"]
    return entries


def get_line(result: Any) -> int:
    number: int = result["locations"][0]["physicalLocation"]["region"]["startLine"]
    return number


def render_uri(path: str) -> str:
    location: str = render_log(RunResult(sources=(), files=(unreadable(path),)))["runs"][0]["results"][0]["locations"][
        0
    ]["physicalLocation"]["artifactLocation"]["uri"]
    return location


def iter_cases() -> Iterator[tuple[str, RunResult]]:
    yield "well", make_run_result(clean_review())
    yield "swapped", make_run_result(swapped())
    yield "silent", make_run_result(unreachable_review())
    yield "half answered", make_run_result(partial_review())
    yield "approved", make_run_result(make_approved_review())
    yield "nothing", RunResult(sources=(), files=())
    yield "unreadable", RunResult(sources=(), files=(unreadable(), FileResult(path="x")))
    yield "waiting", make_run_result(review_entries([locked(*GOOD_HASHES)]))
    yield "attacked", attacked()


def make_approved_review(until: date | None = date(2026, 12, 31)) -> Review:
    context = make_review_context(approvals=[approval(UNKNOWN_H1, until=until)])
    return review_entries([locked(*GOOD_HASHES, UNKNOWN_H1)], audit(origin_with(LINUX)), standards=context)


@pytest.mark.parametrize(("case", "result"), iter_cases(), ids=[case for case, _ in iter_cases()])
def test_report_matches_oasis_schema(case: str, result: RunResult) -> None:
    assert SCHEMA["id"].startswith("https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/")
    assert [error.message for error in VALIDATOR.iter_errors(render_log(result))] == []


def test_validator_rejects_invalid_report() -> None:
    log = render_log(make_run_result(swapped()))
    log["runs"][0]["results"][0]["level"] = "loud"
    log["runs"][0]["results"][1]["locations"][0]["physicalLocation"]["region"] = {"startLine": 0}
    assert len(list(VALIDATOR.iter_errors(log))) == 2


def test_swapped_hash_comes_first_at_the_changed_line() -> None:
    first = render_results(swapped())[0]
    assert (first["ruleId"], first["level"]) == ("change-hashes-swapped", "error")
    assert first["message"]["text"].startswith("hashes swapped in acme/widget 1.2.3: h1 hashes changed")
    assert get_line(first) == 6
    assert first["locations"][0]["physicalLocation"]["artifactLocation"] == {"uri": "a%20b/.terraform.lock.hcl"}


def test_verdict_points_at_the_hash_line() -> None:
    (result,) = [entry for entry in render_results(swapped()) if entry["ruleId"] == "unexplained"]
    assert get_line(result) == 6
    assert UNKNOWN_H1.text in result["message"]["text"]
    assert "→ remove this hash" in result["message"]["text"]


def test_provider_problem_points_at_the_block() -> None:
    (result,) = [
        entry
        for entry in render_results(review_entries([locked(line=9)], audit(origin())))
        if entry["level"] == "error"
    ]
    assert (result["ruleId"], get_line(result)) == ("accepts-any-package", 9)


def test_removed_hash_points_at_the_block() -> None:
    before = side(locked(*GOOD_HASHES, line=3))
    entries = render_results(
        review_entries([locked(GOOD_HASHES[0], line=3)], audit(origin()), standards=make_review_context(before))
    )
    assert (entries[0]["ruleId"], get_line(entries[0])) == ("change-protection-removed", 3)


def test_results_are_ordered_by_severity() -> None:
    unexplained = review_entries([locked(UNKNOWN_H1)], audit(origin()), path="other.hcl")
    levels = [
        result["level"] for result in render_results(unreachable_review(), unexplained, swapped(), clean_review())
    ]
    assert levels == sorted(levels, key=LEVELS.index)
    assert levels[0] == "error"


def test_most_severe_result_is_first_across_files() -> None:
    disowned = review_entries([locked(zh("made up"))], audit(origin()), path="other.hcl")
    assert render_results(disowned, swapped())[0]["ruleId"] == "change-hashes-swapped"
    assert render_log(RunResult(sources=(), files=(*make_run_result(swapped()).files, unreadable())))["runs"][0][
        "results"
    ][0]["ruleId"] == ("unsupported-argument")


def test_every_result_references_a_documented_rule() -> None:
    sarif_run = render_run(swapped(), unreachable_review())
    rules = sarif_run["tool"]["driver"]["rules"]
    assert [rule["id"] for rule in rules] == sorted({result["ruleId"] for result in sarif_run["results"]})
    for result in sarif_run["results"]:
        assert rules[result["ruleIndex"]]["id"] == result["ruleId"]
    assert all(rule["help"]["text"] and rule["shortDescription"]["text"] for rule in rules)


def test_fingerprint_depends_on_hash_but_not_line() -> None:
    def fingerprints(review: Review) -> list[str]:
        return [result["partialFingerprints"]["lockwarden/v1"] for result in render_results(review)]

    assert fingerprints(swapped()) == fingerprints(swapped(line=100))
    assert len(set(fingerprints(swapped()))) == len(fingerprints(swapped()))
    others = [fingerprints(review_entries([locked(h1(seed))], audit(origin()))) for seed in ("one", "two")]
    (first_hash, first_platform), (second_hash, second_platform) = others
    assert first_hash != second_hash
    assert first_platform == second_platform


def test_approved_hash_is_a_suppressed_note() -> None:
    (result,) = render_results(make_approved_review())
    assert (result["ruleId"], result["level"]) == ("unexplained", "note")
    (suppression,) = result["suppressions"]
    assert (suppression["kind"], suppression["status"]) == ("external", "accepted")
    assert suppression["justification"] == (
        "approved by Ada Example <ada@example.test> on 2026-05-20, until 2026-12-31:"
        " built by us from the released sources (.lockwarden/approvals.hcl line 2)"
    )


def test_expired_approval_does_not_suppress() -> None:
    (result,) = render_results(make_approved_review(until=date(2026, 5, 31)))
    assert (result["ruleId"], result["level"]) == ("unexplained", "error")
    assert "suppressions" not in result


def test_incomplete_run_warns_and_is_unsuccessful() -> None:
    sarif_run = render_run(unreachable_review())
    assert [result["ruleId"] for result in sarif_run["results"]] == ["unchecked", "unchecked", "incomplete"]
    assert {result["level"] for result in sarif_run["results"]} == {"warning"}
    (invocation,) = sarif_run["invocations"]
    assert (invocation["executionSuccessful"], invocation["exitCode"]) == (False, 3)
    (notification,) = invocation["toolExecutionNotifications"]
    assert (notification["level"], notification["message"]["text"]) == (
        "warning",
        "acme/widget 1.2.3: registry.example.test: unavailable: connection refused",
    )


def test_failed_download_is_reported_despite_confirmed_hashes() -> None:
    (result,) = render_results(partial_review())
    assert (result["ruleId"], result["level"], get_line(result)) == ("incomplete", "warning", 1)
    assert "registry.example.test, darwin_arm64 package: unavailable: status 503" in result["message"]["text"]


def test_completed_run_is_successful_and_records_exit_code() -> None:
    (invocation,) = render_run(swapped())["invocations"]
    assert (invocation["executionSuccessful"], invocation["exitCode"]) == (True, 1)
    (invocation,) = render_run(clean_review())["invocations"]
    assert (invocation["executionSuccessful"], invocation["exitCode"]) == (True, 0)


def test_unreadable_file_is_an_error_with_line_number() -> None:
    sarif_run = render_log(RunResult(sources=(), files=(unreadable(),)))["runs"][0]
    (result,) = sarif_run["results"]
    assert (result["ruleId"], result["level"], get_line(result)) == ("unsupported-argument", "error", 7)
    (notification,) = sarif_run["invocations"][0]["toolExecutionNotifications"]
    assert (notification["level"], notification["message"]["text"]) == (
        "error",
        "broken/.terraform.lock.hcl cannot be read: no such thing",
    )


def test_problems_with_same_code_and_location_are_merged() -> None:
    first = Problem(code=ProblemCode.REGISTRY_WARNING, severity=Severity.WARNING, message="the first", source="one")
    second = replace(first, severity=Severity.ERROR, message="the second", source="two")
    source = replace(origin(), problems=(first, second))
    (result,) = render_results(review_entries([locked(*GOOD_HASHES)], audit(source)))
    assert result["level"] == "error"
    assert result["message"]["text"].splitlines() == [
        "registry warning in acme/widget 1.2.3: the second (two)",
        "the first (one)",
    ]


@pytest.mark.parametrize(
    ("path", "expected"),
    [
        ("infra/.terraform.lock.hcl", "infra/.terraform.lock.hcl"),
        ("/srv/a b/.terraform.lock.hcl", "file:///srv/a%20b/.terraform.lock.hcl"),
        ("a:b/c#d?e", "a%3Ab/c%23d%3Fe"),
        ("ü/x", "%C3%BC/x"),
        ("caf\udce9", "caf%E9"),
        ("\ud800", "%ED%A0%80"),
    ],
)
def test_paths_are_encoded_as_uris(path: str, expected: str) -> None:
    assert render_uri(path) == expected


def test_links_placeholders_and_control_characters_are_escaped() -> None:
    text = render_sarif(attacked(), version="1")
    assert all(char == "\n" or " " <= char <= "~" for char in text)
    for result in json.loads(text)["runs"][0]["results"]:
        message = result["message"]["text"]
        # SARIF viewers treat any character after a backslash as a literal.
        assert "](" not in re.sub(r"\\.", "", message, flags=re.DOTALL)
        assert all(char == "\n" or char.isprintable() for char in message)
        assert "{0}" not in message.replace("{{0}}", "")


def test_truncation_keeps_most_severe_results(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sarif, "MAX_RESULTS", 4)
    hashes = [h1(str(number)) for number in range(7)]
    entries = render_results(unreachable_review(), review_entries([locked(*hashes)], audit(origin()), path="other.hcl"))
    assert [entry["ruleId"] for entry in entries] == ["unexplained"] * 3 + ["more-results"]
    assert entries[3]["level"] == "error"
    assert entries[3]["message"]["text"].startswith("results omitted: 8 more")


def test_result_limit_is_5000() -> None:
    assert sarif.MAX_RESULTS == 5000


def test_removed_provider_is_a_note() -> None:
    (result,) = render_results(review_entries([], standards=make_review_context(side(locked(*GOOD_HASHES)))))
    assert (result["ruleId"], result["level"], get_line(result)) == ("provider-removed", "note", 1)
    assert str(ADDRESS) in result["message"]["text"]


def test_tool_version_is_included() -> None:
    assert render_run(clean_review())["tool"]["driver"]["version"] == "1.2.3"


@pytest.mark.parametrize(
    ("path", "expected"),
    [
        (".terraform.lock.hcl", "infra/prod/.terraform.lock.hcl"),
        ("../dev/.terraform.lock.hcl", "infra/dev/.terraform.lock.hcl"),
        ("/repo/a/.terraform.lock.hcl", "a/.terraform.lock.hcl"),
        ("/elsewhere/.terraform.lock.hcl", "/elsewhere/.terraform.lock.hcl"),
        ("../../../.terraform.lock.hcl", "../../../.terraform.lock.hcl"),
        ("/repository/.terraform.lock.hcl", "/repository/.terraform.lock.hcl"),
    ],
)
def test_paths_are_relative_to_repository_root(path: str, expected: str) -> None:
    result = RunResult(sources=(), files=(FileResult(path=path),))
    assert [file.path for file in relativize_paths(result, "/repo", "/repo/infra/prod").files] == [expected]
