"""Update the review screen's widgets from the session and view state."""

from typing import Final

from textual.containers import Vertical
from textual.content import Content
from textual.screen import Screen
from textual.widgets import Static

from lockwarden.core.review.bumps import find_bumps
from lockwarden.core.review.decisions import HashKey
from lockwarden.core.review.editing.stale_rows import build_hash_keys
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.values.amounts import format_count
from lockwarden.tui.render import styles
from lockwarden.tui.render.changes import render_bump
from lockwarden.tui.render.checked_sources import format_status_label, is_mirror_only, list_sources
from lockwarden.tui.render.counts import build_counts, build_unsaved_count
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.reasons import (
    collect_file_notes,
    format_provider_name,
    render_hash_explanation,
    render_provider_explanation,
)
from lockwarden.tui.render.review import format_base_label, format_table_subtitle, render_banner
from lockwarden.tui.render.source_labels import format_source_label
from lockwarden.tui.render.text import join_spaced, render_plain, shorten_start
from lockwarden.tui.review.hash_table import HashTable, build_hash_lines
from lockwarden.tui.review.provider_list import ProviderList, ProviderListing
from lockwarden.tui.review.provider_summary import ProviderSummary
from lockwarden.tui.review.reason_pane import ReasonPane
from lockwarden.tui.review.status_line import StatusLine, StatusText
from lockwarden.tui.state import review_state as transitions
from lockwarden.tui.state.filters import explain_unmatched_value
from lockwarden.tui.state.review_state import Pane, ReviewState
from lockwarden.tui.state.session import Session, count_unsaved_decisions
from lockwarden.tui.widgets.audit_progress import AuditProgress
from lockwarden.tui.widgets.drawing import update_if_changed
from lockwarden.tui.widgets.filter_line import FilterLine
from lockwarden.tui.widgets.prose_view import PlaceholderView, ProseView
from lockwarden.tui.widgets.titles import retitle

_NARROW: Final = "-narrow"
"""The CSS class for screens that show only one pane at a time."""

_HASH_PANE_KEYS: Final = "⟨left⟩ providers, ⟨right⟩ reasons"
_REASON_PANE_KEYS: Final = "⟨left⟩ hashes, ⟨open⟩ more"


