"""Save lock files atomically without overwriting concurrent changes."""

from pathlib import Path

from lockwarden.core.review.gate.model import PermittedContent
from lockwarden.core.system.atomic_writing import describe_os_error, stage_file, sync_directory
from lockwarden.core.system.symlinks import escapes_working_tree
from lockwarden.core.values.errors import LockFileChangedError, LockFileError, SaveError
from lockwarden.core.workspace.files.lock_file_reading import read_lock_file_bytes

_RELOAD_HINT = "reload the lock file and make your changes again"


def save_lock_file(path: Path, data: PermittedContent, *, expected: bytes) -> None:
    """Atomically write `data` if the lock file still contains `expected`.

    For a symlink, the target is replaced and keeps its mode, provided that it is in the same working tree. Raises
    LockFileChangedError if the file changed or was deleted, and SaveError if writing fails. Both leave the file intact.
    A change between the last comparison and the rename is not detected.
    """
    target = _resolve_unchanged(path, expected)
    if data == expected:
        return
    if escapes_working_tree(path):
        raise SaveError(
            f"refusing to write {path} through a symlink that points outside the working tree",
            hint=f"to edit the symlink's target, specify its real path: {target}",
        )
    try:
        with stage_file(target, data, like=target.stat()) as temporary:
            if _resolve_unchanged(path, expected) != target:
                raise LockFileChangedError(
                    f"a symlink changed during the save and {path} now points to a different file, so "
                    "it was not written",
                    hint=_RELOAD_HINT,
                )
            temporary.replace(target)
    except OSError as error:
        raise SaveError(
            f"cannot write {path}: {describe_os_error(error)}. The file is unchanged",
            hint="make sure that the directory is writable and the disk is not full",
        ) from error
    sync_directory(target.parent)


def undo_save(path: Path, original: bytes, *, saved: PermittedContent) -> None:
    """Put back what the file contained before `saved` was written. Raises like `save_lock_file`."""
    save_lock_file(path, PermittedContent(original), expected=saved)


def _resolve_unchanged(path: Path, expected: bytes) -> Path:
    """Return the real path. Raises LockFileChangedError if its contents are not `expected`."""
    try:
        target = path.resolve(strict=True)
        actual = read_lock_file_bytes(target)
    except (OSError, RuntimeError, LockFileError) as error:
        raise LockFileChangedError(
            f"{path} is no longer readable, so it was not written: {describe_os_error(error)}", hint=_RELOAD_HINT
        ) from error
    if actual != expected:
        raise LockFileChangedError(f"{path} has changed since it was read, so it was not written", hint=_RELOAD_HINT)
    return target
