"""Load review contexts that also show what has changed since the last commit."""

from typing import Self

from msgspec.structs import asdict

from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.review.context import ReviewContext
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.workspace.context_finder import ContextFinder


class UncommittedContextFinder(ContextFinder, frozen=True, kw_only=True):
    """Attaches the context of HEAD without changing which policy and approvals apply."""

    @classmethod
    def from_finder(cls, finder: ContextFinder) -> Self:
        return cls(**asdict(finder))

    def load_context(self, lock_file: LockFile, *, base: str = "") -> ReviewContext:
        context = super().load_context(lock_file, base=base)
        try:
            committed = context if base == "HEAD" else super().load_context(lock_file, base="HEAD")
        except LockwardenError:  # No repository or no usable commit. The user did not ask for this comparison.
            return context
        return context.with_committed(committed, lock_file.data)
