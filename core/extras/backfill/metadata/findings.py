"""A finding from a registry metadata audit."""

from msgspec import Struct

from lockwarden.core.values import ProblemCode, Severity


class MetadataFinding(Struct, frozen=True, kw_only=True):
    code: ProblemCode
    severity: Severity
    message: str
    """May contain untrusted text."""
    hint: str = ""
    version: int | None = None
    """The version's index. None if the finding applies to the whole file."""
    target: int | None = None
    """The target's index within the version."""
