"""Walk untrusted directory trees of any depth."""

import os
from collections.abc import Callable, Iterator
from pathlib import Path


def _ignore_error(_: OSError) -> None:
    """Skip unreadable directories."""


def walk_directory(
    top: Path | str,
    *,
    on_error: Callable[[OSError], object] = _ignore_error,
    before_listing: Callable[[str], None] | None = None,
) -> Iterator[tuple[str, list[str], list[str]]]:
    """Like `os.walk`, but iterative, so that deep nesting cannot cause a RecursionError.

    Symlinks are classified by their target but not followed. Modify the directory list in place to prune or reorder the
    walk. `on_error` is called for each unreadable directory.
    """
    pending = [str(top)]
    while pending:
        current = pending.pop()
        if before_listing is not None:
            before_listing(current)
        directories: list[str] = []
        others: list[str] = []
        links: set[str] = set()
        try:
            with os.scandir(current) as entries:
                for entry in entries:
                    (directories if points_to_directory(entry) else others).append(entry.name)
                    if entry.is_symlink():
                        links.add(entry.name)
        except OSError as error:
            on_error(error)
            continue
        yield current, directories, others
        pending += (os.path.join(current, directory) for directory in reversed(directories) if directory not in links)  # noqa: PTH118


def points_to_directory(entry: os.DirEntry[str]) -> bool:
    try:
        return entry.is_dir()
    except OSError:
        return False
