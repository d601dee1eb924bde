"""The first screen for several lock files: one row per change or release."""

from collections.abc import Hashable, Sequence
from pathlib import Path

from msgspec.structs import replace
from textual import events, on
from textual.app import ComposeResult
from textual.widgets import Static

from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.amounts import format_count
from lockwarden.tui.files import actions as file_actions
from lockwarden.tui.files.screen import FilesScreen
from lockwarden.tui.keys.screen import SigningKeysScreen
from lockwarden.tui.releases.decisions import RowDecisions, has_new_hashes
from lockwarden.tui.releases.drawing import Listing, ReleasesRenderer
from lockwarden.tui.releases.panes import ReleaseList, ReleasePanes, RootList
from lockwarden.tui.render.files import META_ACTION, META_STATUS
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.review.fixing import open_fix
from lockwarden.tui.review.navigation import open_bases, open_coverage, open_export
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.cancelling import cancel_audit
from lockwarden.tui.state import review_state as transitions
from lockwarden.tui.state.files import Files, select_file, set_decisions, show_only, toggle_status_filter
from lockwarden.tui.state.filters import EXAMPLES, NO_FILTER, Filter
from lockwarden.tui.state.releases import Position, Row, RowBuilder, choose_variant, find_next_finding, select_visible
from lockwarden.tui.state.review_state import Pane, ReviewState
from lockwarden.tui.state.session import Session
from lockwarden.tui.widgets.activity_line import ActivityLine
from lockwarden.tui.widgets.audit_progress import AuditProgress
from lockwarden.tui.widgets.filter_line import FilterLine
from lockwarden.tui.widgets.footer import KeyFooter
from lockwarden.tui.widgets.notice import Notice
from lockwarden.tui.widgets.prose_view import ProseView

_FOOTER = ("files", "keys", "sources", "diff", "coverage", "finding(1)", "changes_only", "filter", "base", "ask_again")


