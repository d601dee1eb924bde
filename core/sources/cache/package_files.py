"""File operations for the content-addressed package store.

These functions block and run in threads. Files are named after their SHA-256, appear atomically and never change.
"""

from __future__ import annotations

import contextlib
import errno
import hashlib
import os
import stat
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Final, Self

from lockwarden.core.authentication.archives.facts import ArchiveFacts, ArchiveLimits
from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.system.symlinks import find_symlinked_parent
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.text.late_patterns import LazyPattern

if TYPE_CHECKING:
    from lockwarden.core.authentication.archives.prehashing import Prehasher

READ_SIZE: Final = 1024 * 1024
_MIN_PREHASH_SIZE: Final = 8 * 1024 * 1024
"""Smaller packages are inflated too quickly to gain from another thread."""
PACKAGES_DIRECTORY: Final = "packages"
METADATA_DIRECTORY: Final = "facts"
MODULES_DIRECTORY: Final = "modules"
RELEASES_DIRECTORY: Final = "releases"
"""Subdirectories of the cache."""
MIN_FREE_DISK: Final = 2 * 1024**3
"""Bytes that eviction keeps free, enough for eight concurrent downloads of the largest providers."""
PARTIAL_SUFFIX: Final = ".part"
_PACKAGE_NAME: Final = LazyPattern(r"[0-9a-f]{64}\.zip\Z")
_OTHERS_WRITE: Final = 0o022
_ORPHAN_AGE: Final = 3600.0
"""Seconds without a write after which a partial file is considered abandoned."""


def write_cache_file(path: Path, data: bytes) -> None:
    """Write a cache file atomically. Raises OSError and leaves no partial file.

    There is no fsync, because anything lost in a crash is recomputed.
    """
    file, name = tempfile.mkstemp(suffix=PARTIAL_SUFFIX, dir=path.parent)
    try:
        with os.fdopen(file, "wb") as stream:
            stream.write(data)
        Path(name).replace(path)
    except OSError:
        Path(name).unlink(missing_ok=True)
        raise


class IncomingFile:
    """A temporary file that is hashed as it is written. The caller must close it."""

    def __init__(self, directory: Path, prehash_limits: ArchiveLimits | None = None) -> None:
        """With `prehash_limits`, the members of a large zip archive are also hashed as they arrive."""
        file, name = tempfile.mkstemp(suffix=PARTIAL_SUFFIX, dir=directory)
        self._file = file
        self._path: Path | None = Path(name)
        self._directory = directory
        self._digest = hashlib.sha256()
        self._size = 0
        self._prehash_limits = prehash_limits
        self._prehasher: Prehasher | None = None

    def add(self, data: bytes | bytearray) -> None:
        """Append bytes. Raises OSError."""
        self._digest.update(data)
        rest = memoryview(data)
        while rest:
            rest = rest[os.write(self._file, rest) :]
        self._size += len(data)
        if self._prehash_limits is not None and self._size >= _MIN_PREHASH_SIZE:
            from lockwarden.core.authentication.archives.prehashing import Prehasher

            self._prehasher = self._prehasher or Prehasher(self._file, self._prehash_limits)
            self._prehasher.advance(self._size)

    @property
    def digest(self) -> bytes:
        return self._digest.digest()

    def commit(self) -> Path:
        """Move the file to its final path and return that path. Raises OSError.

        There is no fsync, because rehashing detects a file damaged by a crash.
        """
        target = get_package_path(self._directory, self.digest.hex())
        if self._path is None:
            raise ValueError("commit() was already called for this package file")
        # Another job may have cleared the cache. The open file can still be inspected.
        with contextlib.suppress(FileNotFoundError):
            self._path.replace(target)
        self._path = None
        return target

    def inspect(self, limits: ArchiveLimits, stop: Callable[[], bool]) -> ArchiveFacts:
        """Inspect the archive. This works even if another process has deleted the file."""
        from lockwarden.core.authentication.archives.inspection import inspect_open_archive

        prehashed = None if self._prehasher is None else self._prehasher.finish(stop)
        return inspect_open_archive(self._file, limits=limits, stop=stop, prehashed=prehashed)

    def close(self) -> None:
        """Close the file, and delete it unless it was committed."""
        if self._prehasher is not None:
            self._prehasher.close()
        os.close(self._file)
        if self._path is not None:
            self._path.unlink(missing_ok=True)
            self._path = None


class CopiedFile:
    """An anonymous copy of a package, hashed while it was copied.

    This guarantees that the inspected bytes are the hashed bytes, even if the original changes.
    """

    def __init__(self, file: int, size: int, digest: bytes) -> None:
        self.file = file
        """The copy's private file descriptor."""
        self.size = size
        self.digest = digest

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        os.close(self.file)


