"""Diff large files quickly with the patience algorithm.

Lines that occur once in each file, in the same order, are anchors. difflib compares only the gaps between them.
Applying the diff still reproduces the new file exactly.
"""

from bisect import bisect_left
from collections import Counter
from collections.abc import Iterator, Sequence
from difflib import Match, SequenceMatcher


def iter_unified_diff(old: Sequence[str], new: Sequence[str], context_lines: int) -> Iterator[tuple[str, str]]:
    """Yield `(sign, text)` for each diff line. Hunk headers have the sign `@`."""
    for group in _AnchoredMatcher(old, new).get_grouped_opcodes(context_lines):
        (_, first, _, other, _), (_, _, last, _, other_last) = group[0], group[-1]
        yield "@", f"@@ -{_format_range(first, last)} +{_format_range(other, other_last)} @@"
        for tag, begin, end, new_begin, new_end in group:
            if tag == "equal":
                yield from ((" ", line) for line in old[begin:end])
                continue
            yield from (("-", line) for line in old[begin:end])
            yield from (("+", line) for line in new[new_begin:new_end])


def _format_range(begin: int, end: int) -> str:
    """Format a 1-based hunk range. An empty range names the preceding line."""
    if end - begin == 1:
        return str(begin + 1)
    return f"{begin + (end > begin)},{end - begin}"


class _AnchoredMatcher(SequenceMatcher[str]):
    """A SequenceMatcher that searches only between anchors."""

    def __init__(self, old: Sequence[str], new: Sequence[str]) -> None:
        super().__init__(None, old, new)
        self._old, self._new = old, new

    a: Sequence[str]
    b: Sequence[str]

    def get_matching_blocks(self) -> list[Match]:
        """Return the matches in order, followed by difflib's empty sentinel."""
        matches: list[Match] = []
        for a, b, size in (*_iter_matches(self._old, self._new), (len(self._old), len(self._new), 0)):
            previous = matches[-1] if matches else None
            if previous is not None and size and (previous.a + previous.size, previous.b + previous.size) == (a, b):
                matches[-1] = Match(previous.a, previous.b, previous.size + size)
            else:
                matches.append(Match(a, b, size))
        return matches


def _iter_matches(old: Sequence[str], new: Sequence[str]) -> Iterator[tuple[int, int, int]]:
    """Yield the anchors and the matches between them."""
    begin = new_begin = 0
    for old_index, new_index in (*_find_anchors(old, new), (len(old), len(new))):
        if old_index > begin and new_index > new_begin:
            between = SequenceMatcher(None, old[begin:old_index], new[new_begin:new_index])
            yield from (
                (begin + match.a, new_begin + match.b, match.size)
                for match in between.get_matching_blocks()
                if match.size
            )
        if old_index < len(old):
            yield old_index, new_index, 1
        begin, new_begin = old_index + 1, new_index + 1


def _find_anchors(old: Sequence[str], new: Sequence[str]) -> list[tuple[int, int]]:
    """Return the index pairs of the longest common subsequence of unique lines."""
    in_old, in_new = Counter(old), Counter(new)
    new_indexes = {line: index for index, line in enumerate(new) if in_new[line] == 1 == in_old[line]}
    pairs = [(index, new_indexes[line]) for index, line in enumerate(old) if line in new_indexes]
    ends: list[int] = []
    """For each length, the smallest new index that ends an increasing subsequence."""
    last: list[int] = []
    """The pair that each item of `ends` belongs to."""
    predecessors: list[int] = []
    """Each pair's predecessor in its longest subsequence, or -1."""
    for number, (_, new_index) in enumerate(pairs):
        length = bisect_left(ends, new_index)
        predecessors.append(last[length - 1] if length else -1)
        ends[length : length + 1] = [new_index]
        last[length : length + 1] = [number]
    anchors: list[tuple[int, int]] = []
    number = last[-1] if last else -1
    while number >= 0:
        anchors.append(pairs[number])
        number = predecessors[number]
    return anchors[::-1]
