"""The screen for reviewing, accepting and pinning module calls."""

from collections.abc import Callable
from typing import ClassVar, Final

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal, VerticalScroll
from textual.content import Content
from textual.message import Message

from lockwarden.core.audit.modules.diff import get_outdated_entry
from lockwarden.core.review.modules.model.listing import ListedCall, ModuleListing, ReadingProblem
from lockwarden.core.review.modules.rules.acceptance import find_acceptance_blocker
from lockwarden.core.review.modules.rules.pin_plan import find_pin_blocker
from lockwarden.tui.modules.render import (
    format_modules_title,
    render_call_detail,
    render_module_row,
    render_modules_summary,
    render_read_error,
)
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.text import join_lines, render_plain
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.screens.bindings import MODULES_BINDINGS
from lockwarden.tui.screens.cancelling import confirm_cancel
from lockwarden.tui.screens.help import HelpScreen
from lockwarden.tui.state.modules import (
    BulkTargets,
    ModulesState,
    find_bulk_targets,
    select_next_finding,
    with_selected,
)
from lockwarden.tui.state.write_status import BEING_WRITTEN
from lockwarden.tui.widgets.activity_line import ActivityLine
from lockwarden.tui.widgets.footer import KeyFooter
from lockwarden.tui.widgets.line_list import LineList
from lockwarden.tui.widgets.notice import Notice
from lockwarden.tui.widgets.prose_view import PlaceholderView, ProseView
from lockwarden.tui.widgets.titles import retitle


class ModuleList(LineList[int]):
    """Module calls and read errors, keyed by index."""

    class EntryChosen(Message):
        """The user moved the cursor to an entry."""

        def __init__(self, place: int) -> None:
            super().__init__()
            self.index = place

    def __init__(self) -> None:
        super().__init__(id="module-list")
        self._entries: tuple[ReadingProblem | ListedCall, ...] = ()
        self._row_cache: dict[int, tuple[ReadingProblem | ListedCall, int, Content]] = {}
        """Each entry's last rendered row, with its inputs."""

    def show(self, state: ModulesState) -> None:
        self._entries = state.entries
        retitle(self, render_plain(format_modules_title(state.listing)), Content(""))
        self.show_entries(range(len(self._entries)), state.selected if self._entries else None)

    @property
    def entry_height(self) -> int:
        return 2

    def render_entry(self, key: int, width: int) -> Content:
        entry, cached = self._entries[key], self._row_cache.get(key)
        if cached is None or cached[0] is not entry or cached[1] != width:
            rows = [content.truncate(width, ellipsis=True) for content in render_module_row(entry, width).split("\n")]
            self._row_cache[key] = cached = (entry, width, Content("\n").join(rows))
        return cached[2]

    def post_selection(self, key: int, *, opened: bool) -> None:  # noqa: ARG002 - the details are always visible
        self.post_message(self.EntryChosen(key))


_SIDE_BY_SIDE_WIDTH: Final = 110


