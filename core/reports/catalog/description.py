"""The user-facing description of a problem code."""

from __future__ import annotations

from msgspec import Struct

from lockwarden.core.values.severity import Severity


class Meaning(Struct, frozen=True):
    name: str
    """A short lower-case phrase that reads well before "in acme/widget 1.2.3"."""
    sense: str
    advice: str
    severity: Severity = Severity.WARNING
    """The usual severity."""
    otherwise: str = ""
    """A sentence on when the severity differs, if it ever does."""

    @property
    def help(self) -> str:
        return f"{self.sense} {self.advice}"
