"""A named base promises that the branch's hooks never run. Find the files through which it could bring one.

A hook can be any file: `.pre-commit-config.yaml`, a directory in `core.hooksPath`, or a script that one of those runs.
So only the kinds of file that the check reads are safe. They are told by name, because a branch can make its
configuration or its policy read any path.
"""

from pathlib import PurePosixPath
from typing import Final

from lockwarden.core.commands.committing.snapshots import Change, list_committed_changes
from lockwarden.core.terraform.configuration.parsing.names import UNIT_FILE, is_configuration
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.trust.approvals.model import APPROVALS_FILE, SIGNATURE_FILES
from lockwarden.core.trust.policy.model import POLICY_FILE_NAME
from lockwarden.core.values.module_lock_path import MODULE_LOCK
from lockwarden.core.workspace.git.repository import Repository

_NAMES: Final = frozenset({LOCK_FILE_NAME, UNIT_FILE, POLICY_FILE_NAME})
_PATHS: Final = frozenset({APPROVALS_FILE, *SIGNATURE_FILES, str(MODULE_LOCK)})
_KEY_FILES: Final = ".lockwarden/keys/*.asc"
_PLAIN_FILE: Final = "100644"


def list_unread_files(repository: Repository, named_base: str) -> tuple[str, ...]:
    """Return the files of the branch's commits that a hook could run. Blocks, and raises GitError."""
    start = repository.find_merge_base(repository.resolve_commit(named_base))
    changes = list_committed_changes(repository.git, start.id, "HEAD")
    return tuple(name for name, change in changes.items() if not _is_harmless(name, change))


def _is_harmless(name: str, change: Change) -> bool:
    # An executable, a symlink or a submodule can be a hook under any name.
    if change.mode != _PLAIN_FILE and not change.is_deleted:
        return False
    # Terragrunt runs the unit's `run_cmd` even if a hook only validates it.
    return is_input_name(name) and PurePosixPath(name).name != UNIT_FILE


def is_input_name(name: str) -> bool:
    path = PurePosixPath(name)
    return name in _PATHS or path.name in _NAMES or is_configuration(path.name) or path.match(_KEY_FILES)
