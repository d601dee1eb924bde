"""Platform coverage in the JSON report."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from builders.audits import DARWIN, FOLDER, LINUX, MIRROR, answer, audit, h1, origin_with, zh
from builders.coverage import archive, folder
from builders.run_results import locked, review_of, run_of
from builders.schema import violations

from lockwarden.core.evidence.source_answers import SourceResult
from lockwarden.core.reports.json.report import render_json_report
from lockwarden.core.values.hashes import Hash

SCHEMA = json.loads((Path(__file__).parents[4] / "docs" / "report.schema.json").read_text(encoding="utf-8"))


def coverage(*said: SourceResult, hashes: tuple[Hash, ...]) -> list[dict[str, Any]]:
    review = review_of([locked(*hashes)], *([audit(*said)] if said else []), platforms=[LINUX])
    report = json.loads(render_json_report(run_of(review)))
    cells: list[dict[str, Any]] = report["lock_files"][0]["providers"][0]["coverage"]
    for cell in cells:
        assert list(violations(cell, SCHEMA["$defs"]["coverage"], SCHEMA)) == []
    return cells


def test_a_cell_says_everything_that_is_known_of_it() -> None:
    (cell,) = coverage(origin_with(LINUX), hashes=(zh("linux_amd64"),))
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


def test_every_named_platform_is_there_by_popularity_and_for_each_every_source() -> None:
    mirror = answer(MIRROR, packages=[archive("linux_amd64")], platforms=[LINUX])
    cells = coverage(origin_with(LINUX, listed_too=[DARWIN]), mirror, hashes=(zh("linux_amd64"), h1("linux_amd64")))
    assert [(cell["platform"], cell["source"], cell["outcome"], cell["expected"]) for cell in cells] == [
        ("linux_amd64", "direct", "accepted", None),
        ("linux_amd64", "mirror", "accepted", None),
        ("darwin_arm64", "direct", "unknown", None),
        ("darwin_arm64", "mirror", "not there", None),
    ]


def test_what_takes_anything_and_what_is_only_expected_are_told_apart_from_what_is_accepted() -> None:
    unpacked = answer(FOLDER, packages=[folder()], platforms=[LINUX])
    cells = coverage(unpacked, origin_with(listed_too=[LINUX]), hashes=(zh("linux_amd64"),))
    assert [(cell["outcome"], cell["runtime"], cell["expected"]) for cell in cells] == [
        ("accepts anything", "refused", None),
        ("unknown", "refused", "accepted"),
    ]


def test_before_the_audit_has_ended_there_is_none() -> None:
    assert coverage(hashes=(zh("linux_amd64"),)) == []
