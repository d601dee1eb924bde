"""The commit that added a bad hash to a lock file."""

from datetime import datetime
from typing import Final

from msgspec import Struct

_SHORT_ID_LENGTH: Final = 12


class HashCommit(Struct, frozen=True, kw_only=True):
    """Whoever made the commit has chosen its date, its author and its subject. Escape them before display."""

    id: str
    authored: datetime | None
    """In UTC. None if the commit has no valid date."""
    author: str
    """As `Name <email>`."""
    subject: str

    def describe(self) -> str:
        """Return the words that follow "added in". The subject is last, so it cannot pass for part of the rest."""
        date = "" if self.authored is None else f" on {self.authored:%Y-%m-%d}"
        return f"commit {self.id[:_SHORT_ID_LENGTH]}{date} (unverified author {self.author}): {self.subject}"
