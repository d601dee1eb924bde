"""Page through a pane that does not have the focus."""

from textual.widget import Widget


def scroll_page(pane: Widget, direction: int) -> None:
    """Scroll down (1) or up (-1) by the pane's current height. One line stays visible, and none is skipped."""
    lines = max(1, pane.scrollable_content_region.height - 1)
    pane.scroll_relative(y=direction * lines, animate=False, immediate=True)
