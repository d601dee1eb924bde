"""Line diffs between two versions of a lock file."""

import subprocess
from pathlib import Path

import pytest

from lockwarden.core.reports.model.diffs import DiffLine, Sign, compute_diff

BEFORE = b"".join(b"line %d\n" % number for number in range(1, 21))
AFTER = BEFORE.replace(b"line 7\n", b"").replace(b"line 15\n", b"line 15\nnew\n")


def test_equal_files_have_empty_diff() -> None:
    assert compute_diff(BEFORE, BEFORE) == ()


def test_diff_matches_the_diff_command(tmp_path: Path) -> None:
    (tmp_path / "a").write_bytes(BEFORE)
    (tmp_path / "b").write_bytes(AFTER)
    expected = subprocess.run(
        ["diff", "-u", "a", "b"], cwd=tmp_path, capture_output=True, text=True, check=False
    ).stdout

    actual = [
        line.text if line.sign is Sign.HUNK else f"{line.sign}{line.text}" for line in compute_diff(BEFORE, AFTER)
    ]
    assert actual == expected.splitlines()[2:]


@pytest.mark.parametrize(
    ("before", "after", "lines"),
    [
        (b"a\r\n", b"a\n", [DiffLine(Sign.REMOVED, "a␍␊"), DiffLine(Sign.ADDED, "a")]),
        (b"a", b"a\n", [DiffLine(Sign.REMOVED, "a (no newline at end of file)"), DiffLine(Sign.ADDED, "a")]),
        (b"a\r", b"b\n", [DiffLine(Sign.REMOVED, "a␍"), DiffLine(Sign.ADDED, "b")]),
        (b"\xff\n", b"x\n", [DiffLine(Sign.REMOVED, "\udcff"), DiffLine(Sign.ADDED, "x")]),
    ],
)
def test_diff_shows_line_endings_and_invalid_bytes(before: bytes, after: bytes, lines: list[DiffLine]) -> None:
    assert list(compute_diff(before, after))[1:] == lines


def test_header_like_line_is_treated_as_content() -> None:
    assert DiffLine(Sign.ADDED, "++ b/x") in compute_diff(b"", b"++ b/x\n")
