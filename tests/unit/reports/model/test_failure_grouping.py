"""An unreachable host is reported once, with all affected providers."""

import json
from typing import Any
from xml.etree import ElementTree as ET

import pytest
from builders.audits import LINUX, MIRROR, ORIGIN, audit, h1, make_cause, make_source_result, origin_with, package, zh
from builders.run_results import locked, make_run_result, review_entries
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.reports.ci.gitlab import _omit_explained_hashes
from lockwarden.core.reports.junit import FILE_CASE, render_junit
from lockwarden.core.reports.markdown.report import markdown_report
from lockwarden.core.reports.model.failures import group_findings
from lockwarden.core.reports.model.findings import Finding, LocatedFinding
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.sarif import render_sarif
from lockwarden.core.reports.text.coverage import collect_findings_with_coverage
from lockwarden.core.reports.text.report import render_text_report
from lockwarden.core.review.verdicts.reasons import ReasonKind, make_open_reason
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.problem import Problem, Suppression
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

DETAIL = "registry.example.test refused the connection"
HINT = "check the address and the port"
NAMES = ("one", "two", "three")
ADDRESSES = [ProviderAddress.parse(f"registry.example.test/acme/{name}") for name in NAMES]
PROBLEM = Problem(
    code=ProblemCode.CONNECTION_REFUSED,
    severity=Severity.WARNING,
    message=f"direct could not be asked (service discovery): {DETAIL}",
    hint=HINT,
    source="direct",
    cause=make_cause(DETAIL),
)


def make_failure(outcome: Outcome = Outcome.NO_ANSWER, detail: str = DETAIL, hint: str = HINT) -> SourceResult:
    problems = (PROBLEM,) if outcome is Outcome.NO_ANSWER else ()
    result = make_source_result(ORIGIN, outcome=outcome, detail=detail, hint=hint, platforms=None)
    return replace(result, problems=problems)


def make_run(*results: SourceResult) -> RunResult:
    entries = [
        locked(h1("x"), zh("x"), address=address, line=10 * index + 1) for index, address in enumerate(ADDRESSES)
    ]
    audits = [audit(result, address=address) for result, address in zip(results, ADDRESSES, strict=True)]
    return make_run_result(review_entries(entries, *audits))


def test_unreachable_host_is_reported_once_with_affected_providers() -> None:
    for report in (
        render_text_report(make_run(*[make_failure()] * 3)),
        markdown_report(make_run(*[make_failure()] * 3)),
    ):
        plain = report.replace("`", "")
        assert plain.count("refused the connection") == 1
        assert plain.count(HINT) == 1
        names = ", ".join(sorted(f"{address} 1.2.3" for address in ADDRESSES))
        assert f"affects 3 providers: {names}" in plain
        assert "6 hashes left unchecked" in plain
        assert "infra/.terraform.lock.hcl:11" in plain
        assert "1 warning. 0 of 6 hashes confirmed" in plain


def test_failure_of_one_provider_is_not_grouped() -> None:
    lines = render_text_report(make_run(make_failure(), origin_with(LINUX), origin_with(LINUX))).splitlines()
    assert f"warning[connection-refused]: {ADDRESSES[0]} 1.2.3: {PROBLEM.message}" in lines
    assert sum(DETAIL in line for line in lines) == 1
    assert not any("affects" in line and str(ADDRESSES[0]) in line for line in lines)


def test_offline_is_not_reported_as_a_failure() -> None:
    skipped = make_failure(Outcome.NOT_ASKED, "with --offline, nobody is asked over the network", "leave --offline out")
    for report in (render_text_report(make_run(*[skipped] * 3)), markdown_report(make_run(*[skipped] * 3))):
        assert report.count("nobody is asked over the network") == 1
        assert "could not be checked: " not in report
        assert report.replace("`", "").count("leave --offline out") == 1


