"""The list of the branches that await a review. Each is checked in the background."""

import asyncio
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from contextvars import Context, copy_context
from functools import partial
from typing import ClassVar, Final

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import VerticalScroll
from textual.content import Content
from textual.getters import query_one
from textual.widgets import Input

from lockwarden.core.commands.branch_review.listing import BranchListing, ListedBranch
from lockwarden.core.commands.branch_review.results import BranchResult, Depth, Standing
from lockwarden.core.values import Severity
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.branches.details import build_verification_question, describe_verification, render_details
from lockwarden.tui.branches.render import RowStatus, format_age, render_totals
from lockwarden.tui.branches.review_results import ReviewResults
from lockwarden.tui.branches.rows import BranchList
from lockwarden.tui.branches.switching import SwitchTarget, explain_unsaved, offer_switch
from lockwarden.tui.render.prose import render_hint, render_message
from lockwarden.tui.render.styles import SEVERITIES, WAITING
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.screens.bindings import bind_help
from lockwarden.tui.screens.confirm import ConfirmScreen, build_error_dialog
from lockwarden.tui.screens.workers import run_in_worker
from lockwarden.tui.state.branch_queue import BranchQueue, Destination
from lockwarden.tui.widgets.filter_line import FilterLine
from lockwarden.tui.widgets.footer import KeyFooter
from lockwarden.tui.widgets.notice import Notice
from lockwarden.tui.widgets.prose_view import ProseView

_POLL_SECONDS: Final = 1.0
_TITLE_MARGIN: Final = 10
_MIN_PANE_HEIGHT: Final = 8
_LIST_FRAME_HEIGHT: Final = 3
"""The borders and the header."""
_NEEDS_ROW: Final = frozenset({"open", "verify", "switch", "copy"})


def _bind(key: str, action: str, label: str, tooltip: str, *, show: bool = True) -> Binding:
    return Binding(key, action, label, show=show, id=f"branches.{action}", tooltip=tooltip)


