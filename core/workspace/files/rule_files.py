"""The interface through which every command reads policies and approvals.

`DiskTree` implements it for the working tree, and `CommitTree` for a commit. They differ in how they treat symlinks,
owners and submodules. The search and the loading are the same for both: see `policy_files.py` and `approvals_files.py`.
"""

import hashlib
from collections.abc import Iterable, Mapping
from functools import cached_property
from pathlib import Path
from typing import Final, Protocol

from msgspec import Struct

from lockwarden.core.review.model.applied_rules import ContextFile
from lockwarden.core.values.errors import InputError, OwnFileError
from lockwarden.core.values.text.line_ends import convert_crlf_to_lf

MAX_NAMED_BYTES: Final = 1024 * 1024
"""The size limit of a file that a policy names. Sigstore's public trusted root is about 7 kB."""

FileVersion = tuple[Path, bytes]
"""A file's absolute path and its contents. Git may convert line endings on checkout, so they are normalized."""


class Origin(Struct, frozen=True, kw_only=True):
    """Where a file was read. All fields are empty for the working tree."""

    commit: str = ""
    revision: str = ""
    """The commit's display name."""
    merge_base_with: str = ""
    """The base's name, if the commit is the merge base and not the base's tip."""


class RuleTree(Protocol):
    """Methods raise GitError if Git itself fails."""

    @property
    def origin(self) -> Origin: ...

    @property
    def environ(self) -> Mapping[str, str]:
        """The environment in which gpg reads a policy's key files."""

    def list_policy_paths(self, lock_file: str) -> Iterable[tuple[Path, str]]:
        """Return the absolute path and the display name of each place for a lock file's policy, nearest first."""

    def is_foreign(self, path: Path) -> bool:
        """Return whether another user may have planted the file."""

    def read(self, path: Path, name: str, *, limit: int, error: type[OwnFileError]) -> RuleFile | None:
        """Return a file, or None if it is missing. Anything but a regular file is unreadable."""

    def read_named(self, policy: RuleFile, name: str) -> bytes:
        """Return a key or another file that a policy names. Raises InputError."""


class RuleFile(Struct, frozen=True, kw_only=True, dict=True):
    """A policy, an approvals file or a signature."""

    tree: RuleTree
    path: Path
    """An absolute path."""
    name: str
    """The display path: as specified, or relative to the repository root or the lock file's directory."""
    data: bytes = b""
    error: InputError | None = None
    """Set if the file exists but is unreadable. The caller decides what that means for the run."""
    untrusted: bool = True
    """Whether the change under review can modify the file."""
    revision_suffix: str = ""
    """Follows `name` in messages, to tell a committed version from the one on disk."""

    @cached_property
    def version(self) -> FileVersion:
        return self.path, convert_crlf_to_lf(self.data)

    @cached_property
    def _digest(self) -> str:
        return hashlib.sha256(self.data).hexdigest()

    def require_readable(self) -> RuleFile:
        if self.error is not None:
            raise self.error
        return self

    def to_report_entry(self) -> ContextFile:
        origin = self.tree.origin
        return ContextFile(
            path=self.name,
            digest=self._digest,
            commit=origin.commit,
            revision=origin.revision,
            merge_base_with=origin.merge_base_with,
            outside=not self.untrusted,
        )


def get_version(file: RuleFile | None) -> FileVersion | None:
    if file is None or file.error is not None:
        return None
    return file.version