class ReleasesScreen(ReviewScreen):
    """A review whose list covers all lock files.

    The selected row makes one of its roots the app's current file. Everything that the review of one file does with a
    hash therefore works here too, and the app applies a decision to every root with the same entry.
    """

    AUTO_FOCUS = "#providers"

    def __init__(self) -> None:
        super().__init__()
        self.set_reactive(ReviewScreen.state, ReviewState(pane=Pane.PROVIDERS, subject=Pane.PROVIDERS))
        self._renderer: ReleasesRenderer = ReleasesRenderer(self)
        self._builder = RowBuilder()
        self._row_decisions = RowDecisions()
        self._listing = Listing()
        self._selected: tuple[Hashable, Path] | None = None
        """The row and root that the user chose. Until then, the selection stays on the first row."""
        self._shows_unchanged = False
        self._session_cache: tuple[Files, Session] | None = None

    @property
    def files(self) -> Files:
        return self.lockwarden.files

    @property
    def session(self) -> Session:
        """The selected root's session. The app's own copy is updated only after this screen has been drawn."""
        if self._session_cache is None or self._session_cache[0] is not self.files:
            self._session_cache = (self.files, self.files.session)
        return self._session_cache[1]

    def compose(self) -> ComposeResult:
        yield AuditProgress(id="title")
        yield ProseView(id="answer")
        yield ActivityLine(self.lockwarden.audits.get_progress)
        yield Static(id="banner", markup=False)
        yield FilterLine(EXAMPLES)
        yield ReleasePanes(self.lockwarden.setup.appearance.columns)
        yield KeyFooter()
        yield Notice()

    def start_drawing(self) -> None:
        self.follow("files", self._handle_files_change)

    def _handle_files_change(self, previous: Files | None, files: Files) -> None:
        self.redraw()
        if previous is None or previous.sessions is not files.sessions or previous.current != files.current:
            self.note_new_results()

    def on_screen_resume(self) -> None:
        self.redraw()

    def watch_state(self, previous: ReviewState, current: ReviewState) -> None:  # noqa: ARG002
        self.input_guard.note_selection(current.hash)
        if self.is_mounted:
            self.redraw()

    def redraw(self) -> None:
        """Select a row and one of its roots, and draw them. Under another screen, the current file is left alone."""
        if not self.is_on_top:
            return
        rows = self._builder.build(self.files.sessions)
        visible = select_visible(rows, self.state.filter, show_unchanged=self._shows_unchanged)
        key, path = self._selected or (None, None)
        row = next((row for row in visible if row.key == key), visible[0] if visible else None)
        variant = None
        if row is not None:
            chosen = row.find_variant(path) if row.key == key else None
            variant = chosen or choose_variant(row, self.state.filter)
        self._listing = Listing(rows=visible, hidden=len(rows) - len(visible), row=row, variant=variant)
        if variant is not None and self.files.current != variant.paths[0]:
            self.lockwarden.show(select_file(self.files, variant.paths[0]))  # Calls this method again.
            return
        addresses = (variant.provider.address,) if variant and variant.provider else ()
        state = replace(self.state, order=addresses, show_unchanged=True)
        if self.session.review is None:
            state = replace(state, provider=None, hash=None)
        else:
            state = transitions.ensure_selection(state, self.session.review)
        self.set_reactive(ReviewScreen.state, state)
        self._renderer.draw(self.files, self.session, state, self._listing)
        self.refresh_bindings()

    def note_user_input(self) -> None:
        """Stay on the row that the user is looking at, even if a later result moves another row to the top."""
        row, variant = self._listing.row, self._listing.variant
        if row is not None and variant is not None:
            self._selected = (row.key, variant.paths[0])
        super().note_user_input()

    def _select(self, key: Hashable, path: Path | None = None) -> None:
        row = next((row for row in self._builder.build(self.files.sessions) if row.key == key), None)
        if row is None:
            return
        if path is None and row is self._listing.row and self._listing.variant is not None:
            path = self._listing.variant.paths[0]
        selected = (key, path or choose_variant(row, self.state.filter).paths[0])
        if selected != self._selected:
            self._selected = selected
            self.set_reactive(ReviewScreen.state, replace(transitions.without_marks(self.state), hash=None))
        self.redraw()
        self.input_guard.note_selection(self.state.hash)

    def sync_lists(self) -> None:
        if (key := self.query_one(ReleaseList).pending_cursor) is not None:
            self._select(key)
        elif (path := self.query_one(RootList).pending_cursor) is not None and self._listing.row is not None:
            self._select(self._listing.row.key, path)

    @on(ReleaseList.RowChosen)
    def _handle_row(self, event: ReleaseList.RowChosen) -> None:
        self._select(event.key)
        if event.opened and self.state.provider is not None:
            self.switch_pane(Pane.HASHES)
        elif event.opened:
            self._open_roots()

    @on(RootList.RootsChosen)
    def _handle_roots(self, event: RootList.RootsChosen) -> None:
        if self._listing.row is not None:
            self._select(self._listing.row.key, event.path)
        if event.opened:
            self._open_roots()

    def _open_roots(self) -> None:
        """Open the review of the selected root, or list the roots if there are several."""
        variant = self._listing.variant
        if variant is None or not self.is_on_top:
            return
        if len(variant.paths) > 1:
            self._open_files(show_only(self.files, variant.paths))
            return
        review = ReviewScreen()
        review.set_reactive(ReviewScreen.state, ReviewState(provider=self.state.provider, touched=True))
        self.app.push_screen(review)

    def _open_files(self, files: Files, *, focus_drift: bool = False) -> None:
        self.app.push_screen(FilesScreen(self._renderer.lines, focus_drift=focus_drift))
        self.lockwarden.show(files)

    def go_to_file(self, path: Path) -> None:
        if not self.is_on_top:
            self.app.pop_screen()  # The review of another file.
        self.app.push_screen(ReviewScreen())
        self.lockwarden.show(select_file(self.files, path))

    @property
    def destinations(self) -> tuple[tuple[str, ProviderAddress], ...]:
        addresses = {row.group.key.address: None for row in self._builder.build(self.files.sessions) if row.group}
        return tuple((format_provider_name(address), address) for address in addresses)

    def go_to(self, address: ProviderAddress) -> None:
        self._shows_unchanged = True
        self.set_reactive(ReviewScreen.state, replace(self.state, filter=NO_FILTER))
        rows = self._builder.build(self.files.sessions)
        self._select(next((row.key for row in rows if row.group and row.group.key.address == address), None))

    def apply_filter(self, row_filter: Filter) -> None:
        self._selected = None
        self.state = replace(self.state, filter=row_filter, touched=True)

    async def on_click(self, event: events.Click) -> None:
        """List the lock files that a clicked count stands for, or run its action."""
        if status := event.style.meta.get(META_STATUS):
            self._open_files(toggle_status_filter(show_only(self.files, None), status))
        elif action := event.style.meta.get(META_ACTION):
            await self.perform(action)

    def order_footer(self, shown: Sequence[str]) -> list[str]:
        """Start with what there is to do."""
        rows = self._listing.rows
        is_relevant = {
            "fix": any(row.is_fixable for row in rows),
            "write": self._renderer.lines.get_summary(self.files).unwritten > 0,
            "decide": self.state.subject is Pane.HASHES,
            "record": self.state.subject is Pane.HASHES and not self.explain_disabled("record"),
            "accept": not self.explain_disabled("accept"),
        }
        return [*(action for action in is_relevant if is_relevant[action]), *_FOOTER, *shown[-2:]]

    def explain_disabled(self, action: str) -> str:
        files, listing = self.files, self._listing
        match action.partition("(")[0]:
            case "write" | "diff" | "ask_again":
                return file_actions.explain_disabled(action, files, self._renderer.lines.get_summary(files))
            case "accept":
                rows = [listing.row] if listing.row else []
                return "" if has_new_hashes(files, rows) else "no new hashes to add for this release"
            case "accept_all":
                return "" if has_new_hashes(files, listing.rows) else "no new hashes to add for any listed release"
            case "undo" if self._row_decisions.find_undo(files):
                return ""
            case "redo" if self._row_decisions.find_redo(files):
                return ""
            case "finding":
                return "" if any(row.needs_attention for row in listing.rows) else "no findings in this view"
            case "changes_only":
                has_changes = any(row.is_changed for row in listing.rows)
                return "" if has_changes else "nothing has changed; press ⟨base⟩ to choose a base revision"
            case "sources" | "with_origin" | "keys" | "coverage" | "export" | "filter" | "edit":
                return ""
            case _:
                return super().explain_disabled(action)

    def action_accept(self) -> None:
        self.sync_lists()
        self._add_new_hashes([self._listing.row] if self._listing.row else [])

    def action_accept_all(self) -> None:
        self._add_new_hashes(self._listing.rows)

    def _add_new_hashes(self, rows: Sequence[Row]) -> None:
        self._row_decisions.add_new_hashes(self.lockwarden, rows, self.state, self.input_guard.seen_files)

    def action_undo(self) -> None:
        if decisions := self._row_decisions.find_undo(self.files):
            self.lockwarden.show(set_decisions(self.files, decisions))
            self.lockwarden.show_message(f"undone in {format_count(len(decisions), 'root')}")
        else:
            super().action_undo()

    def action_redo(self) -> None:
        if decisions := self._row_decisions.find_redo(self.files):
            self.lockwarden.show(set_decisions(self.files, decisions))
            self.lockwarden.show_message(f"redone in {format_count(len(decisions), 'root')}")
        else:
            super().action_redo()

    def action_finding(self, step: int) -> None:
        self.sync_lists()
        row, focused_hash = self._listing.row, self.state.hash if self.state.subject is Pane.HASHES else None
        current = Position(row.key, self.files.current, focused_hash) if row else None
        if (position := find_next_finding(self._listing.rows, current, step)) is None:
            return
        self._select(position.row, position.path)
        if position.hash is not None:
            self.state = transitions.with_hash(self.state, self.review, position.hash)
        self.switch_pane(Pane.PROVIDERS if position.hash is None else Pane.HASHES)

    def action_changes_only(self) -> None:
        self._shows_unchanged = not self._shows_unchanged
        self.redraw()

    def action_files(self) -> None:
        self._open_files(show_only(self.files, None))

    def action_drift(self) -> None:
        self._open_files(show_only(self.files, None), focus_drift=True)

    def action_resolve(self) -> None:
        """Open the selected root's review, which opens the conflict screen."""
        self.app.push_screen(ReviewScreen())

    def action_keys(self) -> None:
        self.sync_lists()
        self.app.push_screen(SigningKeysScreen(self.state.provider, all_files=True))

    def action_coverage(self) -> None:
        self.sync_lists()
        rows = sorted(self._listing.rows, key=lambda row: row is not self._listing.row)
        entries = [
            (variant.paths, variant.provider.address) for row in rows for variant in row.variants if variant.provider
        ]
        open_coverage(self, entries)

    def action_base(self) -> None:
        open_bases(self, self.review.lock_file, all_files=True)

    def action_fix(self) -> None:
        open_fix(self, tuple(self.files.sessions))

    def action_export(self) -> None:
        open_export(self, f"the reviews of {len(self.files.sessions)} lock files", lambda: self.files.sessions)

    def action_ask_again(self) -> None:
        file_actions.run_again(self)

    def action_diff(self) -> None:
        file_actions.open_diff(self, writing=False)

    def action_write(self) -> None:
        file_actions.open_diff(self, writing=True)

    def go_back(self) -> None:
        if self.files.progress.running:
            cancel_audit(self)
        elif self.state.filter.text:
            self.close_filter(keep=False)
        else:
            self.switch_pane(Pane.PROVIDERS)

    async def action_leave(self) -> None:
        await self.app.run_action("app.quit")