class BranchesScreen(BaseScreen):
    """Opening a branch quits this app, and the session starts another one for the branch."""

    CSS_PATH = "screen.tcss"
    AUTO_FOCUS = "#branches"
    BINDINGS: ClassVar[list[BindingType]] = [
        _bind("enter", "open", "Open", "Review this branch without checking it out"),
        _bind("v", "verify", "Verify", "Verify this branch fully, which downloads its packages"),
        _bind("V", "verify_all", "All", "Verify every branch that has not failed, after a question"),
        _bind("f", "fetch", "Fetch", "Run `git fetch`, and update the list"),
        _bind("s", "switch", "Switch", "Check this branch out, to edit it"),
        _bind("y", "copy", "Copy", "Copy this branch's report as Markdown, for a comment"),
        _bind("escape,P", "close", "Back", "Stop a verification, clear the filter, or go back to the first review"),
        _bind("n", "next", "Next finding", "Go to the next branch with a finding, the failed ones first"),
        _bind("slash", "filter", "Filter", "Filter by name, provider, author or result"),
        _bind("r", "retry", "Retry", "Check this branch again, and each one that had a failed request"),
        bind_help("branches"),
        Binding("q", "app.quit", "Quit", id="branches.leave", tooltip="Quit the review"),
    ]

    _list = query_one(BranchList)
    _pane = query_one("#branch-details", VerticalScroll)
    _filter_line = query_one(FilterLine)

    def __init__(self, queue: BranchQueue) -> None:
        super().__init__()
        self._queue, self._board = queue, queue.board
        self._review_results = ReviewResults(self, queue, self._draw)
        self._error: LockwardenError | None = None
        self._waker: Callable[[], None] | None = None
        self._is_loading = False
        self._is_current = False
        """Whether the refs have been compared with the list since this screen has opened."""

    def compose(self) -> ComposeResult:
        yield FilterLine("renovate aws, major, failed")
        yield BranchList()
        with VerticalScroll(id="branch-details"):
            yield ProseView()
        yield KeyFooter()
        yield Notice()

    def on_mount(self) -> None:
        self._filter_line.show(self._board.filter, Content(""))
        self._draw()
        self.follow("files", self._review_results.note)
        run_in_worker(self.app, self._poll, group="first look at the branches")
        self.set_interval(_POLL_SECONDS, self._poll)
        self._queue.on_message = self._waker = partial(self._wake, asyncio.get_running_loop(), copy_context())
        error, self._queue.opening_error = self._queue.opening_error, None
        if error is not None:
            self.app.push_screen(build_error_dialog("Cannot open the branch", error))

    def on_unmount(self) -> None:
        # The queue must not keep this app in memory. The next list may have opened already.
        if self._queue.on_message is self._waker:
            self._queue.on_message = lambda: None

    def on_resize(self) -> None:
        self._draw()

    # Reading and checking the branches

    async def _poll(self) -> None:
        if self._is_loading:
            return
        if self._board.is_outdated or await asyncio.to_thread(self._queue.has_changed):
            self._load()
        else:
            self._is_current = True
            self._advance()
            self._draw()  # The results get older.

    def _load(self, *, retries: bool = False) -> None:
        self._is_loading = True
        run_in_worker(self.app, partial(self._read_branches, retries=retries), group="branches")

    async def _read_branches(self, *, retries: bool) -> None:
        is_first = not self._is_current
        try:
            loaded = await asyncio.to_thread(self._queue.access.load, retries=retries)
        except LockwardenError as error:
            self._error = error
            self._board.set_listing(BranchListing(), None)
        else:
            self._error, self._queue.has_changed = None, loaded.has_changed
            self._board.set_listing(loaded.listing, loaded.configuration)
            self._is_loading = False
            if is_first and self.is_on_stack:
                self._review_results.note(None, self.lockwarden.files)
        self._is_current = True
        self._draw()
        self._advance()

    def _wake(self, loop: asyncio.AbstractEventLoop, context: Context) -> None:
        with suppress(RuntimeError):  # The app has quit. The next list takes the messages.
            loop.call_soon_threadsafe(self.call_later, self._advance, context=context)

    def _advance(self) -> None:
        is_waiting = self.is_on_stack and self._is_current and self._queue.request is None
        if is_waiting and self._queue.advance(self.lockwarden.setup.now()):
            self._draw()

    # Drawing

    def _find_status(self, branch: ListedBranch) -> RowStatus:
        board = self._board
        # Until the refs have been compared, a result may be that of an earlier commit.
        result = board.find_result(branch) if self._is_current else None
        job = None if board.running is None else board.running.job
        if job is not None and (job.ref, job.commit) == (branch.ref, branch.commit):
            return RowStatus(result, describe_verification(board.progress) if job.is_full else "checking")
        return RowStatus(result, "waiting to be verified" if board.awaits_verification(branch) else "")

    def _draw(self) -> None:
        if not self.is_on_stack:
            return
        board, listing = self._board, self._board.listing or BranchListing()
        branches, shown = board.branches, board.shown
        statuses = {branch.ref: self._find_status(branch) for branch in branches}
        self._list.show(listing.branches, shown, statuses, self._list.cursor or self._queue.selected)
        self._queue.selected = self._list.cursor or self._queue.selected

        title = Content(format_count(len(branches), "branch", "branches") if branches else "Branches")
        if branches:
            room = self.size.width - title.cell_length - _TITLE_MARGIN
            title += Content(" ── ") + render_totals((status.result for status in statuses.values()), room)
        if self._list.border_title != title.markup:
            self._list.border_title = title
        self._filter_line.show(board.filter, Content(f"{len(shown):,} of {len(branches):,}"))

        # A short list leaves its room to the pane.
        most = max(self.size.height * 2 // 3, _MIN_PANE_HEIGHT) - 1
        self._list.styles.height = min(max(len(branches), 1) + _LIST_FRAME_HEIGHT, most)
        results = (statuses[branch.ref].result for branch in shown)
        has_failure = any(result is not None and result.standing is Standing.FAILED for result in results)
        may_hide_failure = has_failure and len(shown) + _LIST_FRAME_HEIGHT > most
        self._list.border_subtitle = Content(self._describe_state(listing, may_hide_failure=may_hide_failure))
        self._draw_details()

    def _describe_state(self, listing: BranchListing, *, may_hide_failure: bool) -> str:
        if left := self._board.verifications_left:
            return f"verifying {format_count(left, 'branch', 'branches')}, esc stops"
        if listing.cut_off:
            return f"{format_count(listing.cut_off, 'branch', 'branches')} not listed. Run `git fetch --unshallow`"
        return "n goes to the failed branches" if may_hide_failure else ""

    def _draw_details(self) -> None:
        selected, now = self._list.selected, self.lockwarden.setup.now()
        judged = None if selected is None else self._board.find_judged(selected)
        self._pane.border_title = render_plain("" if selected is None else selected.name)
        self._pane.border_subtitle = "" if judged is None else f"checked {format_age(judged.checked_at, now)}"
        self.query_one(ProseView).show(lambda width: tuple(self._render_details(selected, width)))
        self.refresh_bindings()

    def _render_details(self, selected: ListedBranch | None, width: int) -> Iterator[Content]:
        if self._error is not None:
            yield from render_message(SEVERITIES[Severity.ERROR], self._error.message, width)
            yield from render_hint(self._error.hint, width)
        elif self._board.listing is None:
            yield from render_message(WAITING, "reading the branches", width)
        elif selected is not None:
            yield from render_details(selected, self._find_status(selected), self.lockwarden.setup.now(), width)
        elif self._board.branches:
            yield Content("No branch matches the filter.")
        else:
            yield from render_message(WAITING, "no unmerged branch changes a lock file, a requirement or a rule", width)
            can_fetch = self.lockwarden.setup.programs is not None
            yield from render_hint("press f to fetch" if can_fetch else "run `git fetch` to update this list", width)

    @on(BranchList.Chosen)
    async def _handle_choice(self, event: BranchList.Chosen) -> None:
        self._queue.selected = self._list.cursor or ""
        self._pane.scroll_home(animate=False)
        self._draw_details()
        if event.opened:
            await self.perform("open")

    # Which keys work

    @property
    def _selected_result(self) -> BranchResult | None:
        selected = self._list.selected
        return None if selected is None else self._find_status(selected).result

    def order_footer(self, shown: Sequence[str]) -> list[str]:
        if isinstance(self.focused, Input):
            return ["submit", "close", "app.help"]
        hidden = {"fetch", "switch"} if self.lockwarden.setup.programs is None else set()
        return [action for action in shown if action not in hidden]

    def explain_disabled(self, action: str) -> str:
        result = self._selected_result
        if action in {"fetch", "switch"} and self.lockwarden.setup.programs is None:
            return "a read-only session neither fetches nor switches"
        if action in _NEEDS_ROW and self._list.selected is None:
            return "no branch is selected"
        if action in {"switch", "copy"} and (result is None or result.base is None):
            return "this branch has not been checked"
        if action == "copy" and result is not None and not result.markdown:
            if result.left_out.has_modules:
                return "press v first, because this branch's modules have not been checked"
            return "this branch has no report, because it could not be checked"
        if action == "verify" and result is not None and result.depth is Depth.WHOLE:
            return "the whole check has already run on this branch"
        if action == "verify_all" and not self._board.list_unverified():
            return "no checked branch is left to verify"
        return explain_unsaved(self.lockwarden) if action in {"open", "switch"} else ""

    # The actions

    async def action_open(self) -> None:
        selected, opened = self._list.selected, self.lockwarden.setup.branch
        if selected is None or self._board.listing is None:
            return
        self._queue.selected = selected.ref
        is_open = opened is not None and opened.is_from_list and opened.branch.commit == selected.commit
        if is_open and opened is not None and self._board.listing.tips.get(opened.base.ref) == opened.base.id:
            self.dismiss(None)
        else:
            await self._leave_for(selected)

    async def action_close(self) -> None:
        opened = self.lockwarden.setup.branch
        if isinstance(self.focused, Input) or (self._board.filter and not self._board.verifications_left):
            self.set_focus(self._list)
            self._filter_line.clear()
            self._board.filter = ""
            self._draw()
        elif self._board.verifications_left:
            if self._board.stop_verification():
                self._queue.stop_jobs()
            self._draw()
        elif opened is not None and opened.is_from_list:
            await self._leave_for(Destination.FIRST_REVIEW)
        else:
            self.dismiss(None)

    async def _leave_for(self, request: ListedBranch | Destination) -> None:
        if self._queue.request is None:  # A repeated key must not become a second, immediate quit.
            self._queue.request = request
            await self.app.run_action("app.quit")

    def action_verify(self) -> None:
        if (selected := self._list.selected) is not None:
            self._board.request_verification([selected])
            self._advance()
            self._draw()

    def action_verify_all(self) -> None:
        branches = self._board.list_unverified()
        results = list(filter(None, map(self._board.find_result, branches)))
        unchecked = sum(self._board.find_result(branch) is None for branch in self._board.shown)

        def on_answer(is_confirmed: bool | None) -> None:
            if is_confirmed:
                self._board.request_verification(branches)
                self._advance()
                self._draw()

        self.app.push_screen(ConfirmScreen(build_verification_question(results, unchecked)), on_answer)

    def action_retry(self) -> None:
        self._queue.stop_jobs()
        self._board.retry(self._list.selected)
        self._load(retries=True)

    def action_next(self) -> None:
        if (ref := self._board.visit_next_finding(self._list.cursor or "")) is None:
            self.show_message("no branch has a finding so far")
        else:
            self._list.post_selection(ref, opened=False)

    def action_filter(self) -> None:
        self._filter_line.open()

    @on(Input.Changed, "#filter")
    def _handle_filter_input(self, event: Input.Changed) -> None:
        self._board.filter = event.value.strip()
        self._draw()

    @on(Input.Submitted, "#filter")
    def _submit_filter(self) -> None:
        self.set_focus(self._list)
        self._filter_line.set_shown(shown=bool(self._board.filter))

    def action_copy(self) -> None:
        selected, result = self._list.selected, self._selected_result
        if selected is not None and result is not None:
            self.lockwarden.launcher.copy(result.markdown, name=f"the report of {selected.name}")

    def action_switch(self) -> None:
        selected, result = self._list.selected, self._selected_result
        if selected is not None and result is not None and result.base is not None:
            target = SwitchTarget(selected.ref, selected.name, selected.commit, result.base.name, result.is_behind)
            offer_switch(self, self._queue, target)

    def action_fetch(self) -> None:
        run_in_worker(self.app, self._fetch, group="fetch")

    async def _fetch(self) -> None:
        host, launcher = self.app, self.lockwarden.launcher
        try:
            top = await asyncio.to_thread(self._queue.access.find_top)
            await launcher.run_git(top, lambda git: git.run("fetch"))
        except LockwardenError as error:
            host.push_screen(build_error_dialog("Cannot fetch", error))
            return
        if self.is_on_stack:
            self.show_message("fetched")
            self._load()