def test_skipped_source_is_reported_once() -> None:
    mirror = make_source_result(
        MIRROR, outcome=Outcome.NOT_ASKED, detail="with --offline, nobody is asked", platforms=None
    )
    entries = [locked(zh("linux_amd64"), address=address, line=10 * i + 1) for i, address in enumerate(ADDRESSES)]
    result = make_run_result(
        review_entries(entries, *(audit(origin_with(LINUX), mirror, address=address) for address in ADDRESSES))
    )
    for report in (render_text_report(result), markdown_report(result)):
        assert report.count("nobody is asked") == 1
        assert "affects 3 providers: " in report


@pytest.mark.parametrize(("severity", "times"), [(Severity.WARNING, 1), (Severity.ERROR, 3)])
def test_download_warnings_are_grouped_but_errors_are_not(severity: Severity, times: int) -> None:
    problem = replace(PROBLEM, severity=severity, message=f"direct could not be asked (package): {DETAIL}")
    failed = package(LINUX, outcome=Outcome.NO_ANSWER, detail=DETAIL)
    origin = replace(make_source_result(ORIGIN, packages=[failed], platforms=[LINUX]), problems=(problem,))
    result = make_run(*[origin] * 3)
    assert sum(problem.message in line for line in render_text_report(result).splitlines()) == times
    assert sum(problem.message in get_message(entry) for entry in get_sarif_results(result)) == times


def make_multi_file_run(count: int = 3) -> RunResult:
    """Build a run of `count` files, each with a different provider on the same unreachable host."""
    reviews = []
    for index, address in enumerate(ADDRESSES[:count]):
        entry = locked(h1("x"), zh("x"), address=address, line=10 * index + 1)
        reviews.append(
            review_entries([entry], audit(make_failure(), address=address), path=f"{index}/.terraform.lock.hcl")
        )
    return make_run_result(*reviews)


def get_sarif_results(result: RunResult) -> list[dict[str, Any]]:
    results: list[dict[str, Any]] = json.loads(render_sarif(result, version="1"))["runs"][0]["results"]
    return results


def get_message(result: dict[str, Any]) -> str:
    return str(result["message"]["text"])


def test_sarif_has_one_result_per_unreachable_host() -> None:
    (only,) = get_sarif_results(make_run(*[make_failure()] * 3))
    text = get_message(only)
    assert (only["ruleId"], only["level"]) == ("connection-refused", "warning")
    assert text.count("refused the connection") == 1
    assert "3 providers affected: registry.example.test/acme/one 1.2.3, " in text
    assert "? registry.example.test/acme/two 1.2.3: 2 hashes unchecked, lines 15-16" in text
    log = json.loads(render_sarif(make_run(*[make_failure()] * 3), version="1"))["runs"][0]["invocations"][0]
    (notification,) = log["toolExecutionNotifications"]
    assert notification["message"]["text"].endswith("(affects acme/one 1.2.3, acme/two 1.2.3, acme/three 1.2.3)")


def test_sarif_groups_failure_across_files() -> None:
    (only,) = get_sarif_results(make_multi_file_run())
    text = get_message(only)
    assert "in 3 files: 0/.terraform.lock.hcl, 1/.terraform.lock.hcl, 2/.terraform.lock.hcl" in text
    assert "? 1/.terraform.lock.hcl: registry.example.test/acme/two 1.2.3: 2 hashes unchecked, lines 15-16" in text
    (location,) = only["locations"]
    assert location["physicalLocation"]["artifactLocation"]["uri"] == "0/.terraform.lock.hcl"


def test_sarif_does_not_group_failure_of_one_provider() -> None:
    results = get_sarif_results(make_run(make_failure(), origin_with(LINUX), origin_with(LINUX)))
    assert (
        sum("refused the connection" in get_message(result) for result in results) == 3
    )  # One problem and two hashes.


