"""The pane that explains the selected hash or provider."""

from typing import ClassVar

from textual import events
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import VerticalScroll
from textual.content import Content
from textual.message import Message

from lockwarden.tui.widgets.prose_view import Prose, ProseView
from lockwarden.tui.widgets.titles import retitle


class ReasonPane(VerticalScroll, can_focus=True):
    """Scrollable text, wrapped to the pane's width."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("j", "scroll_down", "Down", show=False),
        Binding("k", "scroll_up", "Up", show=False),
        Binding("left", "screen.pane_left", "Providers", show=False, id="review.pane_left"),
        Binding("right", "screen.pane_right", "Hashes", show=False, id="review.pane_right"),
        Binding("enter", "open", "Open", show=False),
    ]

    class Opened(Message):
        """The user asked for the full details."""

    def __init__(self) -> None:
        super().__init__(id="why")
        self._topic: object = None

    def compose(self) -> ComposeResult:
        yield ProseView()

    def show(self, title: Content, topic: object, prose: Prose) -> None:
        """Show text about `topic`, keeping the scroll position while the topic is unchanged."""
        retitle(self, title, Content(""))
        self.query_one(ProseView).show(prose)
        if topic != self._topic:
            self._topic = topic
            self.scroll_home(animate=False)

    def action_open(self) -> None:
        self.post_message(self.Opened())

    def on_click(self, event: events.Click) -> None:
        """Open the details on a double click."""
        if event.chain > 1:
            self.action_open()
