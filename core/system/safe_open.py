"""Open untrusted paths read-only without blocking."""

import os
from pathlib import Path
from typing import Final

_FLAGS: Final = os.O_RDONLY | getattr(os, "O_NONBLOCK", 0) | getattr(os, "O_CLOEXEC", 0) | getattr(os, "O_BINARY", 0)
_NO_FOLLOW: Final = getattr(os, "O_NOFOLLOW", 0)


def open_to_read(path: Path | bytes, *, follow: bool) -> int:
    """Return a descriptor that the caller must close. Does not block on a pipe that has no writer.

    It may refer to a directory or device, so check it with `fstat`. Unless `follow` is set, the last component must not
    be a symlink. Raises OSError, or ValueError for an invalid path.
    """
    return os.open(path, _FLAGS if follow else _FLAGS | _NO_FOLLOW)
