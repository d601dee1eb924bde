"""Update the review screen's widgets from the results and the view state."""

from collections.abc import Iterable, Iterator
from functools import partial
from itertools import islice
from pathlib import Path
from typing import Final

from textual.content import Content
from textual.screen import Screen
from textual.widgets import Static

from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.reports.model.entry_concerns import KEY_CODES
from lockwarden.core.review.editing.stale_rows import build_hash_keys
from lockwarden.core.review.editing.write_warnings import apply_decisions, build_provider_matrix
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.values.amounts import format_count
from lockwarden.tui.render import explanation
from lockwarden.tui.render.entry_diffs import render_diffs, render_edit, render_unsaved_edits
from lockwarden.tui.render.explanation import Situation
from lockwarden.tui.render.facts import Fact, list_facts, list_notes, render_facts
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.platforms import render_platforms
from lockwarden.tui.render.prose import QUIET, wrap_hanging
from lockwarden.tui.render.reasons import render_main_reason
from lockwarden.tui.render.review import render_banner, render_placeholder
from lockwarden.tui.render.root_names import RootNames, name_root
from lockwarden.tui.render.rule_review import render_rule_problems
from lockwarden.tui.render.styles import ATTENTION, REMOVED, UNWRITTEN
from lockwarden.tui.render.text import join_spaced, render_plain, shorten_middle
from lockwarden.tui.review.detail_pane import DetailPane
from lockwarden.tui.review.hash_table import add_early_facts, build_hash_lines
from lockwarden.tui.review.header import Header, build_headline
from lockwarden.tui.review.review_list import ReviewList
from lockwarden.tui.review.steps import choose_steps
from lockwarden.tui.screens.review_app import get_review_app
from lockwarden.tui.state import review_state as transitions
from lockwarden.tui.state.early_facts import EarlyRows, add_mirror_download
from lockwarden.tui.state.entry_diffs import list_entry_diffs
from lockwarden.tui.state.files import iter_reviews
from lockwarden.tui.state.filters import explain_unmatched_value
from lockwarden.tui.state.listing import Row, RowKind
from lockwarden.tui.state.review_state import Pane, Tab
from lockwarden.tui.state.sections import Section
from lockwarden.tui.state.view import View
from lockwarden.tui.widgets.drawing import update_if_changed
from lockwarden.tui.widgets.filter_line import FilterLine
from lockwarden.tui.widgets.titles import retitle

_MAX_NAMED_ROOTS: Final = 3
_MIN_EXPLANATION_LINES: Final = 4
_MIN_TAB_LINES: Final = 3
"""The hash table's header and its first two hashes."""
_TABLE_LINES: Final = 5
"""Facts leave room for a blank line, the table's header and three hashes."""
_FOCUSED_TABLE_LINES: Final = 12
_MIN_FACT_LINES: Final = 2
_MIN_HEIGHT_FOR_BOTH: Final = 30
"""On a shorter terminal, the list shrinks while the hash table has the focus."""


