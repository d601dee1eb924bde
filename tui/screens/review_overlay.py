"""The protocol through which an overlay accesses the review screen."""

from typing import Protocol

from lockwarden.core.review.review import Review
from lockwarden.tui.state.review_state import ReviewState
from lockwarden.tui.state.session import Session


class UnderlyingReview(Protocol):
    state: ReviewState

    @property
    def session(self) -> Session: ...

    @property
    def review(self) -> Review:
        """The current review. Only valid once the lock file has loaded."""

    def explain_disabled(self, action: str) -> str:
        """Return why an action is disabled, or an empty string."""

    def clear_marks(self) -> None: ...

    def focus_pane(self) -> None: ...

    def action_browse(self) -> None: ...

    def action_edit(self) -> None: ...

    def action_decide(self) -> None: ...

    def action_record(self) -> None: ...

    def action_undo(self) -> None: ...

    def action_copy(self) -> None: ...
