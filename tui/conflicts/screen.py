"""The screen for comparing the sides of a conflicted lock file and resolving it."""

from functools import partial
from typing import ClassVar, Final

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal, VerticalScroll
from textual.content import Content
from textual.message import Message

from lockwarden.core.extras.conflicts.merge import ResolvedProvider
from lockwarden.tui.conflicts.render import render_conflict_detail, render_conflict_row, render_conflict_summary
from lockwarden.tui.render.text import join_lines
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.screens.bindings import RESOLVING_BINDINGS
from lockwarden.tui.screens.help import HelpScreen
from lockwarden.tui.state.resolving import ConflictState, list_candidate_versions, with_selected
from lockwarden.tui.state.write_status import BEING_WRITTEN
from lockwarden.tui.widgets.footer import KeyFooter
from lockwarden.tui.widgets.line_list import LineList
from lockwarden.tui.widgets.notice import Notice
from lockwarden.tui.widgets.prose_view import PlaceholderView, ProseView
from lockwarden.tui.widgets.titles import retitle


class ConflictList(LineList[int]):
    """The conflicting providers, keyed by index."""

    class ResolvedProviderChosen(Message):
        """The user moved the cursor to a provider."""

        def __init__(self, place: int) -> None:
            super().__init__()
            self.index = place

    def __init__(self) -> None:
        super().__init__(id="resolved-list")
        self._providers: tuple[ResolvedProvider, ...] = ()

    def show(self, state: ConflictState) -> None:
        self._providers = state.providers
        retitle(self, Content("Conflicts"), Content(""))
        self.show_entries(range(len(self._providers)), state.selected if self._providers else None)

    @property
    def entry_height(self) -> int:
        return 2

    def render_entry(self, key: int, width: int) -> Content:
        rows = [
            content.truncate(width, ellipsis=True)
            for content in render_conflict_row(self._providers[key], width).split("\n")
        ]
        return Content("\n").join(rows)

    def post_selection(self, key: int, *, opened: bool) -> None:  # noqa: ARG002 - the details are always visible
        self.post_message(self.ResolvedProviderChosen(key))


_SIDE_BY_SIDE_WIDTH: Final = 110
_ACTIONS_REQUIRING_AUDIT: Final = frozenset({"take", "take_all", "diff", "write"})
_ACTIONS_READING_THE_CONFLICT: Final = _ACTIONS_REQUIRING_AUDIT | {"read_again"}


class ConflictScreen(BaseScreen):
    """Shows a conflicted lock file. Only the write action modifies it."""

    CSS_PATH = "screen.tcss"
    AUTO_FOCUS = "#resolved-list"
    BINDINGS: ClassVar[list[BindingType]] = [
        *RESOLVING_BINDINGS,
        Binding("right,l", "app.focus_next", "Details", show=False, id="resolving.text"),
        Binding("left,h", "app.focus_previous", "Providers", show=False, id="resolving.list"),
    ]

    @property
    def state(self) -> ConflictState:
        return self.lockwarden.resolving

    @property
    def takes_only_keys(self) -> bool:
        """The list has no filter. The `w` of a search such as `/aws` would write the lock file."""
        return True

    def compose(self) -> ComposeResult:
        yield ProseView(id="resolving-summary")
        yield PlaceholderView(id="resolving-placeholder")
        with Horizontal(id="resolving-panes"):
            yield ConflictList()
            with VerticalScroll(id="resolved-detail"):
                yield ProseView()
        yield KeyFooter()
        yield Notice()

    def on_mount(self) -> None:
        self.query_one("#resolved-detail").border_title = Content("Both sides")
        self.follow("resolving", self._draw)
        self.follow("write_status", lambda *_: self._draw_summary(), init=False)

    def on_resize(self) -> None:
        """Place the detail pane beside or below the list."""
        self.set_class(self.size.width >= _SIDE_BY_SIDE_WIDTH, "-beside")

    def _draw(self, previous: ConflictState | None, state: ConflictState) -> None:
        self._draw_summary()
        self.query_one("#resolving-placeholder", PlaceholderView).show(state.placeholder)
        self.query_one("#resolving-placeholder").display = state.placeholder is not None
        self.query_one("#resolving-panes").display = state.placeholder is None
        self.query_one(ConflictList).show(state)
        self.query_one("#resolved-detail ProseView", ProseView).show(lambda width: _render_detail(state, width))
        if previous is None or previous.selected != state.selected:
            self.query_one("#resolved-detail", VerticalScroll).scroll_home(animate=False)
        if self.focused is None and state.placeholder is None:
            self.query_one(ConflictList).focus()
        self.refresh_bindings()

    def _draw_summary(self) -> None:
        is_writing = self.lockwarden.write_status is not None
        summary = partial(render_conflict_summary, self.state, is_writing=is_writing)
        self.query_one("#resolving-summary", ProseView).show(summary)

    def explain_disabled(self, action: str) -> str:
        state, name = self.state, action.partition("(")[0]
        if name in _ACTIONS_READING_THE_CONFLICT and self.lockwarden.write_status is not None:
            return BEING_WRITTEN
        if name in _ACTIONS_REQUIRING_AUDIT and (state.resolved_file is None or state.placeholder is not None):
            return "the conflicting versions have not been audited yet"
        match name:
            case "take":
                several = state.provider is not None and len(list_candidate_versions(state.provider)) > 1
                return "" if several else "no version to switch to: the conflict has only one version of this provider"
            case "diff" | "write" if state.resolved_file is not None and state.resolved_file.after is None:
                return "cannot write the lock file: a conflicting provider cannot be locked"
        return ""

    @on(ConflictList.ResolvedProviderChosen)
    def _handle_selection(self, event: ConflictList.ResolvedProviderChosen) -> None:
        self._select(event.index)

    def _select(self, index: int | None) -> None:
        """Sync the selection with the cursor, since the next key can arrive before the cursor's message."""
        if index is not None and index != self.state.selected:
            self.lockwarden.resolving = with_selected(self.state, index)

    def action_take(self) -> None:
        """Switch the selected provider to its next candidate version."""
        self._select(self.query_one(ConflictList).pending_cursor)
        if self.state.provider is not None:
            self.lockwarden.conflict_controller.select_next_version(self.state.provider)

    def action_take_all(self, which: str) -> None:
        """Select one side's version, or the higher version, for every provider."""
        self.lockwarden.conflict_controller.select_all(which)

    def action_diff(self) -> None:
        self.lockwarden.conflict_controller.preview(writing=False)

    def action_write(self) -> None:
        self.lockwarden.conflict_controller.preview(writing=True)

    def action_read_again(self) -> None:
        self.lockwarden.conflict_controller.open(self.state.others)

    def action_help(self) -> None:
        self.app.push_screen(HelpScreen(self))

    def action_close(self) -> None:
        self.lockwarden.conflict_controller.cancel()
        self.dismiss(None)


def _render_detail(state: ConflictState, width: int) -> Content:
    return Content("") if state.provider is None else join_lines(*render_conflict_detail(state.provider, width))
