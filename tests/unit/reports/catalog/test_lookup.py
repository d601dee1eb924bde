"""Problem catalogue entries and text truncation."""

from __future__ import annotations

import re

from builders.tables import table

from lockwarden.core.reports.catalog.lookup import PROBLEM_CATEGORIES, describe_problem_code
from lockwarden.core.reports.model.limits import truncate_lines, truncate_text
from lockwarden.core.review.changes.kinds import ChangeKind
from lockwarden.core.values.problem_codes import ProblemCode

_SENTENCES = re.compile(r"\S[^\n|]*[.]")


@table("code", ProblemCode)
def test_every_code_has_a_name_a_sense_and_an_advice(code: ProblemCode) -> None:
    entry = describe_problem_code(code)
    assert re.fullmatch(r"(?:[a-z0-9]|[A-Z]{3})[^|.\n]*", entry.title)
    assert _SENTENCES.fullmatch(entry.description)
    assert _SENTENCES.fullmatch(entry.action)
    assert _SENTENCES.fullmatch(entry.severity_note) or not entry.severity_note
    assert entry.help == f"{entry.description} {entry.action}"


def test_two_codes_never_share_a_name() -> None:
    names = [describe_problem_code(code).title.lower() for code in ProblemCode]
    assert sorted({name for name in names if names.count(name) > 1}) == []


def test_every_code_is_explained_under_one_subject() -> None:
    assert sorted(code for table in PROBLEM_CATEGORIES.values() for code in table) == sorted(ProblemCode)


def test_a_code_is_spelt_as_its_member_is_called() -> None:
    assert [code.name for code in ProblemCode] == [code.value.upper().replace("-", "_") for code in ProblemCode]


def test_names_of_changes_are_those_that_the_review_has_but_for_near_names() -> None:
    titles = {kind: describe_problem_code(kind.code).title for kind in ChangeKind if kind is not ChangeKind.NEAR_NAME}
    assert titles == {kind: kind.label for kind in titles}
    assert describe_problem_code(ChangeKind.NEAR_NAME.code).title == "look-alike name"


def test_a_text_is_cut_only_beyond_its_limit() -> None:
    assert truncate_text("abc", 3) == "abc"
    assert truncate_text("abcd", 3) == "abc… (1 more character)"


def test_lines_are_cut_only_beyond_their_limit() -> None:
    assert truncate_lines(["a", "b"], 2) == ("a", "b")
    assert truncate_lines(["a", "b", "c"], 2) == ("a", "b", "… (1 more line)")
