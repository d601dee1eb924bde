"""Read policies and approvals from a commit, where the change under review cannot replace them."""

import os
import posixpath
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.trust.policy.model import POLICY_FILE_NAME
from lockwarden.core.values.errors import GitError, InputError
from lockwarden.core.workspace.files.disk_tree import read_named_from_disk
from lockwarden.core.workspace.files.rule_files import Origin, RuleFile
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.paths import trace_path
from lockwarden.core.workspace.git.trees import list_files_above, read_regular_file, read_tree_file

_UNREADABLE_CODES: Final = frozenset({"not-a-file", "too-large"})
"""With these codes Git works, and the committed file is at fault."""


class CommitTree(Struct, frozen=True, kw_only=True):
    """Implements `RuleTree` for a commit. A lock file's path and every name are relative to the repository root."""

    git: Git
    origin: Origin
    is_checked_out: bool = True
    """False for `organisation`, whose repositories may name no file on this machine, and no symlink."""

    @property
    def environ(self) -> Mapping[str, str]:
        return self.git.environ

    def list_policy_paths(self, lock_file: str) -> Iterator[tuple[Path, str]]:
        found = list_files_above(self.git, self.origin.commit, os.fsencode(lock_file), POLICY_FILE_NAME.encode())
        return ((self.git.directory / name, name) for name in map(os.fsdecode, found))

    def is_foreign(self, path: Path) -> bool:  # noqa: ARG002 - a commit has no owners
        return False

    def read(self, path: Path, name: str, **_: object) -> RuleFile | None:
        """Git has its own size limit and its own errors."""
        try:
            data = read_regular_file(self.git, self.origin.commit, os.fsencode(name))
        except GitError as error:
            if error.code not in _UNREADABLE_CODES:
                raise
            return RuleFile(tree=self, path=path, name=name, error=error)
        if data is None:
            return None
        return RuleFile(tree=self, path=path, name=name, data=data)

    def read_linked(self, name: str) -> RuleFile | None:
        """Return a file, following the symlinks that stay inside the commit. Raises GitError for any other."""
        found = read_tree_file(self.git, self.origin.commit, os.fsencode(name))
        if found is None:
            return None
        return RuleFile(tree=self, path=self.git.directory / name, name=name, data=found[1])

    def read_named(self, policy: RuleFile, name: str) -> bytes:
        is_beyond_any_change = Path(name).is_absolute() and not trace_path(Path(name), self.git.directory).enters
        if self.is_checked_out and is_beyond_any_change:
            return read_named_from_disk(Path(name), name, follow_links=True)
        try:
            file = self._read_inside(posixpath.normpath(posixpath.join(posixpath.dirname(policy.name), name)))
        except GitError as error:
            raise InputError(f"cannot read “{name}” from the same commit as the policy: {error.message}") from error
        if file is None:
            raise InputError(
                f"the policy refers to “{name}”, but that file is not in the same Git commit as the policy",
                hint="commit the file together with the policy, and use a path relative to the policy's directory",
            )
        return file.data

    def _read_inside(self, name: str) -> RuleFile | None:
        if name.partition("/")[0] in {"", os.pardir}:
            return None
        if self.is_checked_out:
            return self.read_linked(name)
        file = self.read(self.git.directory / name, name)
        return file and file.require_readable()
