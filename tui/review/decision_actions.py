"""Apply the review screen's decision actions."""

from collections import Counter
from collections.abc import Sequence
from typing import Final

from textual.screen import Screen

from lockwarden.core.review.decisions import Decision, Decisions, HashKey
from lockwarden.core.review.editing.bulk_decisions import accept_suggested, decide_next
from lockwarden.core.review.editing.recording import filter_approvable_rows
from lockwarden.core.review.editing.stale_rows import build_hash_keys
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.review.review import Review
from lockwarden.core.values.amounts import format_count
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.render.text import shorten_hash
from lockwarden.tui.review.stale_input_guard import JUST_CHANGED, StaleInputGuard
from lockwarden.tui.screens.review_app import get_review_app
from lockwarden.tui.state import review_state as transitions
from lockwarden.tui.state.review_state import ReviewState

_HASH_WIDTH: Final = 18
"""Leaves room for the provider name on a narrow terminal."""


class DecisionActions:
    """Applies decisions only to results that the user has had time to see."""

    def __init__(self, screen: Screen[None], input_guard: StaleInputGuard) -> None:
        self._app, self._input_guard = get_review_app(screen), input_guard

    def decide(self, review: Review, state: ReviewState) -> None:
        """Cycle the decision for the selected hash or marked range."""
        provider = transitions.get_selected_provider(state, review)
        if provider is None or state.hash is None:
            return
        marked = transitions.get_marked_keys(state, review)
        if self._input_guard.has_seen(review, *marked, state.hash):
            step = decide_next(review, provider, marked, state.hash)
            after = review.decisions.decide(step.decisions)
            self.apply(after, step.summary or describe_decision_step(review.decisions, after, review))
        else:
            self._app.show_message(JUST_CHANGED)

    def accept(self, review: Review, state: ReviewState) -> None:
        provider = transitions.get_selected_provider(state, review)
        if provider is not None:
            self._accept(review, state, (provider,), f"{format_provider_name(provider.address)}: ")

    def accept_all(self, review: Review, state: ReviewState) -> None:
        self._accept(review, state, review.providers, "")

    def _accept(self, review: Review, state: ReviewState, providers: Sequence[ProviderReview], prefix: str) -> None:
        step = accept_suggested(review, providers, self._input_guard.seen, transitions.get_visible_keys(state, review))
        self.apply(review.decisions.decide(step.decisions), f"{prefix}{step.summary}")

    def undo(self, review: Review) -> None:
        after = review.decisions.undo()
        self.apply(after, f"undone: {describe_decision_step(after, review.decisions, review)}")

    def redo(self, review: Review) -> None:
        after = review.decisions.redo()
        self.apply(after, f"redone: {describe_decision_step(review.decisions, after, review)}")

    def apply(self, decisions: Decisions, summary: str) -> None:
        """Apply decisions to every file with the same entry and show a summary."""
        other_file_count = self._app.decide(decisions)
        propagation = f"also applied to {format_count(other_file_count, 'other lock file')}" if other_file_count else ""
        if message := "; ".join(part for part in (summary, propagation) if part):
            self._app.show_message(message)

    def record(self, review: Review, state: ReviewState) -> None:
        """Record an approval for the selected hash or marked range."""
        provider = transitions.get_selected_provider(state, review)
        if provider is None:
            return
        rows = filter_approvable_rows(review, provider, transitions.get_target_keys(state, review))
        if self._input_guard.has_seen(review, *build_hash_keys(provider, rows)):
            self._app.policy_controller.record_approval(provider, rows)
        else:
            self._app.show_message(JUST_CHANGED)


def describe_decision_step(before: Decisions, after: Decisions, review: Review) -> str:
    """Describe the difference between two sets of decisions."""
    changed = {key: decision for key, decision in after.current.items() if before.get(key) is not decision}
    if len(changed) == 1:
        ((key, decision),) = changed.items()
        subject = f"{shorten_hash(key.hash, _HASH_WIDTH)} of {_get_provider_name(key, review)}"
        return f"leave {subject} undecided" if decision is Decision.UNDECIDED else f"{decision} {subject}"
    counts = Counter(changed.values())
    parts = [
        f"{decision} {format_count(counts[decision], 'hash', 'hashes')}" for decision in Decision if counts[decision]
    ]
    owners = dict.fromkeys(_get_provider_name(key, review) for key in changed)
    scope = next(iter(owners)) if len(owners) == 1 else format_count(len(owners), "provider")
    return f"{', '.join(parts)} of {scope}"


def _get_provider_name(key: HashKey, review: Review) -> str:
    """Return the provider's name, even if it is no longer in the lock file."""
    addresses = (provider.address for provider in review.providers if str(provider.address) == key.address)
    return next((format_provider_name(address) for address in addresses), key.address)
