"""Draw content as an exact number of lines, whatever the size of the window."""

from textual.strip import Strip
from textual.style import Style
from textual.visual import Visual
from textual.widget import Widget


def render_strips(
    widget: Widget, content: Visual, width: int, height: int, style: Style, *, pad: bool = True
) -> list[Strip]:
    """Textual returns no lines for a widget that has no room, but still asks that widget for its lines."""
    strips = Visual.to_strips(widget, content, max(width, 0), height, style, pad=pad)
    return strips + [Strip.blank(0)] * (height - len(strips))
