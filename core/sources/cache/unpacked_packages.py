"""Hash an unpacked package in a filesystem mirror, a plugin cache or `.terraform/providers`.

As in Go's dirhash, paths are relative, directories are not listed, and a symlink to a file is listed under its own name
with the target's content. A directory has an `h1` but no `zh`.
"""

import hashlib
import os
import stat
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.archives.names import PROVIDER_PREFIX
from lockwarden.core.authentication.archives.oddities import format_member_name
from lockwarden.core.sources.cache.package_files import get_stat_signature
from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.values import Hash
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.hashes import compute_h1

_READ_SIZE: Final = 1024 * 1024
_EXECUTE_BITS: Final = 0o111


class DirectoryLimits(Struct, frozen=True, kw_only=True):
    """Resource limits for hashing one directory."""

    entries: int = 100_000
    """Maximum number of files and directories."""
    size: int = 8 * 1024 * 1024 * 1024
    """Total file size in bytes."""


class DirectoryMetadata(Struct, frozen=True, kw_only=True):
    """A snapshot of a directory, which may have changed since it was read."""

    h1: Hash
    files: int
    size: int
    """Total file size in bytes."""
    executables: tuple[str, ...]
    """The files at the root whose names start with `terraform-provider-`, sorted."""
    without_execute_bit: tuple[str, ...] = ()


def inspect_directory(
    path: Path, *, limits: DirectoryLimits | None = None, stop: Callable[[], bool] = lambda: False
) -> DirectoryMetadata:
    """Hash the directory at `path`, which may be a symlink. This blocks, so call it in a thread.

    Raises ArchiveError for entries that Terraform cannot hash either (a symlink to a directory, a broken symlink, a
    newline in a name), for special, unreadable or changing files, if a limit is exceeded, or if `stop` returns true.
    """
    effective_limits = limits or DirectoryLimits()
    try:
        root = os.fsencode(path.resolve(strict=True))
    except (OSError, RuntimeError) as error:
        raise ArchiveError(
            f"cannot read directory “{path}”: {_describe_error(error)}", code=ArchiveFault.UNREADABLE
        ) from error
    digests: list[tuple[bytes, bytes]] = []
    size = 0
    for name in _walk_files(root, effective_limits):
        digest, length = _hash_file(root, name, effective_limits.size - size, stop)
        size += length
        digests.append((name, digest))
    executables, without_execute_bit = list_executables(path)
    return DirectoryMetadata(
        h1=compute_h1(digests),
        files=len(digests),
        size=size,
        executables=executables,
        without_execute_bit=without_execute_bit,
    )


