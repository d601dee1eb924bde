"""The loading, empty and error states shown instead of a review."""

from collections.abc import Sequence
from enum import Enum, auto
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.terraform.lockfile.summaries import IN_CONFLICT
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import GitError, InputError, LockwardenError, OwnFileError
from lockwarden.core.values.problem import Problem

CONFLICT_CODES: Final = frozenset(summary.code for summary in IN_CONFLICT)
_RELOAD: Final = ("⟨rerun⟩", "reload")
_QUIT: Final = ("⟨quit⟩", "quit")


class DirectoryRemovedError(InputError):
    """The directory in which the TUI was started no longer exists."""


class PlaceholderKind(Enum):
    """The reason that no review is shown."""

    LOADING = auto()
    EMPTY = auto()
    UNREADABLE = auto()
    """This lock file cannot be read. The others are not affected."""
    FAILED = auto()
    """An error has stopped the review."""


class Placeholder(Struct, frozen=True, kw_only=True):
    """A title with details and suggested keys."""

    kind: PlaceholderKind
    title: str
    phrase: str = ""
    """A few words for the list of problems."""
    subject: str = ""
    """The file whose error has stopped the review."""
    rows: tuple[tuple[str, str], ...] = ()
    """(message, hint) pairs. The hint may be empty."""
    keys: tuple[tuple[str, str], ...] = ()
    """(key placeholder, description) pairs."""
    in_conflict: bool = False
    """Whether the lock file has a merge conflict."""
    is_directory_removed: bool = False

    @property
    def harmless(self) -> bool:
        """Whether the underlying review is valid despite the placeholder."""
        return self.kind is PlaceholderKind.EMPTY


def build_loading_placeholder(path: str) -> Placeholder:
    return Placeholder(kind=PlaceholderKind.LOADING, title=f"Reading {path}")


def build_unreadable_placeholder(path: str, problems: Sequence[Problem]) -> Placeholder:
    """Describe each problem that prevents loading a lock file."""
    rows = tuple((_locate_message(problem), problem.hint) for problem in problems)
    if any(problem.code in CONFLICT_CODES for problem in problems):
        return Placeholder(
            kind=PlaceholderKind.UNREADABLE,
            title=f"{path} has a merge conflict",
            phrase="merge conflict",
            rows=rows,
            keys=(("⟨resolve⟩", "resolve the conflict"), _RELOAD, _QUIT),
            in_conflict=True,
        )
    phrase = "invalid lock file"
    if any(problem.code is ProblemCode.LOCK_FILE_UNREADABLE for problem in problems):
        phrase = "unreadable lock file"
    return Placeholder(
        kind=PlaceholderKind.UNREADABLE, title=f"Cannot load {path}", phrase=phrase, rows=rows, keys=(_RELOAD, _QUIT)
    )


def _locate_message(problem: Problem) -> str:
    if problem.line:
        return f"line {problem.line}: {problem.message}"
    return problem.message


def build_error_placeholder(error: LockwardenError) -> Placeholder:
    """Describe an error that stops the whole review, such as an invalid policy."""
    if isinstance(error, OwnFileError):
        rows = tuple((str(diagnostic), diagnostic.hint) for diagnostic in error.diagnostics)
        failure = _build_failure(f"Cannot load {error.path}", "invalid, so no lock file was checked", *rows)
        return replace(failure, subject=error.path)
    row = (error.message, error.hint)
    if isinstance(error, DirectoryRemovedError):
        failure = _build_failure("The working directory was removed", "working directory removed", row)
        return replace(failure, is_directory_removed=True)
    if isinstance(error, GitError):
        return _build_failure("Cannot compare with the base revision", "not compared with the base revision", row)
    return _build_failure("Cannot load the lock files", "not loaded", row)


def build_empty_placeholder(lock_file: LockFile) -> Placeholder:
    command = lock_file.client.command
    return Placeholder(
        kind=PlaceholderKind.EMPTY,
        title=f"{lock_file.path} has no providers",
        rows=(("There is nothing to review.", f"run `{command} init` or `{command} providers lock` to add providers"),),
        keys=(_RELOAD, _QUIT),
    )


def build_unchanged_placeholder(title: str) -> Placeholder:
    """For a branch's review, which leaves out what the branch does not change."""
    rows = (("No hash was verified.", "to verify every root, restart with a path, such as `.`"),)
    return Placeholder(kind=PlaceholderKind.EMPTY, title=title, rows=rows, keys=(_QUIT,))


def build_crash_placeholder(error: BaseException) -> Placeholder:
    """Describe a bug in Lockwarden, as opposed to invalid input."""
    message = f"{type(error).__name__}: {error}"
    hint = "please report this bug, with the log that LOCKWARDEN_LOG=FILE writes"
    return _build_failure("Internal error", "internal error", (message, hint))


def _build_failure(title: str, phrase: str, *rows: tuple[str, str]) -> Placeholder:
    return Placeholder(kind=PlaceholderKind.FAILED, title=title, phrase=phrase, rows=rows, keys=(_RELOAD, _QUIT))
