"""Let the steps of one run share Git's processes and output, although each step opens the repository itself.

A run is one command, or one load of the TUI. The next run starts with nothing, so it sees a new commit or branch.
Never share output that depends on the working tree, because `fix` writes there during its run. Where the tree's
symlinks lead may be shared, because no command creates or redirects one.
"""

from collections.abc import Callable, Hashable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from pathlib import Path
from typing import Final, cast

MAX_SHARED_REPOSITORIES: Final = 8
"""Limits the memory of a run that reads thousands of repositories."""

_shared: ContextVar[dict[Path, dict[Hashable, object]] | None] = ContextVar("shared_git_results", default=None)


@contextmanager
def share_git_results() -> Iterator[None]:
    """Mark the extent of a run in this thread."""
    token = _shared.set({})
    try:
        yield
    finally:
        _shared.reset(token)


def forget_git_results(directory: Path) -> None:
    """Call this after moving a private repository's HEAD."""
    (_shared.get() or {}).pop(directory, None)


def compute_once_per_run[T](directory: Path, key: Hashable, compute: Callable[[], T]) -> T:
    """Return the run's result for a repository and key. Outside a run, always call `compute`."""
    by_directory = _shared.get()
    if by_directory is None:
        return compute()
    if directory not in by_directory and len(by_directory) >= MAX_SHARED_REPOSITORIES:
        return compute()
    results = by_directory.setdefault(directory, {})
    if key not in results:
        results[key] = compute()
    return cast("T", results[key])
