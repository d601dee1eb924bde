"""Notice when the files that a review has read change on disk.

The functions that read the repository call `note_file` and `note_directory` first. Inside `InputWatch.recording`, that
stores the path's status. An edit at any later time, even during the same read, therefore shows up as a difference.
"""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from pathlib import Path
from typing import Final

from lockwarden.core.system.on_demand import demand

TOOL_DIRECTORIES: Final = frozenset(
    {
        ".external_modules",  # Checkov
        ".git",
        ".infracost",
        ".terraform",
        ".terraform.d",
        ".terragrunt-cache",
        ".terragrunt-stack",
        ".terraspace-cache",
        ".tox",
        ".venv",
        "node_modules",
    }
)
"""Tools fill these with downloaded or generated files, which hold no roots even if they were committed."""
_IGNORE_FILE: Final = ".gitignore"
DISCOVERED_SUFFIXES: Final = (".hcl", ".tf", ".tofu", ".json", ".tfvars", _IGNORE_FILE)
"""The files that are found by listing a directory. Others are read by name, and so are noted one by one."""

type _Status = tuple[int, int, int, int] | None
"""None if the path does not exist."""
_active: ContextVar[InputWatch | None] = ContextVar("input_watch", default=None)


class InputWatch:
    """The status of every path that was read or looked for."""

    def __init__(self) -> None:
        self._files: dict[str, _Status] = {}
        self._directories: dict[str, tuple[_Status, frozenset[str]]] = {}

    @contextmanager
    def recording(self) -> Iterator[None]:
        """Record the paths that this thread reads."""
        token = _active.set(self)
        try:
            yield
        finally:
            _active.reset(token)

    def add_file(self, path: str) -> None:
        if path not in self._files:
            self._files[path] = _read_status(path)

    def add_directory(self, path: str) -> None:
        if path in self._directories:
            return
        status = _read_status(path)
        names = _list_relevant_names(path)
        self._directories[path] = (status, names)
        if _IGNORE_FILE in names:
            self.add_file(f"{path}/{_IGNORE_FILE}")

    def has_changed(self) -> bool:
        """Return whether any recorded path may have changed. Blocks, for about one `stat` call per path."""
        if any(_read_status(path) != status for path, status in self._files.items()):
            return True
        for path, (status, names) in self._directories.items():
            current = _read_status(path)
            if current == status:
                continue
            # An editor's swap file or a build's output changes the directory, but not the review.
            if _list_relevant_names(path) != names:
                return True
            self._directories[path] = (current, names)
        return False


def note_file(path: Path | str) -> None:
    """Call this before reading a file, or testing whether it exists."""
    demand(path)
    watch = _active.get()
    if watch is not None:
        watch.add_file(str(path))


def note_directory(path: Path | str) -> None:
    """Call this before listing a directory."""
    watch = _active.get()
    if watch is not None:
        watch.add_directory(str(path))


def is_recording() -> bool:
    return _active.get() is not None


def _read_status(path: str) -> _Status:
    try:
        status = os.stat(path)  # noqa: PTH116 - pathlib would double the cost of a poll
    except OSError, ValueError:
        return None
    # Unlike the modification time, the change time cannot be restored by the program that edits the file.
    return status.st_ino, status.st_size, status.st_mtime_ns, status.st_ctime_ns


def _list_relevant_names(path: str) -> frozenset[str]:
    try:
        with os.scandir(path) as entries:
            return frozenset(
                entry.name for entry in entries if entry.name.endswith(DISCOVERED_SUFFIXES) or entry.is_dir()
            )
    except OSError, ValueError:
        return frozenset()
