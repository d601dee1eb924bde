"""Save lock files atomically without overwriting concurrent changes."""

from __future__ import annotations

from pathlib import Path

from lockwarden.core.system.atomic_writing import reason_of, sync_folder, written_beside
from lockwarden.core.system.symlinks import leads_out
from lockwarden.core.values.errors import LockFileChangedError, LockFileError, SaveError
from lockwarden.core.workspace.files.lock_file_reading import read_bytes

_AGAIN = "reload the file and make your changes again"


def save(path: Path, data: bytes, *, expected: bytes) -> None:
    """Atomically write `data` if the lock file still contains `expected`.

    For a symlink, the target is replaced and keeps its mode, provided that it is in the same working tree. Raises
    LockFileChangedError if the file changed or was deleted, and SaveError if writing fails. Both leave the file intact.
    A change between the last comparison and the rename is not detected.
    """
    target = _unchanged_target(path, expected)
    if data == expected:
        return
    if leads_out(path):
        raise SaveError(
            f"refusing to write {path}: a symlink points outside the working tree",
            hint=f"specify the real path: {target}",
        )
    try:
        with written_beside(target, data, like=target.stat()) as temporary:
            if _unchanged_target(path, expected) != target:
                raise LockFileChangedError(
                    f"{path} now points to a different file, so nothing was written", hint=_AGAIN
                )
            temporary.replace(target)
    except OSError as error:
        raise SaveError(
            f"cannot write {path}: {reason_of(error)}. The file is unchanged",
            hint="check the directory's permissions and the free disk space",
        ) from error
    sync_folder(target.parent)


def _unchanged_target(path: Path, expected: bytes) -> Path:
    """Return the real path. Raises LockFileChangedError if its contents are not `expected`."""
    try:
        target = path.resolve(strict=True)
        actual = read_bytes(target)
    except (OSError, RuntimeError, LockFileError) as error:
        raise LockFileChangedError(
            f"{path} is no longer readable, so nothing was written: {reason_of(error)}", hint=_AGAIN
        ) from error
    if actual != expected:
        raise LockFileChangedError(f"{path} has changed since it was read, so nothing was written", hint=_AGAIN)
    return target
