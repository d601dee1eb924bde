"""The parts of a GitHub Actions event that describe a pull request. Gitea and Forgejo use the same format."""

from pathlib import Path

import msgspec
from msgspec import Struct


class EventRepository(Struct, frozen=True):
    full_name: str = ""
    clone_url: str = ""


class EventBranch(Struct, frozen=True):
    ref: str = ""
    sha: str = ""
    repo: EventRepository | None = None
    """None if a fork has been deleted."""


class Stack(Struct, frozen=True):
    base: EventBranch = EventBranch()
    """The branch that the whole stack would be merged into."""


class PullRequest(Struct, frozen=True):
    head: EventBranch = EventBranch()
    base: EventBranch = EventBranch()
    """In a stack, the branch of the pull request below."""
    stack: Stack | None = None
    merged: bool | None = None
    merged_at: str | None = None
    """The event of a review has only this field, and not `merged`."""

    @property
    def is_merged(self) -> bool:
        return bool(self.merged or self.merged_at)

    @property
    def final_base(self) -> EventBranch:
        return self.base if self.stack is None else self.stack.base


class MergeGroup(Struct, frozen=True):
    base_ref: str = ""
    base_sha: str = ""


class GitHubEvent(Struct, frozen=True):
    pull_request: PullRequest | None = None
    merge_group: MergeGroup = MergeGroup()

    @property
    def required_head(self) -> str:
        """The commit that the checkout must contain, or an empty string if there is none to look for."""
        # After a squash or a rebase, the target branch does not contain the pull request's commits.
        if self.pull_request is None or self.pull_request.is_merged:
            return ""
        return self.pull_request.head.sha


def read_github_event(path: Path) -> GitHubEvent:
    """Raises OSError, and ValueError if the file is not an event."""
    try:
        return msgspec.json.decode(path.read_bytes(), type=GitHubEvent)
    except msgspec.DecodeError as error:
        raise ValueError(str(error)) from error
