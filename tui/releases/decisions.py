"""Add the new hashes of whole rows, in every root, as one step that can be undone and redone."""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from pathlib import Path

from lockwarden.core.review.decisions import Decision, Decisions, HashKey
from lockwarden.core.review.editing.bulk_decisions import accept_suggested
from lockwarden.core.review.editing.stale_rows import build_hash_keys
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.amounts import format_count
from lockwarden.tui.screens.review_app import ReviewApp
from lockwarden.tui.state.files import Files, set_decisions
from lockwarden.tui.state.releases import Row
from lockwarden.tui.state.review_state import ReviewState, get_visible_rows

_Step = Mapping[Path, Mapping[HashKey, Decision]]
"""The decisions of each affected file after the step."""


def has_new_hashes(files: Files, rows: Iterable[Row]) -> bool:
    """Return whether any variant has a new hash on which the user has not decided."""
    for variant in (variant for row in rows for variant in row.variants):
        review = files.sessions[variant.paths[0]].review
        if review is not None and variant.provider is not None and review.list_suggestions([variant.provider]):
            return True
    return False


class RowDecisions:
    def __init__(self) -> None:
        self._steps: list[_Step] = []

    def add_new_hashes(self, app: ReviewApp, rows: Iterable[Row], state: ReviewState, seen: Files | None) -> None:
        """Add the new hashes that pass the filter and were already there in the `seen` state."""
        addresses: defaultdict[Path, list[ProviderAddress]] = defaultdict(list)
        for variant in (variant for row in rows for variant in row.variants):
            if variant.provider is not None and variant.provider.suggested:
                for path in variant.paths:
                    addresses[path].append(variant.provider.address)
        changed: dict[Path, Decisions] = {}
        added: set[HashKey] = set()
        for path, selected in addresses.items():
            review = app.files.sessions[path].review
            assert review is not None  # noqa: S101 - the rows were built from these reviews
            providers = [review.get_provider(address) for address in selected]
            visible = {key for item in providers for key in build_hash_keys(item, get_visible_rows(state, item))}
            step = accept_suggested(review, providers, seen.sessions[path].review if seen else None, visible)
            if step.decisions:
                changed[path] = review.decisions.decide(step.decisions)
                added.update(key for key, _ in step.decisions)
        if not changed:
            app.show_message("nothing was added: the new hashes are hidden by the filter, or have only just appeared")
            return
        self._steps.append({path: decisions.current for path, decisions in changed.items()})
        app.show(set_decisions(app.files, changed))
        hashes, roots = format_count(len(added), "hash", "hashes"), format_count(len(changed), "root")
        app.show_message(f"added {hashes} in {roots}")

    def find_undo(self, files: Files) -> dict[Path, Decisions]:
        """Return the decisions before the latest step, or nothing if a file has had other decisions since."""
        for step in reversed(self._steps):
            decisions = _get_decisions(files, step)
            if all(decisions[path].current is after for path, after in step.items()):
                return {path: item.undo() for path, item in decisions.items()}
        return {}

    def find_redo(self, files: Files) -> dict[Path, Decisions]:
        """Return the decisions after the step that was last undone, or nothing."""
        for step in self._steps:
            decisions = _get_decisions(files, step)
            if all(decisions[path].future and decisions[path].future[0] is after for path, after in step.items()):
                return {path: item.redo() for path, item in decisions.items()}
        return {}


def _get_decisions(files: Files, paths: Iterable[Path]) -> dict[Path, Decisions]:
    reviews = ((path, files.sessions[path].review) for path in paths)
    return {path: Decisions() if review is None else review.decisions for path, review in reviews}
