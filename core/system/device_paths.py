"""Recognise paths such as `/dev/stdout`, whose symlinks belong to the system and are safe to follow."""

from pathlib import Path
from typing import Final

_SHARED_MEMORY: Final = Path("/dev/shm")  # noqa: S108 - nothing is written here


def is_device_directory(directory: Path) -> bool:
    """The path must be absolute."""
    # This is an ordinary file system, so it can hold the checkout of a change under review.
    if directory.is_relative_to(_SHARED_MEMORY):
        return False
    return directory.is_relative_to("/dev") or directory.is_relative_to("/proc")
