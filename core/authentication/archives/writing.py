"""Writes extracted files and directories, confined to the destination.

As in go-getter 1.8.6, links are never created, so no path can resolve outside the destination.
"""

import os
import stat
from collections.abc import Iterable
from typing import Final

from lockwarden.core.authentication.archives.names import clean_name, has_path_traversal
from lockwarden.core.authentication.archives.oddities import format_member_name
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError

MAX_DIRECTORY_DEPTH: Final = 256
"""A depth of about a thousand overflows recursive tools, including those that delete directories."""
_DIRECTORY_MODE: Final = 0o755
_WRITING_MODE: Final = 0o600
"""Keeps a file private while it is being written."""


def resolve_member_path(name: bytes, *, is_folder: bool) -> bytes:
    """Return a member's path relative to the destination. Raises ArchiveError for an unsafe or invalid name."""
    if has_path_traversal(name):
        raise ArchiveError(
            f"entry contains “..” (path traversal): “{format_member_name(name)}”", code=ArchiveFault.CLIMBING_NAME
        )
    path = clean_name(name)
    if b"\0" in path or (not path and not is_folder):
        raise ArchiveError(
            f"cannot unpack “{format_member_name(name)}” because it is not a valid file name",
            code=ArchiveFault.UNNAMED_FILE,
        )
    if path.count(b"/") > MAX_DIRECTORY_DEPTH:
        raise ArchiveError(
            f"cannot unpack “{format_member_name(name)}” because it is nested more than "
            f"{MAX_DIRECTORY_DEPTH} levels deep",
            code=ArchiveFault.NOT_UNPACKED,
        )
    return path


def write_file(folder: bytes, path: bytes, pieces: Iterable[bytes], *, permissions: int) -> None:
    """Write a file, creating its parents and replacing any earlier duplicate. Raises OSError."""
    make_directories(folder, path.rpartition(b"/")[0])
    target = os.path.join(folder, path)  # noqa: PTH118 - names are bytes
    flags = os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_NOFOLLOW | os.O_CLOEXEC
    _make_writable(target)
    with open(os.open(target, flags, _WRITING_MODE), "wb") as output:  # noqa: PTH123
        output.writelines(pieces)
        os.fchmod(output.fileno(), permissions)


def make_directories(folder: bytes, path: bytes) -> None:
    for part in filter(None, path.split(b"/")):
        folder = os.path.join(folder, part)  # noqa: PTH118 - names are bytes
        try:
            os.mkdir(folder, _DIRECTORY_MODE)  # noqa: PTH102 - names are bytes
        except FileExistsError:
            if not stat.S_ISDIR(os.lstat(folder).st_mode):
                raise NotADirectoryError(20, "the same path is listed as both a file and a directory") from None


def _make_writable(target: bytes) -> None:
    """Allow a duplicate entry to overwrite an earlier read-only file."""
    try:
        if stat.S_ISREG(os.lstat(target).st_mode):
            os.chmod(target, _WRITING_MODE)  # noqa: PTH101 - names are bytes
    except FileNotFoundError:
        return
