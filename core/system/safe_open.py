"""Open untrusted paths read-only without blocking."""

import os
import stat
from pathlib import Path
from typing import Final

_FLAGS: Final = os.O_RDONLY | getattr(os, "O_NONBLOCK", 0) | getattr(os, "O_CLOEXEC", 0) | getattr(os, "O_BINARY", 0)
_NO_FOLLOW: Final = getattr(os, "O_NOFOLLOW", 0)
_MIN_CHUNK_SIZE: Final = 4096


def open_to_read(path: Path | str | bytes, *, follow: bool) -> int:
    """Return a descriptor that the caller must close. Does not block on a pipe that has no writer.

    It may refer to a directory or device, so check it with `fstat`. Unless `follow` is set, the last component must not
    be a symlink. Raises OSError, or ValueError for an invalid path.
    """
    return os.open(path, _FLAGS if follow else _FLAGS | _NO_FOLLOW)


def read_regular_file(path: Path | str, *, follow: bool, max_bytes: int) -> bytes | None:
    """Return the first `max_bytes` of a regular file, or None for any other kind. Raises like `open_to_read`."""
    descriptor = open_to_read(path, follow=follow)
    try:
        status = os.fstat(descriptor)
        if not stat.S_ISREG(status.st_mode):
            return None
        # Allocating a buffer of `max_bytes` would take several times as long as reading a typical file.
        chunk_size = max(status.st_size, _MIN_CHUNK_SIZE)
        chunks = []
        remaining = max_bytes
        while remaining and (chunk := os.read(descriptor, min(chunk_size, remaining))):
            chunks.append(chunk)
            remaining -= len(chunk)
        return b"".join(chunks)
    finally:
        os.close(descriptor)