class ModulesScreen(BaseScreen):
    """Shows module calls, keeping the cursor on the selected call as results arrive."""

    CSS_PATH = "screen.tcss"
    AUTO_FOCUS = "#module-list"
    BINDINGS: ClassVar[list[BindingType]] = [
        *MODULES_BINDINGS,
        Binding("right,l", "app.focus_next", "Details", show=False, id="modules.text"),
        Binding("left,h", "app.focus_previous", "Modules", show=False, id="modules.list"),
    ]

    def __init__(self) -> None:
        super().__init__()
        self._targets_cache: tuple[ModuleListing | None, BulkTargets] = (None, BulkTargets())

    @property
    def state(self) -> ModulesState:
        return self.lockwarden.modules

    @property
    def takes_only_keys(self) -> bool:
        """The list has no filter. The `a` of a search such as `/vault` would lock a module."""
        return True

    def compose(self) -> ComposeResult:
        yield ProseView(id="module-summary")
        yield ActivityLine(self.lockwarden.modules_controller.get_progress)
        yield PlaceholderView(id="module-placeholder")
        with Horizontal(id="module-panes"):
            yield ModuleList()
            with VerticalScroll(id="module-detail"):
                yield ProseView()
        yield KeyFooter()
        yield Notice()

    def on_mount(self) -> None:
        self.query_one("#module-summary", ProseView).show(lambda width: render_modules_summary(self.state, width))
        self.follow("modules", self._draw)

    def on_resize(self) -> None:
        """Place the detail pane beside or below the list."""
        self.set_class(self.size.width >= _SIDE_BY_SIDE_WIDTH, "-beside")

    def _draw(self, previous: ModulesState | None, state: ModulesState) -> None:
        self.query_one("#module-placeholder", PlaceholderView).show(state.placeholder)
        self.query_one("#module-placeholder").display = state.placeholder is not None
        self.query_one("#module-panes").display = state.placeholder is None
        if (
            previous is None
            or previous.loaded is not state.loaded
            or previous.query_progress != state.query_progress
            or previous.fetching != state.fetching
        ):
            self.query_one("#module-summary", ProseView).show(lambda width: render_modules_summary(state, width))
        self.query_one(ModuleList).show(state)
        detail = self.query_one("#module-detail", VerticalScroll)
        detail.border_title = Content("Read error" if isinstance(state.entry, ReadingProblem) else "Module call")
        self.query_one("#module-detail ProseView", ProseView).show(lambda width: _render_detail(state, width))
        if previous is None or previous.selected != state.selected:
            detail.scroll_home(animate=False)
        if self.focused is None and state.placeholder is None:
            self.query_one(ModuleList).focus()
        self.refresh_bindings()

    def explain_disabled(self, action: str) -> str:
        state = self.state
        if state.placeholder is not None and action in {"diff", "accept", "accept_all", "pin", "pin_all"}:
            return "no module calls are listed"
        match action:
            case "accept" | "accept_all" | "pin" | "pin_all" if self.lockwarden.write_status is not None:
                return BEING_WRITTEN
            case "ask" if state.query_progress is not None:
                return "sources are being queried; press ⟨modules back⟩ to cancel"
            case "diff" if state.fetching:
                return "packages are being downloaded; press ⟨modules back⟩ to cancel"
            case "diff":
                moved = state.call is not None and get_outdated_entry(state.call) is not None
                return "" if moved else "no diff to show: no change to this module's source has been detected"
            case "accept":
                return "select a module call first" if state.call is None else find_acceptance_blocker(state.call)
            case "accept_all":
                reason = "“Lock all” found nothing to lock; lock changed modules one at a time"
                return "" if self._bulk_targets.acceptable else reason
            case "pin":
                return "select a module call first" if state.call is None else find_pin_blocker(state.call)
            case "pin_all":
                return (
                    ""
                    if self._bulk_targets.pinnable
                    else "no modules can be pinned; press ⟨query modules⟩ to look up their current revisions"
                )
            case "finding(1)" | "finding(-1)":
                return "" if self._bulk_targets.finding_indexes else "no module call has findings"
        return ""

    @property
    def _bulk_targets(self) -> BulkTargets:
        if self._targets_cache[0] is not self.state.listing:
            self._targets_cache = (self.state.listing, find_bulk_targets(self.state))
        return self._targets_cache[1]

    @on(ModuleList.EntryChosen)
    def _handle_selection(self, event: ModuleList.EntryChosen) -> None:
        self.lockwarden.modules = with_selected(self.state, event.index)

    def _sync_selection(self) -> None:
        """Select the entry at the cursor, since the next key can arrive before the cursor's message."""
        index = self.query_one(ModuleList).pending_cursor
        if index is not None:
            self.lockwarden.modules = with_selected(self.state, index)

    def action_ask(self) -> None:
        """Query the module sources, or reload the calls if they could not be read."""
        if self.state.placeholder is None:
            self.lockwarden.modules_controller.resolve_sources()
        else:
            self.lockwarden.modules_controller.reload()

    def action_diff(self) -> None:
        """Show how the selected module has changed since it was accepted."""
        self._sync_selection()
        if self.state.call is not None and get_outdated_entry(self.state.call) is not None:
            self.lockwarden.modules_controller.diff(self.state.call)

    def action_accept(self) -> None:
        self._sync_selection()
        if self.state.call is not None and not (reason := find_acceptance_blocker(self.state.call)):
            self.lockwarden.modules_controller.accept((self.state.call,))
        elif self.state.call is not None:
            self.show_message(reason)

    def action_accept_all(self) -> None:
        """Accept every call that neither moved nor changed since it was accepted."""
        self.lockwarden.modules_controller.accept(self._bulk_targets.acceptable)

    def action_pin(self) -> None:
        self._sync_selection()
        if self.state.call is not None and not (reason := find_pin_blocker(self.state.call)):
            self.lockwarden.modules_controller.pin((self.state.call,))
        elif self.state.call is not None:
            self.show_message(reason)

    def action_pin_all(self) -> None:
        self.lockwarden.modules_controller.pin(self._bulk_targets.pinnable)

    def action_finding(self, step: int) -> None:
        """Select the next or previous entry with a finding."""
        self._sync_selection()
        self.lockwarden.modules = select_next_finding(self.state, self._bulk_targets.finding_indexes, step)

    def action_help(self) -> None:
        self.app.push_screen(HelpScreen(self))

    def action_back(self) -> None:
        """Cancel the running operation, or close the screen if idle."""
        if not self._busy:
            self.action_close()
            return
        is_querying = self.state.query_progress is not None

        def cancel() -> None:
            self.lockwarden.modules_controller.cancel()
            self.show_message(expand_keys("cancelled; press ⟨query modules⟩ to retry") if is_querying else "cancelled")

        self._confirm_cancel("Cancel querying the module sources?" if is_querying else "Cancel the download?", cancel)

    @property
    def _busy(self) -> bool:
        return self.state.query_progress is not None or self.state.fetching

    def _confirm_cancel(self, title: str, cancel: Callable[[], None]) -> None:
        started_at = self.lockwarden.modules_controller.started_at

        def is_still_running() -> bool:
            return self._busy and self.lockwarden.modules_controller.started_at == started_at

        confirm_cancel(self, title, started_at, is_still_running, cancel)

    def action_close(self) -> None:
        """Close the screen, prompting before cancelling a long-running operation."""
        if self._busy:
            self._confirm_cancel("Cancel the running operation and go back?", self._close)
        else:
            self._close()

    def _close(self) -> None:
        self.lockwarden.modules_controller.cancel()
        self.dismiss(None)


def _render_detail(state: ModulesState, width: int) -> Content:
    match state.entry:
        case ListedCall() as call:
            return join_lines(*render_call_detail(call, state, width))
        case ReadingProblem() as problem:
            return join_lines(*render_read_error(problem, width, alone=len(state.entries) == 1))
    return Content("")
