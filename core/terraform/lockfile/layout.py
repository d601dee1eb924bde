"""Line, whitespace and comment lookups for format-preserving edits."""

import re
from bisect import bisect_left
from typing import Final, NamedTuple, Self

from msgspec import Struct

from lockwarden.core.terraform.lockfile.grammar import SyntaxTree, read_tree
from lockwarden.core.terraform.lockfile.positions import Lines, encode
from lockwarden.core.terraform.lockfile.syntax import AttributeNode, BlockNode, ListNode
from lockwarden.core.values.text.line_ends import choose_line_end

_BLANKS: Final = re.compile(r"[ \t]*")
_LINE_END: Final = re.compile(r"\r?\n")


class Replacement(NamedTuple):
    """An edit that replaces the range from `start` to `end` with `text`."""

    start: int
    end: int
    text: str


class Layout(Struct, frozen=True):
    """Source text with its syntax tree and indexes of its lines and comments."""

    text: str
    tree: SyntaxTree
    line_end: str
    """For the lines that an edit adds."""
    _lines: Lines
    _comment_starts: tuple[int, ...]

    @classmethod
    def of(cls, text: str) -> Self:
        """Index the text of a valid lock file."""
        tree = read_tree(text)
        return cls(
            text, tree, choose_line_end(encode(text)), Lines.of(text), tuple(start for start, _ in tree.comments)
        )

    def line_start(self, offset: int) -> int:
        return self._lines.get_line_start(offset)

    def indentation(self, offset: int) -> str:
        """Return the leading whitespace of the line that contains `offset`."""
        match = _BLANKS.match(self.text, self.line_start(offset))
        return match[0] if match else ""

    def starts_line(self, offset: int) -> bool:
        """Check that only whitespace precedes `offset` on its line."""
        return self.line_start(offset) + len(self.indentation(offset)) == offset

    def follows_only_comments(self, offset: int) -> bool:
        """Check that only whitespace and comments starting on the same line precede `offset`."""
        position = self.skip_blanks(self.line_start(offset))
        while position < offset:
            comment_end = self._find_comment_end(position)
            if comment_end is None:
                return False
            position = self.skip_blanks(comment_end)
        return position == offset

    def next_line(self, offset: int, *, across_lines: bool = False) -> int | None:
        """Return the start of the next line, or None if more code follows on this one.

        `across_lines` also skips multi-line comments.
        """
        position = self.skip_blanks(offset)
        while (comment_end := self._find_comment_end(position)) is not None:
            if not across_lines and "\n" in self.text[position:comment_end]:
                return None
            position = self.skip_blanks(comment_end)
        match = _LINE_END.match(self.text, position)
        return match.end() if match else None

    def skip_blanks(self, position: int) -> int:
        """Move forwards past spaces and tabs."""
        match = _BLANKS.match(self.text, position)
        return match.end() if match else position

    def before_blanks(self, position: int) -> int:
        """Move backwards past spaces and tabs."""
        while position and self.text[position - 1] in " \t":
            position -= 1
        return position

    def comments_on_own_lines(self, start: int, end: int) -> str:
        """Return the comment-only lines in a range, with their line endings."""
        first, last = bisect_left(self._comment_starts, start), bisect_left(self._comment_starts, end)
        lines = []
        for comment_start, comment_end in self.tree.comments[first:last]:
            line_end = self.next_line(comment_end)
            if self.starts_line(comment_start) and line_end is not None:
                lines.append(self.text[self.line_start(comment_start) : line_end])
        return "".join(lines)

    def _find_comment_end(self, position: int) -> int | None:
        index = bisect_left(self._comment_starts, position)
        if index < len(self._comment_starts) and self._comment_starts[index] == position:
            return self.tree.comments[index][1]
        return None

    def apply(self, changes: list[Replacement]) -> str:
        """Apply the edits. Edits at the same offset keep their order, and removals may overlap."""
        pieces: list[str] = []
        position = 0
        for change in sorted(changes, key=lambda change: (change.start, change.end)):
            pieces += (self.text[position : change.start], change.text)
            position = max(position, change.end)
        return "".join((*pieces, self.text[position:]))


def find_hashes_argument(block: BlockNode) -> tuple[AttributeNode, ListNode] | None:
    """Return a provider block's `hashes` argument and its list."""
    for attribute in block.body.attributes:
        if attribute.name == "hashes" and isinstance(attribute.value, ListNode):
            return attribute, attribute.value
    return None
