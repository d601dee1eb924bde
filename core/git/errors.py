"""Convert Git failures into errors with hints."""

from __future__ import annotations

import shlex
from pathlib import Path
from typing import Final

from lockwarden.core.git.process import GitOutput
from lockwarden.core.values.errors import GitError
from lockwarden.core.values.late_patterns import LatePattern
from lockwarden.core.values.printable import reveal

MAX_WORDS: Final = 200
"""Maximum number of characters quoted from Git's error output."""
_PREFIX: Final = LatePattern(r"^(?:fatal|error): ")
_SECRETS: Final = LatePattern(r"(://)[^/@\s]*@")
_UNTRUSTED: Final = ("dubious ownership", "unsafe repository")
_NO_REPOSITORY: Final = "not a git repository"
_BAD_SETTING: Final = "bad config"
_NOT_FETCHED: Final = ("could not fetch", "lazy fetching disabled", "promisor", "fatal: transport '")
"""Git's messages for an object it may not fetch. The last is from versions without GIT_NO_LAZY_FETCH."""


def refusal(answer: GitOutput, *, doing: str, folder: Path) -> GitError:
    """Build the error for a failed command. `operation` completes the phrase "git could not ..."."""
    stderr = answer.complaint
    display_path = reveal(str(folder))
    if any(marker in stderr for marker in _UNTRUSTED):
        return GitError(
            f"git does not trust the repository {display_path} because another user owns it",
            code="untrusted-repository",
            hint="if you trust the owner, run `git config --global --add safe.directory "
            f"{reveal(shlex.quote(str(folder)))}`",
        )
    if _NO_REPOSITORY in stderr:
        return GitError(
            f"{display_path} contains .git but is not a valid Git repository",
            code="not-a-repository",
            hint="run `git status` there to check for a corrupt or incomplete repository",
        )
    if _BAD_SETTING in stderr:
        return GitError(
            f"git could not {doing} in {display_path}: {words_of(answer)}",
            code="bad-configuration",
            hint=f"fix the Git configuration, then check it with `git -C {reveal(shlex.quote(str(folder)))} "
            "config --list`",
        )
    if any(marker in stderr for marker in _NOT_FETCHED):
        return missing(doing)
    return GitError(
        f"git could not {doing} in {display_path}: {words_of(answer)}",
        code="damaged",
        hint="run `git fsck` to check the repository for corruption",
    )


def is_refused(answer: GitOutput) -> bool:
    """Return whether Git failed to open the repository."""
    return any(marker in answer.complaint for marker in (*_UNTRUSTED, _NO_REPOSITORY))


def missing(doing: str) -> GitError:
    """Build the error for an object that the clone lacks. Lockwarden never fetches objects."""
    return GitError(
        f"git could not {doing}: required objects are missing from this clone",
        code="missing-object",
        hint="in a partial clone, run `git fetch --refetch --no-filter`. Otherwise, run `git fsck`",
    )


def words_of(answer: GitOutput) -> str:
    """Return Git's main error line, redacted and escaped for display."""
    lines = [line for line in answer.complaint.splitlines() if line.strip()]
    error_line = next((line for line in lines if _PREFIX.match(line)), lines[-1] if lines else "")
    message = reveal(_SECRETS.sub(r"\1", _PREFIX.sub("", error_line)))[:MAX_WORDS]
    return message or f"exit code {answer.exit_code} with no error message"
