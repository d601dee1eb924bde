"""Reporting of drift between lock files."""

import json
from pathlib import Path
from typing import Any

from builders.audits import ADDRESS, h1, zh
from builders.run_results import locked, make_run_result, review_entries
from builders.schema import violations

from lockwarden.core.reports.json.report import render_json_report
from lockwarden.core.reports.markdown.report import markdown_report
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.text.report import render_text_report
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.versions import Version

SCHEMA: Any = json.loads((Path(__file__).parents[4] / "docs" / "report.schema.json").read_text(encoding="utf-8"))
OLDER = Version.parse("1.0.0")


def make_run(count: int = 5) -> RunResult:
    """Build a run with one file on an older version, one with two hashes, and `count` with only one of those hashes."""
    return make_run_result(
        review_entries([locked(zh("a"), version=OLDER)], path="old"),
        review_entries([locked(zh("a"), zh("b"))], path="whole"),
        *(review_entries([locked(zh("a"))], path=f"part{number}") for number in range(count)),
    )


def test_identical_files_have_no_drift_section() -> None:
    same = make_run_result(review_entries([locked(zh("a"))], path="one"), review_entries([locked(zh("a"))], path="two"))
    assert "Drift" not in render_text_report(same)
    assert "Drift" not in markdown_report(same)
    assert json.loads(render_json_report(same))["drift"] == []


def test_drift_takes_one_line() -> None:
    (line,) = (line for line in render_text_report(make_run()).splitlines() if "Drift" in line)
    assert f"different zh hashes for the same version of {ADDRESS}; 1 provider locked at different versions" in line


def test_verbose_report_lists_each_variant_with_all_files() -> None:
    lines = render_text_report(make_run(), every_hash=True).splitlines()
    start = lines.index("Drift between lock files")
    assert lines[start + 1 : start + 5] == [
        f"  {ADDRESS}: different zh hashes for the same version and different versions",
        "    1.2.3: part0, part1, part2, part3, part4",
        "    1.2.3, different zh hashes: whole",
        "    1.0.0: old",
    ]


def test_drift_does_not_affect_exit_code() -> None:
    assert make_run().drift
    assert make_run().exit_code is ExitCode.INCOMPLETE  # The files were not audited.


def test_markdown_lists_drift() -> None:
    page = markdown_report(make_run(), verbose=True)
    section = page[page.index("#### Drift between lock files") :]
    assert "`1.0.0`: old" in section


def test_json_names_every_file_and_every_hash() -> None:
    report = json.loads(render_json_report(make_run()))
    assert list(violations(report, SCHEMA)) == []
    (drift,) = report["drift"]
    assert drift["address"] == str(ADDRESS)
    assert drift["kinds"] == ["zh", "version"]
    part, whole, old = drift["forms"]
    assert (whole["kinds"], old["kinds"]) == (["zh"], ["version"])
    assert part == {
        "version": "1.2.3",
        "kinds": [],
        "hashes": [str(zh("a"))],
        "lacking": [str(zh("b"))],
        "paths": [f"part{number}" for number in range(5)],
    }
    assert (whole["hashes"], whole["lacking"]) == (sorted([str(zh("a")), str(zh("b"))]), [])
    assert (old["version"], old["lacking"]) == ("1.0.0", [])


def test_different_h1_lists_are_drift_only_in_json() -> None:
    other = ProviderAddress.parse("registry.opentofu.org/zeta/last")
    files = make_run_result(
        review_entries([locked(zh("a"), h1("a")), locked(zh("a"), address=other)], path="one"),
        review_entries([locked(zh("a"), h1("b")), locked(zh("b"), address=other)], path="two"),
    )
    text = render_text_report(files, every_hash=True)
    assert "  zeta/last: different zh hashes for the same version" in text
    assert "different h1" not in text
    assert [drift["kinds"] for drift in json.loads(render_json_report(files))["drift"]] == [["zh"], ["h1"]]


def test_missing_zh_hashes_are_not_reported_as_different() -> None:
    files = make_run_result(
        review_entries([locked(h1("a"))], path="one"),
        review_entries([locked(zh("a"), h1("a"))], path="two"),
    )
    text = render_text_report(files, every_hash=True)
    assert f"  {ADDRESS}: zh hashes missing from some lock files\n" in text
    assert "different zh hashes" not in text
    assert "    1.2.3, no zh hashes: one\n" in text
    assert "    1.2.3: two\n" in text
    report = json.loads(render_json_report(files))
    assert list(violations(report, SCHEMA)) == []
    assert [drift["kinds"] for drift in report["drift"]] == [["no zh"]]


def test_provider_in_both_registries_lists_files_for_each() -> None:
    opentofu, terraform = (
        ProviderAddress.parse(f"registry.{host}/acme/one") for host in ("opentofu.org", "terraform.io")
    )
    files = make_run_result(
        review_entries([locked(zh("a"), address=terraform)], path="old"),
        review_entries([locked(zh("a"), address=terraform)], path="older"),
        review_entries([locked(zh("a"), address=opentofu)], path="new"),
    )
    assert "  acme/one: locked under both the Terraform and OpenTofu registries" in render_text_report(
        files, every_hash=True
    )
    assert f"    {opentofu}: new\n    {terraform}: old, older\n" in render_text_report(files, every_hash=True)
    assert "1 provider locked from both registries" in markdown_report(files)
    report = json.loads(render_json_report(files))
    assert list(violations(report, SCHEMA)) == []
    (both,) = report["both_registries"]
    assert both["places"] == [
        {"address": str(opentofu), "paths": ["new"]},
        {"address": str(terraform), "paths": ["old", "older"]},
    ]