class OpenFile:
    """An open package file. Other users may be able to modify it unless it is `private`."""

    def __init__(self, path: Path, *, follow: bool) -> None:
        self.file = open_to_read(path, follow=follow)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        os.close(self.file)

    @property
    def private(self) -> bool:
        return is_private(os.fstat(self.file))

    @property
    def regular(self) -> bool:
        return stat.S_ISREG(os.fstat(self.file).st_mode)

    def copy(self, directory: Path, limit: int | None, stop: Callable[[], bool]) -> CopiedFile:
        """Make an anonymous copy in `directory`.

        Raises OSError, or ArchiveError if the file is not regular, exceeds `limit` or changes, or if `stop` returns
        true.
        """
        max_size = sys.maxsize if limit is None else limit
        before = os.fstat(self.file)
        if not stat.S_ISREG(before.st_mode):
            raise ArchiveError("the package is not a regular file", code=ArchiveFault.NOT_A_FILE)
        if before.st_size > max_size:
            raise ArchiveError(
                f"the package is larger than Lockwarden's limit of {max_size} bytes", code=ArchiveFault.TOO_LARGE
            )
        with tempfile.TemporaryFile(dir=directory) as copy:
            digest = hashlib.sha256()
            size = 0
            while data := os.pread(self.file, READ_SIZE, size):
                size += len(data)
                if size > max_size:
                    raise ArchiveError(
                        f"the package is larger than Lockwarden's limit of {max_size} bytes",
                        code=ArchiveFault.TOO_LARGE,
                    )
                digest.update(data)
                copy.write(data)
                if stop():
                    raise ArchiveError("hashing was cancelled", code=ArchiveFault.STOPPED)
            copy.flush()
            if get_stat_signature(before) != get_stat_signature(os.fstat(self.file)):
                raise ArchiveError(
                    "the package file changed while it was being read",
                    code=ArchiveFault.CHANGED,
                    hint="wait until no other program is writing to the package, then try again",
                )
            return CopiedFile(os.dup(copy.fileno()), size, digest.digest())

    def touch(self, now: float) -> None:
        """Record the Unix time of last use, for eviction."""
        with contextlib.suppress(OSError):
            os.utime(self.file, (now, now))


def get_stat_signature(status: os.stat_result) -> tuple[int, ...]:
    """Return the stat fields that change when a file is modified. Users cannot set the ctime."""
    return status.st_dev, status.st_ino, status.st_size, status.st_mtime_ns, status.st_ctime_ns


def is_private(status: os.stat_result) -> bool:
    """Check for a regular file that this user owns, with one hard link and no group or world write access."""
    is_owned = stat.S_ISREG(status.st_mode) and status.st_uid == os.geteuid() and status.st_nlink == 1
    return is_owned and not status.st_mode & _OTHERS_WRITE


def get_package_path(directory: Path, hex_digest: str) -> Path:
    return directory / f"{hex_digest}.zip"


def list_package_files(directory: Path) -> tuple[Path, ...]:
    return list_cache_files(directory, _PACKAGE_NAME.match)


def list_cache_files(directory: Path, matches: Callable[[str], object]) -> tuple[Path, ...]:
    """List partial files and those whose name matches. A missing directory is treated as empty."""
    try:
        return tuple(path for path in directory.iterdir() if matches(path.name) or path.suffix == PARTIAL_SUFFIX)
    except OSError:
        return ()


def make_private_directory(directory: Path) -> None:
    """Create a directory that only this user can access. Raises OSError, also for a symlink in a working tree.

    CI jobs may put the cache inside the checkout, where a pull request could redirect it with a symlink.
    """
    if (link := find_symlinked_parent(directory / PACKAGES_DIRECTORY)) is not None:
        raise OSError(
            errno.ELOOP,
            "the cache path goes through a symlink in the working tree, which could redirect writes",
            str(link),
        )
    directory.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    directory.mkdir(mode=0o700, exist_ok=True)
    status = directory.lstat()
    if not stat.S_ISDIR(status.st_mode) or status.st_uid != os.geteuid():
        raise PermissionError(
            errno.EPERM, "the cache directory is a symlink or belongs to another user", str(directory)
        )
    if status.st_mode & 0o077:
        directory.chmod(0o700)


def remove_orphans(directory: Path, now: float) -> None:
    """Delete partial files that have not been modified for an hour."""
    for path in directory.glob(f"*{PARTIAL_SUFFIX}"):
        with contextlib.suppress(OSError):
            if path.lstat().st_mtime < now - _ORPHAN_AGE:
                path.unlink()


def evict(directory: Path, limit: int, protected_path: Path | None = None) -> None:
    """Delete the least recently used packages, except `protected_path`, until at most `limit` bytes remain.

    On a nearly full disk, more are deleted to leave room for downloads. Safe to run from several processes at once.
    """
    entries: list[tuple[float, int, Path]] = []
    for path in list_package_files(directory):
        with contextlib.suppress(OSError):
            if _PACKAGE_NAME.match(path.name):
                status = path.lstat()
                entries.append((status.st_mtime, status.st_size, path))
    total = sum(size for _, size, _ in entries)
    with contextlib.suppress(OSError):
        disk = os.statvfs(directory)
        if disk.f_blocks:  # Some network file systems report no sizes.
            reserve = min(MIN_FREE_DISK, disk.f_blocks * disk.f_frsize // 2)
            limit = min(limit, total + disk.f_bavail * disk.f_frsize - reserve)
    for _, size, path in sorted(entries):
        if total <= limit:
            return
        if path != protected_path:
            with contextlib.suppress(OSError):
                path.unlink()
                total -= size
