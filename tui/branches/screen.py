"""The list of the local and remote branches that change a lock file."""

import asyncio
from collections.abc import Callable, Iterator
from typing import ClassVar, Final

from textual import on, work
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical
from textual.content import Content
from textual.message import Message

from lockwarden.core.commands.branch_review.listing import BranchListing, ListedBranch
from lockwarden.core.values import Severity
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.branches.render import ONE_LINE_WIDTH, measure_columns, render_details, render_header, render_row
from lockwarden.tui.branches.verdicts import judge_branch
from lockwarden.tui.render.prose import render_hint, render_message
from lockwarden.tui.render.styles import SEVERITIES, WAITING
from lockwarden.tui.render.text import render_plain
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.screens.bindings import bind_help
from lockwarden.tui.screens.review_app import get_review_app
from lockwarden.tui.state.branch_queue import BranchQueue, Destination
from lockwarden.tui.state.files import Files
from lockwarden.tui.state.write_status import BEING_WRITTEN
from lockwarden.tui.widgets.footer import KeyFooter
from lockwarden.tui.widgets.line_list import LineList
from lockwarden.tui.widgets.notice import Notice
from lockwarden.tui.widgets.prose_view import ProseView

_POLL_SECONDS: Final = 1.0
_FETCH_HINT: Final = "Lockwarden fetches nothing. Run `git fetch` in another terminal to update this list"


class BranchList(LineList[str]):
    """Its keys are the branches' full names."""

    header_height = 1

    class Chosen(Message):
        def __init__(self, *, opened: bool) -> None:
            super().__init__()
            self.opened = opened

    def __init__(self, queue: BranchQueue) -> None:
        super().__init__(id="branches")
        self._queue = queue
        self._listing = BranchListing()
        self._by_ref: dict[str, ListedBranch] = {}
        self._width = 0
        self._columns = measure_columns((), 0)
        self._rows: dict[str, Content] = {}

    @property
    def entry_height(self) -> int:
        return 1 if self.line_width >= ONE_LINE_WIDTH else 2

    @property
    def selected(self) -> ListedBranch | None:
        return self._by_ref.get(self.cursor or "")

    def show(self, listing: BranchListing) -> None:
        self._listing, self._by_ref = listing, {branch.ref: branch for branch in listing.branches}
        self._width = 0  # The rows are rendered again.
        candidates = (self.cursor, self._queue.selected, *self._by_ref)
        self.show_entries(tuple(self._by_ref), next(filter(self._by_ref.__contains__, candidates), None))
        self.refresh()

    def _fit_to(self, width: int) -> None:
        if width != self._width:
            self._width, self._columns, self._rows = width, measure_columns(self._listing.branches, width), {}

    def render_header(self, width: int) -> Content:
        self._fit_to(width)
        return render_header(self._columns)

    def render_entry(self, key: str, width: int) -> Content:
        self._fit_to(width)
        if key not in self._rows:
            branch, now = self._by_ref[key], get_review_app(self.screen).setup.now()
            self._rows[key] = render_row(branch, self._queue.find_verdict(branch, self._listing), self._columns, now)
        return self._rows[key]

    def post_selection(self, key: str, *, opened: bool) -> None:
        self.show_entries(tuple(self._by_ref), key)
        self.post_message(self.Chosen(opened=opened))


