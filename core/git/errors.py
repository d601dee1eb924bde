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
            f"git does not trust the repository {display_path}, because it belongs to another user",
            code="untrusted-repository",
            hint="when you know who made it, allow it with: "
            f"git config --global --add safe.directory {reveal(shlex.quote(str(folder)))}",
        )
    if _NO_REPOSITORY in stderr:
        return GitError(
            f"{display_path} has a .git, but git does not take it for a repository",
            code="not-a-repository",
            hint="see what git status says there; the repository may be damaged or half copied",
        )
    if _BAD_SETTING in stderr:
        return GitError(
            f"git could not {doing} in {display_path}: {words_of(answer)}",
            code="bad-configuration",
            hint="mend that line; when it is right again this tells it: "
            f"git -C {reveal(shlex.quote(str(folder)))} config --list",
        )
    if any(marker in stderr for marker in _NOT_FETCHED):
        return missing(doing)
    return GitError(
        f"git could not {doing} in {display_path}: {words_of(answer)}",
        code="damaged",
        hint="git fsck tells whether the repository is damaged",
    )


def is_refused(answer: GitOutput) -> bool:
    """Return whether Git failed to open the repository."""
    return any(marker in answer.complaint for marker in (*_UNTRUSTED, _NO_REPOSITORY))


def missing(doing: str) -> GitError:
    """Build the error for an object that the clone lacks. Lockwarden never fetches objects."""
    return GitError(
        f"git could not {doing}: this clone does not hold the objects that it takes",
        code="missing-object",
        hint="in a partial clone, git fetch --refetch --no-filter gets them; otherwise git fsck tells what is lost",
    )


def words_of(answer: GitOutput) -> str:
    """Return Git's main error line, redacted and escaped for display."""
    lines = [line for line in answer.complaint.splitlines() if line.strip()]
    error_line = next((line for line in lines if _PREFIX.match(line)), lines[-1] if lines else "")
    message = reveal(_SECRETS.sub(r"\1", _PREFIX.sub("", error_line)))[:MAX_WORDS]
    return message or f"it ended with exit code {answer.exit_code} and no word"
