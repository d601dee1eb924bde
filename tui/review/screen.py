"""The main review screen: status, providers, hashes and reasons."""

from collections.abc import Sequence
from typing import ClassVar, Final

from msgspec.structs import replace
from textual import events, on
from textual.app import ComposeResult
from textual.binding import BindingType
from textual.getters import query_one
from textual.reactive import var
from textual.widgets import Input, Static

from lockwarden.core.review.editing.writing import Undo
from lockwarden.core.review.review import Review
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.printable import escape_controls
from lockwarden.tui.keys.screen import SigningKeysScreen
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.review.decision_actions import DecisionActions
from lockwarden.tui.review.detail_screen import DetailScreen
from lockwarden.tui.review.drawing import ReviewRenderer
from lockwarden.tui.review.fixing import explain_fix_disabled, has_fix, open_fix
from lockwarden.tui.review.hash_table import HashTable
from lockwarden.tui.review.lock_file_writing import open_diff, open_revert_diff
from lockwarden.tui.review.navigation import (
    audit_with_origin,
    explain_fetch_disabled,
    explain_modules_disabled,
    open_bases,
    open_conflict,
    open_coverage,
    open_export,
    open_modules,
    open_sources,
)
from lockwarden.tui.review.panes import ReviewPanes, find_pane
from lockwarden.tui.review.provider_list import ProviderList
from lockwarden.tui.review.reason_pane import ReasonPane
from lockwarden.tui.review.stale_input_guard import StaleInputGuard
from lockwarden.tui.review.status_line import StatusLine
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.screens.bindings import REVIEW_BINDINGS
from lockwarden.tui.screens.cancelling import cancel_audit
from lockwarden.tui.screens.help import HelpScreen
from lockwarden.tui.screens.links import browse, collect_selection_links
from lockwarden.tui.screens.palette import Destinations, ReviewCommands
from lockwarden.tui.state import availability
from lockwarden.tui.state import review_state as transitions
from lockwarden.tui.state.filters import EXAMPLES, NO_FILTER, Filter, parse_filter
from lockwarden.tui.state.review_state import Pane, ReviewState
from lockwarden.tui.state.session import Session
from lockwarden.tui.widgets.activity_line import ActivityLine
from lockwarden.tui.widgets.audit_progress import AuditProgress
from lockwarden.tui.widgets.filter_line import FilterLine
from lockwarden.tui.widgets.footer import KeyFooter
from lockwarden.tui.widgets.notice import Notice
from lockwarden.tui.widgets.prose_view import PlaceholderView

_MULTI_PANE_WIDTH: Final = 70
_ACTIONS: Final = frozenset(getattr(key, "action", "").partition("(")[0] for key in REVIEW_BINDINGS)


