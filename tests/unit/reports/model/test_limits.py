"""Reports stay within their size limits and count omitted entries."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from builders.audits import ADDRESS, LINUX, VERSION, audit, h1, origin_with, package, zh, zh_list
from builders.run_results import locked, review_of, run_of
from builders.schema import violations
from msgspec.structs import replace

from lockwarden.cli.shared.report_files import warn_truncated
from lockwarden.core.evidence.source_answers import Audit
from lockwarden.core.reports import junit, sarif
from lockwarden.core.reports.json.report import render_json_report
from lockwarden.core.reports.model.limits import SizeBudget, join_within_limit
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.text import report as text_report
from lockwarden.core.values.addresses import ProviderAddress

DOCS = Path(__file__).parents[4] / "docs"
OTHER = ProviderAddress.parse("registry.example.test/acme/other")
KNOWN = [zh(f"known {number}") for number in range(50)]
STRANGE = zh("nobody made this")


def crowded() -> RunResult:
    """Build a run with two providers: one with 50 valid hashes and a disowned one, the other with one valid hash."""
    origin = replace(origin_with(), packages=(package(LINUX, zh=KNOWN[0], h1=h1("a")),), lists=(zh_list(*KNOWN),))
    entries = [locked(*KNOWN, STRANGE), locked(KNOWN[0], address=OTHER, line=200)]
    other = Audit(address=OTHER, version=VERSION, source_answers=(origin,))
    return run_of(review_of(entries, audit(origin), other))


def providers(report: dict[str, Any]) -> dict[str, Any]:
    return {provider["address"]: provider for provider in report["lock_files"][0]["providers"]}


def test_a_report_with_room_leaves_nothing_out() -> None:
    report = json.loads(render_json_report(crowded()))
    assert "omitted" not in report
    assert all("omitted" not in provider for provider in providers(report).values())


def test_a_json_report_leaves_out_first_what_nothing_speaks_against_and_says_how_much() -> None:
    full = json.loads(render_json_report(crowded()))
    report = json.loads(render_json_report(crowded(), limit=12_000))
    schema = json.loads((DOCS / "report.schema.json").read_text(encoding="utf-8"))
    assert list(violations(report, schema)) == []
    assert (report["exit_code"], report["answer"]) == (full["exit_code"], full["answer"])
    large, other = providers(report)[str(ADDRESS)], providers(report)[str(OTHER)]
    hashes = [row["hash"] for row in large["hashes"]]
    assert STRANGE.text in hashes
    assert large["omitted"]["hashes"] + len(hashes) == len(providers(full)[str(ADDRESS)]["hashes"])
    assert hashes == [row["hash"] for row in providers(full)[str(ADDRESS)]["hashes"] if row["hash"] in hashes]
    assert [row["hash"] for row in other["hashes"]][:1] == [KNOWN[0].text]
    assert report["omitted"] >= large["omitted"]["hashes"]


def test_json_report_is_complete_up_to_the_limit(capsys: pytest.CaptureFixture[str]) -> None:
    complete = render_json_report(crowded())
    assert render_json_report(crowded(), limit=len(complete), on_omitted=warn_truncated) == complete
    assert capsys.readouterr().err == ""


@pytest.mark.parametrize("excess", [1, 20_000])
def test_json_report_over_the_limit_is_truncated_with_a_warning(
    excess: int, capsys: pytest.CaptureFixture[str]
) -> None:
    limit = len(render_json_report(crowded())) - excess
    text = render_json_report(crowded(), limit=limit, on_omitted=warn_truncated)
    assert limit / 2 < len(text) <= limit
    assert f" {json.loads(text)['omitted']} " in capsys.readouterr().err


def test_what_has_no_room_is_counted_by_its_name() -> None:
    budget = SizeBudget(20)
    items: list[dict[str, Any]] = [{"a": 1}, {"a": "much more than there is room for"}, {"a": 2}]
    assert budget.take("things", items) == [{"a": 1}]
    assert budget.omitted == {"things": 2}
    assert budget.take("others", [{"b": 1}]) == [{"b": 1}]


def test_a_text_says_how_many_lines_are_left_out() -> None:
    assert join_within_limit(["one", "two"], 8) == "one\ntwo\n"
    assert join_within_limit(["é" * 500_000, "two", "three"], 1_000_010) == (
        "é" * 500_000 + "\ntwo\n… 1 more line omitted (reports are limited to 1 MB)\n"
    )


def test_every_form_is_cut_where_there_is_too_much(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(text_report, "MAX_SIZE", 400)
    monkeypatch.setattr(junit, "_MAX_SIZE", 2_400)
    monkeypatch.setattr(sarif, "MAX_SIZE", 300)
    assert "more lines omitted" in text_report.render_text_report(crowded(), every_hash=True)
    assert "more characters)" in junit.render_junit(crowded())
    assert "more characters)" in sarif.render_sarif(crowded(), version="1")


def test_a_sarif_log_has_so_many_notifications_and_counts_the_others(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sarif, "MAX_NOTIFICATIONS", 1)
    unaudited = run_of(review_of([locked(KNOWN[0]), locked(KNOWN[0], address=OTHER, line=200)]))
    (run,) = json.loads(sarif.render_sarif(unaudited, version="1"))["runs"]
    messages = [entry["message"]["text"] for entry in run["invocations"][0]["toolExecutionNotifications"]]
    assert len(messages) == 2
    assert messages[1] == "1 more notification omitted"
