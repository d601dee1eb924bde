"""Read packages from disk, rehashing them on every use.

These functions block and run in threads. Another process could modify a file while it is inspected, so they work on a
private copy made during hashing.
"""

import os
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Final

import msgspec
from msgspec import Struct

from lockwarden.core.authentication.archives.facts import ArchiveFacts, ArchiveLimits
from lockwarden.core.sources.cache.package_files import CopiedFile, OpenFile, get_package_path
from lockwarden.core.sources.cache.package_metadata import InspectedPackage
from lockwarden.core.sources.cache.size_limit import DEFAULT_CACHE_SIZE
from lockwarden.core.values import Hash, ProblemCode
from lockwarden.core.values.archive_faults import ArchiveFault, package_code
from lockwarden.core.values.errors import ArchiveError, BadAnswerError, NoAnswerError, Stage
from lockwarden.core.values.hashes import zh_of_digest

_GIB: Final = 1024 * 1024 * 1024


class StoreLimits(Struct, frozen=True, kw_only=True):
    """Size limits of a package store, in bytes."""

    package: int = 4 * _GIB
    """Maximum size of one package."""
    total: int = DEFAULT_CACHE_SIZE
    """Maximum total size. The least recently used packages are evicted first."""
    archive: ArchiveLimits = msgspec.field(default_factory=ArchiveLimits)


class StoredPackage(InspectedPackage, frozen=True, kw_only=True):
    """A package that has just been hashed."""

    path: Path
    """Its location, if it was stored. Another process may evict it at any time, so call `find` again before use."""


class LocalPackageReader(Struct, frozen=True, kw_only=True):
    directory: Path
    """The store's directory, which also holds the temporary copies."""
    read_only: Path | None = None
    """Another directory, for the packages that `directory` lacks."""
    limits: StoreLimits
    now: Callable[[], float]
    """Returns the Unix time."""

    def locate(self, zh: Hash) -> Path:
        """Return where the package is if it is stored."""
        path = get_package_path(self.directory, zh.value)
        if self.read_only is None or os.path.lexists(path):
            return path
        return get_package_path(self.read_only, zh.value)

    def verify(self, zh: Hash, stop: Callable[[], bool]) -> StoredPackage | None:
        """Hash and inspect a stored package. Return None if it is missing or invalid, deleting an invalid one."""
        path = self.locate(zh)
        try:
            with OpenFile(path, follow=False) as file:
                if file.private:
                    with file.copy(self.directory, self.limits.package, stop) as copied:
                        if zh_of_digest(copied.digest) == zh:
                            file.touch(self.now())
                            return self.inspect_copy(path, copied, stop)
        except FileNotFoundError:
            return None
        except (OSError, ArchiveError) as error:
            if isinstance(error, ArchiveError) and error.code == ArchiveFault.STOPPED:
                raise
            # Treat a symlink, a directory or an unreadable, oversized or changing file as forged.
        _remove(path)
        return None

    def unpack(
        self, zh: Hash, directory: Path, kind: str, matches_digest: Callable[[int], bool], stop: Callable[[], bool]
    ) -> int | None:
        """Unpack a stored package and return its file count, or None if it is unavailable. Raises ArchiveError."""
        try:
            with OpenFile(self.locate(zh), follow=False) as file:
                if not file.private:
                    return None
                copied = file.copy(self.directory, self.limits.package, stop)
        except OSError:
            return None
        with copied:
            if zh_of_digest(copied.digest) != zh:
                return None
            if not matches_digest(copied.file):
                raise ArchiveError("the package does not match its expected checksum", code=ArchiveFault.CHANGED)
            from lockwarden.core.authentication.archives.tar_unpacking import unpack_archive

            return unpack_archive(copied.file, directory, kind, limits=self.limits.archive, stop=stop)

    def read[T](self, zh: Hash, reader: Callable[[int, Callable[[], bool]], T], stop: Callable[[], bool]) -> T | None:
        """Apply `reader` to a verified copy of a stored package. Return None if it is unavailable."""
        try:
            with OpenFile(self.locate(zh), follow=False) as file:
                copied = file.copy(self.directory, self.limits.package, stop) if file.private else None
        except OSError:
            return None
        if copied is None:
            return None
        with copied:
            return reader(copied.file, stop) if zh_of_digest(copied.digest) == zh else None

    def inspect_path(self, path: Path, stop: Callable[[], bool]) -> StoredPackage:
        """Hash and inspect the package at `path`. Raises NoAnswerError or BadAnswerError."""
        try:
            with OpenFile(path, follow=True) as file:
                copied = file.copy(self.directory, self.limits.package, stop)
            with copied:
                return self.inspect_copy(path, copied, stop)
        except ArchiveError as error:
            # A pipe or device is no evidence about a package, but an oversized or changing file is.
            error_type = (
                NoAnswerError if error.code == ArchiveFault.NOT_A_FILE and not path.is_dir() else BadAnswerError
            )
            raise error_type(f"“{path}”: {error.message}", stage=Stage.FOLDER, code=package_code(error.code)) from error
        except OSError as error:
            raise NoAnswerError(
                f"cannot read the package “{path}” or make a temporary copy of it: {error.strerror}",
                stage=Stage.FOLDER,
                code=ProblemCode.PACKAGE_UNREADABLE,
            ) from error

    def inspect_copy(self, path: Path, copied: CopiedFile, stop: Callable[[], bool]) -> StoredPackage:
        from lockwarden.core.authentication.archives.inspection import inspect_open_archive

        metadata, error = try_inspection(
            lambda: inspect_open_archive(copied.file, limits=self.limits.archive, stop=stop)
        )
        return StoredPackage(
            zh=zh_of_digest(copied.digest), size=copied.size, path=path, facts=metadata, archive_error=error
        )


def try_inspection(inspect: Callable[[], ArchiveFacts]) -> tuple[ArchiveFacts | None, ArchiveError | None]:
    """Run `inspect` and return either its result or its error."""
    try:
        return inspect(), None
    except ArchiveError as error:
        return None, error


def _remove(path: Path) -> None:
    try:
        path.unlink(missing_ok=True)
    except IsADirectoryError:
        shutil.rmtree(path, ignore_errors=True)
    except OSError:
        return
