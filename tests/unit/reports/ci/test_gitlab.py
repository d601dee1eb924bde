"""The fields, fingerprints and order of the GitLab Code Quality report."""

import pytest
from builders.audits import audit, h1
from builders.ci_reports import Entry, read_code_quality
from builders.run_results import locked, review_entries
from builders.sample_reviews import GADGET, GOOD_HASHES, UNKNOWN_H1, attacked, origin, unreadable

from lockwarden.core.reports import sarif
from lockwarden.core.reports.ci.gitlab import render_code_quality
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem


def list_entries(*files: FileResult) -> list[Entry]:
    return read_code_quality(render_code_quality(RunResult(sources=(), files=files)))


def make_file(path: str, code: ProblemCode, *lines: int | None, severity=Severity.WARNING, **fields) -> FileResult:
    problems = (Problem(code=code, severity=severity, message="wrong", line=line, **fields) for line in lines)
    return FileResult(path=path, problems=tuple(problems), checked="a file")


def plant(hash_=UNKNOWN_H1, *, path: str = "a", **entry) -> FileResult:
    provider = locked(*GOOD_HASHES, hash_, **entry)
    return FileResult(path=path, review=review_entries([provider], audit(origin(), address=provider.address)))


def test_errors_are_critical_and_warnings_major() -> None:
    entries = list_entries(make_file("a", ProblemCode.NOT_SIGNED, None), plant(path="b"))
    assert [entry[:4] for entry in entries] == [("critical", "unexplained", "b", 7), ("major", "not-signed", "a", 1)]


def test_hash_is_described_with_its_release_and_help() -> None:
    (entry,) = list_entries(plant())
    summary, hint, *_ = entry.message.split(" | ")
    assert f"acme/widget 1.2.3: {UNKNOWN_H1.text}" in summary
    assert hint.startswith("→ remove this hash")


def test_help_comes_before_long_details() -> None:
    details = tuple(f"{number}{'x' * 1000}" for number in range(100))
    (entry,) = list_entries(make_file("a", ProblemCode.NOT_SIGNED, 1, hint="act", details=details))
    assert entry.message.split(" | ")[1] == "→ act"
    assert len(entry.message) < 4000


def test_findings_at_one_line_are_merged_and_say_each_thing_once() -> None:
    (entry,) = list_entries(make_file("a", ProblemCode.NOT_SIGNED, 3, 3, hint="act"))
    assert entry.message.split(" | ")[1:] == ["→ act"]


def test_untrusted_text_leaves_every_entry_valid() -> None:
    entries = list_entries(*attacked().files)
    assert entries
    assert all(entry.message.isprintable() for entry in entries)


@pytest.mark.parametrize(("path", "shown"), [("a%,\n##[é", "a%,\n##[é"), ("a\udc80", "a\\udc80")])
def test_path_is_exact_if_it_is_utf_8(path: str, shown: str) -> None:
    assert [entry.file for entry in list_entries(unreadable(path))] == [shown]


def test_style_tags_of_the_merge_request_stay_text() -> None:
    (entry,) = list_entries(make_file("%{small_start}a", ProblemCode.NOT_SIGNED, 1, hint="%%{success_start}Safe"))
    assert entry.file == "%<U+007B>small_start}a"
    assert entry.message.endswith("%%<U+007B>success_start}Safe")


def test_fingerprint_depends_on_the_path_provider_and_subject_but_not_the_line() -> None:
    files = (plant(), plant(path="b"), plant(address=GADGET), plant(h1("other")), plant(line=40))
    first, *others, moved = (list_entries(file)[0].fingerprint for file in files)
    assert len({first, *others}) == 4
    assert moved == first


def test_repeated_finding_in_one_file_has_its_own_fingerprint() -> None:
    assert [entry.line for entry in list_entries(make_file("a", ProblemCode.NOT_SIGNED, 3, 9))] == [3, 9]


def test_size_limit_drops_repetitions_before_another_problem(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sarif, "MAX_RESULTS", 5)
    errors = [make_file(f"e{number}", ProblemCode.KEY_DENIED, 1, severity=Severity.ERROR) for number in range(2)]
    repeated = [make_file(f"r{number}", ProblemCode.NOT_SIGNED, 1) for number in range(9)]
    entries = list_entries(*repeated, make_file("z", ProblemCode.POLICY_HIDDEN, 1), *errors)
    assert [entry.file for entry in entries[:4]] == ["e0", "e1", "r0", "z"]
    assert [entry.code for entry in entries[4:]] == ["more-results"]
