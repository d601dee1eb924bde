"""The screen for comparing the sides of a conflicted lock file and resolving it."""

from __future__ import annotations

from typing import ClassVar, Final

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal, VerticalScroll
from textual.content import Content
from textual.message import Message

from lockwarden.core.conflicts.merge import ResolvedProvider
from lockwarden.tui.conflicts.render import provider_detail, provider_rows, summary_rows
from lockwarden.tui.render.text import lines
from lockwarden.tui.screens.base_screen import SpeakingScreen
from lockwarden.tui.screens.bindings import RESOLVING_BINDINGS
from lockwarden.tui.screens.help import HelpScreen
from lockwarden.tui.state.resolving import ResolvingState, versions_of, with_selected
from lockwarden.tui.widgets.footer import KeyLine
from lockwarden.tui.widgets.line_list import LineList
from lockwarden.tui.widgets.notice import Notice
from lockwarden.tui.widgets.prose_view import PlaceholderView, ProseView
from lockwarden.tui.widgets.titles import retitle


class ResolvedList(LineList[int]):
    """The conflicting providers, keyed by index."""

    class ResolvedProviderChosen(Message):
        """The user moved the cursor to a provider."""

        def __init__(self, place: int) -> None:
            super().__init__()
            self.place = place

    def __init__(self) -> None:
        super().__init__(id="resolved-list")
        self._providers: tuple[ResolvedProvider, ...] = ()

    def show(self, state: ResolvingState) -> None:
        self._providers = state.providers
        retitle(self, Content("Conflicts"), Content(""))
        self.show_entries(range(len(self._providers)), state.selected if self._providers else None)

    @property
    def entry_height(self) -> int:
        return 2

    def content_of(self, key: int, width: int) -> Content:
        rows = [
            content.truncate(width, ellipsis=True) for content in provider_rows(self._providers[key], width).split("\n")
        ]
        return Content("\n").join(rows)

    def tell(self, key: int, *, opened: bool) -> None:  # noqa: ARG002 - the details are always visible
        self.post_message(self.ResolvedProviderChosen(key))


_BESIDE: Final = 110
_NEEDING: Final = frozenset({"take", "take_all", "diff", "write"})


class ResolvingScreen(SpeakingScreen):
    """Shows a conflicted lock file. Only the write action modifies it."""

    CSS_PATH = "screen.tcss"
    AUTO_FOCUS = "#resolved-list"
    BINDINGS: ClassVar[list[BindingType]] = [
        *RESOLVING_BINDINGS,
        Binding("right,l", "app.focus_next", "Details", show=False, id="resolving.text"),
        Binding("left,h", "app.focus_previous", "Providers", show=False, id="resolving.list"),
    ]

    @property
    def state(self) -> ResolvingState:
        return self.lockwarden.resolving

    def compose(self) -> ComposeResult:
        yield ProseView(id="resolving-summary")
        yield PlaceholderView(id="resolving-placeholder")
        with Horizontal(id="resolving-panes"):
            yield ResolvedList()
            with VerticalScroll(id="resolved-detail"):
                yield ProseView()
        yield KeyLine()
        yield Notice()

    def on_mount(self) -> None:
        self.query_one("#resolved-detail").border_title = Content("Both sides")
        self.watch(self.app, "resolving", self._draw)

    def on_resize(self) -> None:
        """Place the detail pane beside or below the list."""
        self.set_class(self.size.width >= _BESIDE, "-beside")

    def _draw(self, before: ResolvingState | None, now: ResolvingState) -> None:
        self.query_one("#resolving-summary", ProseView).show(lambda width: summary_rows(now, width))
        self.query_one("#resolving-placeholder", PlaceholderView).show(now.placeholder)
        self.query_one("#resolving-placeholder").display = now.placeholder is not None
        self.query_one("#resolving-panes").display = now.placeholder is None
        self.query_one(ResolvedList).show(now)
        self.query_one("#resolved-detail ProseView", ProseView).show(lambda width: _detail(now, width))
        if before is None or before.selected != now.selected:
            self.query_one("#resolved-detail", VerticalScroll).scroll_home(animate=False)
        if self.focused is None and now.placeholder is None:
            self.query_one(ResolvedList).focus()
        self.refresh_bindings()

    def why_not(self, action: str) -> str:
        state, name = self.state, action.partition("(")[0]
        if name in _NEEDING and (state.made is None or state.placeholder is not None):
            return "the sides of the conflict have not been audited yet"
        match name:
            case "take":
                several = state.provider is not None and len(versions_of(state.provider)) > 1
                return "" if several else "all sides lock the same version of this provider"
            case "diff" | "write" if state.made is not None and state.made.after is None:
                return "cannot write the lock file: a provider has no confirmed hashes"
        return ""

    @on(ResolvedList.ResolvedProviderChosen)
    def _chosen(self, event: ResolvedList.ResolvedProviderChosen) -> None:
        self._select(event.place)

    def _select(self, place: int | None) -> None:
        """Sync the selection with the cursor, since the next key can arrive before the cursor's message."""
        if place is not None and place != self.state.selected:
            self.lockwarden.resolving = with_selected(self.state, place)

    def action_take(self) -> None:
        """Switch the selected provider to its next candidate version."""
        self._select(self.query_one(ResolvedList).pending_cursor)
        if self.state.provider is not None:
            self.lockwarden.resolving_work.take_next(self.state.provider)

    def action_take_all(self, which: str) -> None:
        """Select one side's version, or the higher version, for every provider."""
        self.lockwarden.resolving_work.take_all(which)

    def action_diff(self) -> None:
        self.lockwarden.resolving_work.look(writing=False)

    def action_write(self) -> None:
        self.lockwarden.resolving_work.look(writing=True)

    def action_read_again(self) -> None:
        self.lockwarden.resolving_work.open()

    def action_help(self) -> None:
        self.app.push_screen(HelpScreen(self))

    def action_close(self) -> None:
        self.lockwarden.resolving_work.cancel()
        self.dismiss(None)


def _detail(state: ResolvingState, width: int) -> Content:
    return Content("") if state.provider is None else lines(*provider_detail(state.provider, width))
