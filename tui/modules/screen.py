"""The screen for reviewing, accepting and pinning module calls."""

from __future__ import annotations

from collections.abc import Callable
from typing import ClassVar, Final

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal, VerticalScroll
from textual.content import Content
from textual.message import Message

from lockwarden.core.module_audit.diff import accepted_of
from lockwarden.core.modules.model.listing import ListedCall, ModuleListing, ReadingProblem
from lockwarden.core.modules.rules.acceptance import why_not_accepted
from lockwarden.core.modules.rules.pin_plan import why_not_pinned
from lockwarden.tui.modules.render import call_detail, entry_rows, list_title, problem_detail, summary_line
from lockwarden.tui.render.hints import with_keys
from lockwarden.tui.render.text import lines, plain
from lockwarden.tui.screens.base_screen import SpeakingScreen
from lockwarden.tui.screens.bindings import MODULES_BINDINGS
from lockwarden.tui.screens.cancelling import once_cancelling_is_confirmed
from lockwarden.tui.screens.help import HelpScreen
from lockwarden.tui.state.modules import Doable, ModulesState, doable, next_finding, with_selected
from lockwarden.tui.widgets.activity_line import PulseLine
from lockwarden.tui.widgets.footer import KeyLine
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
            self.place = place

    def __init__(self) -> None:
        super().__init__(id="module-list")
        self._entries: tuple[ReadingProblem | ListedCall, ...] = ()
        self._drawn: dict[int, tuple[ReadingProblem | ListedCall, int, Content]] = {}
        """Each entry's last rendered row, with its inputs."""

    def show(self, state: ModulesState) -> None:
        self._entries = state.entries
        retitle(self, plain(list_title(state.listing)), Content(""))
        self.show_entries(range(len(self._entries)), state.selected if self._entries else None)

    @property
    def entry_height(self) -> int:
        return 2

    def content_of(self, key: int, width: int) -> Content:
        entry, cached = self._entries[key], self._drawn.get(key)
        if cached is None or cached[0] is not entry or cached[1] != width:
            rows = [content.truncate(width, ellipsis=True) for content in entry_rows(entry, width).split("\n")]
            self._drawn[key] = cached = (entry, width, Content("\n").join(rows))
        return cached[2]

    def tell(self, key: int, *, opened: bool) -> None:  # noqa: ARG002 - the details are always visible
        self.post_message(self.EntryChosen(key))


_BESIDE: Final = 110


