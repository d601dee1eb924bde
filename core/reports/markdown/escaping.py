"""Escape untrusted text for Markdown.

Only words, plain numbers and sentence punctuation stay prose. Everything else goes into a code span, where it cannot
become markup, a link, an image, HTML, a mention, a reference or a formula.
"""

import re
from collections.abc import Iterable
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.reports.model.limits import truncate_text
from lockwarden.core.values.text.printable import escape_ci_commands, escape_controls

_TOKEN: Final = re.compile(r"(?P<before>\(*)`(?P<quoted>[^`]+)`(?P<after>(?:'s)?[).,;:?]*)(?!\S)|\S+")
_PARTS: Final = re.compile(r"(?P<before>[(“]*)(?P<core>.*?)(?P<after>[)”.,;:?]*)", re.DOTALL)
_COMMIT_ID: Final = re.compile(r"[0-9a-f]{7,}", re.IGNORECASE)
"""GitHub turns commit IDs into links."""
_SIGNS: Final = frozenset("✗✓▲→·…")
_UNCHECKED_SIGN: Final = "?"
_MAX_PROSE: Final = 1_000
_MAX_CODE: Final = 300


def escape_markdown(text: str) -> str:
    """Escape one line, showing text in backticks and anything but plain words as code. It cannot start a block."""
    pieces: list[_Piece] = []
    for token in _TOKEN.finditer(truncate_text(escape_controls(text), _MAX_PROSE)):
        if token["quoted"]:
            piece = _Piece(
                before=token["before"], core=token["quoted"], after=token["after"], is_code=True, quoted=True
            )
        else:
            piece = _parse_token(token[0], first=not pieces)
        if pieces and pieces[-1].can_merge(piece):
            pieces[-1] = replace(piece, before=pieces[-1].before, core=f"{pieces[-1].core} {piece.core}")
        else:
            pieces.append(piece)
    return " ".join(map(str, pieces))


def format_code_span(text: str) -> str:
    return _wrap_in_backticks(truncate_text(escape_controls(text), _MAX_CODE)) if text else "-"


def format_table_row(values: Iterable[str]) -> str:
    """Join cells that are already escaped and contain no pipe."""
    return f"| {' | '.join(values)} |"


class _Piece(Struct, frozen=True, kw_only=True):
    """A word or code span with its surrounding punctuation."""

    before: str = ""
    core: str
    after: str = ""
    is_code: bool
    quoted: bool = False

    def can_merge(self, following: _Piece) -> bool:
        return (
            self.is_code
            and following.is_code
            and not (self.after or following.before or self.quoted or following.quoted)
        )

    def __str__(self) -> str:
        return f"{self.before}{_wrap_in_backticks(self.core) if self.is_code else self.core}{self.after}"


def _parse_token(token: str, *, first: bool) -> _Piece:
    match = _PARTS.fullmatch(token)
    assert match is not None  # noqa: S101 - every part may be empty
    before, core, after = match["before"], match["core"], match["after"]
    if token == _UNCHECKED_SIGN:
        return _Piece(core=token, is_code=False)
    # Punctuation alone, or a leading "1." or "1)", could begin a list or underline a heading.
    if not core or (first and core.isdigit() and after[:1] in {".", ")"}):
        return _Piece(core=token, is_code=True)
    return _Piece(before=before, core=core, after=after, is_code=not _is_plain(core))


def _is_plain(core: str) -> bool:
    """Return whether the token is a word, a number or a status symbol."""
    if core in _SIGNS or (core.isascii() and core.isdigit()):
        return True
    return not _COMMIT_ID.fullmatch(core) and all(part.isalpha() for part in re.split("[-']", core))


def _wrap_in_backticks(text: str) -> str:
    # Parsers disagree on backslash escapes here, so replace the characters that could end a span or table cell.
    safe = text.replace("`", "<U+0060>").replace("|", "<U+007C>")
    return f"`{escape_ci_commands(safe)}`"
