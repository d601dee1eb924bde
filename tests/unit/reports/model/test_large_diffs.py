"""The diff algorithm for large files produces valid patches and matches difflib on small changes."""

import difflib
import random
import re
from collections.abc import Iterable

import pytest

from lockwarden.core.reports.model.diffs import DiffLine, Sign, compute_diff
from lockwarden.core.reports.model.large_diffs import iter_unified_diff

HUNK = re.compile(r"@@ -(\d+)(?:,(\d+))? \+(\d+)(?:,(\d+))? @@")


def apply_patch(old: list[str], patch: Iterable[tuple[str, str]]) -> list[str]:
    """Apply a patch, asserting that its context and removed lines match."""
    patched: list[str] = []
    position = 0
    for sign, text in patch:
        if sign == "@":
            match = HUNK.fullmatch(text)
            assert match is not None
            start = int(match[1]) - (match[2] != "0")
            patched += old[position:start]
            position = start
            assert len(patched) == int(match[3]) - (match[4] != "0")
            continue
        if sign in " -":
            assert old[position] == text
            position += 1
        if sign in " +":
            patched.append(text)
    return patched + old[position:]


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("abcdef", "abcdef"),
        ("abcdefghijklm", "abcxefghijklm"),
        ("abcdefghijklmnopq", "bcdefghijklmnopqr"),
        ("aabbaabb", "abbaab"),
        ("abc", ""),
        ("", "abc"),
        ("a", "b"),
    ],
)
def test_small_changes_match_difflib(old: str, new: str) -> None:
    actual = ["".join(line) if line[0] != "@" else line[1] for line in iter_unified_diff(old, new, 3)]
    assert actual == list(difflib.unified_diff(list(old), list(new), n=3, lineterm=""))[2:]


@pytest.mark.parametrize("seed", range(40))
def test_applying_diff_reproduces_new_lines(seed: int) -> None:
    rng = random.Random(seed)
    old = [str(rng.randrange(60)) for _ in range(rng.randrange(50))]
    new = [line for line in old if rng.random() > 0.2]
    for _ in range(rng.randrange(12)):
        new.insert(rng.randrange(len(new) + 1), str(rng.randrange(60)))
    if seed % 3 == 0:
        new = new[len(new) // 2 :] + new[: len(new) // 2]
    assert apply_patch(old, iter_unified_diff(old, new, seed % 4)) == new


def test_large_file_produces_valid_diff() -> None:
    before = [f"line {number}" for number in range(2_500)]
    after = [f"{text}!" if number % 7 == 0 else text for number, text in enumerate(before)]
    diff = compute_diff(
        "".join(f"{text}\n" for text in before).encode(), "".join(f"{text}\n" for text in after).encode()
    )
    assert diff[0] == DiffLine(Sign.HUNK, "@@ -1,2500 +1,2500 @@")
    assert apply_patch(before, ((line.sign, line.text) for line in diff)) == after
    assert sum(line.sign is Sign.ADDED for line in diff) == 358