class BranchesScreen(BaseScreen):
    """Opening a branch quits this app, and the session starts another one for the branch."""

    CSS_PATH = "screen.tcss"
    AUTO_FOCUS = "#branches"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("enter", "open", "Review", id="branches.open", tooltip="Review this branch without checking it out"),
        Binding("escape,P", "close", "Back", id="branches.close", tooltip="Go back to the first review"),
        bind_help("branches"),
        Binding("q", "app.quit", "Quit", id="branches.leave", tooltip="Quit the review"),
    ]

    def __init__(self, queue: BranchQueue) -> None:
        super().__init__()
        self._queue = queue
        self._listing: BranchListing | None = None
        self._error: LockwardenError | None = None
        self._has_changed: Callable[[], bool] | None = None
        """None during a load."""

    def compose(self) -> ComposeResult:
        yield BranchList(self._queue)
        with Vertical(id="branch-details"):
            yield ProseView()
        yield KeyFooter()
        yield Notice()

    def on_mount(self) -> None:
        self._draw()
        self.follow("files", self._note_verdict)
        self._load()
        self.set_interval(_POLL_SECONDS, self._poll)

    def _note_verdict(self, _: Files | None, files: Files) -> None:
        """The audit of the open branch goes on behind the list."""
        opened = self.lockwarden.setup.branch
        # Quitting cancels the audit, which says nothing new about the branch.
        if opened is None or not opened.stands_for_branch or self._queue.request is not None:
            return
        verdict = judge_branch(opened, files, self.lockwarden.overviews.build(files))
        if self._queue.verdicts.get(verdict.commit) != verdict:
            self._queue.verdicts[verdict.commit] = verdict
            self._draw()

    @work(group="branches", exclusive=True, exit_on_error=False)
    async def _load(self) -> None:
        self._has_changed = None
        try:
            self._listing, self._has_changed = await asyncio.to_thread(self._queue.load)
        except LockwardenError as error:
            self._listing, self._error = BranchListing(), error
        self._draw()

    async def _poll(self) -> None:
        if self._has_changed is not None and await asyncio.to_thread(self._has_changed):
            self._load()

    def _draw(self) -> None:
        if not self.is_on_stack:
            return
        branches, listing = self.query_one(BranchList), self._listing or BranchListing()
        branches.show(listing)
        title = "Branches that change a lock file"
        if listing.branches:
            opened = sum(self._queue.find_verdict(branch, listing) is not None for branch in listing.branches)
            title += f" ── {opened:,} of {len(listing.branches):,} opened"
        branches.border_title = Content(title)
        if listing.cut_off:
            count = format_count(listing.cut_off, "branch", "branches")
            branches.border_subtitle = Content(f"{count} not listed. Run `git fetch --unshallow`")
        self._draw_details()

    def _draw_details(self) -> None:
        selected = self.query_one(BranchList).selected
        self.query_one("#branch-details").border_title = render_plain("" if selected is None else selected.name)
        self.query_one(ProseView).show(lambda width: tuple(self._render_details(selected, width)))
        self.refresh_bindings()

    def _render_details(self, selected: ListedBranch | None, width: int) -> Iterator[Content]:
        if self._error is not None:
            yield from render_message(SEVERITIES[Severity.ERROR], self._error.message, width)
            yield from render_hint(self._error.hint, width)
        elif self._listing is None:
            yield from render_message(WAITING, "reading the branches", width)
        elif selected is None:
            yield Content("No unmerged branch changes a lock file.")
            yield from render_hint(_FETCH_HINT, width)
        else:
            yield from render_details(selected, self._queue.find_verdict(selected, self._listing), width)

    @on(BranchList.Chosen)
    async def _handle_choice(self, event: BranchList.Chosen) -> None:
        self._draw_details()
        if event.opened:
            await self.perform("open")

    def explain_disabled(self, action: str) -> str:
        if action != "open":
            return ""
        if self.query_one(BranchList).selected is None:
            return "there is no branch to review"
        if self.lockwarden.write_status is not None:
            return BEING_WRITTEN
        if self.lockwarden.files.unwritten:
            return "write or undo your unsaved changes before opening a branch"
        return ""

    async def action_open(self) -> None:
        selected, opened = self.query_one(BranchList).selected, self.lockwarden.setup.branch
        if selected is None or self._listing is None:
            return
        self._queue.selected = selected.ref
        is_open = opened is not None and opened.is_from_list and opened.branch.commit == selected.commit
        if is_open and self._queue.find_verdict(selected, self._listing) is not None:
            self.dismiss(None)
        else:
            await self._leave_for(selected)

    async def action_close(self) -> None:
        opened = self.lockwarden.setup.branch
        self._queue.selected = self.query_one(BranchList).cursor or ""
        if opened is not None and opened.is_from_list:
            await self._leave_for(Destination.FIRST_REVIEW)
        else:
            self.dismiss(None)

    async def _leave_for(self, request: ListedBranch | Destination) -> None:
        if self._queue.request is None:  # A repeated key must not become a second, immediate quit.
            self._queue.request = request
            await self.app.run_action("app.quit")
