"""Check the name of a lock file."""

from collections.abc import Iterator

from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.terraform.lockfile.names import is_lock_file_name
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem


def check_lock_file_name(name: str) -> Iterator[Problem]:
    """Report a name that other file systems treat as the lock file's name."""
    if name != LOCK_FILE_NAME and is_lock_file_name(name):
        yield Problem(
            code=ProblemCode.LOCK_FILE_NAME_ALIKE,
            severity=Severity.ERROR,
            message=f"`init` may read {name} instead of {LOCK_FILE_NAME} on macOS or Windows, where the two names "
            "can refer to the same file",
            hint="remove or rename the file with the lookalike name",
        )


def report_unknown_name(name: str) -> Problem:
    """Say that a lock file was not compared with the configuration in its directory."""
    return Problem(
        code=ProblemCode.REQUIREMENTS_INCOMPLETE,
        severity=Severity.NOTE,
        message=f"{name} was not compared with the configuration in its directory, because `init` reads only "
        f"{LOCK_FILE_NAME}",
        hint=f"to compare the file, give it a name that ends in {LOCK_FILE_NAME}",
    )
