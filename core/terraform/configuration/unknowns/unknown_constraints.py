"""Describe a version constraint that exists or may exist, but whose value is unknown.

Treating it as absent would select the newest version, which its author probably meant to exclude.
"""

from collections.abc import Callable
from enum import Enum, auto
from typing import Final

from msgspec import Struct

from lockwarden.core.terraform.configuration.unknowns.invalid_values import Rejection

SYNTAX_HINT: Final = "correct the file. `terraform validate` or `tofu validate` shows the details"
PARSER_LIMIT_HINT: Final = "split the file into smaller ones, or move deeply nested values into `locals`"


class UnknownCause(Enum):
    UNREADABLE = auto()
    """The constraint or its file is invalid, so `init` fails with any version."""
    COMPUTED = auto()
    """The constraint may be valid, but Lockwarden cannot evaluate it. The user may know what it allows."""


class UnknownConstraint(Struct, frozen=True, kw_only=True):
    cause: UnknownCause
    path: str
    """The absolute path of the file."""
    line: int
    reason: str
    hint: str = ""
    """How to correct an unreadable constraint."""

    @property
    def is_computed(self) -> bool:
        return self.cause is UnknownCause.COMPUTED

    def describe(self, format_path: Callable[[str], str]) -> str:
        return f"{self.reason} ({format_path(self.path)}:{self.line})"


def describe_unknown_constraint(rejection: Rejection | None, path: str, line: int) -> UnknownConstraint:
    """A constraint that is not known to be invalid is computed."""
    if rejection is None:
        reason = "Lockwarden cannot evaluate the version constraint"
        return UnknownConstraint(cause=UnknownCause.COMPUTED, path=path, line=line, reason=reason)
    return UnknownConstraint(
        cause=UnknownCause.UNREADABLE, path=path, line=line, reason=rejection.message, hint=rejection.hint
    )
