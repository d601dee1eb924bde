"""Apply the review screen's decision actions."""

from __future__ import annotations

from collections.abc import Sequence

from textual.screen import Screen

from lockwarden.core.review.decisions import Decisions
from lockwarden.core.review.editing.bulk_decisions import accept_suggested, decide_next
from lockwarden.core.review.editing.recording import recordable
from lockwarden.core.review.editing.stale_rows import keys_of
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.values.amounts import counted
from lockwarden.tui.render.decisions import step_in_words
from lockwarden.tui.render.reasons import provider_name
from lockwarden.tui.review.stale_input_guard import JUST_CHANGED, Attention
from lockwarden.tui.screens.review_app import app_of
from lockwarden.tui.state import review_state as transitions
from lockwarden.tui.state.review_state import ReviewState


class Deciding:
    """Applies decisions only to results that the user has had time to see."""

    def __init__(self, screen: Screen[None], attention: Attention) -> None:
        self._app, self._attention = app_of(screen), attention

    def decide(self, review: Review, state: ReviewState) -> None:
        """Cycle the decision for the selected hash or marked range."""
        provider = transitions.selected_provider(state, review)
        if provider is None or state.hash is None:
            return
        marked = transitions.marked(state, review)
        if self._attention.stands_as_seen(review, *marked, state.hash):
            step = decide_next(review, provider, marked, state.hash)
            after = review.decisions.decide(step.made)
            self.follow(after, step.summary or step_in_words(review.decisions, after, review))
        else:
            self._app.say(JUST_CHANGED)

    def accept(self, review: Review, state: ReviewState) -> None:
        """Accept the suggestions for the selected provider."""
        provider = transitions.selected_provider(state, review)
        if provider is not None:
            self._accept(review, state, (provider,), f"{provider_name(provider.address)}: ")

    def accept_all(self, review: Review, state: ReviewState) -> None:
        """Accept the suggestions for all providers."""
        self._accept(review, state, review.providers, "")

    def _accept(self, review: Review, state: ReviewState, of: Sequence[ProviderReview], name: str) -> None:
        step = accept_suggested(review, of, self._attention.seen, transitions.listed_keys(state, review))
        self.follow(review.decisions.decide(step.made), f"{name}{step.summary}")

    def undo(self, review: Review) -> None:
        after = review.decisions.undo()
        self.follow(after, f"undone: {step_in_words(after, review.decisions, review)}")

    def redo(self, review: Review) -> None:
        after = review.decisions.redo()
        self.follow(after, f"redone: {step_in_words(review.decisions, after, review)}")

    def follow(self, decisions: Decisions, summary: str) -> None:
        """Apply decisions to every file with the same entry and show a summary."""
        other_file_count = self._app.decide(decisions)
        propagation = f"also applied to {counted(other_file_count, 'other file')}" if other_file_count else ""
        if message := "; ".join(part for part in (summary, propagation) if part):
            self._app.say(message)

    def record(self, review: Review, state: ReviewState) -> None:
        """Record an approval for the selected hash or marked range."""
        provider = transitions.selected_provider(state, review)
        if provider is None:
            return
        rows = recordable(review, provider, transitions.aimed_at(state, review))
        if self._attention.stands_as_seen(review, *keys_of(provider, rows)):
            self._app.standards.record_approval(provider, rows)
        else:
            self._app.say(JUST_CHANGED)
