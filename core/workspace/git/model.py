"""Immutable Git data types. Their strings are untrusted, so escape them before display."""

from datetime import datetime
from enum import StrEnum
from pathlib import Path

from msgspec import Struct

from lockwarden.core.terraform.lockfile.read import MAX_BYTES


class GitLimits(Struct, frozen=True, kw_only=True):
    """Resource limits for Git operations. Exceeding one raises an error that states the limit."""

    seconds: float = 30.0
    """Timeout per command, after which Git is killed."""
    file_bytes: int = MAX_BYTES
    """Maximum blob size, equal to the lock file size limit."""
    object_bytes: int = 16 * 1024 * 1024
    """Maximum commit or tree size. Allows a directory of 300,000 files."""
    listing_bytes: int = 256 * 1024 * 1024
    """Maximum command output. Allows a listing of two million files."""
    candidates: int = 200
    """Maximum number of files compared during rename detection."""
    links: int = 40
    """Maximum number of symlinks followed per path."""
    renames: int = 20
    """Maximum number of renames followed in a file's history."""


class Commit(Struct, frozen=True, kw_only=True):
    """A commit ID and the name that resolved to it."""

    id: str
    """The full ID: 40 hex digits, or 64 in a SHA-256 repository."""
    name: str
    """The requested revision, such as `origin/main`, or else the short ID."""
    ref: str = ""
    """The fully qualified revision, such as `refs/remotes/origin/main~2`. Empty if requested by ID."""


class Revision(Commit, frozen=True, kw_only=True):
    """A commit with display metadata, which the committer controls."""

    short: str
    """The ID's unique abbreviation."""
    subject: str
    """The first paragraph of the commit message, on one line."""
    authored: datetime | None
    """The timezone-aware author date, or None if it is missing or invalid."""
    parents: tuple[str, ...] = ()
    """Full IDs. Empty for a root commit and at the boundary of a shallow clone."""


class FileAtRevision(Struct, frozen=True, kw_only=True):
    """A committed file, verified through the object IDs from commit to blob. Line endings are not converted."""

    path: str
    """The requested path, relative to the repository root, with forward slashes."""
    data: bytes
    renamed_from: str | None = None
    """The file's path at that revision, if different."""
    linked_to: str | None = None
    """The resolved path, if any component was a symlink at that revision."""
    is_relinked: bool = False
    """Whether the requested path led to another file at that revision, or to none."""


class PastRevision(Struct, frozen=True, kw_only=True):
    """A commit that changed a file, and the file's repository-relative path at that commit."""

    revision: Revision
    path: str


class Suggestion(Struct, frozen=True, kw_only=True):
    """A suggested base branch and the reason for suggesting it."""

    revision: Revision
    reason: str


class Side(Struct, frozen=True, kw_only=True):
    """One side of an unfinished merge, rebase or cherry-pick."""

    label: str
    revision: Commit
    is_merged: bool = False
    """Whether the commit will be a further parent of the next one."""


class PushSides(Struct, frozen=True, kw_only=True):
    """The full IDs of the commits that a push is compared with."""

    root: Path
    """The repository that is pushed."""
    remote: str
    before: str
    others: tuple[str, ...] = ()
    """The published commits that the push has merged."""
    replaced: str = ""
    """The old tip, if a force push replaces it with new commits."""
    skips_review: bool = False
    """Whether the push adds new commits to the default branch, so that no pull request follows."""


class ObjectKind(StrEnum):
    """Kinds of tree entry."""

    FILE = "file"
    DIRECTORY = "folder"
    SYMLINK = "symbolic link"
    SUBMODULE = "submodule"


class Entry(Struct, frozen=True, kw_only=True):
    """A tree entry. Its name is the key in the containing mapping."""

    kind: ObjectKind
    id: str


class IgnoreRule(Struct, frozen=True):
    """A line of a `.gitignore` or of another file with such patterns."""

    file: Path
    line: int
    pattern: str


class BaseKind(StrEnum):
    """Why a base was chosen."""

    TARGET = "target"
    """The target of the pull request that a CI job checks."""
    BRANCH = "branch"
    """The long-lived branch that a topic branch left last."""
    PUSHED = "pushed"
    """The remote's branch that has what a long-lived branch has pushed so far."""
    HEAD = "head"


class AutomaticBase(Struct, frozen=True, kw_only=True):
    """The base of a command for which the user has named none."""

    kind: BaseKind
    revision: str
    """A full ref name, a commit ID or `HEAD`. Empty if the change cannot be compared with its base."""
    edited_paths: frozenset[str] = frozenset()
    """The absolute paths that the commits since the merge base add, edit or delete."""
    applies_rules: bool = False
    """Whether the base's policy and approvals apply, as well as those on disk."""
    is_for_branch: bool = False
    """Whether `--branch` has chosen it. The files are then distrusted, as with a named base."""
    failure: str = ""
    """Why `revision` is empty."""
    remedy: str = ""
    """What to do about `failure`. With a `revision`, what to do if a file outside its repository lacks that base."""

    @property
    def name(self) -> str:
        """The revision as users write it."""
        return self.revision.removeprefix("refs/remotes/").removeprefix("refs/heads/")
