"""Replace files atomically by renaming a temporary file in the same directory."""

import os
import secrets
import stat
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path


@contextmanager
def stage_file(target: Path, data: bytes | Iterable[bytes], *, like: os.stat_result | None = None) -> Iterator[Path]:
    """Yield a synced temporary file next to `target`, and remove it on exit. Raises OSError.

    The file gets the mode and, if possible, the owner of `like`. The caller should recheck the target, rename the file
    and call `sync_directory`.
    """
    temporary = target.with_name(f"{target.name}.{secrets.token_hex(8)}.tmp")
    # Outside the `try`, so that a pre-existing file is never removed.
    descriptor = _create_exclusive(temporary, like)
    try:
        _write_and_sync(descriptor, data, like)
        yield temporary
    finally:
        # Cleans up after errors and interrupts. After a rename, the file is already gone.
        with suppress(OSError):
            temporary.unlink(missing_ok=True)


def _create_exclusive(temporary: Path, like: os.stat_result | None) -> int:
    """Create a file and return its descriptor. Raises OSError if the name exists, even as a symlink."""
    flags = os.O_WRONLY | os.O_CREAT | os.O_EXCL | getattr(os, "O_BINARY", 0)
    return os.open(temporary, flags, 0o666 if like is None else 0o600)


def _write_and_sync(descriptor: int, data: bytes | Iterable[bytes], like: os.stat_result | None) -> None:
    with os.fdopen(descriptor, "wb") as file:
        file.writelines([data] if isinstance(data, bytes) else data)
        file.flush()
        if like is not None and hasattr(os, "fchown"):
            with suppress(OSError):
                os.fchown(file.fileno(), like.st_uid, like.st_gid)
            os.fchmod(file.fileno(), stat.S_IMODE(like.st_mode))
        os.fsync(file.fileno())


def sync_directory(directory: Path) -> None:
    """Make a rename durable. Errors are ignored because the file's contents are already synced."""
    with suppress(OSError):
        descriptor = os.open(directory, os.O_RDONLY)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)


def describe_os_error(error: Exception) -> str:
    """Return the OS error text if available, otherwise the exception's message."""
    return (isinstance(error, OSError) and error.strerror) or str(error)
