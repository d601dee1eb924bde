"""Install a module atomically by staging it next to the destination and renaming it."""

from __future__ import annotations

import os
import re
import shutil
import tempfile
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Final

from lockwarden.core.system.symlinks import link_on_the_way
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError, InputError, SaveError

_PREFIX: Final = ".lockwarden-"
_UMASKED: Final = 0o755
_WILD: Final = re.compile(r"[*\[\\]")
_ABSENT: Final = "choose a new or empty directory"


class Staging:
    """A private temporary directory and its final destination."""

    def __init__(self, folder: Path, target: Path) -> None:
        self.folder = folder
        self._target = target

    def place(self) -> None:
        """Move the directory to its destination. Raises SaveError if that is occupied or the move fails."""
        mask = os.umask(0)
        os.umask(mask)
        try:
            self.folder.chmod(_UMASKED & ~mask)
            self.folder.rename(self._target)
        except OSError as error:
            raise SaveError(f"cannot create {self._target}: {error.strerror}", hint=_ABSENT) from error


@asynccontextmanager
async def staging(named: str) -> AsyncIterator[Staging]:
    """Yield a staging directory, and remove it on exit unless it was committed.

    Raises InputError if the destination is occupied or not writable.
    """
    target = _target(named)
    try:
        directory = Path(tempfile.mkdtemp(prefix=_PREFIX, dir=target.parent))
    except OSError as error:
        raise InputError(
            f"cannot write to {target.parent}: {error.strerror}",
            hint="check that this directory exists and is writable",
        ) from error
    try:
        yield Staging(directory, target)
    finally:
        # Remove synchronously: waiting for a thread could be cancelled again.
        shutil.rmtree(directory, ignore_errors=True)


def _target(named: str) -> Path:
    if not named or "\0" in named:
        raise InputError("a destination directory is required", hint=_ABSENT)
    target = Path(os.path.abspath(named))  # noqa: PTH100 - no link may be followed
    if (link := link_on_the_way(target)) is not None:
        raise InputError(
            f"refusing to write through {link}, a symlink in the working tree",
            hint="choose a destination whose path has no symlinks in the working tree",
        )
    if not os.path.lexists(target):
        return target
    if target == Path.cwd() or target.is_symlink() or not target.is_dir() or any(target.iterdir()):
        raise InputError(f"{target} already exists", hint=_ABSENT)
    return target


def module_folder(tree: Path, subdirectory: str) -> str:
    """Expand a source's subdirectory pattern. Raises ArchiveError unless exactly one directory matches."""
    if not subdirectory:
        return ""
    matches = [""]
    for part in filter(None, subdirectory.split("/")):
        matches = [f"{parent}/{name}" if parent else name for parent in matches for name in _named(tree / parent, part)]
    reason = ""
    if not matches:
        reason = "not found"
    elif len(matches) > 1:
        reason = "matches multiple paths"
    elif not (tree / matches[0]).is_dir():
        reason = "is not a directory"
    if reason:
        raise ArchiveError(f"subdir “{subdirectory}” {reason}", code=ArchiveFault.NO_SUBDIRECTORY, hint=_holds(tree))
    return matches[0]


def _named(folder: Path, part: str) -> list[str]:
    try:
        names = sorted(path.name for path in folder.iterdir())
    except OSError:
        return []
    if not _WILD.search(part):
        return [part] if part in names else []
    if "[" in part or "\\" in part:
        message = f"subdir “{part}” uses an unsupported glob pattern"
        raise ArchiveError(message, code=ArchiveFault.NO_SUBDIRECTORY, hint="use the exact directory name")
    # No need to handle "?", which starts the query in a source address.
    pattern = re.compile(".*".join(map(re.escape, part.split("*"))), re.DOTALL)
    return [name for name in names if pattern.fullmatch(name)]


def _holds(tree: Path) -> str:
    directories = sorted(path.name for path in tree.iterdir() if path.is_dir())[:10]
    return (
        f"use one of the package's directories: {', '.join(directories)}"
        if directories
        else "the package has no subdirectories"
    )
