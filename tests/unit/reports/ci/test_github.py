"""The content, order, limits and escaping of GitHub annotations."""

import pytest
from builders.audits import audit
from builders.ci_reports import Entry, read_annotations
from builders.review_contexts import make_review_context, side
from builders.run_results import locked, make_run_result, review_entries
from builders.sample_reviews import GOOD_HASHES, UNKNOWN_H1, origin, swapped, unreadable
from msgspec.structs import replace

from lockwarden.core.reports.catalog.lookup import describe_problem_code
from lockwarden.core.reports.ci.github import render_annotations
from lockwarden.core.reports.model.report import OLD_PROBLEMS_TITLE
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.review import Review
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem

LOCK = ".terraform.lock.hcl"
CODES = [code for code in ProblemCode if code.startswith(("oci-", "sums-"))]


def annotate(*files: FileResult) -> list[Entry]:
    return read_annotations(render_annotations(RunResult(sources=(), files=files)))


def annotate_reviews(*reviews: Review) -> list[Entry]:
    return annotate(*make_run_result(*reviews).files)


def make_problem(code: ProblemCode = CODES[0], severity: Severity = Severity.WARNING, **fields) -> Problem:
    return Problem(code=code, severity=severity, **{"message": "wrong", "hint": "act", **fields})


def make_file(*problems: Problem, root: str = "a", is_unaffected: bool = False) -> FileResult:
    return FileResult(path=f"{root}/{LOCK}", problems=problems, checked="a file", is_unaffected=is_unaffected)


def make_ten_causes(code: ProblemCode) -> list[FileResult]:
    """Return ten errors with one code that the report does not merge."""
    problems = (make_problem(code, Severity.ERROR, message=f"wrong {n}", hint=f"act {n}") for n in range(10))
    return [make_file(problem, root=f"r{number}") for number, problem in enumerate(problems)]


def make_entry_review(*problems: Problem, root: str, is_new: bool = False) -> Review:
    """Review one entry against a base. The origin registry reports the problems."""
    base = side()
    if not is_new:
        base = side(locked(*GOOD_HASHES))
    result = audit(replace(origin(), problems=problems))
    return review_entries([locked(*GOOD_HASHES)], result, path=f"{root}/{LOCK}", standards=make_review_context(base))


def list_notes(entry: Entry) -> list[str]:
    return [line.removeprefix("note: ") for line in entry.message.split("\n") if line.startswith("note: ")]


def test_command_has_the_file_line_code_and_help() -> None:
    result = RunResult(sources=(), files=(make_file(make_problem(ProblemCode.NOT_SIGNED, line=7)),))
    assert render_annotations(result) == (
        f"::warning file=a/{LOCK},line=7,title=Lockwarden (not-signed)::not-signed: wrong%0Ahelp: act\n"
    )


def test_error_marks_the_changed_line() -> None:
    assert annotate_reviews(swapped())[0][:4] == ("error", "change-hashes-swapped", f"a b/{LOCK}", 6)


def test_finding_without_a_line_or_a_hint_gets_line_1_and_the_help_of_its_code() -> None:
    (entry,) = annotate(make_file(make_problem(hint="")))
    assert entry.line == 1
    assert entry.message.endswith(f"help: {describe_problem_code(CODES[0]).action}")


def test_approved_package_does_not_get_the_help_for_an_unapproved_one() -> None:
    general_help = describe_problem_code(ProblemCode.OTHER_BYTES).action
    approved, unapproved = (make_problem(ProblemCode.OTHER_BYTES, hint="", is_approved=it) for it in (True, False))

    (alone,) = annotate(make_file(approved))
    assert "\nhelp: " in alone.message
    assert general_help not in alone.message
    assert any(
        general_help in entry.message for entry in annotate(make_file(approved), make_file(unapproved, root="b"))
    )


class TestRoots:
    @pytest.mark.parametrize(
        ("count", "names"),
        [(2, "r0, r1"), (3, "r0, r1, r2"), (4, "r0, r1, r2 and 1 more"), (45, "r0, r1, r2 and 42 more")],
    )
    @pytest.mark.parametrize("severity", [Severity.ERROR, Severity.WARNING])
    @pytest.mark.parametrize("messages", [["one"], [str(number) for number in range(7)]], ids=["one", "merged"])
    def test_names_three_and_counts_the_rest(self, count: int, names: str, severity: Severity, messages) -> None:
        problems = [make_problem(severity=severity, message=message) for message in messages]
        (entry,) = annotate(*(make_file(*problems, root=f"r{number}") for number in range(count)))
        first, *others = list_notes(entry)
        assert (entry.file, first) == (f"r0/{LOCK}", f"affects {count} roots: {names}")
        assert not any("r1" in note or "locations" in note for note in others)

    def test_one_root_is_not_repeated(self) -> None:
        (entry,) = annotate(make_file(make_problem()))
        assert list_notes(entry) == []

    def test_thousand_planted_hashes_keep_their_help(self) -> None:
        review = review_entries([locked(*GOOD_HASHES, UNKNOWN_H1)], audit(origin()))
        (entry,) = annotate(*(FileResult(path=f"r{number}/{LOCK}", review=review) for number in range(1001)))
        assert list_notes(entry)[0] == "affects 1,001 roots: r0, r1, r2 and 998 more"
        assert entry.message.split("\n")[1].startswith("help: ")

    def test_names_three_roots_although_the_first_has_three_locations(self) -> None:
        files = []
        for number in range(5):
            problems = (make_problem(line=line) for line in (1, 2, 3))
            files.append(make_file(*problems, root=f"r{number}"))
        (entry,) = annotate(*files)
        assert list_notes(entry)[0] == "affects 5 roots: r0, r1, r2 and 2 more"

    def test_problems_that_start_in_the_same_roots_keep_their_own_counts(self) -> None:
        wide, narrow = make_problem(message="wide", hint="one way"), make_problem(message="narrow", hint="another")
        files = [make_file(wide, narrow, root=f"r{number}") for number in range(5)]
        files += [make_file(wide, root=f"s{number}") for number in range(3)]
        first, second = annotate(*files)
        assert " 8 " in list_notes(first)[0]
        assert " 5 " in list_notes(second)[0]


