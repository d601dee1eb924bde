"""Prevent a key press from acting on results that arrived too recently for the user to see."""

from functools import partial
from pathlib import Path
from typing import Final

from textual.screen import Screen

from lockwarden.core.review.editing.stale_rows import are_rows_unchanged
from lockwarden.core.review.model.decisions import HashKey
from lockwarden.core.review.review import Review
from lockwarden.tui.review.detail_screen import DetailScreen
from lockwarden.tui.screens.review_app import get_review_app
from lockwarden.tui.state.files import Files

JUST_CHANGED: Final = "the results just changed, so your key press was ignored; review them and try again"


class StaleInputGuard:
    """Tracks which results have been on screen long enough to act on."""

    def __init__(self, screen: Screen[None]) -> None:
        self._screen = screen
        self._seen: Files | None = None
        """The latest results that the user has had time to see."""
        self._intended: HashKey | None = None
        """The hash selected in those results, or selected by the user since."""
        self._selected: HashKey | None = None

    def note_selection(self, selected: HashKey | None) -> None:
        """Record a selection made by the user."""
        self._intended = self._selected = selected

    def note_new_results(self, files: Files, selected: HashKey | None) -> None:
        """Schedule new results to be marked as seen after the reaction time."""
        self._selected = selected
        mark_seen = partial(self._mark_seen, files, selected)
        if reaction := get_review_app(self._screen).reaction_seconds:
            self._screen.set_timer(reaction, mark_seen)
        else:
            self._screen.call_after_refresh(mark_seen)

    def _mark_seen(self, files: Files, selected: HashKey | None) -> None:
        # Results behind another screen are not visible, except through the detail screen.
        active_screen = self._screen.app.screen
        if active_screen is self._screen or isinstance(active_screen, DetailScreen):
            self._seen = files
            if selected == self._selected:
                self._intended = selected

    def get_seen_review(self, path: Path) -> Review | None:
        if self._seen is None or path not in self._seen.sessions:
            return None
        return self._seen.sessions[path].review

    def has_seen(self, current: Review, *keys: HashKey) -> bool:
        """Return True if the user has had time to see the current results for these hashes."""
        seen = self.get_seen_review(get_review_app(self._screen).files.current)
        return self._intended == self._selected and are_rows_unchanged(seen, current, keys)
