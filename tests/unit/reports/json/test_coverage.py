"""Platform coverage in the JSON report."""

import json
from pathlib import Path
from typing import Any

from builders.audits import DARWIN, FOLDER, LINUX, MIRROR, audit, h1, make_source_result, origin_with, zh
from builders.coverage import archive, folder
from builders.run_results import locked, make_run_result, review_entries
from builders.schema import violations

from lockwarden.core.authentication.evidence.source_answers import SourceResult
from lockwarden.core.reports.json.report import render_json_report
from lockwarden.core.values.hashes import Hash

SCHEMA = json.loads((Path(__file__).parents[4] / "docs" / "report.schema.json").read_text(encoding="utf-8"))


def render_coverage(*results: SourceResult, hashes: tuple[Hash, ...]) -> list[dict[str, Any]]:
    review = review_entries([locked(*hashes)], *([audit(*results)] if results else []), platforms=[LINUX])
    report = json.loads(render_json_report(make_run_result(review)))
    cells: list[dict[str, Any]] = report["lock_files"][0]["providers"][0]["coverage"]
    for cell in cells:
        assert list(violations(cell, SCHEMA["$defs"]["coverage"], SCHEMA)) == []
    return cells


def test_cell_includes_all_fields() -> None:
    (cell,) = render_coverage(origin_with(LINUX), hashes=(zh("linux_amd64"),))
    assert "-lockfile=readonly" in cell["reason"]
    assert cell["remedy"].startswith("review the package")
    assert cell | {"reason": "", "remedy": ""} == {
        "platform": "linux_amd64",
        "source": "direct",
        "outcome": "accepted",
        "runtime": "refused",
        "expected": None,
        "completing_h1": h1("linux_amd64").text,
        "reason": "",
        "remedy": "",
    }


def test_cells_are_ordered_by_platform_popularity_then_source() -> None:
    mirror = make_source_result(MIRROR, packages=[archive("linux_amd64")], platforms=[LINUX])
    cells = render_coverage(
        origin_with(LINUX, listed_too=[DARWIN]), mirror, hashes=(zh("linux_amd64"), h1("linux_amd64"))
    )
    assert [(cell["platform"], cell["source"], cell["outcome"], cell["expected"]) for cell in cells] == [
        ("linux_amd64", "direct", "accepted", None),
        ("linux_amd64", "mirror", "accepted", None),
        ("darwin_arm64", "direct", "unknown", None),
        ("darwin_arm64", "mirror", "not there", None),
    ]


def test_accepts_anything_and_expected_differ_from_accepted() -> None:
    unpacked = make_source_result(FOLDER, packages=[folder()], platforms=[LINUX])
    cells = render_coverage(unpacked, origin_with(listed_too=[LINUX]), hashes=(zh("linux_amd64"),))
    assert [(cell["outcome"], cell["runtime"], cell["expected"]) for cell in cells] == [
        ("accepts anything", "refused", None),
        ("unknown", "refused", "accepted"),
    ]


def test_coverage_is_empty_before_the_audit() -> None:
    assert render_coverage(hashes=(zh("linux_amd64"),)) == []