class ReviewScreen(BaseScreen):
    """Shows the app's session through an immutable view state."""

    CSS_PATH = "screen.tcss"
    AUTO_FOCUS = "#table"
    COMMANDS = {ReviewCommands, Destinations}  # noqa: RUF012
    BINDINGS: ClassVar[list[BindingType]] = list(REVIEW_BINDINGS)

    state: var[ReviewState] = var(ReviewState())

    _filter_line = query_one(FilterLine)
    _panes = query_one(ReviewPanes)

    def __init__(self) -> None:
        super().__init__()
        self.input_guard = StaleInputGuard(self)
        self._renderer = ReviewRenderer(self)

    @property
    def _decision_actions(self) -> DecisionActions:
        return DecisionActions(self, self.input_guard)

    @property
    def session(self) -> Session:
        return self.lockwarden.session

    @property
    def review(self) -> Review:
        """The current review. Actions that need it are disabled by `explain_disabled` until it exists."""
        review = self.session.review
        assert review is not None  # noqa: S101
        return review

    def compose(self) -> ComposeResult:
        yield AuditProgress(id="title")
        yield StatusLine(id="answer")
        yield ActivityLine(self.lockwarden.audits.get_progress)
        yield Static(id="banner", markup=False)
        yield FilterLine(EXAMPLES)
        yield PlaceholderView(id="placeholder")
        yield ReviewPanes(self.lockwarden.setup.appearance.columns)
        yield KeyFooter()
        yield Notice()

    def on_mount(self) -> None:
        self.start_drawing()

    def start_drawing(self) -> None:
        header = self.query_one("#title", AuditProgress)
        header.title = self.lockwarden.setup.title or str(self.lockwarden.files.current)
        header.note = self.lockwarden.setup.title_note
        self.follow("session", self._handle_session_change, init=False)
        self._handle_session_change(self.session, self.session)

    def _handle_session_change(self, previous: Session, session: Session) -> None:
        if session.review is not None:
            phase_changed = previous.progress.running != session.progress.running
            file_changed = previous.review is None or previous.review.lock_file is not session.review.lock_file
            if session.review.context.view_only and previous.review and not previous.review.context.has_base:
                # The file has just been modified. Do not hide providers that the user was looking at.
                self.set_reactive(ReviewScreen.state, replace(self.state, show_unchanged=True))
            needs_sort = phase_changed or file_changed or not self.state.order
            arrange = transitions.sort_providers if needs_sort else transitions.ensure_selection
            self.set_reactive(ReviewScreen.state, arrange(self.state, session.review))
            self.note_new_results()
        self._renderer.draw_all(session, self.state)
        if _has_conflict(session) and not (_has_conflict(previous) and previous is not session):
            self._open_conflict()
        if (previous.placeholder is None) != (session.placeholder is None) or self.focused is None:
            self._focus_after_placeholder(session)
        self.refresh_bindings()

    def _open_conflict(self) -> None:
        """Open the conflict screen over the conflict placeholder."""
        if self.lockwarden.setup.conflicts is not None and self.app.screen is self:
            self.action_resolve()

    def note_new_results(self) -> None:
        """Notify the input guard that rows may have changed."""
        self.input_guard.note_new_results(self.session.review, self.state.hash)

    def on_screen_resume(self) -> None:
        """Treat results that arrived behind another screen as new."""
        self.note_new_results()

    def _focus_after_placeholder(self, session: Session) -> None:
        if session.placeholder is not None:
            self.call_after_refresh(self.query_one(PlaceholderView).focus)
        elif session.review is not None:
            self.call_after_refresh(self.focus_pane)

    def watch_state(self, previous: ReviewState, current: ReviewState) -> None:
        """Redraw after user navigation, and record the selection as intentional."""
        self.input_guard.note_selection(current.hash)
        review = self.session.review
        if review is None or not self.is_mounted:
            return
        if previous.filter != current.filter or previous.pane != current.pane:
            self._renderer.draw_frame(self.session, current)
        self._renderer.draw_panes(
            self.session, review, current, list_changed=_get_listing_key(previous) != _get_listing_key(current)
        )
        self.refresh_bindings()

    def on_resize(self) -> None:
        if self.session.review is not None and self.session.placeholder is None:
            self._renderer.draw_hashes(self.session, self.session.review, self.state)

    def note_user_input(self) -> None:
        """Stop moving the selection automatically and dismiss the last message."""
        if self.state.order and not self.state.touched:
            self.set_reactive(ReviewScreen.state, replace(self.state, touched=True))
        super().note_user_input()

    def explain_disabled(self, action: str) -> str:
        name = action.partition("(")[0]
        if name == "browse" and not availability.explain_disabled(name, self.session, self.state):
            return "" if self.links else "the selected hash or provider has no URL to open"
        if name == "modules":
            return explain_modules_disabled(self)
        if name == "fetch_modules":
            return explain_fetch_disabled(self)
        if name == "fix":
            return explain_fix_disabled(self)
        if name in {"files", "drift"}:
            return "" if self.lockwarden.files.has_multiple else "only one lock file is open"
        if name == "resolve":
            resolvable = _has_conflict(self.session) and self.lockwarden.setup.conflicts is not None
            return "" if resolvable else "this lock file has no merge conflict"
        return availability.explain_disabled(name, self.session, self.state) if name in _ACTIONS else ""

    def order_footer(self, shown: Sequence[str]) -> list[str]:
        is_fixable = self.session.review is not None and has_fix(self.session.review)
        return ["fix", *shown] if is_fixable else list(shown)

    def apply_filter(self, row_filter: Filter) -> None:
        if self.session.review is not None:
            self.state = transitions.with_filter(self.state, self.session.review, row_filter)

    @property
    def destinations(self) -> tuple[tuple[str, ProviderAddress], ...]:
        """The display name and address of each provider."""
        review = self.session.review
        if review is None or self.session.placeholder is not None:
            return ()
        return tuple(
            (f"{format_provider_name(provider.address)} {provider.entry.version}", provider.address)
            for provider in review.providers
        )

    def go_to(self, address: ProviderAddress) -> None:
        """Select a provider, clearing any filter that hides it."""
        if self.session.review is not None:
            self.state = transitions.go_to_provider(self.state, self.review, address)
            self.focus_pane()

    # Decisions

    def action_decide(self) -> None:
        """Cycle the decision for the selected hash or marked range."""
        self._sync_selection()
        self._decision_actions.decide(self.review, self.state)

    def _sync_selection(self) -> None:
        """Select the line at the cursor, which may be ahead of the state."""
        self.sync_lists()
        review = self.session.review
        if review is not None:
            self.state = self._panes.sync_selection(self.state, review)

    def sync_lists(self) -> None:
        address = self.query_one(ProviderList).pending_cursor
        if address is not None and self.session.review is not None:
            self.state = transitions.with_provider(self.state, self.review, address)

    def action_accept(self) -> None:
        self._sync_selection()
        self._decision_actions.accept(self.review, self.state)

    def action_accept_all(self) -> None:
        self._decision_actions.accept_all(self.review, self.state)

    def action_undo(self) -> None:
        """Undo the last decision or, if there is none, offer to revert the last write."""
        if self.session.undo_target is Undo.DECISION:
            self._decision_actions.undo(self.review)
        else:
            open_revert_diff(self)

    def action_redo(self) -> None:
        self._decision_actions.redo(self.review)

    def action_mark(self) -> None:
        """Start or clear a marked range."""
        self._sync_selection()
        self.state = transitions.toggle_mark(self.state)

    def clear_marks(self) -> None:
        if self.state.anchor is not None:
            self.state = transitions.without_marks(self.state)

    # Navigation

    def action_finding(self, step: int) -> None:
        """Go to the next or the previous finding."""
        self.state = transitions.with_next_finding(self.state, self.review, step=step)
        self.focus_pane()

    def action_pane_left(self) -> None:
        """Move to the providers, or from the reasons back to the hashes."""
        self.switch_pane(Pane.HASHES if self.state.pane is Pane.WHY else Pane.PROVIDERS)

    def action_pane_right(self) -> None:
        """Move to the hashes, or on to the reasons."""
        self.switch_pane(Pane.HASHES if self.state.pane is Pane.PROVIDERS else Pane.WHY)

    def switch_pane(self, pane: Pane) -> None:
        self.state = transitions.with_pane(self.state, pane)
        self.focus_pane()

    def focus_pane(self) -> None:
        """Focus the pane recorded in the view state."""
        self._panes.focus_pane(self.state.pane)

    def action_detail(self) -> None:
        """Open the details of the selected hash or provider."""
        self._sync_selection()
        self.app.push_screen(DetailScreen(self))

    def action_about(self) -> None:
        """Open the details of the provider and lock file, even if a hash is selected."""
        self.app.push_screen(DetailScreen(self, about_provider=True))

    def action_copy(self) -> None:
        self._sync_selection()
        if self.state.hash is not None:
            self.app.copy_to_clipboard(self.state.hash.hash)
            self.show_message(f"copied {escape_controls(self.state.hash.hash)}")

    def action_browse(self) -> None:
        """Open the selection's URL, prompting if there are several."""
        self._sync_selection()
        browse(self, self.links)

    @property
    def links(self) -> tuple[tuple[str, str], ...]:
        """The (label, URL) pairs for the selection."""
        return collect_selection_links(self.state, self.review)

    def action_edit(self) -> None:
        """Open the lock file in the user's editor at the selected line."""
        self._sync_selection()
        review = None if self.session.placeholder is not None else self.session.review
        line = 1 if review is None else transitions.get_selected_line(self.state, review)
        self.lockwarden.launcher.edit(self.lockwarden.files.current, line)

    def action_fix(self) -> None:
        open_fix(self, (self.lockwarden.files.current,))

    def action_export(self) -> None:
        open_export(self, "this review", lambda: (self.lockwarden.files.current,))

    def action_filter(self) -> None:
        self._filter_line.open()

    def action_help(self) -> None:
        self.app.push_screen(HelpScreen(self))

    def action_back(self) -> None:
        """Dismiss the first that applies: filter input, marked range, running audit, filter or pane."""
        if isinstance(self.focused, Input):
            self.close_filter(keep=False)
        elif self.state.anchor is not None:
            self.state = transitions.toggle_mark(self.state)
        else:
            self.go_back()

    def go_back(self) -> None:
        """With several files the audit is shared and keeps running, and the last step returns to their list."""
        several = self.lockwarden.files.has_multiple
        if self.session.progress.running and not several:
            cancel_audit(self)
        elif self.state.filter.text:
            self.close_filter(keep=False)
        elif self.state.pane is not Pane.PROVIDERS and (not several or self.size.width < _MULTI_PANE_WIDTH):
            self.action_pane_left()
        elif several:
            self.dismiss(None)

    def close_filter(self, *, keep: bool) -> None:
        """Close the filter input, keeping or clearing the filter."""
        if not keep:
            self._filter_line.clear()
            self.apply_filter(NO_FILTER)
        self.focus_pane()
        self._filter_line.set_shown(shown=bool(self.state.filter.text))

    # Other screens, writing and quitting

    def action_fetch_modules(self) -> None:
        self.lockwarden.audits.fetch_modules()

    def action_with_origin(self) -> None:
        audit_with_origin(self)

    def action_sources(self) -> None:
        open_sources(self, self.state.provider)

    def action_ask_again(self) -> None:
        """Re-run the audit, reloading the lock file if it is unreadable or stale."""
        if self.session.review is None or self.session.placeholder is not None or self.session.stale:
            self.lockwarden.audits.open_selected()
        else:
            self.lockwarden.audits.start()

    def action_keys(self) -> None:
        self.app.push_screen(SigningKeysScreen(self.state.provider))

    def action_modules(self) -> None:
        open_modules(self)

    def action_resolve(self) -> None:
        open_conflict(self)

    def action_coverage(self) -> None:
        addresses = dict.fromkeys(address for address in (self.state.provider, *self.state.order) if address)
        open_coverage(self, [((self.lockwarden.files.current,), address) for address in addresses])

    def action_files(self) -> None:
        """Return to the list that this review was opened from."""
        self.dismiss(None)

    def action_drift(self) -> None:
        self.dismiss(None)

    def action_base(self) -> None:
        open_bases(self, self.review.lock_file)

    def action_changes_only(self) -> None:
        self.state = transitions.toggle_changes_only(self.state, self.review)

    def action_record(self) -> None:
        """Record an approval for the selected hash or marked range."""
        self._sync_selection()
        self._decision_actions.record(self.review, self.state)

    def action_diff(self) -> None:
        open_diff(self, writing=False)

    def action_write(self) -> None:
        open_diff(self, writing=True)

    async def action_leave(self) -> None:
        """Return to the file list if there is one, otherwise quit."""
        if self.lockwarden.files.has_multiple:
            self.dismiss(None)
        else:
            await self.app.run_action("app.quit")

    # Widget messages

    @on(ProviderList.ProviderChosen)
    def _select_provider(self, event: ProviderList.ProviderChosen) -> None:
        self.state = transitions.with_provider(self.state, self.review, event.address)
        if event.opened:
            self.switch_pane(Pane.HASHES)

    @on(HashTable.HashMoved)
    def _select_hash(self, event: HashTable.HashMoved) -> None:
        if self.state.provider is not None and event.key.address == str(self.state.provider):
            self.state = transitions.with_hash(self.state, self.review, event.key)

    @on(HashTable.HashOpened)
    @on(ReasonPane.Opened)
    def _open_detail(self) -> None:
        if self.is_on_top:
            self.action_detail()

    @on(StatusLine.CountChosen)
    def _toggle_count_filter(self, event: StatusLine.CountChosen) -> None:
        self.apply_filter(NO_FILTER if self.state.filter == event.row_filter else event.row_filter)

    @on(StatusLine.CountOpened)
    async def _run_count_action(self, event: StatusLine.CountOpened) -> None:
        await self.perform(event.action)

    @on(Input.Changed, "#filter")
    def _handle_filter_input(self, event: Input.Changed) -> None:
        row_filter = parse_filter(event.value)
        if row_filter != self.state.filter:
            self.apply_filter(replace(row_filter, text=event.value.strip()))

    @on(Input.Submitted, "#filter")
    def _submit_filter(self) -> None:
        """Close the input unless the filter is invalid, so that typed corrections do not trigger shortcuts."""
        if not self.state.filter.problem:
            self.close_filter(keep=True)

    def on_descendant_focus(self, event: events.DescendantFocus) -> None:
        """Record the focused pane in the view state."""
        pane = find_pane(event.widget)
        if pane is not None and pane is not self.state.pane:
            self.state = transitions.with_pane(self.state, pane)


def _has_conflict(session: Session) -> bool:
    return session.placeholder is not None and session.placeholder.in_conflict


def _get_listing_key(state: ReviewState) -> tuple[object, ...]:
    """Return the parts of the state that affect the provider list."""
    return (state.order, state.filter, state.provider, state.show_unchanged)
