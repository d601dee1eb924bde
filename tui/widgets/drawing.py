"""A fast path for converting pre-wrapped lines to Textual strips."""

from __future__ import annotations

from collections.abc import Callable
from itertools import pairwise

from rich.segment import Segment
from rich.style import Style as RichStyle
from textual.content import Content
from textual.strip import Strip
from textual.style import Style
from textual.visual import Visual
from textual.widget import Widget

_Look = tuple[Style | str, ...]
"""Overlapping styles, topmost last."""


class Drawing:
    """Renders one widget's lines, caching resolved styles for the current theme.

    Falls back to Textual for mouse selections, overlong lines and in-app links.
    """

    def __init__(self, widget: Widget, get_style: Callable[[Style | str], Style]) -> None:
        self._widget, self._get_style = widget, get_style
        self._theme = ""
        self._worked_out: dict[Style, dict[tuple[_Look, int, int], RichStyle]] = {}
        """Resolved styles, keyed by base style, then by style stack and position."""

    def strips(self, content: Content, style: Style, width: int, height: int) -> list[Strip]:
        """Render up to `height` lines, each `width` cells wide."""
        if self._widget.text_selection is None:
            rows = [content] if "\n" not in content.plain else content.split("\n", allow_blank=True)
            rendered = [self.strip(row, index, style, width) for index, row in enumerate(rows[:height])]
            if None not in rendered:
                blank = (style + Style(reverse=False)).rich_style
                return [strip.extend_cell_length(width, blank) for strip in rendered if strip is not None]
        return Visual.to_strips(self._widget, content, width, height, style, pad=True)

    def strip(self, row: Content, place: int, style: Style, width: int) -> Strip | None:
        """Render the line at `y`, or return None if it needs Textual's full renderer."""
        if not fits(row, width):
            return None
        cache = self._looks(style)
        segments = []
        for part, stack, x in _parts(row):
            resolved = cache.get((stack, x, place))
            if resolved is None:
                combined = style + (Style.combine((style, *map(self._get_style, stack))) if stack else style)
                cache[stack, x, place] = resolved = combined.rich_style_with_offset(x, place)
            segments.append(Segment(part, resolved))
        return Strip(segments, row.cell_length)

    def _looks(self, style: Style) -> dict[tuple[_Look, int, int], RichStyle]:
        theme = self._widget.app.theme
        if theme != self._theme:
            self._theme, self._worked_out = theme, {}
        return self._worked_out.setdefault(style, {})


def fits(row: Content, width: int) -> bool:
    """Return True if the line fits and contains no tabs or click actions."""
    return (
        row.cell_length <= width and "\t" not in row.plain and not any(_is_followed(span.style) for span in row.spans)
    )


def _is_followed(look: Style | str) -> bool:
    return "@click" in (look if isinstance(look, str) else look.meta)


def _parts(row: Content) -> list[tuple[str, _Look, int]]:
    """Split a line into (text, styles, offset) runs."""
    text, spans = row.plain, row.spans
    boundaries = sorted({0, len(text), *(span.start for span in spans), *(span.end for span in spans)})
    return [
        (text[start:end], tuple(span.style for span in spans if span.start <= start and end <= span.end), start)
        for start, end in pairwise(boundaries)
    ]
