"""Find, read and atomically replace registry metadata files."""

import contextlib
import errno
import fcntl
import os
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.extras.backfill.metadata.model import MAX_SIZE, parse_metadata_path
from lockwarden.core.system.atomic_writing import describe_os_error, stage_file, sync_directory
from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.system.walking import walk_directory
from lockwarden.core.values.errors import FileChangedError, InputError, MetadataError, SaveError

_METADATA_PATH: Final = re.compile(r"(?:.*/)?providers(?:/[^/]+){0,3}\Z", re.IGNORECASE | re.DOTALL)
"""Matches metadata files and the directories that can contain them."""


class MetadataPath(Struct, frozen=True, kw_only=True):
    """The path of a metadata file, or of a directory that could not be searched."""

    path: Path
    display_path: str
    namespace: str = ""
    name: str = ""
    """`namespace` and `name` are empty for a directory that could not be searched."""

    @property
    def provider(self) -> str:
        """The lower-case `namespace/name` used in published paths."""
        return f"{self.namespace}/{self.name}".lower()


def find_metadata_files(directory: Path) -> tuple[MetadataPath, ...]:
    """Return the provider metadata files under `directory`, sorted by path.

    Symlinks are not followed. They are returned along with unreadable directories, so that reading them reports an
    error and nothing is skipped silently. Raises InputError if there are no files.
    """
    files = tuple(_walk_metadata_files(directory))
    if not files:
        reason = "no such directory" if not directory.is_dir() else "expected providers/LETTER/NAMESPACE/NAME.json"
        raise InputError(
            f"no registry metadata in {directory}: {reason}",
            hint="pass a checkout of a registry repository, such as opentofu/registry",
        )
    return files


def _walk_metadata_files(directory: Path) -> Iterator[MetadataPath]:
    unreadable: list[MetadataPath] = []

    def record_error(error: OSError) -> None:
        path = Path(os.fsdecode(error.filename))
        unreadable.append(MetadataPath(path=path, display_path=str(path)))

    for parent, subdirectories, names in walk_directory(directory, on_error=record_error):
        subdirectories.sort()
        if ".git" in subdirectories:
            subdirectories.remove(".git")
        for name in subdirectories:
            path = Path(parent, name)
            if os.path.islink(path) and _METADATA_PATH.match(path.absolute().as_posix()):  # noqa: PTH114 - the method raises
                yield MetadataPath(path=path, display_path=str(path))
        for name in sorted(names):
            path = Path(parent, name)
            parts = parse_metadata_path(path.absolute().as_posix()) if name.lower().endswith(".json") else None
            if parts is not None:
                yield MetadataPath(path=path, display_path=str(path), namespace=parts[0], name=parts[1])
    yield from unreadable if directory.is_dir() else ()


def read_metadata_bytes(path: Path) -> bytes:
    """Read a metadata file. Raises MetadataError if it is unreadable, too large or a symlink."""
    try:
        with os.fdopen(open_to_read(path, follow=False), "rb") as file:
            data = file.read(MAX_SIZE + 1)
    except OSError as error:
        if error.errno == errno.ELOOP:
            raise MetadataError(
                f"{path} is a symlink and was not followed",
                hint="replace the symlink with a regular file. Otherwise the registry may publish content that "
                "was not checked",
            ) from error
        raise MetadataError(f"cannot read {path}: {describe_os_error(error)}") from error
    if len(data) > MAX_SIZE:
        raise MetadataError(f"metadata file {path} is larger than the limit of {MAX_SIZE} bytes")
    return data


def replace_metadata_file(path: Path, data: bytes, *, expected: bytes) -> None:
    """Atomically replace a file whose content is still `expected`.

    Raises FileChangedError or SaveError, leaving the existing file intact.
    """
    try:
        with _lock_parent_directory(path), stage_file(path, data, like=path.lstat()) as temporary:
            if read_metadata_bytes(path) != expected:
                raise FileChangedError(f"{path} was modified during the backfill, so nothing was written to it")
            temporary.replace(path)
    except MetadataError as error:
        raise FileChangedError(f"{error.message}, so nothing was written") from error
    except OSError as error:
        raise SaveError(
            f"cannot write {path} (the file is unchanged): {describe_os_error(error)}",
            hint="check the directory's permissions and the free disk space",
        ) from error
    sync_directory(path.parent)


@contextlib.contextmanager
def _lock_parent_directory(path: Path) -> Iterator[None]:
    """Lock the file's directory and remove temporary files left by a killed run.

    Does nothing on filesystems without locking.
    """
    leftover = re.compile(rf"{re.escape(path.name)}\.[0-9a-f]{{16}}\.tmp")
    directory_fd = os.open(path.parent, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
    try:
        with contextlib.suppress(OSError):
            fcntl.flock(directory_fd, fcntl.LOCK_EX)
            for name in os.listdir(directory_fd):  # noqa: PTH208 - list the locked descriptor
                if leftover.fullmatch(name):
                    os.unlink(name, dir_fd=directory_fd)
        yield
    finally:
        os.close(directory_fd)
