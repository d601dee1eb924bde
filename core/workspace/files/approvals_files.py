"""Locate, read and save the approvals file and its signature."""

import os
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from lockwarden.core.approvals.conflicts import find_records_conflict, find_signature_conflict
from lockwarden.core.approvals.model import APPROVALS_FILE, MAX_BYTES, NO_APPROVALS, SIGNATURE_FILES, Approvals
from lockwarden.core.system.atomic_writing import describe_os_error
from lockwarden.core.system.project_files import is_owned_by_other_user, read_project_file, save_project_file, walk_up
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.errors import ApprovalsError, SaveError

MAX_SIGNATURE_BYTES: Final = 64 * 1024
"""A typical detached signature is 1 to 2 KiB."""


class _ConflictError(ApprovalsError):
    """The approvals file has conflict markers."""


def locate_approvals(lock_file: Path, *, root: Path | None) -> Path:
    """Return the path of the approvals file, under the repository root if there is one.

    Otherwise, search upwards for a file that no other user owns, and default to the lock file's directory.
    """
    if root is not None:
        return root / APPROVALS_FILE
    lock_directory = lock_file.parent.resolve()
    candidates = (directory / APPROVALS_FILE for directory in walk_up(lock_directory))
    return next((path for path in candidates if _has_trusted_owner(path)), lock_directory / APPROVALS_FILE)


def read_approvals_file(lock_file: Path, *, root: Path | None) -> Approvals:
    """Read a lock file's approvals, which are empty if the file is missing.

    Raises ApprovalsError if it is unreadable, or if it or its directory is a symlink.
    """
    path = locate_approvals(lock_file, root=root)
    if _is_link(path.parent):
        problem = Diagnostic(
            line=0,
            message="refusing to read the approvals file because its directory is a symlink, which could point "
            "outside the repository",
            hint="replace the symlink with a directory",
        )
        raise ApprovalsError(path=APPROVALS_FILE, diagnostics=(problem,))
    data = read_project_file(path, name=APPROVALS_FILE, limit=MAX_BYTES, error=ApprovalsError)
    if data is None:
        return NO_APPROVALS
    from lockwarden.core.approvals.read import read_approvals  # Rarely needed.

    try:
        return read_approvals(data, path=APPROVALS_FILE)
    except ApprovalsError as error:
        if conflict := find_records_conflict(data, is_signed=read_signature_file(path) is not None):
            raise _ConflictError(path=APPROVALS_FILE, diagnostics=(conflict,)) from error
        raise


def find_approval_conflicts(path: Path) -> Iterator[tuple[Path, Diagnostic]]:
    """Yield the merge conflict of the approvals file at `path`, or else that of its signature."""
    signature = read_signature_file(path)
    try:
        read_approvals_file(path, root=path.parent.parent)
    except ApprovalsError as error:
        if isinstance(error, _ConflictError):
            yield path, error.diagnostics[0]
        return
    if signature and (conflict := find_signature_conflict(signature)):
        candidates = (path.with_name(Path(name).name) for name in SIGNATURE_FILES)
        yield next(filter(os.path.lexists, candidates), path), conflict


def read_signature_file(path: Path) -> bytes | None:
    """Return the first detached signature next to the approvals file, or None.

    An unreadable signature is returned as empty bytes, so that it is reported as malformed.
    """
    if _is_link(path.parent):
        return None
    for name in SIGNATURE_FILES:
        try:
            data = read_project_file(
                path.with_name(Path(name).name), name=name, limit=MAX_SIGNATURE_BYTES, error=ApprovalsError
            )
        except ApprovalsError:
            return b""
        if data is not None:
            return data
    return None


def save_signature(path: Path, text: str, *, before: bytes | None) -> Path:
    """Save an SSH signature next to the approvals file, replacing `before`. Raises like `save_approvals`."""
    signature_path = path.with_name(Path(SIGNATURE_FILES[0]).name)
    save_project_file(signature_path, text.encode(), expected=before)
    return signature_path


def save_approvals(path: Path, data: bytes, *, before: Approvals) -> None:
    """Save the approvals file, creating its directory if needed.

    Raises FileChangedError if the file no longer matches `before`, and SaveError if writing fails.
    """
    directory = path.parent
    if _is_link(directory):
        raise SaveError(
            f"refusing to write through the symlink {directory}", hint="replace the symlink with a directory"
        )
    try:
        directory.mkdir(exist_ok=True)
    except OSError as error:
        raise SaveError(
            f"cannot create the directory {directory}: {describe_os_error(error)}",
            hint="make sure that the parent directory is writable and has no file of the same name",
        ) from error
    save_project_file(path, data, expected=before.data if before.path else None)


def _has_trusted_owner(path: Path) -> bool:
    """Return whether the path exists and no other user owns it or its directory."""
    return os.path.lexists(path) and not (is_owned_by_other_user(path) or is_owned_by_other_user(path.parent))


def _is_link(path: Path) -> bool:
    """Return False on errors, which are reported when the file is opened."""
    return os.path.islink(path)  # noqa: PTH114 - pathlib may raise
