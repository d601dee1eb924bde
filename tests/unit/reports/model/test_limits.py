"""Reports stay within their size limits and count omitted entries."""

import json
from pathlib import Path
from typing import Any

import pytest
from builders.audits import ADDRESS, LINUX, VERSION, audit, h1, origin_with, package, zh, zh_list
from builders.run_results import locked, make_run_result, review_entries
from builders.schema import violations
from msgspec.structs import replace

from lockwarden.cli.shared.report_files import warn_truncated
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.reports import junit, sarif
from lockwarden.core.reports.json.report import render_json_report
from lockwarden.core.reports.model.limits import SizeBudget, join_within_limit
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.text import report as text_report
from lockwarden.core.values.addresses import ProviderAddress

DOCS = Path(__file__).parents[4] / "docs"
OTHER = ProviderAddress.parse("registry.example.test/acme/other")
KNOWN = [zh(f"known {number}") for number in range(50)]
UNKNOWN_HASH = zh("nobody made this")


def make_large_run() -> RunResult:
    """Build a run with two providers: one with 50 valid hashes and a disowned one, the other with one valid hash."""
    origin = replace(origin_with(), packages=(package(LINUX, zh=KNOWN[0], h1=h1("a")),), lists=(zh_list(*KNOWN),))
    entries = [locked(*KNOWN, UNKNOWN_HASH), locked(KNOWN[0], address=OTHER, line=200)]
    other = Audit(address=OTHER, version=VERSION, source_answers=(origin,))
    return make_run_result(review_entries(entries, audit(origin), other))


def index_providers(report: dict[str, Any]) -> dict[str, Any]:
    return {provider["address"]: provider for provider in report["lock_files"][0]["providers"]}


def test_report_under_the_limit_omits_nothing() -> None:
    report = json.loads(render_json_report(make_large_run()))
    assert "omitted" not in report
    assert all("omitted" not in provider for provider in index_providers(report).values())


def test_json_truncation_keeps_findings_and_counts_omissions() -> None:
    full = json.loads(render_json_report(make_large_run()))
    report = json.loads(render_json_report(make_large_run(), limit=12_000))
    schema = json.loads((DOCS / "report.schema.json").read_text(encoding="utf-8"))
    assert list(violations(report, schema)) == []
    assert (report["exit_code"], report["answer"]) == (full["exit_code"], full["answer"])
    large, other = index_providers(report)[str(ADDRESS)], index_providers(report)[str(OTHER)]
    hashes = [row["hash"] for row in large["hashes"]]
    assert UNKNOWN_HASH.text in hashes
    assert large["omitted"]["hashes"] + len(hashes) == len(index_providers(full)[str(ADDRESS)]["hashes"])
    assert hashes == [row["hash"] for row in index_providers(full)[str(ADDRESS)]["hashes"] if row["hash"] in hashes]
    assert [row["hash"] for row in other["hashes"]][:1] == [KNOWN[0].text]
    assert report["omitted"] >= large["omitted"]["hashes"]


def test_json_report_is_complete_up_to_the_limit(capsys: pytest.CaptureFixture[str]) -> None:
    complete = render_json_report(make_large_run())
    assert render_json_report(make_large_run(), limit=len(complete), on_omitted=warn_truncated) == complete
    assert capsys.readouterr().err == ""


@pytest.mark.parametrize("excess", [1, 20_000])
def test_json_report_over_the_limit_is_truncated_with_a_warning(
    excess: int, capsys: pytest.CaptureFixture[str]
) -> None:
    limit = len(render_json_report(make_large_run())) - excess
    text = render_json_report(make_large_run(), limit=limit, on_omitted=warn_truncated)
    assert limit / 2 < len(text) <= limit
    assert f" {json.loads(text)['omitted']} " in capsys.readouterr().err


def test_size_budget_counts_omitted_items_by_name() -> None:
    budget = SizeBudget(20)
    items: list[dict[str, Any]] = [{"a": 1}, {"a": "much more than there is room for"}, {"a": 2}]
    assert budget.take("things", items) == [{"a": 1}]
    assert budget.omitted == {"things": 2}
    assert budget.take("others", [{"b": 1}]) == [{"b": 1}]


def test_truncated_text_counts_omitted_lines() -> None:
    assert join_within_limit(["one", "two"], 8) == "one\ntwo\n"
    assert join_within_limit(["é" * 500_000, "two", "three"], 1_000_010) == (
        "é" * 500_000 + "\ntwo\n… 1 more line omitted (reports are limited to 1 MB)\n"
    )


def test_text_junit_and_sarif_are_truncated(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(text_report, "MAX_SIZE", 400)
    monkeypatch.setattr(junit, "_MAX_SIZE", 2_400)
    monkeypatch.setattr(sarif, "MAX_SIZE", 300)
    assert "more lines omitted" in text_report.render_text_report(make_large_run(), every_hash=True)
    assert "more characters)" in junit.render_junit(make_large_run())
    assert "more characters)" in sarif.render_sarif(make_large_run(), version="1")


def test_sarif_notifications_are_limited(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sarif, "MAX_NOTIFICATIONS", 1)
    unaudited = make_run_result(review_entries([locked(KNOWN[0]), locked(KNOWN[0], address=OTHER, line=200)]))
    (run,) = json.loads(sarif.render_sarif(unaudited, version="1"))["runs"]
    messages = [entry["message"]["text"] for entry in run["invocations"][0]["toolExecutionNotifications"]]
    assert len(messages) == 2
    assert messages[1] == "1 more notification omitted"
