"""Write reports and other output to user-specified paths.

A change under review can plant a symlink, hard link or pipe in its working tree, so files there are replaced rather
than opened. Other paths are trusted and may be devices or pipes.
"""

from __future__ import annotations

import os
from pathlib import Path
from typing import Final

from lockwarden.core.system.atomic_writing import reason_of, sync_folder, written_beside
from lockwarden.core.system.symlinks import link_of_a_tree, link_on_the_way, working_tree
from lockwarden.core.values.errors import SaveError

_OF_THE_SYSTEM: Final = (Path("/dev"), Path("/proc"))
"""A change cannot write here, so symlinks such as `/dev/stdout` are safe."""


def write_named_file(path: Path, data: bytes, *, what: str) -> None:
    """Write a file in an existing directory. `description` identifies it in error messages.

    Paths in a working tree, and relative paths under the current directory, are replaced atomically. Raises SaveError
    if writing fails or the path crosses an untrusted symlink.
    """
    try:
        _write(path, data)
    except _LinkError as error:
        raise SaveError(
            f"refusing to write {what} to {path}: {error.link} is a symlink",
            hint="use a path without symlinks, or one outside the working tree",
        ) from error
    except (OSError, ValueError) as error:
        raise SaveError(
            f"cannot write {what} to {path}: {reason_of(error)}",
            hint="use a path in an existing, writable directory",
        ) from error


class _LinkError(Exception):
    def __init__(self, link: Path) -> None:
        super().__init__(str(link))
        self.link = link


def _write(path: Path, data: bytes) -> None:
    absolute = Path(os.path.abspath(path))  # noqa: PTH100 - `Path.absolute` does not collapse ".."
    directory = Path(os.path.realpath(absolute.parent))
    if all(any(top in (parent, *parent.parents) for top in _OF_THE_SYSTEM) for parent in (absolute.parent, directory)):
        absolute.write_bytes(data)
        return
    cwd = None if path.is_absolute() else Path.cwd()
    if (link := link_on_the_way(path, top=cwd)) is not None:
        raise _LinkError(link)
    target = directory / absolute.name
    if working_tree(absolute) is None and working_tree(target) is None and (cwd is None or cwd not in absolute.parents):
        if (link := link_of_a_tree(absolute)) is not None:
            raise _LinkError(link)
        target = Path(os.path.realpath(absolute))
        if working_tree(target) is None:
            absolute.write_bytes(data)
            return
    with written_beside(target, data) as temporary:
        temporary.replace(target)
    sync_folder(target.parent)
