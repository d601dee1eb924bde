"""The parts of a GitHub Actions event that describe a pull request. Gitea and Forgejo use the same format."""

from pathlib import Path

import msgspec
from msgspec import Struct


class EventRepository(Struct, frozen=True):
    full_name: str = ""
    clone_url: str = ""


class EventBranch(Struct, frozen=True):
    sha: str = ""
    repo: EventRepository | None = None
    """None if a fork has been deleted."""


class PullRequest(Struct, frozen=True):
    head: EventBranch = EventBranch()
    base: EventBranch = EventBranch()
    merged: bool | None = None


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
        if self.pull_request is None or self.pull_request.merged:
            return ""
        return self.pull_request.head.sha


def read_github_event(path: Path) -> GitHubEvent:
    """Raises OSError, and ValueError if the file is not an event."""
    try:
        return msgspec.json.decode(path.read_bytes(), type=GitHubEvent)
    except msgspec.DecodeError as error:
        raise ValueError(str(error)) from error
