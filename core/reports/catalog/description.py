"""The user-facing description of a problem code."""

from msgspec import Struct

from lockwarden.core.values import Severity


class ProblemDescription(Struct, frozen=True):
    title: str
    """A short lower-case phrase that reads well before "in acme/widget 1.2.3"."""
    description: str
    action: str
    severity: Severity = Severity.WARNING
    """The usual severity."""
    severity_note: str = ""
    """A sentence on when the severity or its effect on the exit code differs, if it ever does."""

    @property
    def help(self) -> str:
        return f"{self.description} {self.action}"
