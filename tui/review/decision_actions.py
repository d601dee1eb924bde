"""Apply the review screen's decision actions."""

import os
from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Final

from textual.screen import Screen

from lockwarden.core.review.editing.bulk_decisions import accept_suggested, decide_next
from lockwarden.core.review.editing.recording import filter_approvable_rows
from lockwarden.core.review.editing.stale_rows import build_hash_keys, find_hash_row
from lockwarden.core.review.gate.new_packages import select_suggested
from lockwarden.core.review.model.decisions import Decision, Decisions, HashKey
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.review.replacements.model import NewPackages
from lockwarden.core.review.review import Review
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.render.text import shorten_hash
from lockwarden.tui.review.other_roots import OtherRoots
from lockwarden.tui.review.stale_input_guard import JUST_CHANGED, StaleInputGuard
from lockwarden.tui.screens.review_app import get_review_app
from lockwarden.tui.state import review_state as transitions
from lockwarden.tui.state.files import Files, apply_decisions, set_decisions
from lockwarden.tui.state.listing import Row
from lockwarden.tui.state.review_state import ReviewState
from lockwarden.tui.state.view import View
from lockwarden.tui.state.write_status import BEING_WRITTEN

_HASH_WIDTH: Final = 18
"""Leaves room for the provider name on a narrow terminal."""
_SharedStep = Mapping[Path, Mapping[HashKey, Decision]]
"""The decisions of each affected file after a step that added hashes to several."""


