"""Collects the errors in a policy or approvals file so that they can be reported together."""

from collections.abc import Iterable
from typing import Final

from lockwarden.core.values.diagnostics import Diagnostic

MAX_DIAGNOSTICS: Final = 100
"""Validation stops after this many errors."""

_MAX_NAME_LENGTH: Final = 64
"""Longer names are truncated in messages. All valid names are much shorter."""


class TooManyDiagnostics(Exception):  # noqa: N818
    """The MAX_DIAGNOSTICS limit was reached."""


class BlockDiagnostics:
    def __init__(self) -> None:
        self.diagnostics: list[Diagnostic] = []

    def add(self, line: int, message: str, *, hint: str = "") -> None:
        """Add a diagnostic. Raises TooManyDiagnostics at the limit."""
        self.diagnostics.append(Diagnostic(line=line, message=message, hint=hint))
        if len(self.diagnostics) >= MAX_DIAGNOSTICS:
            limit_message = f"stopped after {MAX_DIAGNOSTICS} errors. The rest of the file was not checked"
            self.diagnostics.append(Diagnostic(line=line, message=limit_message))
            raise TooManyDiagnostics

    @property
    def sorted_diagnostics(self) -> tuple[Diagnostic, ...]:
        return tuple(sorted(self.diagnostics, key=lambda diagnostic: diagnostic.line))


def quote_name(name: str) -> str:
    """Quote a name for a message, truncating it if necessary."""
    return f"“{name if len(name) <= _MAX_NAME_LENGTH else name[:_MAX_NAME_LENGTH] + '…'}”"


def suggest_name(name: str, candidates: Iterable[str]) -> str:
    """Return the closest candidate for a misspelt name, or an empty string."""
    if len(name) > _MAX_NAME_LENGTH:
        return ""
    import difflib

    return next(iter(difflib.get_close_matches(name.lower(), tuple(candidates), n=1, cutoff=0.6)), "")


def join_names(names: Iterable[str]) -> str:
    """Join names as `a, b and c`."""
    *first, last = names
    return f"{', '.join(first)} and {last}" if first else last
