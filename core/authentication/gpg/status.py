"""Collects gpg's machine-readable status lines, as specified in GnuPG's doc/DETAILS."""

from collections.abc import Iterable, Iterator
from typing import Final

MAX_LINES: Final = 20_000
"""Maximum status lines stored per gpg process."""


class StatusLog:
    """A python-gnupg result object that stores status lines without interpreting them.

    It cannot use slots, because python-gnupg logs the `__dict__` of its results.
    """

    def __init__(self, lines: Iterable[tuple[str, str]] = ()) -> None:
        self.lines = list(lines)
        """(keyword, arguments) pairs in order. gpg percent-escapes text that comes from keys."""
        self.data = b""
        """Standard output."""
        self.stderr = ""
        """Unused, but required by python-gnupg."""
        self.returncode: int | None = None
        self.stopped = ""
        """Describes the limit that stopped gpg. Empty if gpg exited on its own."""
        self.was_interrupted = False
        """Whether gpg timed out or was killed by another process."""

    def handle_status(self, key: str, value: str) -> None:
        """Store a line. Lines past the limit are dropped, since evaluation never needs them."""
        if len(self.lines) < MAX_LINES:
            self.lines.append((key, value))

    def values(self, *keywords: str) -> Iterator[list[str]]:
        """Yield the fields of each line that has one of these keywords."""
        return (value.split() for key, value in self.lines if key in keywords)

    def has(self, *keywords: str) -> bool:
        return any(key in keywords for key, _ in self.lines)
