"""Escapes untrusted text for terminals and CI logs.

Lock files, server responses, key user IDs and file names are untrusted. Control characters can move the cursor, retitle
the window or reverse a key ID, and invisible characters can make different values look identical. CI runners also
execute commands in log output, which can set variables, disable secret masking or fake an error.
"""

import re
import unicodedata
from collections.abc import Callable
from typing import Final

from lockwarden.core.values.text.late_patterns import LazyPattern

_INVISIBLE: Final = frozenset(
    (0x034F, 0x115F, 0x1160, 0x17B4, 0x17B5, 0x2800, 0x3164, 0xFFA0, *range(0x180B, 0x1810), *range(0xFE00, 0xFE10))
) | frozenset(range(0xE0100, 0xE01F0))
"""Invisible characters that Python considers printable, such as fillers, joiners and variation selectors."""

_NOT_PRINTABLE_ASCII: Final = LazyPattern(r"[^ -~]+")
"""Only these characters need a closer look, so one arrow does not slow down a long line."""

_MARKS: Final = frozenset({"Mn", "Me"})
_MAX_MARKS: Final = 3
"""Maximum consecutive combining marks. Real text needs two or three, and more can obscure the lines above."""

_INLINE_CI_COMMAND: Final = LazyPattern(r"(?<=#)#+(?=[^#\s])")
"""Matches `##[command]`, `##vso[…]`, `##teamcity[…]` and similar anywhere in a line, but not Markdown headings.

See "Logging commands" (GitHub's runner, Azure Pipelines) and "Service messages" (TeamCity).
"""
_LEADING_CI_COMMAND: Final = LazyPattern(r"^( *)(:(?=:)|-(?=-- )|\+(?=\+\+ )|~(?=~~ )|\^(?=\^\^ ))", re.MULTILINE)
"""Matches GitHub's `::command::`, even when indented, and Buildkite's `---`, `+++`, `~~~` and `^^^` markers.

See "Workflow commands" (GitHub) and "Managing log output" (Buildkite). GitLab sections need a carriage return, which
`escape_controls` handles.
"""


def format_code_point(char: str) -> str:
    return f"<U+{ord(char):04X}>"


def escape_controls(value: str) -> str:
    """Replace control and invisible characters with their code points, such as `<U+202E>`.

    This includes line breaks and lone surrogates, but not homoglyphs. Use it only for display, never before comparing
    or storing a value.
    """
    if value.isascii() and value.isprintable():
        return value
    return _NOT_PRINTABLE_ASCII.sub(_escape_run, value)


def _escape_run(match: re.Match[str]) -> str:
    escaped = []
    marks = 0
    for char in match[0]:
        marks = marks + 1 if unicodedata.category(char) in _MARKS else 0
        hidden = not char.isprintable() or ord(char) in _INVISIBLE or marks > _MAX_MARKS
        escaped.append(format_code_point(char) if hidden else char)
    return "".join(escaped)


def escape_ci_commands(text: str, *, spell: Callable[[str], str] = format_code_point) -> str:
    """Disable anything that a CI runner could interpret as a log command.

    Apply `escape_controls` first, so that the text has no hidden line breaks. `spell` escapes a character for the
    output format.
    """
    if "##" in text:
        text = _INLINE_CI_COMMAND.sub(lambda match: spell("#") * len(match[0]), text)
    return _LEADING_CI_COMMAND.sub(lambda match: match[1] + spell(match[2]), text)


def escape_log_line(line: str) -> str:
    """Escape both control characters and CI commands in an untrusted line."""
    return escape_ci_commands(escape_controls(line))