class ReviewRenderer:
    def __init__(self, screen: Screen[None]) -> None:
        self._screen = screen
        self._root_names = RootNames(())
        self._early_rows = EarlyRows()

    def draw(self, view: View, situation: Situation) -> None:
        self._draw_frame(view, situation)
        self._screen.query_one(ReviewList).show(view.listing, view.overview, view.files.drift_counts, view.state.row)
        self.draw_list_titles(view)

        pane = self._screen.query_one(DetailPane)
        pane.set_titles(partial(self._name_selection, view), view.state.tab, _describe_selection(view))
        has_placeholder = view.session.placeholder is not None and view.row is not None
        pane.explanation.display = view.row is not None and not has_placeholder
        pane_height = pane.size.height or self._screen.app.size.height // 2
        limit = max(_MIN_EXPLANATION_LINES, pane_height - _MIN_TAB_LINES)
        pane.explanation.show(lambda width: _cut(_render_explanation(view, situation, width, pane_height), limit))
        self._draw_tab(pane, view)

    def _draw_frame(self, view: View, situation: Situation) -> None:
        setup, state = get_review_app(self._screen).setup, view.state
        headline = build_headline(view.files, view.overview, title=setup.title, note=setup.title_note)
        self._screen.query_one(Header).headline = headline

        banner = self._screen.query_one("#banner", Static)
        content = render_banner(view, situation.activity, self._screen.app.size.width - banner.gutter.width)
        update_if_changed(banner, content)
        banner.display = bool(content)
        needs_room = state.tab is not Tab.HASHES or self._screen.app.size.height < _MIN_HEIGHT_FOR_BOTH
        is_stacked = not self._screen.has_class("-beside")
        self._screen.query_one(ReviewList).set_class(is_stacked and state.pane is Pane.DETAIL and needs_room, "-short")

        problem = state.filter.problem
        if state.filter.active and not view.listing.rows and not problem:
            providers = (provider for review in iter_reviews(view.files) for provider in review.providers)
            problem = explain_unmatched_value(state.filter, providers)
        clear_hint = Content(expand_keys("⟨back⟩ to clear") if state.filter.active else "")
        self._screen.query_one(FilterLine).show(state.filter.text, clear_hint, render_plain(problem))

    def draw_list_titles(self, view: View) -> None:
        review_list = self._screen.query_one(ReviewList)
        notes = []
        if unsaved := view.overview.unsaved:
            notes.append(Content.styled(f"{UNWRITTEN.glyph} {format_count(unsaved, 'unsaved edit')}", UNWRITTEN.style))
        for count, place in zip(review_list.count_hidden_problems(), ("above", "below"), strict=True):
            if count:
                notes.append(Content.styled(f"{format_count(count, 'problem')} {place}", "$text-warning"))
        title = "Review by root" if view.state.options.by_root else "Review"
        retitle(review_list, Content(title), join_spaced(*notes))

    def _name_selection(self, view: View, width: int) -> str:
        if view.row is None or view.overview.roots[view.files.current].is_stopped:
            return ""
        if view.files.has_multiple or not view.session.is_root:
            if self._root_names.lock_files != view.overview.root_paths:
                self._root_names = RootNames(view.overview.root_paths)
            return self._root_names.shorten(view.files.current, width)
        if view.entry is None:
            return ""
        return shorten_middle(view.overview.name_provider(view.entry.key.address), width)

    def _draw_tab(self, pane: DetailPane, view: View) -> None:
        state, review, provider = view.state, view.review, view.provider
        hash_row = None if review is None else transitions.get_selected_row(state, review)
        pane.reason.display = state.is_hash_focused and hash_row is not None
        if state.tab is Tab.KEY:
            pane.show_body(pane.keys)
            pane.keys.show(view.files, review, provider)
        elif state.tab is Tab.HASHES and review is not None and provider is not None:
            pane.show_body(pane.table)
            self._draw_hashes(pane, view, review, provider)
            if hash_row is not None and state.is_hash_focused:
                pane.reason.show(lambda width: tuple(render_main_reason(provider, hash_row, width)))
        else:
            body = pane.diff if state.tab is Tab.DIFF else pane.text
            pane.show_body(body)
            topic = (state.tab, state.row, state.root, state.provider, state.is_diff_unfolded)
            body.show(topic, (view.listing,), lambda width: tuple(_render_text_tab(view, width)))

    def _draw_hashes(self, pane: DetailPane, view: View, review: Review, provider: ProviderReview) -> None:
        state = view.state
        rows = [add_mirror_download(row, provider, view.files) for row in transitions.get_visible_rows(state, provider)]
        marked = frozenset(transitions.get_marked_keys(state, review))
        lines = build_hash_lines(
            review, provider, dict(zip(build_hash_keys(provider, rows), rows, strict=True)), marked
        )
        if provider.is_pending:
            early = self._early_rows.find(review, provider, view.session.progress)
            lines = add_early_facts(lines, early, review.platforms, is_running=not view.overview.is_stopped)
        pane.table.show(lines, state.hash, compared=review.context.change.can_compare)


def _cut(lines: Iterable[Content], limit: int) -> tuple[Content, ...]:
    """Keep a long message from pushing the tab out of the pane."""
    rendered = tuple(lines)
    if len(rendered) <= limit:
        return rendered
    return (*rendered[: limit - 1], Content.styled(expand_keys("  … press ⟨about⟩ for the rest"), QUIET))


def _describe_selection(view: View) -> str:
    """Name the release in the pane, and count its hashes."""
    entry, provider, review = view.entry, view.provider, view.review
    if entry is None:
        return ""
    release = f"{view.overview.name_provider(entry.key.address)} {entry.key.version}"
    if provider is None or review is None or view.state.tab is not Tab.HASHES:
        return release
    if marked := transitions.get_marked_keys(view.state, review):
        return f"{release}, {format_count(len(marked), 'hash', 'hashes')} selected"
    if view.state.hash_filter.active:
        shown = len(transitions.get_visible_rows(view.state, provider))
        return f"{release}, {shown} of {format_count(len(provider.rows), 'hash', 'hashes')} shown"
    return f"{release}, {format_count(entry.summary.counts.total, 'locked hash', 'locked hashes')}"


def _render_explanation(view: View, situation: Situation, width: int, pane_height: int) -> list[Content]:
    """Render the problems as sentences, and then as many facts as leave room for the hash table."""
    provider, concerns = view.provider, view.concerns
    if view.state.tab is Tab.KEY:
        concerns = tuple(sorted(concerns, key=lambda concern: concern.code not in KEY_CODES))
    chosen = choose_steps(view, situation)
    steps = [chosen[concern].text for concern in concerns]

    is_above_table = provider is not None and view.state.tab is Tab.HASHES
    max_lines = 1
    if provider is None:
        max_lines = pane_height // 2
    elif is_above_table and view.state.pane is Pane.LIST:
        max_lines = max(_MIN_FACT_LINES, pane_height - _TABLE_LINES)
    elif is_above_table:
        max_lines = max(_MIN_FACT_LINES, pane_height - _FOCUSED_TABLE_LINES)

    lines = list(_render_status(view, width))
    lines += explanation.render_concerns(concerns, steps, width, max_lines - len(lines))
    lines += render_facts(_list_facts(view), width, max_lines - len(lines))
    has_room_for_gap = len(lines) <= pane_height - _TABLE_LINES
    if is_above_table and has_room_for_gap:
        lines.append(Content(""))
    return lines