@pytest.mark.parametrize(
    ("causes", "kept"),
    [
        ([PROBLEM.cause], False),
        ([PROBLEM.cause, None], True),
        ([make_cause("timeout")], True),
        ([None, PROBLEM.cause], True),
    ],
)
def test_hash_with_another_cause_is_not_grouped(causes: list[Cause | None], kept: bool) -> None:
    result = make_run(*[make_failure()] * 3)
    (file,) = result.files
    assert file.review is not None
    reasons = tuple(make_open_reason(ReasonKind.SOURCE_FAILED, "any text", cause=cause) for cause in causes)
    finding = Finding(code=ProblemCode.UNCHECKED, severity=Severity.WARNING, message="any text", reasons=reasons)
    located = LocatedFinding(file=file, provider=file.review.providers[0], finding=finding)
    assert (located in group_findings([located], result.files).findings) is kept


@pytest.mark.parametrize(
    "result", [make_run(*[make_failure()] * 3), make_multi_file_run()], ids=["one file", "several files"]
)
def test_junit_reports_failure_once_and_skips_affected_providers(result: RunResult) -> None:
    text = render_junit(result)
    assert text.count("refused the connection") == 1
    assert text.count(HINT) == 1
    assert "3 providers affected: " in text
    cases = [element for element in ET.fromstring(text).iter("testcase") if element.get("name") != FILE_CASE]
    assert len(cases) == 3
    for case in cases:
        skipped = case.find("skipped")
        assert skipped is not None
        assert "no result from the origin registry" in str(skipped.get("message"))
        assert f"a test case named “{FILE_CASE}”" in str(skipped.get("message"))


def test_text_and_markdown_group_failure_across_files() -> None:
    for report in (render_text_report(make_multi_file_run()), markdown_report(make_multi_file_run())):
        plain = report.replace("`", "")
        assert plain.count("refused the connection") == 1
        assert plain.count(HINT) == 1
        assert "affects 3 providers: " in plain
        assert all(f"{number}/.terraform.lock.hcl:{10 * number + 1}\n" in plain for number in range(3))


def test_provider_in_several_files_is_counted_once() -> None:
    entry = locked(zh("x"), address=ADDRESSES[0], line=1)
    failed = audit(make_failure(), address=ADDRESSES[0])
    result = make_run_result(*(review_entries([entry], failed, path=f"{name}.hcl") for name in "ab"))
    assert f"{ADDRESSES[0]} 1.2.3: {PROBLEM.message}\n  --> a.hcl:1\n  --> b.hcl:1\n" in render_text_report(result)
    (only,) = get_sarif_results(result)
    assert "1 provider affected" in get_message(only)


def test_providers_without_hashes_are_grouped() -> None:
    entries = [locked(address=address, line=10 * index + 1) for index, address in enumerate(ADDRESSES)]
    audits = [audit(make_failure(), address=address) for address in ADDRESSES]
    codes = [result["ruleId"] for result in get_sarif_results(make_run_result(review_entries(entries, *audits)))]
    assert codes.count("connection-refused") == 1
    assert "incomplete" not in codes


@pytest.mark.parametrize("has_cause", [True, False])
def test_gitlab_omits_a_hash_only_beside_an_entry_for_its_cause(has_cause) -> None:
    run = make_run(make_failure(), origin_with(LINUX), origin_with(LINUX))
    findings = [item for item in collect_findings_with_coverage(run) if item.provider.address == ADDRESSES[0]]
    if not has_cause:
        findings = [item for item in findings if item.finding.code is not PROBLEM.code]
    codes = {item.finding.code for item in _omit_explained_hashes(findings, run)}
    assert (ProblemCode.UNCHECKED in codes) == (not has_cause)


def test_ignored_finding_is_not_merged_into_a_shared_failure() -> None:
    run = make_run(*[make_failure()] * 3)
    first, *others = (item for item in collect_findings_with_coverage(run) if item.finding.code is PROBLEM.code)
    ignored = replace(first, finding=replace(first.finding, ignored_by=Suppression(rule="policy:1", reason="known")))
    kept, merged = group_findings([ignored, *others], run.files).findings
    assert (kept, merged.finding.ignored_by) == (ignored, None)
