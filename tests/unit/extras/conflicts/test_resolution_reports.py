"""Text and JSON reports of conflict resolution."""

import pytest
from builders.audits import DARWIN, LINUX, audit, h1, origin_with, zh
from builders.conflicts import PATH, conflict_markers, make_resolved_file
from builders.reviews import HEADER, entry_text, review
from builders.run_results import make_run_result
from builders.sample_reviews import ATTACK
from builders.schema import find_schema_errors
from msgspec import json
from msgspec.structs import replace

from lockwarden.core.extras.conflicts import json_report as json_resolution_module
from lockwarden.core.extras.conflicts.json_report import ResolvedFileJson, render_resolution_json
from lockwarden.core.extras.conflicts.text_report import convert_to_result, render_resolution_text
from lockwarden.core.reports.text.report import join_escaped
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity

AMD, ARM = (zh("linux_amd64"), h1("linux_amd64")), (zh("darwin_arm64"), h1("darwin_arm64"))
BOGUS = h1("nobody made this")
AUDIT = audit(origin_with(LINUX, DARWIN))
TEXT = HEADER + conflict_markers(entry_text(*AMD, BOGUS, zh("darwin_arm64")), entry_text(*ARM, constraints="~> 1.2"))


def test_text_shows_sides_result_omissions_and_diff() -> None:
    resolved = replace(make_resolved_file(TEXT, AUDIT), review=review([*AMD, *ARM], AUDIT))
    lines = list(render_resolution_text(resolved))
    assert lines[:9] == [
        f"{PATH}: conflict markers at lines 3-24",
        "  ours (HEAD): 1 provider",
        "  theirs (topic): 1 provider",
        "  1 provider in conflict, 0 unaffected",
        "",
        "registry.example.test/acme/widget",
        "  ours 1.2.3, line 5: ✗ 1 unexplained, ✓ 3 confirmed",
        "  theirs 1.2.3 (~> 1.2), line 16: ✓ 2 confirmed",
        "  → 1.2.3, the same version on both sides: 4 confirmed hashes",
    ]
    assert lines[9] == f"    omitted: ✗ unexplained {BOGUS} (line 8, platform unknown), from ours"
    assert "  -<<<<<<< HEAD" in lines
    assert convert_to_result(resolved).review is resolved.review


def test_possibly_replaced_release_is_not_resolved() -> None:
    conflict = make_resolved_file(HEADER + conflict_markers(entry_text(*AMD, BOGUS), entry_text(*ARM)), AUDIT)
    assert [problem.code for problem in convert_to_result(conflict).problems] == [ProblemCode.FIX_REFUSED]
    assert ResolvedFileJson.from_file(conflict, written=False).exit_code == 1


def test_text_names_unresolved_providers() -> None:
    resolved = make_resolved_file(HEADER + entry_text(BOGUS) + entry_text(), AUDIT)
    lines = list(render_resolution_text(resolved))
    assert lines[0] == f"{PATH}: duplicate provider blocks"
    assert "  block-2 1.2.3, line 11: no hashes" in lines
    assert "  ✗ 1.2.3, the same version on both sides: cannot be locked" in lines
    (problem,) = convert_to_result(resolved).problems
    assert (problem.code, problem.subject) == (ProblemCode.FIX_REFUSED, "registry.example.test/acme/widget")


def test_many_conflicts_and_other_versions_are_counted() -> None:
    later = entry_text(*AMD, version="1.2.3").replace("1.2.3", "1.3.0")
    text = (
        HEADER
        + conflict_markers(entry_text(*ARM), later)
        + "".join(conflict_markers("# a\n", "# b\n") for _ in range(13))
    )
    next_audit = replace(
        audit(origin_with(LINUX)), version=make_resolved_file(TEXT, AUDIT).resolution.providers[0].version
    )
    resolved = make_resolved_file(text, AUDIT, replace(next_audit, version=next_audit.version.parse("1.3.0")))
    lines = list(render_resolution_text(resolved))
    assert lines[0].endswith(" and 2 more")
    assert "    omitted: 2 hashes for a version that was not selected" in lines
    assert any(line.startswith("    · darwin_arm64 no longer has an h1 hash") for line in lines)
    conflict = replace(resolved.resolution.conflict, path="prod/.terraform.lock.hcl")
    in_root = render_resolution_text(replace(resolved, resolution=replace(resolved.resolution, conflict=conflict)))
    assert any("`lockwarden lock --platform darwin_arm64 prod`" in line for line in in_root)


def test_json_report_is_complete_and_matches_schema() -> None:
    resolved = make_resolved_file(TEXT, AUDIT)
    problem = Problem(code=ProblemCode.NOT_WRITTEN, severity=Severity.ERROR, message="no room")
    files = {
        "one": ResolvedFileJson.from_file(resolved, written=True),
        "two": ResolvedFileJson.from_file(
            make_resolved_file(HEADER + entry_text(BOGUS) + entry_text(), AUDIT), written=False, problems=[problem]
        ),
        "three": ResolvedFileJson.from_problems("three", []),
        "four": ResolvedFileJson.from_problems("four", [problem]),
    }
    output = render_resolution_json(make_run_result(), files, ExitCode.UNUSABLE_INPUT, version="1.0")
    assert find_schema_errors(output) == ()
    report = json.decode(output)
    one, two, three, four = report["lock_files"]
    assert [file["exit_code"] for file in (one, two, three, four)] == [0, 2, 0, 2]
    assert (one["conflict"], three["conflict"], one["written"]) == ("conflict markers", None, True)
    (provider,) = one["providers"]
    assert provider["hashes"] == sorted(map(str, (*AMD, *ARM)))
    assert [omission["hash"] for omission in provider["left_out"]] == [str(BOGUS)]
    assert [side["side"] for side in provider["sides"]] == ["ours", "theirs"]
    assert one["difference"][0].startswith("@@ -1,")
    assert one["difference"][1].startswith(" # This file")
    assert two["difference"] == []
    assert not two["providers"][0]["resolved"]


def test_oversized_diff_is_truncated(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(json_resolution_module, "_MAX_DIFF_BYTES", 200)
    diff = ResolvedFileJson.from_file(make_resolved_file(TEXT, AUDIT), written=False).difference
    assert 1 < len(diff) < 8
    assert diff[-1].endswith(" more lines)")


def test_conflict_marker_labels_are_escaped() -> None:
    label = ATTACK.replace("\n", " ").replace("\r", " ").replace("\ud800", "")
    text = TEXT.replace("HEAD", label)
    output = join_escaped(render_resolution_text(make_resolved_file(text, AUDIT)))
    assert "\x1b" not in output
    assert "\u202e" not in output
