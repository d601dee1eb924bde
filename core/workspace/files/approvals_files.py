"""Locate, read and save the approvals file and its signature."""

import os
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.review.model.applied_rules import ContextFile
from lockwarden.core.system.atomic_writing import describe_os_error
from lockwarden.core.system.project_files import is_owned_by_other_user, save_project_file, walk_up
from lockwarden.core.trust.approvals.conflicts import find_records_conflict, find_signature_conflict
from lockwarden.core.trust.approvals.model import (
    APPROVALS_FILE,
    MAX_BYTES,
    NO_APPROVALS,
    SIGNATURE_FILES,
    Approvals,
    DocumentVerdict,
)
from lockwarden.core.values.diagnostics import Diagnostic
from lockwarden.core.values.errors import ApprovalsError, InputError, SaveError
from lockwarden.core.values.text.line_ends import convert_crlf_to_lf
from lockwarden.core.workspace.files.disk_tree import DiskTree
from lockwarden.core.workspace.files.rule_files import FileVersion, RuleFile, RuleTree, get_version

MAX_SIGNATURE_BYTES: Final = 64 * 1024
"""A typical detached signature is 1 to 2 KiB."""


class LoadedApprovals(Struct, frozen=True, kw_only=True):
    """An approvals file and its signature, which has not been verified yet."""

    path: Path
    file: RuleFile | None = None
    """None if the file is missing."""
    approvals: Approvals = NO_APPROVALS
    signature: bytes | None = None
    error: InputError | None = None
    """Set if the file is unreadable or invalid. It then provides no approvals."""

    @property
    def version(self) -> FileVersion | None:
        return get_version(self.file)

    @property
    def signed_version(self) -> tuple[FileVersion | None, bytes | None]:
        return self.version, None if self.signature is None else convert_crlf_to_lf(self.signature)

    def describe(self, verdict: DocumentVerdict | None) -> tuple[ContextFile, ...]:
        """Return the report entry of a file that exists and is valid."""
        if self.file is None or self.error is not None:
            return ()
        return (replace(self.file.to_report_entry(), signature=verdict),)


def load_approvals(
    tree: RuleTree, path: Path, *, label: Callable[[RuleFile], RuleFile] | None = None
) -> LoadedApprovals:
    """Load the approvals file at `path`. `label` may add a `revision_suffix`. Raises GitError if Git fails."""
    file = tree.read(path, APPROVALS_FILE, limit=MAX_BYTES, error=ApprovalsError)
    if file is None:
        return LoadedApprovals(path=path)
    if file.error is not None:
        return LoadedApprovals(path=path, file=file, error=file.error)
    from lockwarden.core.trust.approvals.read import read_approvals  # Rarely needed.

    if label is not None:
        file = label(file)
    loaded = LoadedApprovals(path=path, file=file, signature=read_signature(tree, path))
    try:
        return replace(loaded, approvals=read_approvals(file.data, path=file.name + file.revision_suffix))
    except ApprovalsError as error:
        return replace(loaded, error=error)


def read_signature(tree: RuleTree, path: Path) -> bytes | None:
    """Return the first detached signature next to the approvals file, or None.

    An unreadable or oversized signature is returned as empty bytes, so that it is reported as malformed.
    """
    for name in SIGNATURE_FILES:
        if file := tree.read(path.with_name(Path(name).name), name, limit=MAX_SIGNATURE_BYTES, error=ApprovalsError):
            return file.data if len(file.data) <= MAX_SIGNATURE_BYTES else b""
    return None


# The working tree


def locate_approvals(lock_file: Path, *, root: Path | None) -> Path:
    """Return the path of the approvals file, under the repository root if there is one.

    Otherwise, search upwards for a file that no other user owns, and default to the lock file's directory.
    """
    if root is not None:
        return root / APPROVALS_FILE
    lock_directory = lock_file.parent.resolve()
    candidates = (directory / APPROVALS_FILE for directory in walk_up(lock_directory))
    return next((path for path in candidates if _has_trusted_owner(path)), lock_directory / APPROVALS_FILE)


def load_local_approvals(lock_file: Path, *, root: Path | None) -> LoadedApprovals:
    """Load a lock file's approvals from disk. Raises ApprovalsError if they are unreadable or invalid."""
    loaded = load_approvals(DiskTree(root), locate_approvals(lock_file, root=root))
    if loaded.error is None:
        return loaded
    if conflict := _find_conflict(loaded):
        raise ApprovalsError(path=APPROVALS_FILE, diagnostics=(conflict,)) from loaded.error
    raise loaded.error


def find_approval_conflicts(path: Path) -> Iterator[tuple[Path, Diagnostic]]:
    """Yield the merge conflict of the approvals file at `path`, or else that of its signature."""
    tree = DiskTree(path.parent.parent)
    loaded = load_approvals(tree, path)
    if loaded.error is not None:
        if conflict := _find_conflict(loaded):
            yield path, conflict
    elif conflict := find_signature_conflict(read_signature(tree, path) or b""):
        candidates = (path.with_name(Path(name).name) for name in SIGNATURE_FILES)
        yield next(filter(os.path.lexists, candidates), path), conflict


def _find_conflict(invalid: LoadedApprovals) -> Diagnostic | None:
    if invalid.file is None:
        return None
    return find_records_conflict(invalid.file.data, is_signed=invalid.signature is not None)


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
    if os.path.islink(directory):  # noqa: PTH114 - pathlib may raise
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
