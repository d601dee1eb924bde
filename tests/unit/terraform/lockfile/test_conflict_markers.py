"""Parsing valid and malformed Git conflict markers."""

import pytest
from builders.tables import table

from lockwarden.core.terraform.lockfile.conflict_markers import BrokenMarkersError, Hunk, SideText, split_conflict

PLAIN = "a\n<<<<<<< HEAD\nb\n=======\nc\n>>>>>>> other branch\nd\n"
DIFF3 = "<<<<<<< HEAD\nb\n||||||| 1234567\nbase\n=======\nc\n>>>>>>> other\n"
NESTED_BASE = """<<<<<<< HEAD
b
||||||| merged common ancestors
<<<<<<<<< Temporary merge branch 1
x
|||||||||
=========
y
>>>>>>>>> Temporary merge branch 2
=======
c
>>>>>>> other
"""


def split_sides(text: str) -> tuple[str, str]:
    conflict = split_conflict(text)
    assert conflict is not None
    return conflict.ours.text, conflict.theirs.text


@table(
    ("text", "ours", "theirs"),
    [
        (PLAIN, "a\nb\nd\n", "a\nc\nd\n"),
        (DIFF3, "b\n", "c\n"),
        (NESTED_BASE, "b\n", "c\n"),
        (PLAIN.replace("\n", "\r\n"), "a\r\nb\r\nd\r\n", "a\r\nc\r\nd\r\n"),
        ("<<<<<<<\n=======\nc\n>>>>>>>", "", "c\n"),
        ("<<<<<<<<< x\nb\n=========\nc\n>>>>>>>>> y\nend", "b\nend", "c\nend"),
        (PLAIN + DIFF3, "a\nb\nd\nb\n", "a\nc\nd\nc\n"),
        ("=======\n|||||||\n" + PLAIN, "=======\n|||||||\na\nb\nd\n", "=======\n|||||||\na\nc\nd\n"),
        ("<<<<<<< x\n  <<<<<<< in a string\n=======\nc\n>>>>>>> y\n", "  <<<<<<< in a string\n", "c\n"),
        ("<<<<<<< x\nb\n=======\n<<<<<<<HEAD\n>>>>>>> y\n", "b\n", "<<<<<<<HEAD\n"),
    ],
)
def test_each_side_includes_unconflicted_text(text: str, ours: str, theirs: str) -> None:
    assert split_sides(text) == (ours, theirs)


@table("text", ["", "a\n", "<<<<<< HEAD\n", "=======\n", "|||||||\n", " <<<<<<< HEAD\n", "<<<<<<<x\n"])
def test_text_without_markers_has_no_conflict(text: str) -> None:
    assert split_conflict(text) is None


@table(
    ("text", "line", "reason"),
    [
        ("a\n>>>>>>> x\n", 2, "no matching `<<<<<<<`"),
        ("<<<<<<< x\na\n", 1, "no matching `>>>>>>>`"),
        ("<<<<<<< x\n=======\n", 1, "no matching `>>>>>>>`"),
        ("<<<<<<< x\na\n>>>>>>> y\n", 3, "missing `=======`"),
        ("<<<<<<< x\n||||||| z\n>>>>>>> y\n", 3, "missing `=======`"),
        ("<<<<<<< x\n<<<<<<< y\n", 2, "inside"),
        ("<<<<<<< x\n=======\n<<<<<<< y\n", 3, "inside"),
        ("<<<<<<< x\n||||||| z\n<<<<<<< y\n", 3, "inside"),
        ("<<<<<<< x\n=======\n=======\n", 3, "after `=======`"),
        ("<<<<<<< x\n=======\n||||||| z\n", 3, "after `=======`"),
        ("<<<<<<< x\n||||||| z\n||||||| z\n", 3, "duplicate"),
        ("<<<<<<< x\n========\n", 2, "length"),
        ("<<<<<<< x\n=======\n>>>>>>>> y\n", 3, "length"),
    ],
)
def test_mismatched_markers_are_rejected(text: str, line: int, reason: str) -> None:
    with pytest.raises(BrokenMarkersError) as caught:
        split_conflict(text)
    assert caught.value.line == line
    assert reason in caught.value.reason


def test_marker_labels_do_not_affect_sides() -> None:
    assert split_sides("<<<<<<< base\nb\n=======\nc\n>>>>>>> merged common ancestors\n") == ("b\n", "c\n")


def test_side_lines_map_to_original_lines() -> None:
    conflict = split_conflict(PLAIN)
    assert conflict is not None
    assert conflict.hunks == (Hunk(first=2, last=6, ours="HEAD", theirs="other branch"),)
    assert conflict.markers == {2, 4, 6}
    assert conflict.ours.lines == (1, 3, 7)
    assert [conflict.theirs.get_original_line(line) for line in (1, 2, 3, 4)] == [1, 5, 7, 7]
    assert SideText(text="", lines=()).get_original_line(1) == 1


def test_diff3_base_is_excluded_from_both_sides() -> None:
    conflict = split_conflict(DIFF3)
    assert conflict is not None
    assert conflict.hunks[0].has_base
    assert "base" not in conflict.ours.text + conflict.theirs.text
