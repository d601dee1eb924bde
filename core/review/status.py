"""The overall status shown in reports and the TUI."""

from __future__ import annotations

from typing import Final

from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values.labels import LabelledEnum


class Answer(LabelledEnum):
    """The status of a lock file, worst first."""

    UNREADABLE = "Cannot be read", "Unreadable"
    UNWRITTEN = "Could not be written", "Write failed"
    """The file was reviewed but could not be saved."""
    FINDINGS = "Do not commit yet", "Failed"
    INCOMPLETE = "Not everything was checked", "Incomplete"
    CHECKING = "Still checking", "Checking"
    READING = "Reading", "Reading"
    EMPTY = "Locks no provider", "No providers"
    GOOD = "Nothing to object to", "Passed"

    @property
    def objects(self) -> bool:
        return self in {Answer.UNREADABLE, Answer.UNWRITTEN, Answer.FINDINGS}


_ANSWERS: Final = {
    ExitCode.NOTHING_TO_OBJECT: Answer.GOOD,
    ExitCode.FINDINGS: Answer.FINDINGS,
    ExitCode.INCOMPLETE: Answer.INCOMPLETE,
    ExitCode.UNUSABLE_INPUT: Answer.UNREADABLE,
}


def answer_for(code: ExitCode) -> Answer:
    """Return the status for a check that has no lock file review, such as a module check."""
    return _ANSWERS[code]
