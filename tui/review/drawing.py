"""Update the review screen's widgets from the session and view state."""

from __future__ import annotations

from typing import Final

from textual.containers import Vertical
from textual.content import Content
from textual.screen import Screen
from textual.widgets import Static

from lockwarden.core.audit.source_specs import name_sources
from lockwarden.core.review.decisions import HashKey
from lockwarden.core.review.editing.stale_rows import keys_of
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.values.amounts import counted
from lockwarden.tui.render import styles
from lockwarden.tui.render.counts import counts_of, unwritten_count
from lockwarden.tui.render.hints import with_keys
from lockwarden.tui.render.reasons import about_the_file, provider_name, why_hash, why_provider
from lockwarden.tui.render.review import against, banner, subtitle
from lockwarden.tui.render.text import plain, shorten_start, spaced
from lockwarden.tui.review.hash_table import HashTable, lines_of
from lockwarden.tui.review.provider_list import ProviderList, ProviderListing
from lockwarden.tui.review.provider_summary import ProviderSummary
from lockwarden.tui.review.reason_pane import WhyPane
from lockwarden.tui.review.status_line import AnswerLine, AnswerText
from lockwarden.tui.state import review_state as transitions
from lockwarden.tui.state.filters import what_there_is
from lockwarden.tui.state.review_state import Pane, ReviewState
from lockwarden.tui.state.session import Session, decisions_of
from lockwarden.tui.widgets.audit_progress import AuditProgress
from lockwarden.tui.widgets.filter_line import FilterLine
from lockwarden.tui.widgets.prose_view import PlaceholderView
from lockwarden.tui.widgets.titles import retitle

_NARROW: Final = "-narrow"
"""The CSS class for screens that show only one pane at a time."""

_FROM_HASHES: Final = "⟨left⟩ providers, ⟨right⟩ reasons"
_FROM_REASONS: Final = "⟨left⟩ hashes, ⟨open⟩ more"


