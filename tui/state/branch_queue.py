"""A session's state for the list of branches. It outlives the separate app that reviews each branch."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Hashable
from dataclasses import dataclass, field
from enum import Enum, auto
from functools import cached_property, partial
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple, Protocol

from msgspec import Struct

if TYPE_CHECKING:  # Most sessions never open the list.
    from datetime import datetime

    from lockwarden.core.commands.branch_review.listing import BranchListing, ListedBranch
    from lockwarden.core.commands.branch_review.results import BranchJob, BranchResult, JobOutcome, JobProgress
    from lockwarden.core.commands.committing.target_pins import TargetPins
    from lockwarden.core.reports.model.result import RunResult
    from lockwarden.core.reports.model.reviewed_branch import ReviewedBranch
    from lockwarden.core.values.errors import LockwardenError
    from lockwarden.core.workspace.git.model import Commit
    from lockwarden.tui.state.branch_board import BranchBoard


class OpenBranch(Struct, frozen=True, kw_only=True):
    """The branch that an app shows in place of the working tree."""

    branch: ReviewedBranch
    base: Commit
    is_from_list: bool = False
    is_limited_to_change: bool = False
    """Whether the review leaves out the roots and the entries that the branch does not change."""
    stands_for_branch: bool = False
    """Whether the review has every root and the usual base, so that the list may show its result."""
    open_pins: Callable[[], TargetPins] | None = None
    """None if the session may not run Git, so that a pin cannot get a branch. Blocks."""


class LoadedBranches(NamedTuple):
    listing: BranchListing
    configuration: Hashable
    """Identifies the contents of the CLI configuration."""
    has_changed: Callable[[], bool]
    """Returns whether a ref may have moved since, or the configuration has changed. Blocks, but starts no process."""


class SwitchPlan(NamedTuple):
    directory: Path
    """Where Git must run, in the user's working tree."""
    arguments: tuple[str, ...]
    identify_files: Callable[[], object]
    """Returns another value once Git has written a file of the branch. Blocks."""


class BranchAccess(Protocol):
    """The user's repository, whichever branch the current app shows."""

    def load(self, *, retries: bool) -> LoadedBranches:
        """Blocks, and raises LockwardenError. With `retries`, the branches that could not be read are read again."""

    def start_job(self, job: BranchJob, listener: Callable[[JobOutcome | JobProgress], None]) -> None:
        """Check a branch in the background. Another thread calls `listener`, and last with the outcome."""

    def stop_jobs(self) -> None:
        """Stop the running job, and forget the responses that the jobs share."""

    def condense(self, result: RunResult, *, lacks_modules: bool) -> BranchResult:
        """Turn the result of the open branch's review into its row. Blocks, and raises LockwardenError."""

    def find_top(self) -> Path:
        """Return the top of the user's working tree. Blocks, and raises LockwardenError."""

    def plan_switch(self, revision: str, commit: str) -> SwitchPlan:
        """Blocks, and raises LockwardenError if the branch must not be checked out."""


class Destination(Enum):
    FIRST_REVIEW = auto()
    """The review with which the session began."""


class Switched(NamedTuple):
    """The user has checked a branch out. Its review replaces the first one."""

    base: str


@dataclass(kw_only=True)
class BranchQueue:
    open_access: Callable[[], BranchAccess]
    has_changed: Callable[[], bool] = lambda: True
    """Returns whether the list has to be read again. Blocks."""
    messages: deque[tuple[BranchJob, JobOutcome | JobProgress]] = field(default_factory=deque)
    """Messages from the background check, which keeps running while the list is closed."""
    on_message: Callable[[], None] = lambda: None
    """Wakes the list, if one is shown. Another thread calls it."""
    responses_since: datetime | None = None
    """When the background check has made the first of the requests whose responses it shares."""
    selected: str = ""
    """The full name of the branch at the list's cursor."""
    request: ListedBranch | Destination | Switched | None = None
    """The branch or screen to open once the current app has quit. None ends the session."""
    starts_with_list: bool = False
    opening_error: LockwardenError | None = None
    """Why the requested branch could not be opened."""
    is_half_switched: bool = False
    """Whether a failed switch has left files of its branch in the checkout. They could be hooks."""

    @property
    def access(self) -> BranchAccess:
        return self.open_access()

    @cached_property
    def board(self) -> BranchBoard:
        from lockwarden.tui.state.branch_board import BranchBoard

        return BranchBoard()

    def take_request(self) -> ListedBranch | Destination | Switched | None:
        request, self.request = self.request, None
        return request

    def advance(self, now: datetime) -> bool:
        """Take what the background check has reported, and give it the next job. Return whether anything changed."""
        from lockwarden.tui.state.branch_board import MAX_AGE

        has_news = bool(self.messages)
        while self.messages:
            self.board.receive(*self.messages.popleft(), now)
        job = self.board.start_job(self.selected, now)
        if job is None:
            return has_news
        if self.responses_since is not None and now - self.responses_since >= MAX_AGE:
            self.stop_jobs()
        self.responses_since = self.responses_since or now
        self.access.start_job(job, partial(self._deliver, job))
        return True

    def _deliver(self, job: BranchJob, message: JobOutcome | JobProgress) -> None:
        self.messages.append((job, message))
        self.on_message()

    def stop_jobs(self) -> None:
        self.access.stop_jobs()
        self.responses_since = None
