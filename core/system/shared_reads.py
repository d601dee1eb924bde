"""Let the steps of a read-only run share what they read from the working tree.

A run is one `check` or `list`, one load of the TUI, or `fix` or `resolve` before its first write. A step that follows
a write must not get the same object, because it would miss the edit.
"""

from collections.abc import Callable, Hashable
from typing import Final, cast


class SharedReads:
    """All steps that use one instance must have the same environment and current directory."""

    def __init__(self) -> None:
        self.unrelated_directories: frozenset[str] | None = None
        """The real paths below which there is no configuration and no lock file. None unless Git was asked."""
        self._results: dict[Hashable, object] = {}

    def read_once[T](self, key: Hashable, read: Callable[[], T]) -> T:
        """Return the run's result for the key. If `read` raises an error, the next step tries again."""
        if key not in self._results:
            self._results[key] = read()
        return cast("T", self._results[key])


class _NotShared(SharedReads):
    def read_once[T](self, key: Hashable, read: Callable[[], T]) -> T:  # noqa: ARG002 - stores nothing
        return read()


NOT_SHARED: Final[SharedReads] = _NotShared()
"""The default, which is safe for a command that writes."""