class ReviewDrawing:
    """Draws the parts of one review screen."""

    def __init__(self, screen: Screen[None]) -> None:
        self._screen = screen

    @property
    def _width(self) -> int:
        return self._screen.size.width

    def everything(self, now: Session, state: ReviewState) -> None:
        self.frame(now, state)
        if now.review is not None and now.placeholder is None:
            self.panes(now, now.review, state)

    def panes(self, now: Session, review: Review, state: ReviewState, *, listed: bool = True) -> None:
        """Draw the panes, skipping the provider list unless `list_changed` is true."""
        if listed:
            self.providers(now, review, state)
        self.hashes(now, review, state)
        self.why(now, review, state)

    def frame(self, now: Session, state: ReviewState) -> None:
        """Draw the header, banner, status line and filter."""
        self._screen.set_class(now.placeholder is not None, "-with-placeholder")
        pane_classes = {f"-at-{pane}": pane is state.pane for pane in Pane}
        # Restyling the screen is the slowest part of a key press, so do it only when the class matters.
        self._screen.update_classes(pane_classes, update=self._screen.has_class(_NARROW))
        self._screen.query_one(PlaceholderView).show(now.placeholder)
        title = self._screen.query_one("#title", AuditProgress)
        title.progress = now.progress
        title.against = against(now)
        title.sources = tuple(ref.id for ref in name_sources(now.sources))
        banner_content, line = banner(now), self._screen.query_one("#banner", Static)
        _update(line, banner_content)
        line.set_class(bool(banner_content) and now.placeholder is None, "-shown")
        if now.review is None:
            return
        status = now.review.answer_while(running=now.progress.running)
        counts = (*unwritten_count(decisions_of(now)), *counts_of(now.review))
        status_text = AnswerText(status.label, styles.ANSWERS[status].hue, counts, state.filter)
        self._screen.query_one(AnswerLine).answer = status_text
        self._filter_line(now.review, state)

    def _filter_line(self, review: Review, state: ReviewState) -> None:
        row_filter = state.filter
        listed = transitions.visible_providers(state, review)
        shown = sum(len(transitions.visible_rows(state, provider)) for provider in listed)
        total = sum(len(provider.rows) for provider in review.providers)
        problem = row_filter.problem or what_there_is(row_filter, review.providers)
        clear_hint = with_keys("⟨back⟩ to clear")
        text = plain(f"{shown} of {total} shown, {clear_hint}" if row_filter.active else "")
        self._screen.query_one(FilterLine).show(row_filter.text, text, plain(problem))

    def providers(self, now: Session, review: Review, state: ReviewState) -> None:
        listed = transitions.visible_providers(state, review)
        failing_count = sum(provider.objected for provider in listed)
        title = f"Findings in {failing_count} of {len(listed)}" if failing_count else counted(len(listed), "provider")
        hidden = transitions.left_out(state, review)
        hidden_hint = with_keys(f"⟨changes⟩ shows {hidden} more") if hidden else ""
        wide = self._width >= 100
        listing = ProviderListing(
            providers=listed,
            removed=() if state.filter.active else review.removed,
            sides=review.standards.sides,
            title=title if wide or not hidden_hint else f"{title}, {hidden_hint}",
            subtitle=hidden_hint,
        )
        self._screen.query_one(ProviderList).show(listing, now.progress, state.provider)

    def hashes(self, now: Session, review: Review, state: ReviewState) -> None:
        """Draw the selected provider's summary and hash table."""
        summary, table, pane = (
            self._screen.query_one(ProviderSummary),
            self._screen.query_one(HashTable),
            self._screen.query_one("#hashes", Vertical),
        )
        provider = transitions.selected_provider(state, review)
        summary.set_class(self._width >= 100, "-two-lines")
        if provider is None:
            summary.provider = None
            table.show((), None)
            active = state.filter.active
            text = plain("Nothing matches the filter" if active else "")
            retitle(pane, text, plain(with_keys("⟨back⟩ to clear") if active else ""))
            return
        summary.progress = now.progress.of(provider.address)
        summary.provider = provider
        summary.policy = review.standards.policy
        rows = transitions.visible_rows(state, provider)
        keys = keys_of(provider, rows)
        decisions = [
            (review.decision(provider, row), review.decisions.of(key) is not None)
            for key, row in zip(keys, rows, strict=True)
        ]
        marked = frozenset(transitions.marked(state, review))
        table_lines = lines_of(keys, rows, decisions, marked, waiting=provider.waiting)
        table.show(table_lines, state.hash, compared=review.standards.compares)
        name = plain(shorten_start(f"{provider_name(provider.address)} {provider.entry.version}", self._width - 8))
        caption = plain(subtitle(len(marked), len(rows), len(provider.rows)))
        retitle(pane, self._titled(name, _FROM_HASHES), caption)

    def why(self, now: Session, review: Review, state: ReviewState) -> None:
        pane = self._screen.query_one(WhyPane)
        provider = transitions.selected_provider(state, review)
        row = transitions.selected_row(state, review)
        if provider is None:
            pane.show(Content("Reasons"), None, lambda _: Content(""))
        elif row is None or state.subject is Pane.PROVIDERS:
            self._provider(pane, now, review, provider)
        else:
            _, label = styles.of_row(row, waiting=provider.waiting)
            title = self._titled(Content(f"Why {label}"), _FROM_REASONS)
            pane.show(title, HashKey.of(provider.address, row.hash), lambda width: why_hash(provider, row, width))

    def _provider(self, pane: WhyPane, now: Session, review: Review, provider: ProviderReview) -> None:
        progress, notes = now.progress.of(provider.address), about_the_file(review)
        pane.show(
            self._titled(Content("About this provider"), _FROM_REASONS),
            provider.address,
            lambda width: why_provider(provider, progress, notes, width, standards=review.standards),
        )

    def _titled(self, title: Content, ways: str) -> Content:
        """Append the pane navigation keys to a title on a narrow screen, if they fit."""
        ways = with_keys(ways)
        if self._width >= 70 or title.cell_length + len(ways) + 8 > self._width:
            return title
        return spaced(title, Content.styled(ways, "$text-muted not bold"), gap=3)


def _update(static: Static, content: Content) -> None:
    """Skip redundant updates, since each one triggers a full layout."""
    current = static.content
    if not (isinstance(current, Content) and content.is_same(current)):
        static.update(content)
