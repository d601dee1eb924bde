"""A branch that is reviewed without being checked out."""

from datetime import datetime
from typing import Final

from msgspec import Struct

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
    """The Git command that checks the commit out. It can be repeated."""

    @property
    def version(self) -> str:
        """The commit's short ID and date. Nothing is fetched, so the remote may have a newer commit."""
        short_id = self.commit[:_SHORT_ID_LENGTH]
        return short_id if self.committed is None else f"{short_id}, {self.committed:%Y-%m-%d}"
