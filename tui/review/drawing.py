"""Update the review screen's widgets from the results and the view state."""

from collections.abc import Iterator
from functools import partial
from typing import Final

from msgspec.structs import replace
from textual.content import Content
from textual.screen import Screen
from textual.widgets import Static

from lockwarden.core.reports.model.release_groups import Edit
from lockwarden.core.review.editing.stale_rows import build_hash_keys
from lockwarden.core.review.editing.write_warnings import apply_decisions, build_provider_matrix
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.render.entry_diffs import render_diffs, render_edit, render_unsaved_edits
from lockwarden.tui.render.explanation import Situation
from lockwarden.tui.render.hints import expand_keys, use_keys_of
from lockwarden.tui.render.platforms import render_platforms
from lockwarden.tui.render.prose import QUIET, wrap_hanging
from lockwarden.tui.render.reasons import render_main_reason
from lockwarden.tui.render.review import render_banner, render_placeholder
from lockwarden.tui.render.root_names import RootNames
from lockwarden.tui.render.rule_review import render_rule_problems
from lockwarden.tui.render.styles import UNWRITTEN
from lockwarden.tui.render.text import join_spaced, render_plain, shorten_middle
from lockwarden.tui.review.committing import Committer
from lockwarden.tui.review.detail_pane import DetailPane
from lockwarden.tui.review.header import Header, build_headline
from lockwarden.tui.review.pane_content import PaneContent, lay_out_pane, measure_essentials
from lockwarden.tui.review.review_list import ReviewList
from lockwarden.tui.review.steps import choose_steps
from lockwarden.tui.screens.review_app import get_review_app
from lockwarden.tui.state import review_state as transitions
from lockwarden.tui.state.early_facts import EarlyRows, add_mirror_download
from lockwarden.tui.state.entry_diffs import list_entry_diffs
from lockwarden.tui.state.files import iter_reviews
from lockwarden.tui.state.filters import explain_unmatched_value
from lockwarden.tui.state.hash_lines import add_early_facts, build_hash_lines, describe_lock_states
from lockwarden.tui.state.listing import Row, RowKind
from lockwarden.tui.state.review_state import Pane, Tab
from lockwarden.tui.state.view import View
from lockwarden.tui.state.write_status import hides_result
from lockwarden.tui.widgets.drawing import update_if_changed
from lockwarden.tui.widgets.filter_line import FilterLine
from lockwarden.tui.widgets.titles import retitle

_MIN_PANE_LINES: Final = 11
"""Enough for most problems and six hashes, so that the list rarely changes its height as the cursor moves."""
_MIN_LIST_HEIGHT: Final = 4
_SHORT_LIST_HEIGHT: Final = 5
_TEXT_MARGIN: Final = 4
"""The pane's border and the padding of its text."""
_TITLE_SEPARATOR: Final = Content(" ── ")
_MAX_CACHED_PANES: Final = 200
_MIN_HEIGHT_FOR_BOTH: Final = 30
"""On a shorter terminal, the list shrinks while the hash table has the focus."""


