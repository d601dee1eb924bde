"""Process exit codes and their precedence."""

from __future__ import annotations

from collections.abc import Iterable
from enum import IntEnum
from typing import Final, assert_never

from lockwarden.core.values.errors import ArchiveError, NoAnswerError, SourceError
from lockwarden.core.values.severity import Severity


class ExitCode(IntEnum):
    """The process exit code."""

    NOTHING_TO_OBJECT = 0
    FINDINGS = 1
    UNUSABLE_INPUT = 2
    INCOMPLETE = 3


WORST_FIRST: Final = (ExitCode.UNUSABLE_INPUT, ExitCode.FINDINGS, ExitCode.INCOMPLETE, ExitCode.NOTHING_TO_OBJECT)

BY_SIGNAL: Final = 128
"""A process terminated by a signal exits with this value plus the signal number."""


def worst(codes: Iterable[ExitCode]) -> ExitCode:
    """Return the most severe code: unusable input, then findings, then incomplete."""
    return min(codes, key=WORST_FIRST.index, default=ExitCode.NOTHING_TO_OBJECT)


def code_for(*, unusable: bool = False, objected: bool = False, incomplete: bool = False) -> ExitCode:
    """Return the code for the most severe condition that is set."""
    if unusable:
        return ExitCode.UNUSABLE_INPUT
    if objected:
        return ExitCode.FINDINGS
    return ExitCode.INCOMPLETE if incomplete else ExitCode.NOTHING_TO_OBJECT


def code_of_finding(severity: Severity) -> ExitCode:
    """Map an error to FINDINGS, a warning to INCOMPLETE and a note to OK."""
    return code_for(objected=severity is Severity.ERROR, incomplete=severity is Severity.WARNING)


def code_after_locking(code: ExitCode, *, lacking: bool) -> ExitCode:
    """Return the exit code of `lock`, given the `code` of the updated files.

    A platform that could not be locked turns OK into FINDINGS. INCOMPLETE is preserved, since it may be the cause.
    """
    return code_for(objected=lacking) if code is ExitCode.NOTHING_TO_OBJECT else code


def code_of_failure(error: SourceError | ArchiveError) -> ExitCode:
    """Return INCOMPLETE if the source did not respond, and FINDINGS for any other failure."""
    return code_for(incomplete=True) if isinstance(error, NoAnswerError) else code_for(objected=True)


def in_words(code: ExitCode) -> str:
    match code:
        case ExitCode.NOTHING_TO_OBJECT:
            return "passed"
        case ExitCode.FINDINGS:
            return "failed: the lock file has findings"
        case ExitCode.UNUSABLE_INPUT:
            return "invalid usage or unreadable input"
        case ExitCode.INCOMPLETE:
            return "incomplete: no findings, but some checks could not be performed"
        case _:
            assert_never(code)