def list_executables(path: Path) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Return the sorted top-level provider files, and those of them that have no execute bit. Raises ArchiveError."""
    try:
        with os.scandir(os.fsencode(path)) as entries:
            named = (entry for entry in entries if entry.name.startswith(PROVIDER_PREFIX.encode()))
            files = sorted((entry.name, entry.stat().st_mode) for entry in named if not entry.is_dir())
    except OSError as error:
        message = f"cannot read directory “{path}”: {_describe_error(error)}"
        raise ArchiveError(message, code=ArchiveFault.UNREADABLE) from error
    modes = {name.decode("utf-8", "backslashreplace"): mode for name, mode in files}
    return tuple(modes), tuple(name for name, mode in modes.items() if not mode & _EXECUTE_BITS)


def measure_directory(path: Path) -> tuple[int, int]:
    """Return the number of files and their total size, without reading them. Raises like `inspect_directory`."""
    root = os.fsencode(path)
    count = size = 0
    for name in _walk_files(root, DirectoryLimits()):
        file = root + b"/" + name
        try:
            size += os.stat(file).st_size  # noqa: PTH116 - the path is bytes
        except OSError as error:
            raise _make_read_error(file, name, error) from error
        count += 1
    return count, size


def hash_directory_files(
    path: Path, *, exclude: str, limits: DirectoryLimits | None = None
) -> tuple[tuple[bytes, bytes], ...]:
    """Return each file's relative path and SHA-256, skipping entries named `exclude` at any depth.

    A symlink to a file has the digest of that file, and a symlink to a directory has the digest of its own text.
    Blocks, and raises ArchiveError like `inspect_directory`.
    """
    effective_limits = limits or DirectoryLimits()
    root = os.fsencode(path)
    digests: list[tuple[bytes, bytes]] = []
    size = 0
    for name in _walk_files(root, effective_limits, exclude=exclude.encode()):
        if os.path.isdir(root + b"/" + name):  # noqa: PTH112 - the path is bytes
            digest = _hash_directory_link(root, name, exclude.encode())
        else:
            digest, length = _hash_file(root, name, effective_limits.size - size, lambda: False)
            size += length
        digests.append((name, digest))
    return tuple(digests)


def _hash_directory_link(root: bytes, name: bytes, exclude: bytes) -> bytes:
    """Hash the bare text, because Git checks the link out as such a file if `core.symlinks` is false."""
    path = root + b"/" + name
    try:
        text = os.readlink(path)  # noqa: PTH115 - `Path` would normalize the text
    except OSError as error:
        raise _make_read_error(path, name, error) from error

    # The text covers the linked files only if those are hashed too, and so is every other link on the way.
    as_written = os.path.normpath(os.path.join(os.path.dirname(name), text))  # noqa: PTH118, PTH120 - names are bytes
    resolved = os.path.relpath(os.path.realpath(path), os.path.realpath(root))
    parts = {part.lower() for target in (as_written, resolved) for part in target.split(b"/")}
    if text.startswith(b"/") or b".." in parts or exclude in parts:
        raise ArchiveError(
            f"the symlink “{format_member_name(name)}” leads out of the package, or into {exclude.decode()}",
            code=ArchiveFault.LINK_TO_FOLDER,
        )
    return hashlib.sha256(text).digest()


def _walk_files(root: bytes, limits: DirectoryLimits, *, exclude: bytes = b"") -> Iterator[bytes]:
    """Yield the relative path of every non-directory entry, without following symlinks."""
    pending = [b""]
    entry_count = 0
    while pending:
        directory = pending.pop()
        try:
            with os.scandir(os.path.join(root, directory)) as entries:  # noqa: PTH118 - names are bytes
                for entry in entries:
                    if entry.name == exclude:
                        continue
                    entry_count += 1
                    if entry_count > limits.entries:
                        raise ArchiveError(
                            f"the package directory is too large to hash: it has more than {limits.entries} entries",
                            code=ArchiveFault.TOO_MANY_FILES,
                        )
                    name = directory + entry.name
                    if entry.is_dir(follow_symlinks=False):
                        pending.append(name + b"/")
                        continue
                    if b"\n" in name:
                        raise ArchiveError(
                            f"cannot compute an h1 hash: the file name “{format_member_name(name)}” contains a newline",
                            code=ArchiveFault.LINE_FEED_IN_NAME,
                        )
                    yield name
        except NotADirectoryError as error:
            raise ArchiveError(f"“{os.fsdecode(root)}” is not a directory", code=ArchiveFault.NOT_A_FOLDER) from error
        except OSError as error:
            location = format_member_name(directory) or "."
            raise ArchiveError(
                f"cannot read directory “{location}”: {_describe_error(error)}", code=ArchiveFault.UNREADABLE
            ) from error


def _hash_file(root: bytes, name: bytes, max_size: int, stop: Callable[[], bool]) -> tuple[bytes, int]:
    """Return a file's digest and size, following symlinks. Raises ArchiveError beyond `max_size` bytes."""
    path = root + b"/" + name
    try:
        file = open_to_read(path, follow=True)
    except OSError as error:
        raise _make_read_error(path, name, error) from error
    try:
        before = os.fstat(file)
        _require_regular_file(before.st_mode, path, name)
        digest = hashlib.sha256()
        length = 0
        while chunk := os.read(file, _READ_SIZE):
            length += len(chunk)
            if length > max_size:
                raise ArchiveError(
                    "the package directory is too large to hash: its total size exceeds Lockwarden's limit",
                    code=ArchiveFault.TOO_LARGE,
                )
            digest.update(chunk)
            if stop():
                raise ArchiveError("hashing was cancelled", code=ArchiveFault.STOPPED)
        if get_stat_signature(before) != get_stat_signature(os.fstat(file)):
            raise ArchiveError(
                f"“{format_member_name(name)}” changed while it was being read",
                code=ArchiveFault.CHANGED,
                hint="wait until no other program is writing to the package directory, then try again",
            )
    except OSError as error:
        raise _make_read_error(path, name, error) from error
    finally:
        os.close(file)
    return digest.digest(), length


def _require_regular_file(mode: int, path: bytes, name: bytes) -> None:
    if stat.S_ISREG(mode):
        return
    if stat.S_ISDIR(mode) and os.path.islink(path):  # noqa: PTH114 - the path is bytes
        raise ArchiveError(
            f"“{format_member_name(name)}” is a symlink to a directory, which Terraform and OpenTofu cannot hash",
            code=ArchiveFault.LINK_TO_FOLDER,
            hint="replace the symlink with a copy of the directory",
        )
    raise ArchiveError(
        f"“{format_member_name(name)}” is not a regular file or directory, so it cannot be hashed",
        code=ArchiveFault.SPECIAL_FILE,
    )


def _make_read_error(path: bytes, name: bytes, error: OSError) -> ArchiveError:
    if os.path.islink(path) and not os.path.exists(path):  # noqa: PTH110, PTH114 - the path is bytes
        return ArchiveError(f"“{format_member_name(name)}” is a broken symlink", code=ArchiveFault.BROKEN_LINK)
    return ArchiveError(
        f"cannot read “{format_member_name(name)}”: {_describe_error(error)}", code=ArchiveFault.UNREADABLE
    )


def _describe_error(error: Exception) -> str:
    return (error.strerror if isinstance(error, OSError) else None) or "symlink loop"
