"""What a run compares the working tree with, and how much of it is checked."""

from __future__ import annotations

from enum import Enum, auto

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.workspace.git.model import AutomaticBase, PushSides


class BaseOrigin(Enum):
    NOT_NEEDED = auto()
    """The command, such as `fix` or `list`, compares nothing. The rules on disk apply."""
    NONE = auto()
    """The user has passed `--no-base`, or nothing has changed. The rules on disk apply."""
    NAMED = auto()
    """`--base`. The rules of that revision apply."""
    CHOSEN = auto()
    """`core/commands/check/defaults.py` has chosen it. Its rules apply if `AutomaticBase.applies_rules` says so."""
    HOOK = auto()
    """The start of the commit or the push that pre-commit asks about, or a job's target. Its rules apply."""


class BasePlan(Struct, frozen=True, kw_only=True):
    origin: BaseOrigin = BaseOrigin.NOT_NEEDED
    revision: str = ""
    """Empty if nothing is compared, as at a hook's first commit or in a job that lacks its target."""
    chosen: AutomaticBase | None = None
    push: PushSides | None = None
    """Set if pre-commit asks about a push. `revision` is then its first side."""

    @classmethod
    def from_name(cls, revision: str) -> BasePlan:
        return cls(origin=BaseOrigin.NAMED, revision=revision) if revision else cls()

    @classmethod
    def from_choice(cls, base: AutomaticBase) -> BasePlan:
        return cls(origin=BaseOrigin.CHOSEN, revision=base.revision, chosen=base)

    @property
    def distrusts_checkout(self) -> bool:
        """Whether the sources, settings and programs in the checkout are refused. A chosen base is less strict."""
        if self.origin is BaseOrigin.CHOSEN:
            return self.chosen is not None and self.chosen.is_for_branch
        return bool(self.revision) or self.chosen is not None

    @property
    def may_miss_branch(self) -> bool:
        """Whether the current branch may have commits that this plan does not compare with their target."""
        return self.origin in {BaseOrigin.NOT_NEEDED, BaseOrigin.HOOK} or self.revision == "HEAD"

    def without_revision(self) -> BasePlan:
        """`chosen` stays, because the providers that it declares as in-house must remain private."""
        return replace(self, revision="")


class CheckScope(Enum):
    EVERYTHING = auto()
    CHANGED_ENTRIES = auto()
    """`--changed-only`: every root is loaded, but an entry that is the same at the base is not authenticated."""
    AFFECTED_ROOTS = auto()
    """`--affected-only`: the roots that the change does not affect are also left out."""
