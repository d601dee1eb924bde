"""Prevent a key press from acting on results that arrived too recently for the user to see."""

from __future__ import annotations

from functools import partial
from typing import Final

from textual.screen import Screen

from lockwarden.core.review.decisions import HashKey
from lockwarden.core.review.editing.stale_rows import as_seen
from lockwarden.core.review.review import Review
from lockwarden.tui.review.detail_screen import DetailScreen
from lockwarden.tui.screens.review_app import app_of

JUST_CHANGED: Final = "the results just changed, so your key press was ignored; review them and try again"


class Attention:
    """Tracks which results have been on screen long enough to act on."""

    def __init__(self, screen: Screen[None]) -> None:
        self._screen = screen
        self.seen: Review | None = None
        """The latest review that the user has had time to see."""
        self._aimed: HashKey | None = None
        """The hash selected in that review, or selected by the user since."""
        self._selected: HashKey | None = None

    def moved(self, selected: HashKey | None) -> None:
        """Record a selection made by the user."""
        self._aimed = self._selected = selected

    def results_arrived(self, review: Review | None, selected: HashKey | None) -> None:
        """Schedule new results to be marked as seen after the reaction time."""
        self._selected = selected
        mark_seen = partial(self._see, review, selected)
        if reaction := app_of(self._screen).reaction:
            self._screen.set_timer(reaction, mark_seen)
        else:
            self._screen.call_after_refresh(mark_seen)

    def _see(self, review: Review | None, selected: HashKey | None) -> None:
        # Results behind another screen are not visible, except through the detail screen.
        active_screen = self._screen.app.screen
        if active_screen is self._screen or isinstance(active_screen, DetailScreen):
            self.seen = review
            if selected == self._selected:
                self._aimed = selected

    def stands_as_seen(self, now: Review, *keys: HashKey) -> bool:
        """Return True if the user has had time to see the current results for these hashes."""
        return self._aimed == self._selected and as_seen(self.seen, now, keys)
