"""What a session knows about the branches. Each branch is reviewed by an app of its own, which this outlives."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import TYPE_CHECKING, NamedTuple

from msgspec import Struct

from lockwarden.core.reports.model.concerns import Attention

if TYPE_CHECKING:  # Most sessions never open the list.
    from lockwarden.core.commands.branch_review.listing import BranchListing, ListedBranch
    from lockwarden.core.reports.model.reviewed_branch import ReviewedBranch
    from lockwarden.core.workspace.git.model import Commit


class BranchVerdict(Struct, frozen=True, kw_only=True):
    """The result of a branch's review, with the two commits that it is about."""

    attention: Attention
    label: str
    """One or two words."""
    text: str
    hint: str = ""
    commit: str
    base: Commit | None = None
    """None if the branch could not be opened."""


class OpenBranch(Struct, frozen=True, kw_only=True):
    """The branch that an app shows in place of the working tree."""

    branch: ReviewedBranch
    base: Commit
    is_from_list: bool = False
    stands_for_branch: bool = False
    """Whether the review has every root and the usual base, so that the list may show its result."""


class LoadedBranches(NamedTuple):
    listing: BranchListing
    has_changed: Callable[[], bool]
    """Returns whether a ref may have moved since. Blocks, but starts no process."""


class Destination(Enum):
    FIRST_REVIEW = auto()
    """The review with which the session began."""


@dataclass(kw_only=True)
class BranchQueue:
    load: Callable[[], LoadedBranches]
    """Blocks, and raises LockwardenError."""
    verdicts: dict[str, BranchVerdict] = field(default_factory=dict)
    """By the branch's commit."""
    selected: str = ""
    """The full name of the branch at the list's cursor."""
    request: ListedBranch | Destination | None = None
    """What to show once the current app has quit. None ends the session."""
    starts_with_list: bool = False

    def take_request(self) -> ListedBranch | Destination | None:
        request, self.request = self.request, None
        return request

    def find_verdict(self, branch: ListedBranch, listing: BranchListing) -> BranchVerdict | None:
        """A verdict is forgotten when the branch or its base moves, because the rules come from the base's tip."""
        verdict = self.verdicts.get(branch.commit)
        if verdict is None or verdict.base is None:
            return verdict
        return verdict if listing.tips.get(verdict.base.ref) == verdict.base.id else None
