"""Find the lock files and rules whose staged copy differs from both HEAD and the working tree."""

import os
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

from lockwarden.core.terraform.lockfile.names import is_searched_name
from lockwarden.core.trust.approvals.model import APPROVALS_FILE, SIGNATURE_FILES
from lockwarden.core.trust.policy.model import POLICY_FILE_NAME
from lockwarden.core.values.errors import OwnFileError, UnknownRevisionError
from lockwarden.core.values.module_lock_path import MODULE_LOCK
from lockwarden.core.workspace.changes.edited_files import (
    MAX_FILE_BYTES,
    EditedFile,
    FileKind,
    normalize_line_ends,
    read_from_disk,
)
from lockwarden.core.workspace.git.listing import list_commit_files, list_tracked_files
from lockwarden.core.workspace.git.model import ObjectKind
from lockwarden.core.workspace.git.objects import read_object
from lockwarden.core.workspace.git.repository import Repository

_RULE_FILES: Final = frozenset({APPROVALS_FILE, MODULE_LOCK, *SIGNATURE_FILES})


def find_staged_copies(repository: Repository, directory: Path) -> Iterator[EditedFile]:
    """Yield each file whose staged copy differs from both HEAD and the working tree. Raises GitError."""
    committed: dict[bytes, str] = {}
    with suppress(UnknownRevisionError):  # There may be no commit yet.
        at_head = list_commit_files(repository.git, repository.resolve_commit("HEAD").id, _is_reviewed)
        committed = {file.path: file.id for file in at_head if _is_reviewed(file.path)}
    staged = {file.path: file for file in list_tracked_files(repository.git, _is_reviewed) if _is_reviewed(file.path)}

    for git_path in sorted(committed.keys() | staged.keys()):
        entry = staged.get(git_path)
        data = None
        if entry is not None:
            # The target of a symlink is compared under its own name.
            if entry.id == committed.get(git_path) or entry.kind is not ObjectKind.FILE or not entry.checked_out:
                continue
            data = read_object(repository.git, entry.id, "blob", limit=MAX_FILE_BYTES, operation="read a staged file")
        is_intent_to_add = data == b"" and git_path not in committed
        path = repository.root / os.fsdecode(git_path)
        on_disk = None
        with suppress(OwnFileError):
            on_disk = read_from_disk(path)
        if not is_intent_to_add and normalize_line_ends(data) != normalize_line_ends(on_disk):
            name = os.path.relpath(path, os.path.realpath(directory))
            yield EditedFile(kind=FileKind.STAGED, path=name, base="`git add`", before=data, after=on_disk)


def _is_reviewed(git_path: bytes) -> bool:
    path = os.fsdecode(git_path)
    name = path.rpartition("/")[2]
    return name == POLICY_FILE_NAME or path in _RULE_FILES or is_searched_name(name)
