"""Read the state that a commit is made from, and the commit that was made. These block, and raise GitError."""

import hashlib
import os
import stat
from pathlib import Path
from typing import Final, NamedTuple

from lockwarden.core.commands.committing.branches import HEADS
from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.workspace.git.executable import Git

_OPERATION: Final = "compare the commit with its preview"
_RAW_OPTIONS: Final = ("--raw", "-z", "--no-abbrev", "--no-renames", "--no-ext-diff", "--ignore-submodules=none")
_NO_MODE: Final = "000000"


class Change(NamedTuple):
    """A path's entry in the index or in a commit."""

    mode: str
    id: str
    is_new: bool

    @property
    def is_deleted(self) -> bool:
        return self.mode == _NO_MODE

    @property
    def version(self) -> str:
        return f"{self.mode} {self.id}"


class Head(NamedTuple):
    commit: str
    """Empty before the first commit."""
    branch: str
    """Empty if HEAD is detached."""


def read_head(git: Git) -> Head:
    commit = git.run("rev-parse", "-q", "--verify", "HEAD", operation=_OPERATION).stdout.decode().strip()
    ref = os.fsdecode(git.run("symbolic-ref", "-q", "HEAD", operation=_OPERATION).stdout).removesuffix("\n")
    return Head(commit, ref.removeprefix(HEADS))


def list_staged_changes(git: Git) -> dict[str, Change]:
    return _parse_changes(git.check_output("diff", "--cached", *_RAW_OPTIONS, operation=_OPERATION))


def list_committed_changes(git: Git, *commits: str) -> dict[str, Change]:
    """Compare two commits, or one with its parent."""
    options = ("-r", "--root", "--no-commit-id", *_RAW_OPTIONS)
    return _parse_changes(git.check_output("diff-tree", *options, *commits, "--", operation=_OPERATION))


def _parse_changes(listing: bytes) -> dict[str, Change]:
    fields = os.fsdecode(listing).split("\0")
    changes = {}
    for record, name in zip(fields[::2], fields[1::2], strict=False):
        old_mode, mode, _, id_, _ = record.removeprefix(":").split(" ")
        changes[name] = Change(mode, id_, is_new=old_mode == _NO_MODE)
    return changes


def read_parents_and_message(git: Git, commit: str) -> tuple[list[str], str]:
    options = ("--no-walk", "--encoding=UTF-8", "--format=%P%n%B")
    listing = git.check_output("rev-list", *options, commit, "--", operation=_OPERATION)
    _, parents, message = listing.decode(errors="replace").split("\n", 2)
    return parents.split(), message


def identify_on_disk(path: Path) -> str:
    """Return a text that changes with anything that `git add` would record. It is empty for a missing file."""
    try:
        if path.is_symlink():
            return f"symlink {path.readlink()}"
        with open(open_to_read(path, follow=False), "rb") as file:  # noqa: PTH123 - a descriptor
            is_executable = bool(os.fstat(file.fileno()).st_mode & stat.S_IXUSR)
            return f"{is_executable} {hashlib.file_digest(file, 'sha256').hexdigest()}"
    except FileNotFoundError, NotADirectoryError:
        return ""
    except OSError as error:  # Git says what is wrong with it.
        return f"unreadable {error.errno}"
