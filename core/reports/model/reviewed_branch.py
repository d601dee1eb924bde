"""A branch that is reviewed without being checked out."""

from datetime import datetime
from typing import Final

from msgspec import Struct

from lockwarden.core.values.problem import Problem

_SHORT_ID_LENGTH: Final = 8


class ReviewedBranch(Struct, frozen=True, kw_only=True):
    """The names are untrusted text."""

    name: str
    """The revision as the user wrote it."""
    commit: str
    committed: datetime | None
    """None if the commit's date is invalid."""
    base: str
    """The base's name, as `--base` accepts it. Empty if nothing was compared."""
    switch_command: str
    """The Git commands that give the user the files that were checked. They can be repeated."""
    is_behind: bool = False
    """Whether the base has commits that the branch lacks."""
    is_merged: bool = False
    """Whether the files are those of the merge into the base. If not, they are those of `commit`."""
    conflicts: tuple[str, ...] = ()
    """The files that keep Git from merging the branch, relative to the top of the repository."""
    merge_problem: Problem | None = None
    """Why the branch's own commit is checked in place of the merge."""

    @property
    def version(self) -> str:
        """The commit's short ID and date. Nothing is fetched, so the remote may have a newer commit."""
        short_id = self.commit[:_SHORT_ID_LENGTH]
        return short_id if self.committed is None else f"{short_id}, {self.committed:%Y-%m-%d}"

    def describe_comparison(self) -> str:
        """Say which files were checked, and what their diff is against."""
        subject = f"{self.name} ({self.version})"
        if not self.is_merged:
            return f"Compared {subject} with the commit where it left {self.base}. The merge was not checked"
        if self.is_behind:
            return f"{subject} is behind {self.base}. Compared their merge with {self.base}"
        return f"Compared {subject} with {self.base}"
