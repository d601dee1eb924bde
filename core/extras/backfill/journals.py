"""Append-only backfill journals. Each has a single writer and survives a killed process."""

import fcntl
import os
import shutil
import stat
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Final, Self

from lockwarden.core.extras.backfill.metadata.journal_lines import (
    JournalLine,
    encode_journal_line,
    merge_journals,
    read_journal,
    strip_partial_line,
)
from lockwarden.core.system.atomic_writing import describe_os_error
from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.values.errors import GitError, InputError, SaveError, ToolError
from lockwarden.core.workspace.git.listing import list_tracked_files
from lockwarden.core.workspace.git.paths import resolve_parent
from lockwarden.core.workspace.git.repository import find_repository

_SYNC_INTERVAL: Final = 64
"""Lines between fsync calls. Lines lost in a power failure are recomputed."""


def read_journals(paths: Sequence[Path]) -> dict[str, JournalLine]:
    """Read and merge journals, treating a missing file as empty. Raises MetadataError or InputError."""
    return merge_journals({str(path): read_journal(_read_bytes(path), str(path)) for path in paths})


def require_journals(paths: Sequence[Path]) -> None:
    """Raise InputError if a journal is missing."""
    for path in paths:
        if not path.is_file():
            raise InputError(
                f"backfill journal {path} not found",
                hint="set `--journal` to a file written by `lockwarden registry backfill`",
            )


def create_journal(path: Path) -> None:
    """Create an empty journal, unless the file exists. Raises InputError."""
    if not path.exists():
        with JournalWriter(path):
            pass


def clear_scratch(path: Path) -> None:
    """Remove the temporary downloads left by a killed run.

    Raises InputError if the journal is in use or the directory cannot be emptied.
    """
    if get_scratch_directory(path).is_dir() and not get_scratch_directory(path).is_symlink():
        with JournalWriter(path) as journal, journal.create_scratch_directory():
            pass


def get_scratch_directory(path: Path) -> Path:
    """Return the temporary download directory next to a journal."""
    return path.with_name(f"{path.name}.scratch")


def reject_tracked_journal(path: Path, environ: Mapping[str, str]) -> None:
    """Raise InputError if Git tracks the journal, or if that cannot be determined. Blocks.

    The author of a committed journal would control which hashes are written.
    """
    if not path.is_file():
        return
    hint = "either delete the journal file or, if you trust its hashes, pass it explicitly with `--journal`"
    try:
        repository = find_repository(path, environ)
        relative_path = None if repository is None else repository.to_git_path(resolve_parent(path))
        if repository is None or relative_path is None:
            return
        if all(entry.path != relative_path for entry in list_tracked_files(repository.git, relative_path.__eq__)):
            return
    except (GitError, ToolError) as error:
        raise InputError(
            f"refusing to use backfill journal {path}: cannot check whether it is tracked by Git "
            f"({error.message}). A committed journal could contain forged hashes",
            hint=hint,
        ) from error
    raise InputError(
        f"refusing to use backfill journal {path}: it is tracked by Git, so any committer could have changed its "
        "hashes",
        hint=hint,
    )


def read_journal_history(paths: Sequence[Path]) -> tuple[JournalLine, ...]:
    """Return all journal lines in order, including repeated entries for a package.

    Raises MetadataError if journals are corrupt or conflict, and InputError if one is missing or unreadable.
    """
    require_journals(paths)
    lines = {str(path): read_journal(_read_bytes(path), str(path)) for path in paths}
    merge_journals(lines)
    return tuple(line for journal_lines in lines.values() for line in journal_lines)


def _read_bytes(path: Path) -> bytes:
    try:
        with os.fdopen(open_to_read(path, follow=True), "rb") as file:
            if stat.S_ISREG(os.fstat(file.fileno()).st_mode):
                return file.read()
    except FileNotFoundError:
        return b""
    except OSError as error:
        raise InputError(f"cannot read backfill journal {path}: {describe_os_error(error)}") from error
    raise InputError(
        f"backfill journal {path} is not a regular file",
        hint="set `--journal` to a file written by `lockwarden registry backfill`",
    )


class JournalWriter:
    """A context manager with exclusive write access to a journal."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.dropped = 0
        """Size in bytes of the incomplete last line that was discarded on opening."""
        self._file = -1
        self._unsynced = 0

    def __enter__(self) -> Self:
        """Lock the journal and discard an incomplete last line. Raises InputError on failure."""
        flags = os.O_RDWR | os.O_CREAT | os.O_APPEND | os.O_NOFOLLOW | os.O_CLOEXEC
        try:
            self._file = os.open(self.path, flags, 0o644)
            fcntl.flock(self._file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            data = self.path.read_bytes()
            self.dropped = len(data) - len(strip_partial_line(data))
            if self.dropped:
                os.ftruncate(self._file, len(data) - self.dropped)
        except BlockingIOError as error:
            self._close()
            raise InputError(
                f"backfill journal {self.path} is in use by another run",
                hint="wait for the other backfill to finish, or pass a different file to `--journal`",
            ) from error
        except OSError as error:
            self._close()
            raise InputError(
                f"cannot open backfill journal {self.path}: {describe_os_error(error)}",
                hint="set `--journal` to a file in an existing, writable directory",
            ) from error
        return self

    def __exit__(self, *_: object) -> None:
        try:
            os.fsync(self._file)
        except OSError:
            pass
        finally:
            self._close()

    def add(self, line: JournalLine) -> None:
        """Append a line without buffering, so that it survives a killed process. Raises SaveError."""
        rest = memoryview(encode_journal_line(line))
        try:
            while rest:
                rest = rest[os.write(self._file, rest) :]
            self._unsynced += 1
            if self._unsynced >= _SYNC_INTERVAL:
                os.fsync(self._file)
                self._unsynced = 0
        except OSError as error:
            raise SaveError(
                f"cannot save progress to journal {self.path}: {describe_os_error(error)}",
                hint="free some disk space, then run the same command to resume",
            ) from error

    @contextmanager
    def create_scratch_directory(self) -> Iterator[Path]:
        """Yield an empty download directory next to the journal.

        Raises InputError if it cannot be created. A symlink is rejected because it may come from an untrusted checkout.
        """
        directory = get_scratch_directory(self.path)
        try:
            if directory.is_dir() and not directory.is_symlink():
                shutil.rmtree(directory, ignore_errors=True)
            directory.mkdir(mode=0o700)
        except OSError as error:
            raise InputError(
                f"cannot create download directory {directory}: {describe_os_error(error)}",
                hint=f"remove {directory}, or set `--journal` to a file in a writable directory",
            ) from error
        try:
            yield directory.absolute()
        finally:
            shutil.rmtree(directory, ignore_errors=True)

    def _close(self) -> None:
        file, self._file = self._file, -1
        if file >= 0:
            os.close(file)
