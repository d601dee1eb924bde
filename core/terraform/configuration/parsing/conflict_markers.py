"""Find the markers of an unresolved merge conflict.

Any other syntax error may be newer syntax that only Lockwarden does not know, but every client rejects a marker.
"""

import re
from contextlib import suppress
from typing import Final

from lockwarden.core.terraform.configuration.parsing.lexer import ConfigScanner, ConfigTokenKind
from lockwarden.core.terraform.configuration.parsing.syntax import UnreadableProblem

_MARKERS: Final = ("<<<<<<<", "|||||||", "=======", ">>>>>>>")
_MARKER_LINE: Final = re.compile(rf"(?:^|(?<=\A\ufeff))(?:{'|'.join(map(re.escape, _MARKERS))})", re.MULTILINE)


class MergeConflictProblem(UnreadableProblem):
    """A file cannot be parsed, and has a conflict marker."""

    def __init__(self, line: int) -> None:
        super().__init__("unresolved merge conflict", line=line)


def find_conflict_line(text: str, *, is_json: bool) -> int:
    """Return the line of the first marker outside heredocs and comments, or 0 if there is none."""
    # A plain search is much faster than the pattern, and nearly every file ends here.
    if not any(marker in text for marker in _MARKERS):
        return 0
    first = _MARKER_LINE.search(text)
    if first is None:
        return 0

    # JSON has no comments, and none of its strings spans lines.
    if is_json:
        return text.count("\n", 0, first.start()) + 1

    scanner = ConfigScanner(text)
    with suppress(UnreadableProblem):  # After a syntax error, we cannot tell what is inside a heredoc.
        while (token := scanner.next()).kind is not ConfigTokenKind.END:
            start = scanner.position - len(token.value)
            if token.kind is ConfigTokenKind.OPERATOR and _MARKER_LINE.match(text, start):
                return scanner.line
    return 0
