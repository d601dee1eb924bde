"""The pane that explains the selected row. Its tabs share the explanation at the top."""

from collections.abc import Callable
from typing import ClassVar, Final

from textual import events
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical, VerticalScroll
from textual.content import Content
from textual.getters import query_one
from textual.message import Message
from textual.style import Style
from textual.widget import Widget

from lockwarden.tui.keys.tab import KeyList, KeyTab
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.text import shorten_middle
from lockwarden.tui.review.hash_table import HashTable
from lockwarden.tui.review.pane_content import PaneContent
from lockwarden.tui.state.review_state import Tab
from lockwarden.tui.widgets.painting import FrameMixin
from lockwarden.tui.widgets.prose_view import Prose, ProseView

_META_TAB: Final = "tab"
_TITLE_MARGIN: Final = 6
_MIN_NAME_WIDTH: Final = 16


class TextTab(FrameMixin, VerticalScroll, can_focus=True):
    """Scrollable text, for the diff, the platforms, and rows that have no hashes."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("j", "scroll_down", "Down", show=False),
        Binding("k", "scroll_up", "Up", show=False),
        Binding("g", "scroll_home", "Top", show=False),
        Binding("G", "scroll_end", "Bottom", show=False),
        Binding("left", "screen.pane_left", "List", show=False, id="review.pane_left"),
        Binding("enter", "screen.detail", "Fold or unfold", show=False, id="review.detail"),
    ]

    def __init__(self, *, id: str) -> None:  # noqa: A002
        super().__init__(id=id)
        self._topic: object = None
        self._inputs: tuple[object, ...] = ()

    def compose(self) -> ComposeResult:
        yield ProseView()

    def show(self, topic: object, inputs: tuple[object, ...], prose: Prose) -> None:
        """Show text about `topic`. It is rendered again only if one of the `inputs` is a different object."""
        is_same_topic = topic == self._topic
        if is_same_topic and all(new is old for new, old in zip(inputs, self._inputs, strict=True)):
            return
        self._topic, self._inputs = topic, inputs
        self.query_one(ProseView).show(prose)
        if not is_same_topic and self.scroll_offset.y:
            self.scroll_home(animate=False)

    def watch_has_focus(self, _has_focus: bool) -> None:
        """Skip Textual's restyling. Only the pane's border shows this focus."""


class DetailPane(FrameMixin, Vertical):
    class TabChosen(Message):
        def __init__(self, tab: Tab) -> None:
            super().__init__()
            self.tab = tab

    class Resized(Message):
        """The pane has room for a different amount of text."""

    explanation = query_one("#explanation", ProseView)
    table = query_one(HashTable)
    reason = query_one("#reason", ProseView)
    inline_diff = query_one("#inline-diff", ProseView)
    text = query_one("#text-tab", TextTab)
    diff = query_one("#diff-tab", TextTab)
    """Separate from `text`, so that a long diff is not rendered again after a look at another tab."""
    keys = query_one(KeyTab)

    def __init__(self, columns: tuple[str, ...]) -> None:
        super().__init__(id="detail-pane")
        self._columns = columns
        self._titles: object = None

    def compose(self) -> ComposeResult:
        yield ProseView(id="explanation")
        yield HashTable(self._columns)
        yield ProseView(id="reason")
        yield ProseView(id="inline-diff")
        yield TextTab(id="text-tab")
        yield TextTab(id="diff-tab")
        yield KeyTab()

    def show_body(self, body: Widget) -> None:
        """Show one of `table`, `text`, `diff` and `keys`."""
        for widget in (self.table, self.text, self.diff, self.keys):
            widget.display = widget is body

    def show_inline_diff(self, content: PaneContent) -> None:
        """Put the diff directly below the hashes. Without a diff, the table fills the pane."""
        if not content.diff:
            self.table.limit_height(None)
            return
        self.inline_diff.show(lambda _: content.diff)
        self.table.limit_height(self.table.virtual_size.height)

    def follow_focus(self, focused: Widget | None) -> None:
        """Highlight the border. With `:focus-within`, each change of tab would restyle all tabs."""
        is_active = focused is not None and self in focused.ancestors
        if is_active != self.has_class("-active"):
            self.set_class(is_active, "-active", update=False)
            self.app.stylesheet.apply(self)

    def on_mount(self) -> None:
        self.watch(self.screen, "focused", self.follow_focus)

    @property
    def focus_target(self) -> Widget:
        if self.keys.display:
            return self.query_one(KeyList)
        return next(body for body in (self.table, self.text, self.diff) if body.display)

    def set_titles(self, name_within: Callable[[int], str], tab: Tab, release: str, counts: str) -> None:
        """Put the root's name and the tabs in the top border. Setting a title repaints the whole pane."""
        available = (self.outer_size.width or self.app.size.width) - _TITLE_MARGIN
        tabs = _render_tabs(tab, is_compact=False)
        if tabs.cell_length + _MIN_NAME_WIDTH > available:
            tabs = _render_tabs(tab, is_compact=True)
        name = name_within(max(0, available - tabs.cell_length - 4))
        # The list names the release too, so it is shortened before the counts.
        suffix = f", {counts}" if counts else ""
        subtitle = shorten_middle(release, max(_MIN_NAME_WIDTH, available - len(suffix))) + suffix
        if self._titles == (name, tab, subtitle, available):
            return
        self._titles = (name, tab, subtitle, available)
        self.border_title = Content.assemble((name, "bold"), " ── ", tabs) if name else tabs
        self.border_subtitle = Content(shorten_middle(subtitle, available))

    def on_resize(self) -> None:
        self.post_message(self.Resized())

    def on_click(self, event: events.Click) -> None:
        if tab := event.style.meta.get(_META_TAB):
            self.post_message(self.TabChosen(Tab(tab)))


def _render_tabs(active: Tab, *, is_compact: bool) -> Content:
    """A compact title names only the active tab."""
    labels = []
    for tab in Tab:
        key = expand_keys(f"⟨{tab.lower()} tab⟩")
        if tab is active:
            label = Content.styled(f"[{key} {tab}]", "bold $text-primary")
        elif is_compact:
            label = Content.styled(key, "bold $text-accent")
        else:
            label = Content.assemble((key, "bold $text-accent"), (f" {tab}", "$text-muted"))
        labels.append(label.stylize(Style.from_meta({_META_TAB: str(tab)})))
    return Content("  ").join(labels)
