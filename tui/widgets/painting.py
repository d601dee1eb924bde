"""Avoid the repainting and layout that Textual would do for lines and sizes that have not changed."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from textual.geometry import Region, Size
from textual.strip import Strip
from textual.widget import Widget

# Textual inherits default styles from the first widget base, so a mixin must not be one at run time.
if TYPE_CHECKING:
    AnyWidget = Widget
else:
    AnyWidget = object


def render_with_blanks(render: Callable[[Region], list[Strip]], crop: Region, blank: range) -> list[Strip]:
    """Render the lines in `crop`, but only the first of the `blank` ones. The others share its strip and its caches."""
    first, end = max(crop.y, blank.start), min(crop.bottom, blank.stop)
    if first >= end:
        return render(crop)
    strips = render(Region(crop.x, crop.y, crop.width, first + 1 - crop.y))
    strips += [strips[-1]] * (end - first - 1)
    if end < crop.bottom:
        strips += render(Region(crop.x, end, crop.width, crop.bottom - end))
    return strips


class SingleLayoutMixin(AnyWidget):
    """Textual stores the virtual size that a layout has computed in a way that requests another layout."""

    def _size_updated(self, size: Size, virtual_size: Size, container_size: Size, layout: bool = True) -> bool:  # noqa: ARG002
        return super()._size_updated(size, virtual_size, container_size, layout=False)


class FrameMixin(SingleLayoutMixin):
    """For a container that draws only its border and background."""

    def render_line(self, y: int) -> Strip:  # noqa: ARG002
        return Strip.blank(self.size.width, self.visual_style.rich_style)

    def render_lines(self, crop: Region) -> list[Strip]:
        gutter = self.styles.gutter
        return render_with_blanks(super().render_lines, crop, range(gutter.top, self.region.height - gutter.bottom))
