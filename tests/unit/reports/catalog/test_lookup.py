"""Problem catalogue entries and text truncation."""

import re

from builders.tables import table

from lockwarden.core.reports.catalog.lookup import PROBLEM_CATEGORIES, describe_problem_code
from lockwarden.core.reports.model.limits import truncate_lines, truncate_text
from lockwarden.core.review.changes.kinds import ChangeKind
from lockwarden.core.values.problem_codes import ProblemCode

_SENTENCES = re.compile(r"\S[^\n|]*[.]")


@table("code", ProblemCode)
def test_every_code_has_title_description_and_action(code: ProblemCode) -> None:
    entry = describe_problem_code(code)
    assert re.fullmatch(r"(?:[a-z0-9]|[A-Z]{3})[^|.\n]*", entry.title)
    assert _SENTENCES.fullmatch(entry.description)
    assert _SENTENCES.fullmatch(entry.action)
    assert _SENTENCES.fullmatch(entry.severity_note) or not entry.severity_note
    assert entry.help == f"{entry.description} {entry.action}"


def test_titles_are_unique() -> None:
    names = [describe_problem_code(code).title.lower() for code in ProblemCode]
    assert sorted({name for name in names if names.count(name) > 1}) == []


def test_every_code_is_in_exactly_one_category() -> None:
    assert sorted(code for table in PROBLEM_CATEGORIES.values() for code in table) == sorted(ProblemCode)


def test_code_values_match_member_names() -> None:
    assert [code.name for code in ProblemCode] == [code.value.upper().replace("-", "_") for code in ProblemCode]


def test_change_titles_match_labels_except_near_name() -> None:
    titles = {kind: describe_problem_code(kind.code).title for kind in ChangeKind if kind is not ChangeKind.NEAR_NAME}
    assert titles == {kind: kind.label for kind in titles}
    assert describe_problem_code(ChangeKind.NEAR_NAME.code).title == "look-alike name"


def test_text_is_truncated_only_over_the_limit() -> None:
    assert truncate_text("abc", 3) == "abc"
    assert truncate_text("abcd", 3) == "abc… (1 more character)"


def test_lines_are_truncated_only_over_the_limit() -> None:
    assert truncate_lines(["a", "b"], 2) == ("a", "b")
    assert truncate_lines(["a", "b", "c"], 2) == ("a", "b", "… (1 more line)")
