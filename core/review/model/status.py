"""The overall status shown in reports and the TUI."""

from typing import Final

from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.values.text.labels import LabelledEnum


class ReviewStatus(LabelledEnum):
    """The status of a lock file, worst first."""

    UNREADABLE = "Cannot be read", "Unreadable"
    UNWRITTEN = "Could not be written", "Write failed"
    """The file was reviewed but could not be saved."""
    FINDINGS = "Do not commit yet", "Failed"
    INCOMPLETE = "Not everything was checked", "Incomplete"
    CHECKING = "Still checking", "Checking"
    EMPTY = "Locks no provider", "No providers"
    GOOD = "Nothing to object to", "Passed"

    @property
    def is_blocking(self) -> bool:
        return self in {ReviewStatus.UNREADABLE, ReviewStatus.UNWRITTEN, ReviewStatus.FINDINGS}


_STATUS_BY_EXIT_CODE: Final = {
    ExitCode.OK: ReviewStatus.GOOD,
    ExitCode.FINDINGS: ReviewStatus.FINDINGS,
    ExitCode.INCOMPLETE: ReviewStatus.INCOMPLETE,
    ExitCode.UNUSABLE_INPUT: ReviewStatus.UNREADABLE,
}


def get_status_for_exit_code(code: ExitCode) -> ReviewStatus:
    """Return the status for a check that has no lock file review, such as a module check."""
    return _STATUS_BY_EXIT_CODE[code]
