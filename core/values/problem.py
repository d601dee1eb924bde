"""A problem that a source or a rule reports."""

from datetime import date

from msgspec import Struct

from lockwarden.core.values import Platform, ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.causes import Cause


class Suppression(Struct, frozen=True, kw_only=True):
    """The `ignore` block that hides a finding."""

    reason: str
    rule: str
    """The location of the block."""
    until: date | None = None

    def __str__(self) -> str:
        if self.until is None:
            return f"ignored by {self.rule}: {self.reason}"
        return f"ignored by {self.rule} until {self.until}: {self.reason}"


class Problem(Struct, frozen=True, kw_only=True):
    """A finding about a source, a file or a lock file entry, separate from the hash verdicts."""

    code: ProblemCode
    severity: Severity
    message: str
    hint: str = ""
    source: str = ""
    """The source ID, or empty if the problem concerns the entry itself."""
    subject: str = ""
    """Distinguishes problems of one entry that share a code, such as two missing platforms. Never prose."""
    cause: Cause | None = None
    """Set if the problem reports a source failure."""
    path: str = ""
    """The file that `line` refers to, if it is not the lock file."""
    line: int | None = None
    """The 1-based line number, if there is one."""
    source_line: str = ""
    """The text of that line, if the file could not be parsed."""
    unlocked_providers: tuple[ProviderAddress, ...] = ()
    """The providers that the problem is about, if the lock file has no entry for them."""
    facts: tuple[str, ...] = ()
    """The values that identify the problem in any root. Set if the message also names one root."""
    short_message: str = ""
    """Replaces the message in a diagnostic that covers several roots. Empty if the message fits there too."""
    is_relaxed: bool = False
    """Whether this warning about an uncommitted change would be an error if the base were enforced."""
    is_approved: bool = False
    """Whether approvals cover the packages that this warning is about."""
    unused_platforms: tuple[Platform, ...] = ()
    """The platforms of a package mismatch that is only a warning because the entry does not use them."""
    rejected_platforms: tuple[Platform, ...] = ()
    """The platforms of a package mismatch that is neither approved nor on a trusted mirror, whether used or not."""
    details: tuple[str, ...] = ()
    """The items that the message sums up, one for each line."""
    ignored_by: Suppression | None = None
