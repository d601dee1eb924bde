"""A version that the user may choose for an upgrade."""

from collections.abc import Mapping, Sequence
from enum import StrEnum

from msgspec import Struct

from lockwarden.core.values import Version


class Obstacle(StrEnum):
    """Why `fix` would or might refuse a version, most important first."""

    DENIED = "denied"
    KEY_DENIED = "signed by a denied key"
    TOO_NEW = "too new"
    NEW_SIGNER = "another signer"
    EXCLUDED = "excluded by a constraint"
    NEEDS_EDIT = "needs a constraint edit"
    UNKNOWN_CONSTRAINT = "constraint unknown"
    UNCHECKED = "signer or age not checked"


class VersionChoice(Struct, frozen=True, kw_only=True):
    version: Version
    is_latest: bool
    """Whether this is the newest candidate of any of the roots."""
    newest_allowed_in: tuple[str, ...]
    """The lock files for which `upgrade` would choose this version."""
    obstacles: Mapping[Obstacle, Sequence[str]]
    """Each with the lock files that have it."""
    is_committed: bool = False
    """Whether one of the lock files has this version at HEAD, so that the user can go back to it."""