def _render_status(view: View, width: int) -> Iterator[Content]:
    """Say why an entry has no facts about its hashes."""
    entry, provider = view.entry, view.provider
    if entry is None:
        return
    if provider is None and not view.concerns:
        yield from explanation.render_status(REMOVED, "This change removes the provider.", "", width)
    elif provider is not None and provider.is_pending and view.overview.is_stopped:
        step = expand_keys("press ⟨rerun⟩ to run the audit again")
        yield from explanation.render_status(ATTENTION[Attention.INCOMPLETE], "Not checked.", step, width)
    elif provider is not None and provider.is_pending:
        activity = view.session.progress.get_provider(provider.address).summary or "waiting"
        yield from explanation.render_status(ATTENTION[Attention.PENDING], f"Checking: {activity}", "", width)


def _list_facts(view: View) -> Iterator[Fact]:
    review, entry, row = view.review, view.entry, view.row
    is_folded = row is not None and row.is_foldable and row.key not in view.state.options.expanded
    has_several_releases = row is not None and row.kind in {RowKind.RELEASES, RowKind.LOCK_FILE}
    # The other facts would otherwise read as those of the whole row.
    if row is not None and entry is not None and is_folded and has_several_releases:
        release = f"{view.overview.name_provider(entry.key.address)} {entry.key.version}"
        count = len({member.key for member in row.entries})
        yield Fact("Showing", render_plain(f"{release}, 1 of the {format_count(count, 'release')} in this row"))
    is_older_error = view.section is Section.OTHER and row is not None and row.attention is Attention.FAILED
    if is_older_error and view.overview.verdict is not None:
        yield Fact("Older", Content("does not stop this commit, but fails a check of all roots"))
    if review is not None and entry is not None:
        yield from list_facts(review, entry, view.upgrade)
    if row is not None and is_folded and not has_several_releases:
        yield Fact("Also in", render_plain(_name_other_roots(row, view.files.current)))
    if review is not None and entry is not None:
        yield from list_notes(review, entry)


def _name_other_roots(row: Row, selected: Path) -> str:
    """A row can have thousands of roots, so only those that are shown get a name."""
    others = (name_root(path) for path in row.paths if path != selected)
    text = ", ".join(islice(others, _MAX_NAMED_ROOTS))
    omitted = len(row.paths) - 1 - _MAX_NAMED_ROOTS
    if omitted > 0:
        text += f" and {format_count(omitted, 'more root')}"
    return text


def _render_text_tab(view: View, width: int) -> Iterator[Content]:
    review, provider, placeholder = view.review, view.provider, view.session.placeholder
    message = ""
    if view.row is None:
        message = expand_keys("Nothing matches the filter. Press ⟨back⟩ to clear it.")
    elif placeholder is not None:
        yield from render_placeholder(placeholder, width).split("\n", allow_blank=True)
    elif view.session.edit is not None:
        yield from render_rule_problems(view.session.rule_problems, width)
        yield from render_edit(view.session.edit, width)
    elif view.state.tab is Tab.DIFF:
        yield from _render_diff_tab(view, view.row, width)
    elif view.state.tab is Tab.PLATFORMS and review is not None and provider is not None:
        entry = apply_decisions(review, provider)
        matrix = build_provider_matrix(review, provider, entry)
        yield from render_platforms(provider, entry, matrix, width, with_hints=not view.concerns)
    elif view.state.tab is Tab.PLATFORMS:
        message = "Select a locked provider to see its platforms."
    if message:
        yield from wrap_hanging(Content(""), Content.styled(message, QUIET), width)


def _render_diff_tab(view: View, row: Row, width: int) -> Iterator[Content]:
    sessions = view.files.sessions
    members = [(path, entry.key.address) for path, entry in zip(row.paths, row.entries, strict=False)]
    selected, others = list_entry_diffs(view.overview, sessions, members)
    selected.sort(key=lambda diff: view.state.root not in diff.paths)
    yield from render_unsaved_edits(sessions, width)
    edits = [session.edit for session in sessions.values() if session.edit is not None]
    if selected or others or edits:
        subject = ""
        if row.group is not None:
            subject = f"{view.overview.name_provider(row.group.key.address)} {row.group.key.version}"
        yield from render_diffs(
            view.overview, selected, others, edits, width, is_unfolded=view.state.is_diff_unfolded, subject=subject
        )
    else:
        text = expand_keys("No lock file has changed. Press ⟨base⟩ to compare with a branch or a commit.")
        yield from wrap_hanging(Content(""), Content.styled(text, QUIET), width)