class ReviewRenderer:
    def __init__(self, screen: Screen[None], committer: Committer) -> None:
        self._screen, self._committer = screen, committer
        self._root_names = RootNames(())
        self._early_rows = EarlyRows()
        self._cached_listing: object = None
        self._contents: dict[object, PaneContent] = {}

    def draw(self, view: View, situation: Situation) -> None:
        self._draw_frame(view, situation)
        self._screen.query_one(ReviewList).show(view.listing, view.overview, view.files.drift_counts, view.state.row)
        self.draw_list_titles(view)

        pane = self._screen.query_one(DetailPane)
        pane.set_titles(partial(self._name_selection, view), view.state.tab, _name_release(view), _count_hashes(view))
        has_placeholder = view.session.placeholder is not None and view.row is not None
        pane.explanation.display = view.row is not None and not has_placeholder
        with use_keys_of(self._screen):
            self._limit_list_height(pane, view, situation)
            content = self._lay_out_pane(pane, view, situation)
        pane.explanation.show(lambda _: content.explanation)
        self._draw_tab(pane, view, content)

    def _limit_list_height(self, pane: DetailPane, view: View, situation: Situation) -> None:
        """Above the pane, the list gets only the lines that the problem and the first hashes leave."""
        review_list, terminal = self._screen.query_one(ReviewList), self._screen.app.size
        if self._screen.has_class("-beside"):
            review_list.limit_height(None)
            return
        total = self._screen.query_one("#panes").size.height or terminal.height
        needed = max(_MIN_PANE_LINES, measure_essentials(view, situation, terminal.width - _TEXT_MARGIN))
        limit = min(total // 2, total - needed - pane.gutter.height)
        needs_room = view.state.tab is not Tab.HASHES or terminal.height < _MIN_HEIGHT_FOR_BOTH
        if view.state.pane is Pane.DETAIL and needs_room:
            limit = min(limit, _SHORT_LIST_HEIGHT)
        review_list.limit_height(max(_MIN_LIST_HEIGHT, limit))

    def _lay_out_pane(self, pane: DetailPane, view: View, situation: Situation) -> PaneContent:
        terminal, state = self._screen.app.size, view.state
        width = max(1, (pane.outer_size.width or terminal.width) - _TEXT_MARGIN)
        height = pane.size.height or terminal.height // 2
        # Progress and the keys in a hint can change without a new listing.
        if view.provider is None or view.provider.is_pending:
            return lay_out_pane(view, situation, width, height)
        steps = tuple(step.text for step in choose_steps(view, situation).values())

        if self._cached_listing is not view.listing or len(self._contents) > _MAX_CACHED_PANES:
            self._cached_listing, self._contents = view.listing, {}
        key = (state.row, state.root, state.provider, state.tab, state.pane, steps, width, height)
        if key not in self._contents:
            self._contents[key] = lay_out_pane(view, situation, width, height)
        return self._contents[key]

    def draw_header(self, view: View, *, is_writing: bool) -> None:
        setup = get_review_app(self._screen).setup
        headline = build_headline(
            view.files, view.overview, title=setup.title, note=setup.title_note, is_writing=is_writing
        )
        if not is_writing and self._committer.find_offer(view.files).request is not None:
            headline = replace(headline, commit_key=expand_keys("⟨commit⟩"))
        self._screen.query_one(Header).headline = headline

    def _draw_frame(self, view: View, situation: Situation) -> None:
        state = view.state
        is_writing = hides_result(get_review_app(self._screen).write_status)
        self.draw_header(view, is_writing=is_writing)

        banner = self._screen.query_one("#banner", Static)
        width = self._screen.app.size.width - banner.gutter.width
        content = render_banner(
            view, self._committer.find_offer(view.files), situation.activity, width, is_writing=is_writing
        )
        update_if_changed(banner, content)
        banner.display = bool(content)

        problem = state.filter.problem
        if state.filter.active and not view.listing.rows and not problem:
            providers = (provider for review in iter_reviews(view.files) for provider in review.providers)
            problem = explain_unmatched_value(state.filter, providers)
        clear_hint = Content(expand_keys("⟨back⟩ to clear") if state.filter.active else "")
        self._screen.query_one(FilterLine).show(state.filter.text, clear_hint, render_plain(problem))

    def draw_list_titles(self, view: View) -> None:
        review_list = self._screen.query_one(ReviewList)
        titles = [Content("Review by root" if view.state.options.by_root else "Review")]
        if unsaved := view.overview.unsaved:
            titles.append(Content.styled(f"{UNWRITTEN.glyph} {format_count(unsaved, 'unsaved edit')}", UNWRITTEN.style))
        notes = []
        problems = review_list.count_hidden_rows(lambda row: row.attention.is_problem)
        for count, place in zip(problems, ("above", "below"), strict=True):
            if count:
                notes.append(Content.styled(f"{format_count(count, 'finding')} {place}", "$text-warning"))
        # The visible upgrades would otherwise read as the whole change.
        _, changes = review_list.count_hidden_rows(_is_edited_release)
        if changes and not notes:
            notes.append(Content(f"{format_count(changes, 'more change')} below"))
        # Above the pane, the list has no bottom border.
        if not self._screen.has_class("-beside"):
            titles, notes = titles + notes, []
        title = _TITLE_SEPARATOR.join(titles)
        if len(titles) > 1 and title.cell_length > review_list.size.width - _TEXT_MARGIN:
            title = join_spaced(*titles[1:])  # The counts say more than the name.
        retitle(review_list, title, join_spaced(*notes))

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

    def _draw_tab(self, pane: DetailPane, view: View, content: PaneContent) -> None:
        state, review, provider = view.state, view.review, view.provider
        hash_row = None if review is None else transitions.get_selected_row(state, review)
        pane.reason.display = state.is_hash_focused and hash_row is not None
        pane.inline_diff.display = bool(content.diff) and provider is not None
        if state.tab is Tab.KEY:
            pane.show_body(pane.keys)
            pane.keys.show(view)
        elif state.tab is Tab.HASHES and review is not None and provider is not None:
            pane.show_body(pane.table)
            self._draw_hashes(pane, view, review, provider)
            pane.show_inline_diff(content)
            if hash_row is not None and state.is_hash_focused:
                pane.reason.show(lambda width: tuple(render_main_reason(provider, hash_row, width, review.context)))
        elif content.diff:  # A removed provider has no hashes, so its diff takes their place.
            pane.show_body(pane.text)
            pane.text.show((state.row, state.root, state.provider), (content,), lambda _: content.diff)
        else:
            body = pane.diff if state.tab is Tab.DIFF else pane.text
            pane.show_body(body)
            topic = (state.tab, state.row, state.root, state.provider, state.is_diff_unfolded)
            body.show(topic, (view.listing,), lambda width: tuple(_render_text_tab(view, width)))

    def _draw_hashes(self, pane: DetailPane, view: View, review: Review, provider: ProviderReview) -> None:
        state = view.state
        visible = transitions.get_visible_rows(state, review, provider)
        rows = [add_mirror_download(row, provider, view.files) for row in visible]
        marked = frozenset(transitions.get_marked_keys(state, review))
        lines = build_hash_lines(
            review, provider, dict(zip(build_hash_keys(provider, rows), rows, strict=True)), marked
        )
        if provider.is_pending:
            early = self._early_rows.find(review, provider, view.session.progress)
            lines = add_early_facts(lines, early, review.platforms, is_running=not view.overview.is_stopped)
        pane.table.show(lines, state.hash)


def _is_edited_release(row: Row) -> bool:
    return row.kind is RowKind.RELEASE and row.group is not None and row.group.key.edit is not Edit.NONE


def _name_release(view: View) -> str:
    entry = view.entry
    return "" if entry is None else f"{view.overview.name_provider(entry.key.address)} {entry.key.version}"


def _count_hashes(view: View) -> str:
    provider, review = view.provider, view.review
    if provider is None or review is None or view.state.tab is not Tab.HASHES:
        return ""
    if marked := transitions.get_marked_keys(view.state, review):
        return f"{format_count(len(marked), 'hash', 'hashes')} selected"
    if view.state.hash_filter.active:
        shown = len(transitions.filter_rows(view.state, provider))
        return f"{shown} of {format_count(len(provider.rows), 'hash', 'hashes')} shown"
    return describe_lock_states(review, provider)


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
        # On a topic branch, a lock file can differ from HEAD although it equals the base's.
        since = f" since {base}" if (base := view.files.session.base) else ""
        text = f"No lock file has changed{since}. " + expand_keys("Press ⟨base⟩ to compare with a branch or a commit.")
        yield from wrap_hanging(Content(""), render_plain(text, QUIET), width)
