"""The screen that lists all lock files with their status and drift."""

from pathlib import Path
from typing import ClassVar

from msgspec.structs import replace
from textual import events, on
from textual.app import ComposeResult
from textual.binding import BindingType
from textual.containers import VerticalScroll
from textual.content import Content
from textual.widgets import Input

from lockwarden.tui.files import actions
from lockwarden.tui.files.file_lines import FileLineCache
from lockwarden.tui.files.file_list import FileList
from lockwarden.tui.render.file_status import find_next_file_to_review
from lockwarden.tui.render.files import META_ACTION, META_FILTER, META_STATUS, render_file, render_summary
from lockwarden.tui.review.fixing import explain_fix_disabled, open_fix
from lockwarden.tui.review.navigation import (
    audit_with_origin,
    explain_fetch_disabled,
    explain_modules_disabled,
    open_export,
    open_modules,
    open_sources,
)
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.screens.bindings import FILES_BINDINGS
from lockwarden.tui.screens.cancelling import cancel_audit
from lockwarden.tui.screens.help import HelpScreen
from lockwarden.tui.screens.palette import Destinations
from lockwarden.tui.state.files import (
    Files,
    filter_by_path,
    select_file,
    toggle_changes_only,
    toggle_status_filter,
)
from lockwarden.tui.state.filters import NO_FILTER, Filter, parse_filter
from lockwarden.tui.state.review_state import ReviewState
from lockwarden.tui.widgets.activity_line import ActivityLine
from lockwarden.tui.widgets.audit_progress import AuditProgress
from lockwarden.tui.widgets.filter_line import FilterLine
from lockwarden.tui.widgets.footer import KeyFooter
from lockwarden.tui.widgets.notice import Notice
from lockwarden.tui.widgets.prose_view import ProseView


