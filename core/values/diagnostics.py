"""Diagnostics for files and settings."""

from msgspec import Struct

from lockwarden.core.values.origins import BY_DEFAULT, Origin
from lockwarden.core.values.severity import Severity


class Diagnostic(Struct, frozen=True, kw_only=True):
    """A problem in an input, with its location. Messages must not contain secrets."""

    message: str
    severity: Severity = Severity.ERROR
    summary: str = ""
    """A short title, matching Terraform's where there is one."""
    line: int = 0
    """The 1-based line that Terraform would report. 0 for the whole file, or if `origin` has the line."""
    origin: Origin = BY_DEFAULT
    """The file or environment variable, if it is not clear from the context."""
    hint: str = ""
    unreadable: bool = False
    """Whether the whole file is unusable.

    Terraform ignores such a CLI configuration. An audit must stop, or it would query the wrong sources.
    """

    def __str__(self) -> str:
        if self.origin is not BY_DEFAULT:
            return f"{self.origin}: {self.message}"
        return f"line {self.line}: {self.message}" if self.line else self.message
