"""Severity levels for diagnostics and findings."""

from enum import StrEnum


class Severity(StrEnum):
    """Errors fail a check. Warnings and notes do not."""

    ERROR = "error"
    WARNING = "warning"
    NOTE = "note"
    """Informational only."""
