"""Name the release of a pinned source in a comment, because a reviewer cannot tell it from a commit ID or a digest."""

import re
from collections.abc import Mapping
from typing import Final, NamedTuple
from urllib.parse import parse_qsl

from lockwarden.core.terraform.configuration.editing import splice_spans
from lockwarden.core.terraform.configuration.parsing.lexer import ConfigScanner, ConfigTokenKind
from lockwarden.core.terraform.configuration.parsing.syntax import Span

_NUMBERS: Final = r"(?:v[0-9]+(?:\.[0-9]+){0,2}|[0-9]+(?:\.[0-9]+){1,2})"
"""A bare number could be a ticket or a short commit ID, and four numbers could be an IP address."""
_SUFFIX: Final = r"(?:-(?:alpha|beta|rc)?[0-9.-]{0,20})?(?:\+[\w.]{1,50})?"
"""Other words would make a note such as `v2-breaks-prod` look like a version."""
_VERSION: Final = _NUMBERS + _SUFFIX
_PREFIX: Final = r"[\w./-]{0,200}[/_-]"
_LABEL: Final = "pinned from"
"""Without it, a later pin could not tell the tag `vpc-1.2.0` from a user's note such as `CIS-2.1.1`."""
_TAG: Final = re.compile(rf"(?:{_PREFIX})?{_VERSION}", re.ASCII)
"""Such as `v1`, `1.2.0` or `network/v1.2.0-rc1`."""
_TAG_COMMENT: Final = re.compile(rf"# (?:{_LABEL} {_PREFIX})?{_VERSION}[ \t]*(?P<other>(?:#|//).*)?", re.ASCII)
"""The comment of an earlier pin, which a user may have followed with another comment."""


class _LineEnd(NamedTuple):
    """The whitespace and the comment after the last token of a line."""

    span: Span
    """From the end of the code to the line break."""
    column: int
    comment: str


def find_version_tag(source: str) -> str:
    """Return the Git ref or OCI tag of a source if it looks like a version, or else an empty string."""
    arguments = parse_qsl(source.partition("?")[2])
    # As in `init`, the first of two arguments applies.
    tag = next((value for name, value in arguments if name in {"ref", "tag"}), "")
    if _TAG.fullmatch(tag):
        return tag
    return ""


def write_tag_comments(text: str, tags: Mapping[int, str]) -> str:
    """Update the comments of the pinned lines. `tags` has each source's tag, or an empty string, by its offset."""
    line_ends = _find_line_ends(text)
    pinned_lines = []
    for offset, tag in tags.items():
        # The source's line can end on a later line, after a `/* … */` comment.
        number = next(number for number, line_end in line_ends.items() if line_end.span[0] >= offset)
        pinned_lines.append(number)
        line_end = line_ends[number]
        line_ends[number] = line_end._replace(comment=_choose_comment(line_end.comment, tag))

    edits: dict[Span, str] = {}
    for number in pinned_lines:
        # `terraform fmt` aligns the comments of adjacent lines. A line without a comment separates two groups.
        above, below = _list_commented(line_ends, number, -1), _list_commented(line_ends, number, 1)
        pinned = line_ends[number]
        is_unchanged = pinned.comment == text[slice(*pinned.span)].lstrip(" \t")
        is_in_group = bool(pinned.comment and (above or below))
        if is_unchanged and not is_in_group:
            continue
        if pinned.comment:
            edits |= _align([*above, pinned, *below])
        else:
            edits |= {pinned.span: "", **_align(above), **_align(below)}
    return splice_spans(text, edits)


def _choose_comment(comment: str, tag: str) -> str:
    earlier = _TAG_COMMENT.fullmatch(comment)
    if comment and earlier is None:
        return comment  # The user's own comment may be a directive for a linter.
    parts = []
    if re.fullmatch(_VERSION, tag):
        parts.append(f"# {tag}")
    elif tag:
        parts.append(f"# {_LABEL} {tag}")
    if earlier is not None and earlier["other"]:
        parts.append(earlier["other"])
    return " ".join(parts)


def _list_commented(line_ends: Mapping[int, _LineEnd], number: int, step: int) -> list[_LineEnd]:
    """Return the adjacent lines that end with a comment, in one direction."""
    found = []
    number += step
    while number in line_ends and line_ends[number].comment:
        found.append(line_ends[number])
        number += step
    return found


def _align(group: list[_LineEnd]) -> dict[Span, str]:
    column = max((line_end.column for line_end in group), default=0) + 1
    return {line_end.span: " " * (column - line_end.column) + line_end.comment for line_end in group}


def _find_line_ends(text: str) -> dict[int, _LineEnd]:
    """Return the end of each line that has code, by line number. The lexer knows which `#` is in a string."""
    scanner = ConfigScanner(text)
    line_ends: dict[int, _LineEnd] = {}
    number, counted = 1, 0
    while True:
        token = scanner.next()
        if token.kind not in {ConfigTokenKind.NEWLINE, ConfigTokenKind.END}:
            continue
        start = scanner.position - len(token.value)
        number, counted = number + text.count("\n", counted, start), start
        before = text[text.rfind("\n", 0, start) + 1 : start]
        code, comment = before.rstrip(" \t"), token.value.rstrip("\r\n")
        if code:
            span = start - len(before) + len(code), start + len(comment)
            line_ends.setdefault(number, _LineEnd(span, len(code), comment))
        if token.kind is ConfigTokenKind.END:
            return line_ends
