"""Convert Git failures into errors with hints."""

from pathlib import Path
from typing import Final

from lockwarden.core.values.errors import GitError
from lockwarden.core.values.text.late_patterns import LazyPattern
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.values.text.shell_words import quote_word
from lockwarden.core.workspace.git.process import GitOutput

MAX_STDERR_LENGTH: Final = 200
"""Maximum number of characters quoted from Git's error output."""
_PREFIX: Final = LazyPattern(r"^(?:fatal|error): ")
_SECRETS: Final = LazyPattern(r"(://)[^/@\s]*@")
_UNTRUSTED: Final = ("dubious ownership", "unsafe repository")
_NO_REPOSITORY: Final = "not a git repository"
_BAD_SETTING: Final = "bad config"
_NOT_FETCHED: Final = ("could not fetch", "lazy fetching disabled", "promisor", "fatal: transport '")
"""Git's messages for an object it may not fetch. The last is from versions without GIT_NO_LAZY_FETCH."""
_UNREADABLE_OBJECT: Final = ("not a tree object", "bad tree object", "bad object", "unable to read", "Could not read")
"""Newer versions of Git use the same messages for an object that was not fetched as for one that was lost."""


def build_git_error(result: GitOutput, *, operation: str, directory: Path, is_partial: bool = False) -> GitError:
    """Build the error for a failed command. `operation` completes the phrase "git could not ..."."""
    stderr = result.stderr
    display_path = escape_controls(str(directory))
    if any(marker in stderr for marker in _UNTRUSTED):
        return GitError(
            f"git does not trust the repository {display_path} because another user owns it",
            code="untrusted-repository",
            hint="if you trust the owner, run `git config --global --add safe.directory "
            f"{escape_controls(quote_word(str(directory)))}`",
        )
    if _NO_REPOSITORY in stderr:
        return GitError(
            f"{display_path} contains .git but is not a valid Git repository",
            code="not-a-repository",
            hint="run `git status` in that directory to check for a corrupt or incomplete repository",
        )
    if _BAD_SETTING in stderr:
        return GitError(
            f"git could not {operation} in {display_path}: {extract_git_message(result)}",
            code="bad-configuration",
            hint="fix the Git configuration, then check it with `git -C "
            f"{escape_controls(quote_word(str(directory)))} "
            "config --list`",
        )
    lacks_object = is_partial and any(marker in stderr for marker in _UNREADABLE_OBJECT)
    if lacks_object or any(marker in stderr for marker in _NOT_FETCHED):
        return build_missing_object_error(operation, is_partial=True)
    return GitError(
        f"git could not {operation} in {display_path}: {extract_git_message(result)}",
        code="damaged",
        hint="run `git fsck` to check the repository for corruption",
    )


def is_open_failure(result: GitOutput) -> bool:
    return any(marker in result.stderr for marker in (*_UNTRUSTED, _NO_REPOSITORY))


def build_missing_object_error(operation: str, *, is_partial: bool) -> GitError:
    """Build the error for an object that the clone lacks. Lockwarden never fetches objects."""
    if is_partial:
        return GitError(
            f"git could not {operation}: required objects are missing from this partial clone",
            code="missing-object",
            hint="run `git fetch --refetch --no-filter`, or clone without `--filter`",
        )
    return GitError(
        f"git could not {operation}: required objects are missing from this clone",
        code="missing-object",
        hint="run `git fsck` to check the repository for corruption",
    )


def extract_git_message(result: GitOutput) -> str:
    """Return Git's main error line, redacted and escaped for display."""
    lines = [line for line in result.stderr.replace("\r", "\n").split("\n") if line.strip()]
    error_line = next((line for line in lines if _PREFIX.match(line)), lines[-1] if lines else "")
    message = escape_controls(_SECRETS.sub(r"\1", _PREFIX.sub("", error_line)))[:MAX_STDERR_LENGTH]
    return message or f"exit code {result.exit_code} with no error message"
