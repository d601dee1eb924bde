"""Apply colour, wrapping and ASCII fallbacks. Colour never carries information that the text lacks."""

from collections.abc import Callable, Iterable, Iterator
from enum import StrEnum
from typing import Final, Self

from msgspec import Struct

from lockwarden.core.values import Severity
from lockwarden.core.values.text.late_patterns import LazyPattern
from lockwarden.core.values.text.printable import escape_ci_commands, escape_controls, escape_log_line
from lockwarden.core.values.text.terminals import GlyphSet, convert_to_ascii

_MIN_WIDTH: Final = 40
"""Narrower terminals get no wrapping, which would leave more indentation than text."""
_COMMAND: Final = r"""`(?:lockwarden|git) (?>'[^']*+'|"'"|[^`])*+`"""
"""A quoted path may contain a backtick."""
_WORD: Final = LazyPattern(rf" *(?:{_COMMAND}|`[^`]{{1,70}}`|[^ ])+")
"""A word with its leading spaces. Code in backticks is one word, so that it can be copied.

Lockwarden's and Git's commands stay whole at any length. After a line break, a shell would run the command without its
remaining paths, and then run the next path as a program.
"""
_GAP: Final = "  "


class Style(StrEnum):
    """ECMA-48 SGR parameters, which use the terminal's own palette."""

    RED = "31"
    GREEN = "32"
    YELLOW = "33"
    CYAN = "36"
    BOLD = "1"


SYMBOL_STYLES: Final[dict[str, tuple[Style, ...]]] = {
    "✗": (Style.RED,),
    "?": (Style.YELLOW,),
    "▲": (Style.YELLOW,),
    "✓": (Style.GREEN,),
    "+": (Style.CYAN,),
    "→": (Style.CYAN,),
    "·": (),
}


class Line(Struct, frozen=True):
    """A styled label followed by plain text. Both are escaped when rendered."""

    text: str = ""
    label: str = ""
    styles: tuple[Style, ...] = ()
    indent: int = 0
    wrap: bool = True
    hanging: int = 0
    """The indentation of the continuation lines, if it is not the usual one."""

    @classmethod
    def from_plain(cls, line: str, indent: int = 0) -> Self:
        """Convert preformatted text, keeping its indentation and using a leading status symbol as the label."""
        text = line.lstrip(" ")
        indent += len(line) - len(text)
        symbol, _, rest = text.partition(" ")
        return cls(rest, symbol, SYMBOL_STYLES[symbol], indent) if symbol in SYMBOL_STYLES else cls(text, indent=indent)


class Table(Struct, frozen=True):
    rows: tuple[tuple[str, ...], ...]
    indent: int = 0


class StyledText(str):  # noqa: SLOT000 - needs an instance attribute
    """Plain text that remembers its blocks, so that it can be laid out again for a terminal."""

    blocks: tuple[Line | Table, ...]

    @classmethod
    def from_blocks(cls, blocks: Iterable[Line | Table]) -> Self:
        blocks = tuple(blocks)
        text = cls(render_blocks(blocks, PLAIN))
        text.blocks = blocks
        return text


class LineWidth(Struct, frozen=True):
    """A terminal's width, and the function that measures text in terminal cells."""

    width: int
    cells: Callable[[str], int]


class Page(Struct, frozen=True, kw_only=True):
    """The capabilities of an output stream."""

    colours: bool = False
    signs: GlyphSet = GlyphSet.UNICODE
    lines: LineWidth | None = None
    """None disables wrapping."""


PLAIN: Final = Page()


def style_for_terminal(text: str, page: Page) -> str:
    """Lay out escaped text for an output stream."""
    if page == PLAIN:
        return text
    return render_blocks(text.blocks if isinstance(text, StyledText) else map(Line.from_plain, text.splitlines()), page)


def render_blocks(blocks: Iterable[Line | Table], page: Page) -> str:
    width = page.lines if page.lines is not None and page.lines.width >= _MIN_WIDTH else None
    lines = (line for block in blocks for line in (_align(block, width) if isinstance(block, Table) else (block,)))
    text = "".join(f"{_render_line(line, width, colours=page.colours)}\n" for line in lines)
    return convert_to_ascii(text) if page.signs is GlyphSet.ASCII else text


def style_severity_prefix(prefix: str) -> str:
    """Colour the severity in a `location: severity: ` prefix."""
    for severity, style in ((Severity.ERROR, Style.RED), (Severity.WARNING, Style.YELLOW)):
        if prefix.endswith(f"{severity}: "):
            return prefix.removesuffix(f"{severity}: ") + _apply_styles(f"{severity}:", (style,)) + " "
    return prefix


def _apply_styles(text: str, styles: tuple[Style, ...]) -> str:
    return f"\x1b[{';'.join(styles)}m{text}\x1b[0m" if styles else text


def _render_line(line: Line, width: LineWidth | None, *, colours: bool) -> str:
    label = escape_log_line(line.label)
    text = escape_log_line(" " * line.indent + " ".join(filter(None, (label, line.text))))
    end = line.indent + len(label)
    if line.wrap and width is not None and width.cells(text) > width.width:
        hanging = end + 1 if 0 < len(label) <= len("= note:") else line.indent + 2
        text = escape_ci_commands("\n".join(_wrap(text[:end], text[end:], line.hanging or hanging, width)))
    return text[: line.indent] + _apply_styles(label, line.styles) + text[end:] if colours else text


def _wrap(prefix: str, text: str, hanging: int, width: LineWidth) -> Iterator[str]:
    """Break between words. A long word such as a hash stays whole."""
    line = prefix
    for index, word in enumerate(_WORD.finditer(text)):
        if index and width.cells(line + word[0]) > width.width:
            yield line
            line = " " * hanging + word[0].lstrip()
        else:
            line += word[0]
    yield line


def _align(table: Table, width: LineWidth | None) -> Iterator[Line]:
    """Align the columns, moving the widest ones below their row until the rest fit."""
    measure = len if width is None else width.cells
    rows = [[escape_controls(cell) for cell in row] for row in table.rows]
    widths = {index: max(map(measure, column)) + len(_GAP) for index, column in enumerate(zip(*rows, strict=True))}
    while width is not None and len(widths) > 1 and table.indent + sum(widths.values()) - len(_GAP) > width.width:
        del widths[max(list(widths)[1:], key=widths.__getitem__)]
    for row in rows:
        text = "".join(row[index] + " " * (size - measure(row[index])) for index, size in widths.items())
        yield Line(text.rstrip(), indent=table.indent, wrap=False)
        yield from (
            Line(cell, indent=table.indent + 4) for index, cell in enumerate(row) if cell and index not in widths
        )
