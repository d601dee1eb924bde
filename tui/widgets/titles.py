"""Update a pane's border titles."""

from textual.content import Content
from textual.widget import Widget


def retitle(widget: Widget, title: Content, subtitle: Content) -> None:
    """Set the titles only if they changed, since setting one repaints the whole pane."""
    if widget.border_title != title.markup:
        widget.border_title = title
    if widget.border_subtitle != subtitle.markup:
        widget.border_subtitle = subtitle