class ReviewRenderer:
    """Draws the parts of one review screen."""

    def __init__(self, screen: Screen[None]) -> None:
        self._screen = screen

    @property
    def _width(self) -> int:
        return self._screen.size.width

    def draw_all(self, session: Session, state: ReviewState) -> None:
        self.draw_frame(session, state)
        if session.review is not None and session.placeholder is None:
            self.draw_panes(session, session.review, state)

    def draw_panes(self, session: Session, review: Review, state: ReviewState, *, list_changed: bool = True) -> None:
        """Draw the panes, skipping the provider list unless `list_changed` is true."""
        if list_changed:
            self.draw_providers(session, review, state)
        self.draw_hashes(session, review, state)
        self.draw_reasons(session, review, state)

    def draw_frame(self, session: Session, state: ReviewState) -> None:
        """Draw the header, banner, status line and filter."""
        self._screen.set_class(session.placeholder is not None, "-with-placeholder")
        self.mark_pane(state)
        self._screen.query_one(PlaceholderView).show(session.placeholder)
        title = self._screen.query_one("#title", AuditProgress)
        title.progress = session.progress
        title.base_label = format_base_label(session)
        title.sources = tuple(format_source_label(ref.id) for ref in list_sources(session.sources, [session.review]))
        self.draw_banner(render_banner(session) if session.placeholder is None else Content(""))
        if session.review is None:
            return
        status = session.review.get_status(running=session.progress.running)
        counts = (*build_unsaved_count(count_unsaved_decisions(session)), *build_counts(session.review))
        status_text = StatusText(
            format_status_label(status, mirror_only=is_mirror_only(session.review)),
            styles.STATUS_INDICATORS[status].color,
            counts,
            state.filter,
        )
        self._screen.query_one(StatusLine).answer = status_text
        self._draw_filter(session.review, state)

    def mark_pane(self, state: ReviewState) -> None:
        pane_classes = {f"-at-{pane}": pane is state.pane for pane in Pane}
        # Restyling the screen is the slowest part of a key press, so do it only when the class matters.
        self._screen.update_classes(pane_classes, update=self._screen.has_class(_NARROW))

    def draw_banner(self, content: Content) -> None:
        line = self._screen.query_one("#banner", Static)
        update_if_changed(line, content)
        line.set_class(bool(content), "-shown")

    def _draw_filter(self, review: Review, state: ReviewState) -> None:
        row_filter = state.filter
        listed = transitions.get_visible_providers(state, review)
        shown = sum(len(transitions.get_visible_rows(state, provider)) for provider in listed)
        total = sum(len(provider.rows) for provider in review.providers)
        problem = row_filter.problem or explain_unmatched_value(row_filter, review.providers)
        clear_hint = expand_keys("⟨back⟩ to clear")
        text = render_plain(f"{shown} of {total} shown, {clear_hint}" if row_filter.active else "")
        self._screen.query_one(FilterLine).show(row_filter.text, text, render_plain(problem))

    def draw_providers(self, session: Session, review: Review, state: ReviewState) -> None:
        listed = transitions.get_visible_providers(state, review)
        failing_count = sum(map(review.has_failed, listed))
        wide = self._width >= 100
        title = format_count(len(listed), "provider")
        if failing_count:  # The wide layout's sidebar has no room for the noun.
            title = f"{failing_count} of {len(listed) if wide else title} failed"
        hidden = transitions.count_hidden_providers(state, review)
        hidden_hint = expand_keys(f"{hidden} hidden (press ⟨changes⟩)") if hidden else ""
        listing = ProviderListing(
            providers=listed,
            removed=() if state.filter.active else review.removed,
            sides=review.context.sides,
            problems={provider.address: review.get_configuration_problems(provider) for provider in listed},
            title=title if wide or not hidden_hint else f"{title}, {hidden_hint}",
            subtitle=hidden_hint,
        )
        self._screen.query_one(ProviderList).show(listing, session.progress, state.provider)

    def draw_hashes(self, session: Session, review: Review, state: ReviewState) -> None:
        """Draw the selected provider's summary and hash table."""
        summary, table, pane = (
            self._screen.query_one(ProviderSummary),
            self._screen.query_one(HashTable),
            self._screen.query_one("#hashes", Vertical),
        )
        provider = transitions.get_selected_provider(state, review)
        self._draw_bump(review, provider)
        summary.set_class(self._width >= 100, "-two-lines")
        if provider is None:
            self.clear_hashes(state)
            return
        summary.progress = session.progress.get_provider(provider.address)
        summary.provider = provider
        summary.review_context = review.context
        rows = transitions.get_visible_rows(state, provider)
        keys = build_hash_keys(provider, rows)
        decisions = [
            (review.get_decision(provider, row), review.decisions.get(key) is not None)
            for key, row in zip(keys, rows, strict=True)
        ]
        marked = frozenset(transitions.get_marked_keys(state, review))
        table_lines = build_hash_lines(
            keys, rows, decisions, marked, waiting=provider.is_pending, all_rows=provider.rows
        )
        table.show(table_lines, state.hash, compared=review.context.can_compare)
        name = render_plain(
            shorten_start(f"{format_provider_name(provider.address)} {provider.entry.version}", self._width - 8)
        )
        caption = render_plain(format_table_subtitle(len(marked), len(rows), len(provider.rows)))
        retitle(pane, self._add_key_hints(name, _HASH_PANE_KEYS), caption)

    def clear_hashes(self, state: ReviewState) -> None:
        self._screen.query_one(ProviderSummary).provider = None
        self._screen.query_one(HashTable).show((), None)
        title, subtitle = ("Nothing matches the filter", "⟨back⟩ to clear") if state.filter.active else ("", "")
        retitle(self._screen.query_one("#hashes", Vertical), Content(title), Content(expand_keys(subtitle)))

    @property
    def shows_bump_above_hashes(self) -> bool:
        return True

    def _draw_bump(self, review: Review, provider: ProviderReview | None) -> None:
        view = self._screen.query_one("#bump", ProseView)
        bumps = find_bumps(provider, review.context) if provider and self.shows_bump_above_hashes else ()
        view.display = bool(bumps)
        if bumps:
            view.show(lambda width: tuple(line for bump in bumps for line in render_bump(bump, width)))

    def draw_reasons(self, session: Session, review: Review, state: ReviewState) -> None:
        pane = self._screen.query_one(ReasonPane)
        provider = transitions.get_selected_provider(state, review)
        row = transitions.get_selected_row(state, review)
        if provider is None:
            pane.show(Content("Reasons"), None, lambda _: Content(""))
        elif row is None or state.subject is Pane.PROVIDERS:
            self._draw_provider_info(pane, session, review, provider)
        else:
            _, label = styles.describe_row_verdict(row, waiting=provider.is_pending)
            title = self._add_key_hints(Content(f"Why {label}"), _REASON_PANE_KEYS)
            pane.show(
                title,
                HashKey.from_hash(provider.address, row.hash),
                lambda width: render_hash_explanation(provider, row, width),
            )

    def _draw_provider_info(self, pane: ReasonPane, session: Session, review: Review, provider: ProviderReview) -> None:
        progress, notes = session.progress.get_provider(provider.address), collect_file_notes(review, provider)
        pane.show(
            self._add_key_hints(Content("About this provider"), _REASON_PANE_KEYS),
            provider.address,
            lambda width: render_provider_explanation(provider, progress, notes, width, review_context=review.context),
        )

    def _add_key_hints(self, title: Content, key_hints: str) -> Content:
        """Append the pane navigation keys to a title on a narrow screen, if they fit."""
        key_hints = expand_keys(key_hints)
        if self._width >= 70 or title.cell_length + len(key_hints) + 8 > self._width:
            return title
        return join_spaced(title, Content.styled(key_hints, "$text-muted not bold"), gap=3)
