"""A fast path for converting pre-wrapped lines to Textual strips."""

from collections.abc import Callable
from itertools import pairwise

from rich.segment import Segment
from rich.style import Style as RichStyle
from textual.content import Content
from textual.strip import Strip
from textual.style import Style
from textual.visual import Visual
from textual.widget import Widget
from textual.widgets import Static

_StyleStack = tuple[Style | str, ...]
"""Overlapping styles, topmost last."""


class StripRenderer:
    """Renders one widget's lines, caching resolved styles for the current theme.

    Falls back to Textual for mouse selections, overlong lines and in-app links.
    """

    def __init__(self, widget: Widget, get_style: Callable[[Style | str], Style]) -> None:
        self._widget, self._get_style = widget, get_style
        self._theme = ""
        self._style_cache: dict[Style, dict[tuple[_StyleStack, int, int], RichStyle]] = {}
        """Resolved styles, keyed by base style, then by style stack and position."""

    def render_strips(self, content: Content, style: Style, width: int, height: int) -> list[Strip]:
        """Render up to `height` lines, each `width` cells wide."""
        if self._widget.text_selection is None:
            rows = [content] if "\n" not in content.plain else content.split("\n", allow_blank=True)
            rendered = [self.render_strip(row, index, style, width) for index, row in enumerate(rows[:height])]
            if None not in rendered:
                blank = (style + Style(reverse=False)).rich_style
                return [strip.extend_cell_length(width, blank) for strip in rendered if strip is not None]
        return Visual.to_strips(self._widget, content, width, height, style, pad=True)

    def render_strip(self, row: Content, y: int, style: Style, width: int) -> Strip | None:
        """Render the line at `y`, or return None if it needs Textual's full renderer."""
        if not is_simple_line(row, width):
            return None
        cache = self._get_style_cache(style)
        segments = []
        for part, stack, x in _split_by_style(row):
            resolved = cache.get((stack, x, y))
            if resolved is None:
                combined = style + (Style.combine((style, *map(self._get_style, stack))) if stack else style)
                cache[stack, x, y] = resolved = combined.rich_style_with_offset(x, y)
            segments.append(Segment(part, resolved))
        return Strip(segments, row.cell_length)

    def _get_style_cache(self, style: Style) -> dict[tuple[_StyleStack, int, int], RichStyle]:
        theme = self._widget.app.theme
        if theme != self._theme:
            self._theme, self._style_cache = theme, {}
        return self._style_cache.setdefault(style, {})


def is_simple_line(row: Content, width: int) -> bool:
    """Return True if the line fits and contains no tabs or click actions."""
    return (
        row.cell_length <= width
        and "\t" not in row.plain
        and not any(_has_click_action(span.style) for span in row.spans)
    )


def _has_click_action(style: Style | str) -> bool:
    return "@click" in (style if isinstance(style, str) else style.meta)


def _split_by_style(row: Content) -> list[tuple[str, _StyleStack, int]]:
    """Split a line into (text, styles, offset) runs."""
    text, spans = row.plain, row.spans
    boundaries = sorted({0, len(text), *(span.start for span in spans), *(span.end for span in spans)})
    return [
        (text[start:end], tuple(span.style for span in spans if span.start <= start and end <= span.end), start)
        for start, end in pairwise(boundaries)
    ]


def update_if_changed(static: Static, content: Content) -> None:
    """Skip redundant updates, since each one triggers a full layout."""
    current = static.content
    if not (isinstance(current, Content) and content.is_same(current)):
        static.update(content)
