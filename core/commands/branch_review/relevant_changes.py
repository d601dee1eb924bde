"""Select the changes of a branch that can alter the result of a check. Other branches are not listed."""

import os
import posixpath
from collections.abc import Collection, Sequence
from functools import lru_cache
from typing import Final

from lockwarden.core.review.checks.unread_modules import select_changed_parts
from lockwarden.core.terraform.configuration.module_tree.module_files import ModuleCache
from lockwarden.core.terraform.configuration.parsing.names import TERRAGRUNT_FILES, is_configuration, may_define_root
from lockwarden.core.terraform.configuration.requirements import ConfigurationRequirements
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.trust.approvals.model import APPROVALS_FILE, SIGNATURE_FILES
from lockwarden.core.trust.policy.model import POLICY_FILE_NAME
from lockwarden.core.values import Client
from lockwarden.core.values.module_lock_path import MODULE_LOCK
from lockwarden.core.workspace.baseline.committed_configuration import COMMIT_ROOT, read_committed_requirements
from lockwarden.core.workspace.configuration_checks import summarize_requirements
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.listing import list_commit_files
from lockwarden.core.workspace.git.topic_branches import FileChange

_SUFFIXES: Final = (".hcl", ".tf", ".tofu", ".hcl.json", ".tf.json", ".tofu.json")
_RULE_FILES: Final = (APPROVALS_FILE, *SIGNATURE_FILES, MODULE_LOCK)
_MAX_DIRECTORIES: Final = 500
"""A branch that edits more is listed without comparing them, so that it cannot hold up the list."""
_MAX_CACHED_READINGS: Final = 2_000


def is_lock_file(change: FileChange) -> bool:
    return _get_name(change.path) == LOCK_FILE_NAME


class ChangeSelector:
    """Its methods block, and raise GitError."""

    def __init__(self, git: Git, policy_parts: Collection[str]) -> None:
        """`policy_parts` are further paths in the repository that belong to a policy, such as its key files."""
        self._git = git
        self._rule_files = frozenset((*_RULE_FILES, *policy_parts))
        self._modules: dict[str, ModuleCache] = {}
        # Many branches start at the same commit.
        self._read = lru_cache(maxsize=_MAX_CACHED_READINGS)(self._read_requirements)

    @property
    def pathspecs(self) -> list[str]:
        """Matches every file that `select` may return."""
        by_suffix = (f":(glob)**/*{suffix}" for suffix in _SUFFIXES)
        return [*by_suffix, *(f":(literal){path}" for path in sorted(self._rule_files))]

    def is_rule_file(self, change: FileChange) -> bool:
        return _get_name(change.path) == POLICY_FILE_NAME or os.fsdecode(change.path) in self._rule_files

    def select(self, changes: Sequence[FileChange], tip: str, fork_point: str) -> list[FileChange]:
        """Return the lock files, the rules, and the configuration files that change what a root requires."""
        own_files = [change for change in changes if is_lock_file(change) or self.is_rule_file(change)]
        others = [change for change in changes if not is_lock_file(change) and not self.is_rule_file(change)]
        if len({posixpath.dirname(change.path) for change in others}) > _MAX_DIRECTORIES:
            return list(changes)
        return own_files + [change for change in others if self._changes_requirements(change, tip, fork_point)]

    def _changes_requirements(self, change: FileChange, tip: str, fork_point: str) -> bool:
        """This is the hook's test. Most branches edit only resources."""
        name = _get_name(change.path)
        if may_define_root(name) or is_configuration(name):
            readers = [posixpath.dirname(change.path)]
        else:
            readers = self._list_including_units(change.path, fork_point)
        return any(
            _may_differ(self._read(fork_point, directory, client), self._read(tip, directory, client), change)
            for directory in readers
            for client in Client
        )

    def _list_including_units(self, path: bytes, commit: str) -> list[bytes]:
        included = str(COMMIT_ROOT / os.fsdecode(path))
        unit_files = (file.path for file in list_commit_files(self._git, commit, _is_unit_file))
        units = map(posixpath.dirname, filter(_is_unit_file, unit_files))  # The listing also has every symlink.
        return [unit for unit in units if included in self._read(commit, unit, Client.OPENTOFU).inputs.opened]

    def _read_requirements(self, commit: str, directory: bytes, client: Client) -> ConfigurationRequirements:
        return read_committed_requirements(self._git, commit, directory, client, self._modules.setdefault(commit, {}))


def _may_differ(before: ConfigurationRequirements, after: ConfigurationRequirements, change: FileChange) -> bool:
    if summarize_requirements(before) != summarize_requirements(after):
        return True
    # A part that cannot be read may require anything.
    changed_path = str(COMMIT_ROOT / os.fsdecode(change.path))
    return bool(select_changed_parts(after.unread_parts, [before], changed_path.__eq__))


def _is_unit_file(path: bytes) -> bool:
    return _get_name(path) in TERRAGRUNT_FILES


def _get_name(path: bytes) -> str:
    return os.fsdecode(posixpath.basename(path))
