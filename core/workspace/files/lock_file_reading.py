"""Read lock files from disk and detect modifications.

A change can replace a lock file with a symlink, a pipe or a directory.
"""

from __future__ import annotations

import errno
import os
import stat
from pathlib import Path
from typing import Final

from lockwarden.core.lockfile.model import LOCK_FILE_NAME, LockFile
from lockwarden.core.lockfile.read import MAX_BYTES, parse, refuse_oversize
from lockwarden.core.lockfile.second_reader import SecondReader
from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.values.clients import Client
from lockwarden.core.values.errors import LockFileError
from lockwarden.core.values.hints import Action, Hint

_INIT: Final = "run `terraform init` or `tofu init` to create one, or specify the path of a lock file"
_LINK: Final = "fix the symlink, or specify the file's real path"
_ACCESS: Final = "check the read permissions"
_NAME: Final = "specify a lock file or its directory"


_Stamp = tuple[int, int, int, int] | None


def read(path: Path, second_reader: SecondReader, *, client: Client | None = None) -> LockFile:
    """Read and parse a lock file, or the one in a directory, following symlinks.

    Raises LockFileError if it is missing or unreadable, and LockFileInvalidError if it is invalid.
    """
    try:
        file = file_of(path)
    except OSError as error:
        raise LockFileError(f"cannot read {path}: {error.strerror}", path=str(path), hint=_ACCESS) from error
    return parse(read_bytes(file), path=str(file), second_reader=second_reader, client=client)


def file_of(path: Path) -> Path:
    """Append the lock file's name to a directory path, unless the directory has that name. Raises OSError."""
    return path / LOCK_FILE_NAME if path.name != LOCK_FILE_NAME and path.is_dir() else path


def _where_else(path: Path) -> str:
    from lockwarden.core.system.lock_file_search import first_below

    nested = first_below(path.parent) if path.name == LOCK_FILE_NAME and path.parent.is_dir() else None
    if nested is None:
        return _INIT
    return Hint(
        f"use `--recursive` to include lock files in subdirectories, such as {nested}. Otherwise, {_INIT}",
        Action.SEARCH_RECURSIVELY,
        path=nested,
        alternative=_INIT,
    )


def read_bytes(path: Path) -> bytes:
    """Read a regular file of at most MAX_BYTES. Raises LockFileError."""
    name = str(path)
    try:
        descriptor = open_to_read(path, follow=True)
        try:
            if not stat.S_ISREG(os.fstat(descriptor).st_mode):
                raise LockFileError(f"{name} is not a regular file", path=name, hint=_NAME)
            with open(descriptor, "rb", closefd=False) as file:
                data = file.read(MAX_BYTES + 1)
        finally:
            os.close(descriptor)
    except (FileNotFoundError, NotADirectoryError) as error:
        if path.is_symlink():
            message, hint = f"{name} is a broken symlink", _LINK
        else:
            message, hint = f"lock file not found: {name}", _where_else(path)
        raise LockFileError(message, path=name, hint=hint) from error
    except OSError as error:
        if error.errno == errno.ELOOP:
            raise LockFileError(f"cannot read {name}: too many levels of symlinks", path=name, hint=_LINK) from error
        raise LockFileError(f"cannot read {name}: {error.strerror}", path=name, hint=_ACCESS) from error
    except ValueError as error:
        raise LockFileError(f"invalid path: {name!r}", path=name, hint=_NAME) from error
    refuse_oversize(data, name)
    return data


class SeenFiles:
    """Detects changes by polling. Rereads a file only if its inode, size or modification time changed."""

    def __init__(self) -> None:
        self._known: dict[Path, tuple[_Stamp, bytes, bool]] = {}

    def differs(self, path: Path, known: bytes) -> bool:
        """Return whether the file is missing or no longer contains `expected`. Usually costs one `stat` call.

        Misses a same-size write within the timestamp resolution, so saving compares the contents again.
        """
        stamp, cached = _stamp(path), self._known.get(path)
        if cached is not None and cached[0] == stamp and cached[1] is known:
            return cached[2]
        try:
            differs = stamp is None or read_bytes(path) != known
        except LockFileError:
            differs = True
        self._known[path] = (stamp, known, differs)
        return differs


def _stamp(path: Path) -> _Stamp:
    try:
        status = path.stat()
    except (OSError, ValueError):
        return None
    return status.st_dev, status.st_ino, status.st_size, status.st_mtime_ns


def is_folder(path: str) -> bool:
    try:
        return Path(path).is_dir()
    except (OSError, ValueError):
        return False  # The error is reported when the path is read.