class FilesScreen(BaseScreen):
    """Opened from the release list."""

    CSS_PATH = "screen.tcss"
    AUTO_FOCUS = "#files"
    BINDINGS: ClassVar[list[BindingType]] = list(FILES_BINDINGS)
    COMMANDS = {Destinations}  # noqa: RUF012

    def __init__(self, lines: FileLineCache, *, focus_drift: bool = False) -> None:
        super().__init__()
        self._lines = lines
        self._focus_drift = focus_drift
        self._summary_key: tuple[object, ...] | None = None
        """The inputs of the last rendered summary."""
        self._saved_states: dict[Path, ReviewState] = {}
        """The state of previously opened reviews."""

    @property
    def files(self) -> Files:
        return self.lockwarden.files

    def compose(self) -> ComposeResult:
        yield AuditProgress(id="title")
        yield ActivityLine(self.lockwarden.audits.get_progress)
        yield ProseView(id="summary")
        yield FilterLine("filter by path")
        yield FileList(self._lines)
        with VerticalScroll(id="file-detail"):
            yield ProseView()
        yield KeyFooter()
        yield Notice()

    def on_mount(self) -> None:
        self.query_one("#file-detail").border_title = Content("This file")
        self.query_one("#summary", ProseView).show(self._render_summary)
        self.query_one("#file-detail ProseView", ProseView).show(lambda width: render_file(self.files, width))
        self.follow("files", self._draw)
        if self._focus_drift:
            self.call_after_refresh(self.action_drift)

    def _draw(self, previous: Files | None, files: Files) -> None:
        self.query_one("#title", AuditProgress).show_run(files)
        self.query_one(FileList).show(files)
        summary_key = (files.sessions, files.progress.phase, files.status_filter, files.changes_only)
        if self._summary_key is None or any(
            new is not old for new, old in zip(summary_key, self._summary_key, strict=True)
        ):
            self._summary_key = summary_key
            self.query_one("#summary", ProseView).show(self._render_summary)
        self.query_one("#file-detail ProseView", ProseView).show(lambda width: render_file(self.files, width))
        if previous is not None and previous.current != files.current:
            self.query_one("#file-detail", VerticalScroll).scroll_home(animate=False)
        self.refresh_bindings()

    def _render_summary(self, width: int) -> Content:
        files = self.files
        summary = self._lines.get_summary(files)
        return render_summary(summary, width, status_filter=files.status_filter, changes_only=files.changes_only)

    async def on_click(self, event: events.Click) -> None:
        """Apply the filter or run the action of the clicked count."""
        if status := event.style.meta.get(META_STATUS):
            self.lockwarden.show(toggle_status_filter(self.files, status))
        elif action := event.style.meta.get(META_ACTION):
            await self.perform(action)
        elif query := event.style.meta.get(META_FILTER):
            self._open(parse_filter(query))

    def explain_disabled(self, action: str) -> str:
        match action.partition("(")[0]:
            case "write" | "diff" | "ask_again":
                return actions.explain_disabled(action, self.files, self._lines.get_summary(self.files))
            case "objection":
                summary = self._lines.get_summary(self.files)
                return "" if summary.worst.is_blocking or summary.changed else "no lock file has findings"
            case "changes_only":
                if self.files.has_changes or self.files.changes_only:
                    return ""
                has_base = any(session.base for session in self.files.sessions.values())
                return "no lock file differs from the base revision" if has_base else "no base revision is selected"
            case "modules":
                return explain_modules_disabled(self)
            case "fetch_modules":
                return explain_fetch_disabled(self)
            case "fix":
                return explain_fix_disabled(self)
            case "resolve":
                placeholder = self.files.session.placeholder
                resolvable = placeholder is not None and placeholder.in_conflict and self.lockwarden.setup.conflicts
                return "" if resolvable else "this lock file has no merge conflict"
            case "drift":
                session = self.files.session
                drift = self.files.get_drifts(session) or self.files.get_registry_duplicates(session)
                return (
                    "" if drift else "no drift: no other lock file has different versions or hashes for these providers"
                )
            case _:
                return ""

    @on(FileList.FileChosen)
    def _handle_selection(self, event: FileList.FileChosen) -> None:
        self.lockwarden.show(select_file(self.files, event.path))
        if event.opened:
            self.action_open()

    def go_to_file(self, path: Path) -> None:
        """Open the review of a file, from the list or from another review."""
        active_screen = self.app.screen
        if isinstance(active_screen, ReviewScreen):
            active_screen.dismiss(None)
        files = (
            self.files
            if path in self.files.listed
            else replace(self.files, path_terms=(), status_filter="", changes_only=False, only=None)
        )
        self.query_one(FilterLine).clear()
        self.query_one(FilterLine).set_shown(shown=bool(files.path_terms))
        self.lockwarden.show(select_file(files, path))
        self.call_later(self.action_open)

    def action_open(self) -> None:
        """Open the selected file's review at its previous position, without re-running the audit."""
        self._open()

    def action_resolve(self) -> None:
        """Open the selected file's review, which opens the conflict screen."""
        self._open()

    def _open(self, row_filter: Filter = NO_FILTER) -> None:
        if not self.is_on_top:
            return
        path, review = self.files.current, ReviewScreen()
        saved_state = self._saved_states.get(path, ReviewState())
        review.set_reactive(
            ReviewScreen.state, replace(saved_state, filter=row_filter) if row_filter.active else saved_state
        )

        def save_state(_: None) -> None:
            self._saved_states[path] = review.state

        self.app.push_screen(review, save_state)

    def action_edit(self) -> None:
        self.lockwarden.launcher.edit(self.files.current, 1)

    def action_fix(self) -> None:
        open_fix(self, tuple(self.files.sessions))

    def action_export(self) -> None:
        open_export(self, f"the reviews of {len(self.files.sessions)} lock files", lambda: self.files.sessions)

    def action_modules(self) -> None:
        open_modules(self)

    def action_objection(self, step: int) -> None:
        """Select the next or previous file that changed or has findings."""
        if (path := find_next_file_to_review(self.files, step)) is not None:
            self.lockwarden.show(select_file(self.files, path))

    def action_changes_only(self) -> None:
        self.lockwarden.show(toggle_changes_only(self.files))

    def action_filter(self) -> None:
        self.query_one(FilterLine).open()

    @on(Input.Changed, "#filter")
    def _apply_filter(self, event: Input.Changed) -> None:
        self.lockwarden.show(filter_by_path(self.files, event.value))

    @on(Input.Submitted, "#filter")
    def _submit_filter(self) -> None:
        self._close_filter(keep=True)

    def _close_filter(self, *, keep: bool) -> None:
        """Close the filter input, keeping or clearing the filter."""
        if not keep:
            self.query_one(FilterLine).clear()
            self.lockwarden.show(toggle_status_filter(filter_by_path(self.files, ""), self.files.status_filter))
        self.query_one(FileList).focus()
        self.query_one(FilterLine).set_shown(shown=bool(self.files.path_terms))

    def action_drift(self) -> None:
        """Focus the pane that shows the selected file's drift."""
        self.query_one("#file-detail").focus()

    def action_fetch_modules(self) -> None:
        self.lockwarden.audits.fetch_modules()

    def action_with_origin(self) -> None:
        audit_with_origin(self)

    def action_sources(self) -> None:
        open_sources(self)

    def action_ask_again(self) -> None:
        actions.run_again(self)

    @property
    def _is_list_focused(self) -> bool:
        return not self.is_mounted or self.query_one(FileList).has_focus

    def action_back(self) -> None:
        """Clear the filter, return to the list, cancel the audit or go back, whichever applies first."""
        if isinstance(self.focused, Input) or (
            (self.files.path_terms or self.files.status_filter) and self._is_list_focused
        ):
            self._close_filter(keep=False)
        elif not self._is_list_focused:
            self.query_one(FileList).focus()
        elif self.files.progress.running:
            cancel_audit(self)
        else:
            self.action_releases()

    def action_releases(self) -> None:
        self.dismiss(None)

    def action_diff(self) -> None:
        actions.open_diff(self, writing=False)

    def action_write(self) -> None:
        actions.open_diff(self, writing=True)

    def action_help(self) -> None:
        self.app.push_screen(HelpScreen(self))

    async def action_leave(self) -> None:
        """Quit, prompting first if any file has unsaved decisions."""
        await self.app.run_action("app.quit")