class ModulesScreen(SpeakingScreen):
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
        self._known: tuple[ModuleListing | None, Doable] = (None, Doable())

    @property
    def state(self) -> ModulesState:
        return self.lockwarden.modules

    def compose(self) -> ComposeResult:
        yield ProseView(id="module-summary")
        yield PulseLine(self.lockwarden.module_work.moment)
        yield PlaceholderView(id="module-placeholder")
        with Horizontal(id="module-panes"):
            yield ModuleList()
            with VerticalScroll(id="module-detail"):
                yield ProseView()
        yield KeyLine()
        yield Notice()

    def on_mount(self) -> None:
        self.query_one("#module-summary", ProseView).show(lambda width: summary_line(self.state, width))
        self.watch(self.app, "modules", self._draw)

    def on_resize(self) -> None:
        """Place the detail pane beside or below the list."""
        self.set_class(self.size.width >= _BESIDE, "-beside")

    def _draw(self, before: ModulesState | None, now: ModulesState) -> None:
        self.query_one("#module-placeholder", PlaceholderView).show(now.placeholder)
        self.query_one("#module-placeholder").display = now.placeholder is not None
        self.query_one("#module-panes").display = now.placeholder is None
        if (
            before is None
            or before.found is not now.found
            or before.asking != now.asking
            or before.fetching != now.fetching
        ):
            self.query_one("#module-summary", ProseView).show(lambda width: summary_line(now, width))
        self.query_one(ModuleList).show(now)
        detail = self.query_one("#module-detail", VerticalScroll)
        detail.border_title = Content("Read error" if isinstance(now.entry, ReadingProblem) else "Call")
        self.query_one("#module-detail ProseView", ProseView).show(lambda width: _detail(now, width))
        if before is None or before.selected != now.selected:
            detail.scroll_home(animate=False)
        if self.focused is None and now.placeholder is None:
            self.query_one(ModuleList).focus()
        self.refresh_bindings()

    def why_not(self, action: str) -> str:
        state = self.state
        if state.placeholder is not None and action in {"diff", "accept", "accept_all", "pin", "pin_all"}:
            return "no module calls are listed"
        match action:
            case "ask" if state.asking is not None:
                return "sources are being queried; press ⟨modules back⟩ to cancel"
            case "diff" if state.fetching:
                return "packages are being downloaded; press ⟨modules back⟩ to cancel"
            case "diff":
                moved = state.call is not None and accepted_of(state.call) is not None
                return "" if moved else "this module's source is not known to have changed since it was accepted"
            case "accept":
                return "select a module call first" if state.call is None else why_not_accepted(state.call)
            case "accept_all":
                reason = "no modules can be accepted in bulk; accept moved or changed modules individually"
                return "" if self._doable.acceptable else reason
            case "pin":
                return "select a module call first" if state.call is None else why_not_pinned(state.call)
            case "pin_all":
                return (
                    ""
                    if self._doable.pinnable
                    else "no modules can be pinned; press ⟨ask modules⟩ to query their sources first"
                )
            case "finding(1)" | "finding(-1)":
                return "" if self._doable.objected else "no module call has findings"
        return ""

    @property
    def _doable(self) -> Doable:
        if self._known[0] is not self.state.listing:
            self._known = (self.state.listing, doable(self.state))
        return self._known[1]

    @on(ModuleList.EntryChosen)
    def _chosen(self, event: ModuleList.EntryChosen) -> None:
        self.lockwarden.modules = with_selected(self.state, event.place)

    def _catch_up(self) -> None:
        """Select the entry at the cursor, since the next key can arrive before the cursor's message."""
        index = self.query_one(ModuleList).pending_cursor
        if index is not None:
            self.lockwarden.modules = with_selected(self.state, index)

    def action_ask(self) -> None:
        """Query the module sources, or reload the calls if they could not be read."""
        if self.state.placeholder is None:
            self.lockwarden.module_work.ask()
        else:
            self.lockwarden.module_work.read_again()

    def action_diff(self) -> None:
        """Show how the selected module has changed since it was accepted."""
        self._catch_up()
        if self.state.call is not None and accepted_of(self.state.call) is not None:
            self.lockwarden.module_work.diff(self.state.call)

    def action_accept(self) -> None:
        self._catch_up()
        if self.state.call is not None and not (reason := why_not_accepted(self.state.call)):
            self.lockwarden.module_work.accept((self.state.call,))
        elif self.state.call is not None:
            self.say(reason)

    def action_accept_all(self) -> None:
        """Accept every call that neither moved nor changed since it was accepted."""
        self.lockwarden.module_work.accept(self._doable.acceptable)

    def action_pin(self) -> None:
        self._catch_up()
        if self.state.call is not None and not (reason := why_not_pinned(self.state.call)):
            self.lockwarden.module_work.pin((self.state.call,))
        elif self.state.call is not None:
            self.say(reason)

    def action_pin_all(self) -> None:
        self.lockwarden.module_work.pin(self._doable.pinnable)

    def action_finding(self, step: int) -> None:
        """Select the next or previous entry with a finding."""
        self._catch_up()
        self.lockwarden.modules = next_finding(self.state, self._doable.objected, step)

    def action_help(self) -> None:
        self.app.push_screen(HelpScreen(self))

    def action_back(self) -> None:
        """Cancel the running operation, or close the screen if idle."""
        if not self._busy:
            self.action_close()
            return
        is_querying = self.state.asking is not None

        def cancel() -> None:
            self.lockwarden.module_work.cancel()
            self.say(with_keys("cancelled; press ⟨ask modules⟩ to retry") if is_querying else "cancelled")

        self._once_confirmed("Cancel the running queries?" if is_querying else "Cancel the download?", cancel)

    @property
    def _busy(self) -> bool:
        return self.state.asking is not None or self.state.fetching

    def _once_confirmed(self, title: str, cancel: Callable[[], None]) -> None:
        started_at = self.lockwarden.module_work.begun_at

        def is_still_running() -> bool:
            return self._busy and self.lockwarden.module_work.begun_at == started_at

        once_cancelling_is_confirmed(self, title, started_at, is_still_running, cancel)

    def action_close(self) -> None:
        """Close the screen, prompting before cancelling a long-running operation."""
        if self._busy:
            self._once_confirmed("Cancel the running operation and go back?", self._close)
        else:
            self._close()

    def _close(self) -> None:
        self.lockwarden.module_work.cancel()
        self.dismiss(None)


def _detail(state: ModulesState, width: int) -> Content:
    match state.entry:
        case ListedCall() as call:
            return lines(*call_detail(call, state, width))
        case ReadingProblem() as problem:
            return lines(*problem_detail(problem, width, alone=len(state.entries) == 1))
    return Content("")
