"""Install a module atomically by staging it next to the destination and renaming it."""

import os
import re
import shutil
import tempfile
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Final

from lockwarden.core.system.symlinks import find_symlinked_parent
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError, InputError, SaveError

_PREFIX: Final = ".lockwarden-"
_DIRECTORY_MODE: Final = 0o755
_GLOB_CHARACTER: Final = re.compile(r"[*\[\\]")
_DESTINATION_HINT: Final = "choose a new or empty destination directory"


class StagingDirectory:
    """A private temporary directory and its final destination."""

    def __init__(self, directory: Path, target: Path) -> None:
        self.directory = directory
        self._target = target

    def commit(self) -> None:
        """Move the directory to its destination. Raises SaveError if that is occupied or the move fails."""
        mask = os.umask(0)
        os.umask(mask)
        try:
            self.directory.chmod(_DIRECTORY_MODE & ~mask)
            self.directory.rename(self._target)
        except OSError as error:
            raise SaveError(f"cannot create {self._target}: {error.strerror}", hint=_DESTINATION_HINT) from error


@asynccontextmanager
async def stage_directory(destination: str) -> AsyncIterator[StagingDirectory]:
    """Yield a staging directory, and remove it on exit unless it was committed.

    Raises InputError if the destination is occupied or not writable.
    """
    target = _validate_destination(destination)
    try:
        directory = Path(tempfile.mkdtemp(prefix=_PREFIX, dir=target.parent))
    except OSError as error:
        raise InputError(
            f"cannot write to {target.parent}: {error.strerror}",
            hint=f"check that {target.parent} exists and is writable",
        ) from error
    try:
        yield StagingDirectory(directory, target)
    finally:
        # Remove synchronously: waiting for a thread could be cancelled again.
        shutil.rmtree(directory, ignore_errors=True)


def _validate_destination(destination: str) -> Path:
    if not destination or "\0" in destination:
        raise InputError("a destination directory is required", hint=_DESTINATION_HINT)
    target = Path(os.path.abspath(destination))  # noqa: PTH100 - no link may be followed
    if (link := find_symlinked_parent(target)) is not None:
        raise InputError(
            f"refusing to write through {link}, a symlink in the working tree",
            hint="choose another destination, or pass the real path that the symlink points to",
        )
    if not os.path.lexists(target):
        return target
    if target == Path.cwd() or target.is_symlink() or not target.is_dir() or any(target.iterdir()):
        raise InputError(f"destination {target} already exists", hint=_DESTINATION_HINT)
    return target


def resolve_subdirectory(tree: Path, subdirectory: str) -> str:
    """Expand a source's subdirectory pattern. Raises ArchiveError unless exactly one directory matches."""
    if not subdirectory:
        return ""
    matches = [""]
    for part in filter(None, subdirectory.split("/")):
        matches = [
            f"{parent}/{name}" if parent else name for parent in matches for name in _match_names(tree / parent, part)
        ]
    reason = ""
    if not matches:
        reason = "not found"
    elif len(matches) > 1:
        reason = "matches multiple paths"
    elif not (tree / matches[0]).is_dir():
        reason = "is not a directory"
    if reason:
        raise ArchiveError(
            f"cannot install the module: subdir “{subdirectory}” {reason}",
            code=ArchiveFault.NO_SUBDIRECTORY,
            hint=_suggest_directories(tree),
        )
    return matches[0]


def _match_names(directory: Path, part: str) -> list[str]:
    try:
        names = sorted(path.name for path in directory.iterdir())
    except OSError:
        return []
    if not _GLOB_CHARACTER.search(part):
        return [part] if part in names else []
    if "[" in part or "\\" in part:
        message = f"the module subdirectory “{part}” uses an unsupported glob pattern"
        raise ArchiveError(
            message,
            code=ArchiveFault.NO_SUBDIRECTORY,
            hint="write the exact directory name after `//` in the module source",
        )
    # No need to handle "?", which starts the query in a source address.
    pattern = re.compile(".*".join(map(re.escape, part.split("*"))), re.DOTALL)
    return [name for name in names if pattern.fullmatch(name)]


def _suggest_directories(tree: Path) -> str:
    directories = sorted(path.name for path in tree.iterdir() if path.is_dir())[:10]
    return (
        f"after `//` in the module source, use one of the package's directories: {', '.join(directories)}"
        if directories
        else "remove the `//` path from the module source, because the package has no subdirectories"
    )