class DecisionActions:
    """Applies decisions only to results that the user has had time to see."""

    def __init__(self, screen: Screen[None], input_guard: StaleInputGuard) -> None:
        self._app, self._input_guard = get_review_app(screen), input_guard
        self._other_roots = OtherRoots(screen)
        self._shared_steps: list[_SharedStep] = []

    def decide(self, review: Review, state: ReviewState) -> None:
        """Flip the box of the selected hash or marked range."""
        provider = transitions.get_selected_provider(state, review)
        if provider is None or state.hash is None:
            return
        marked = transitions.get_marked_keys(state, review)
        focused = state.hash

        def select_marked(review: Review, other: ProviderReview) -> NewPackages | None:
            # A decision on a single hash is the user's own, so only a range needs the other lock files.
            if other.address != provider.address or other.is_pending or len(marked) < 2:
                return None
            hashes = (row.hash for row in other.rows if HashKey.from_hash(other.address, row.hash) in marked)
            return NewPackages.select(hashes, other, review.context)

        def apply_step(reviews: Sequence[Review]) -> None:
            step = decide_next(reviews[0], provider, marked, focused)
            after = review.decisions.decide(step.decisions)
            summary = step.summary or describe_decision_step(review.decisions, after, review)
            kept = (find_hash_row(provider, key) for key, decision in step.decisions if decision is not Decision.DROP)
            # A box is no approval.
            if any(row is not None and row.is_blocking for row in kept):
                summary += "; the check still fails"
            self.apply(after, summary)

        if self._input_guard.has_seen(review, *marked, focused):
            self._other_roots.consult([review], select_marked, apply_step)
        else:
            self._app.show_message(JUST_CHANGED)

    def add_new_hashes(self, view: View, rows: Iterable[Row]) -> None:
        """Add the new hashes that pass the filter, in every root of the rows' releases, as one step."""
        members = view.list_members(rows)
        reviews, selected = [], {}
        for path, addresses in members.items():
            review = view.files.sessions[path].review
            assert review is not None  # noqa: S101 - the rows were built from these reviews
            reviews.append(review)
            selected[review.lock_file.path] = addresses

        def select(review: Review, provider: ProviderReview) -> NewPackages | None:
            if provider.suggested and provider.address in selected[review.lock_file.path]:
                return select_suggested(provider, review.context)
            return None

        self._other_roots.consult(reviews, select, partial(self._accept_suggested, view, members))

    def _accept_suggested(
        self, view: View, members: Mapping[Path, Collection[ProviderAddress]], reviews: Sequence[Review]
    ) -> None:
        changed: dict[Path, Decisions] = {}
        added: set[HashKey] = set()
        objections: list[Problem] = []
        summary = ""
        for (path, addresses), review in zip(members.items(), reviews, strict=True):
            providers = [provider for provider in review.providers if provider.address in addresses]
            state = transitions.with_root_filter(view.state, path, has_several_roots=view.files.has_multiple)
            visible = {key for item in providers for key in build_hash_keys(item, transitions.filter_rows(state, item))}
            step = accept_suggested(review, providers, self._input_guard.get_seen_review(path), visible)
            objections += step.objections
            if step.decisions:
                changed[path] = review.decisions.decide(step.decisions)
                added.update(key for key, _ in step.decisions)
            if step.decisions or not summary:
                summary = step.summary

        files = set_decisions(self._app.files, changed)
        if self._conflicts_with_write(files):
            self._app.show_message(BEING_WRITTEN)
            return
        if len(changed) > 1 or changed.keys() - {view.files.current}:
            self._shared_steps.append({path: decisions.current for path, decisions in changed.items()})
            summary = f"added {format_count(len(added), 'hash', 'hashes')} in {format_count(len(changed), 'root')}"
        self._app.show(files)
        self._app.show_message(summary)
        self._other_roots.show_objections(objections)

    def has_shared_step(self, action: str) -> bool:
        """Return whether `action`, which is "undo" or "redo", applies to a step in several roots."""
        return bool(self._find_shared_undo() if action == "undo" else self._find_shared_redo())

    def can_undo(self) -> bool:
        review = self._app.session.review
        return self.has_shared_step("undo") or (review is not None and bool(review.decisions.past))

    def undo(self) -> bool:
        """Undo the last decision. Return False if there is none."""
        review = self._app.session.review
        if decisions := self._find_shared_undo():
            self._apply_shared(decisions, "undone")
        elif review is not None and review.decisions.past:
            after = review.decisions.undo()
            self.apply(after, f"undone: {describe_decision_step(after, review.decisions, review)}")
        else:
            return False
        return True

    def redo(self) -> None:
        review = self._app.session.review
        if decisions := self._find_shared_redo():
            self._apply_shared(decisions, "redone")
        elif review is not None:
            after = review.decisions.redo()
            self.apply(after, f"redone: {describe_decision_step(review.decisions, after, review)}")

    def _apply_shared(self, decisions: Mapping[Path, Decisions], verb: str) -> None:
        files = set_decisions(self._app.files, decisions)
        if self._conflicts_with_write(files):
            self._app.show_message(BEING_WRITTEN)
            return
        self._app.show(files)
        self._app.show_message(f"{verb} in {format_count(len(decisions), 'root')}")

    def _find_shared_undo(self) -> dict[Path, Decisions]:
        """Return the decisions before the latest shared step, or nothing if a file has had other decisions since."""
        for step in reversed(self._shared_steps):
            decisions = self._get_decisions(step)
            if all(decisions[path].current is after for path, after in step.items()):
                return {path: item.undo() for path, item in decisions.items()}
        return {}

    def _find_shared_redo(self) -> dict[Path, Decisions]:
        """Return the decisions after the shared step that was last undone, or nothing."""
        for step in self._shared_steps:
            decisions = self._get_decisions(step)
            if all(decisions[path].future and decisions[path].future[0] is after for path, after in step.items()):
                return {path: item.redo() for path, item in decisions.items()}
        return {}

    def _get_decisions(self, paths: Iterable[Path]) -> dict[Path, Decisions]:
        decisions = dict.fromkeys(paths, Decisions())
        for path in decisions:
            session = self._app.files.sessions.get(path)  # A reload may have removed the file.
            if session is not None and session.review is not None:
                decisions[path] = session.review.decisions
        return decisions

    def apply(self, decisions: Decisions, summary: str) -> None:
        """Apply decisions to every file with the same entry and show a summary."""
        files, other_file_count = apply_decisions(self._app.files, self._app.files.current, decisions)
        if self._conflicts_with_write(files):
            self._app.show_message(BEING_WRITTEN)
            return
        self._app.show(files)
        propagation = f"also applied to {format_count(other_file_count, 'other lock file')}" if other_file_count else ""
        if message := "; ".join(part for part in (summary, propagation) if part):
            self._app.show_message(message)

    def _conflicts_with_write(self, after: Files) -> bool:
        """A decision in a lock file that is being written would be lost, or would apply to the new content."""
        if self._app.write_status is None:
            return False
        before = self._app.files.sessions
        edited = (path for path, session in after.sessions.items() if session is not before[path])
        # Roots can share a lock file through symlinks.
        being_written = set(map(os.path.realpath, self._app.writer.pending_paths))
        return any(os.path.realpath(path) in being_written for path in edited)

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
        return f"leave {subject} as it is" if decision is Decision.UNDECIDED else f"{decision} {subject}"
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