class TestLimits:
    @pytest.mark.parametrize("severity", [Severity.ERROR, Severity.WARNING])
    def test_ten_fit(self, severity: Severity) -> None:
        entries = annotate(make_file(*(make_problem(code, severity) for code in CODES[:10])))
        assert [entry.code for entry in entries] == CODES[:10]

    def test_tenth_of_each_severity_counts_the_rest(self) -> None:
        errors = [make_problem(code, Severity.ERROR) for code in CODES[:11]]
        warnings = [make_problem(code) for code in CODES[:12]]
        entries = annotate(make_file(*errors), make_file(*warnings, root="b"))
        assert [entry.code for entry in entries] == [*CODES[:9], "more-results"] * 2
        assert (entries[9].severity, entries[19].severity) == ("error", "warning")
        assert "2 more errors" in entries[9].message
        assert "3 more warnings" in entries[19].message
        assert ", ".join(CODES[9:12]) in entries[19].message

    def test_change_comes_before_unchanged_entries_and_unaffected_roots(self) -> None:
        old = make_file(*map(make_problem, CODES[:10]), root="old", is_unaffected=True)
        unchanged = make_entry_review(make_problem(CODES[10]), root="unchanged")
        new = make_file(make_problem(CODES[11]), root="new")
        entries = annotate(old, *make_run_result(unchanged).files, new)
        assert [entry.file.partition("/")[0] for entry in entries[:3]] == ["new", "unchanged", "old"]
        assert [OLD_PROBLEMS_TITLE in entry.message for entry in entries[:3]] == [False, False, True]

    def test_repeated_code_is_left_out_before_another_code(self) -> None:
        other = make_file(make_problem(CODES[1], Severity.ERROR), root="z")
        entries = annotate(*make_ten_causes(CODES[0]), other)
        assert [entry.code for entry in entries] == [CODES[0], CODES[1], *[CODES[0]] * 7, "more-results"]

    def test_repeated_code_of_the_change_comes_before_an_old_problem(self) -> None:
        old = make_file(make_problem(CODES[1], Severity.ERROR), root="old", is_unaffected=True)
        entries = annotate(old, *make_ten_causes(CODES[0]))
        assert [entry.code for entry in entries] == [*[CODES[0]] * 9, "more-results"]

    def test_shared_cause_marks_the_entry_that_the_change_edits(self) -> None:
        problem = make_problem(severity=Severity.ERROR)
        reviews = (make_entry_review(problem, root="a"), make_entry_review(problem, root="b", is_new=True))
        (entry,) = annotate_reviews(*reviews)
        assert entry.file == f"b/{LOCK}"

    @pytest.mark.parametrize("character", ["x", "%", "\U0001f600", "\n"])
    def test_long_message_keeps_its_help(self, character: str) -> None:
        problems = [make_problem(severity=Severity.ERROR, message=f"{number}{character * 5000}") for number in range(9)]
        (merged,) = annotate(make_file(*problems))
        (single,) = annotate(make_file(problems[0]))
        assert merged.message.split("\n")[1] == single.message.split("\n")[1] == "help: act"
        assert merged.message.endswith("more lines)")

    def test_help_for_each_root_does_not_push_out_the_notes(self) -> None:
        problems = {
            f"r{number:02}": make_problem(severity=Severity.ERROR, hint=f"add {number}") for number in range(40)
        }
        (entry,) = annotate(*(make_file(problem, root=root) for root, problem in problems.items()))
        assert entry.message.split("\n")[1] == "help: add 0 (for r00)"
        assert list_notes(entry) == ["affects 40 roots: r00, r01, r02 and 37 more"]
        assert "help: add 30 (for r30)" in entry.message


class TestEscaping:
    @pytest.mark.parametrize("root", ["100%", "%0A%25", "a,line=9", "a::b", "::error::x", "a\n::error::x\r", " é=ü"])
    def test_runner_restores_the_path(self, root: str) -> None:
        (entry,) = annotate(unreadable(f"{root}/{LOCK}"))
        assert (entry.file, entry.line) == (f"{root}/{LOCK}", 7)

    @pytest.mark.parametrize(
        ("root", "shown"), [("##[error]x", "#<U+0023>[error]x"), ("\x1b\u2028\udc80", "<U+001B><U+2028><U+DC80>")]
    )
    def test_path_that_the_runner_has_no_escape_for(self, root: str, shown: str) -> None:
        (entry,) = annotate(unreadable(f"{root}/{LOCK}"))
        assert entry.file == f"{shown}/{LOCK}"

    def test_server_message_stays_text(self) -> None:
        message = "50%, %0A a::b\r\n::add-mask::x ##[group]y"
        (entry,) = annotate_reviews(make_entry_review(make_problem(message=message), root="a"))
        assert "50%, %0A a::b<U+000D><U+000A>::add-mask::x #<U+0023>[group]y" in entry.message
