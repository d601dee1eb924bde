"""The container for the provider, hash and reason panes."""

from typing import Final

from textual.app import ComposeResult
from textual.containers import Vertical
from textual.widget import Widget

from lockwarden.core.review.review import Review
from lockwarden.tui.review.hash_table import HashTable
from lockwarden.tui.review.provider_list import ProviderList
from lockwarden.tui.review.provider_summary import ProviderSummary
from lockwarden.tui.review.reason_pane import ReasonPane
from lockwarden.tui.state import review_state as transitions
from lockwarden.tui.state.review_state import Pane, ReviewState
from lockwarden.tui.widgets.prose_view import ProseView

_IDS: Final = {Pane.PROVIDERS: "providers", Pane.HASHES: "table", Pane.WHY: "why"}
"""The ID of each pane's focusable widget."""


def find_pane(widget: Widget) -> Pane | None:
    """Return the pane whose focusable widget this is, if any."""
    return next((pane for pane, name in _IDS.items() if widget.id == name), None)


class ReviewPanes(Vertical):
    """Lays out the panes and tracks their cursors. `ReviewRenderer` fills them."""

    def __init__(self, columns: tuple[str, ...]) -> None:
        super().__init__(id="panes")
        self._columns = columns

    def compose(self) -> ComposeResult:
        with Vertical(id="upper"):
            yield from self.compose_lists()
            with Vertical(id="hashes"):
                yield ProseView(id="bump")
                yield ProviderSummary(id="summary")
                yield HashTable(self._columns)
        yield ReasonPane()

    def compose_lists(self) -> ComposeResult:
        yield ProviderList()

    def focus_pane(self, pane: Pane) -> None:
        """Focus a pane immediately, so that one repaint covers both the focus and the state change."""
        self.screen.set_focus(self.query_one(f"#{_IDS[pane]}"))

    def sync_selection(self, state: ReviewState, review: Review) -> ReviewState:
        """Select the hash at the cursor, since the next key can arrive before the cursor's message."""
        key = self.query_one(HashTable).pending_cursor
        if key is not None and key.address == str(state.provider):
            state = transitions.with_hash(state, review, key)
        return state
