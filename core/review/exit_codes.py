"""Process exit codes and their precedence."""

from collections.abc import Iterable
from enum import IntEnum
from typing import Final, assert_never

from lockwarden.core.values import Severity
from lockwarden.core.values.errors import ArchiveError, NoAnswerError, SourceError


class ExitCode(IntEnum):
    OK = 0
    FINDINGS = 1
    UNUSABLE_INPUT = 2
    INCOMPLETE = 3


WORST_FIRST: Final = (ExitCode.UNUSABLE_INPUT, ExitCode.FINDINGS, ExitCode.INCOMPLETE, ExitCode.OK)


def combine_exit_codes(codes: Iterable[ExitCode]) -> ExitCode:
    """Return the most severe code: unusable input, then findings, then incomplete."""
    return min(codes, key=WORST_FIRST.index, default=ExitCode.OK)


def select_exit_code(*, unusable: bool = False, failed: bool = False, incomplete: bool = False) -> ExitCode:
    """Return the code for the most severe condition that is set."""
    if unusable:
        return ExitCode.UNUSABLE_INPUT
    if failed:
        return ExitCode.FINDINGS
    return ExitCode.INCOMPLETE if incomplete else ExitCode.OK


def get_severity_exit_code(severity: Severity) -> ExitCode:
    """Map an error to FINDINGS, a warning to INCOMPLETE and a note to OK."""
    return select_exit_code(failed=severity is Severity.ERROR, incomplete=severity is Severity.WARNING)


def get_lock_exit_code(code: ExitCode, *, missing_platforms: bool) -> ExitCode:
    """Return the exit code of `lock`, given the `code` of the updated files.

    A platform that could not be locked turns OK into FINDINGS. INCOMPLETE is preserved, since it may be the cause.
    """
    return select_exit_code(failed=missing_platforms) if code is ExitCode.OK else code


def get_error_exit_code(error: SourceError | ArchiveError) -> ExitCode:
    """Return INCOMPLETE if the source did not respond, and FINDINGS for any other failure."""
    return select_exit_code(incomplete=True) if isinstance(error, NoAnswerError) else select_exit_code(failed=True)


def describe_exit_code(code: ExitCode) -> str:
    match code:
        case ExitCode.OK:
            return "passed"
        case ExitCode.FINDINGS:
            return "failed: the lock file has findings"
        case ExitCode.UNUSABLE_INPUT:
            return "invalid usage or unreadable input"
        case ExitCode.INCOMPLETE:
            return "incomplete: no findings, but some checks could not be performed"
        case _:
            assert_never(code)
