"""Archive anomalies, reported once per kind with the first occurrence and a count.

After a fatal anomaly no `h1` is computed, because Terraform could not compute one either or because zip readers could
disagree about the content.
"""

from enum import StrEnum
from typing import Final

from msgspec import Struct

_MAX_DISPLAY_LENGTH: Final = 120


class OddityCode(StrEnum):
    """The kind of archive anomaly. The values are stable and appear in reports."""

    ABSOLUTE_NAME = "absolute-name"
    BACKSLASH_NAME = "backslash-name"
    CASE_COLLISION = "case-collision"
    CHECKSUM = "checksum"
    CLIMBING_NAME = "climbing-name"
    CONFLICTING_NAMES = "conflicting-names"
    DUPLICATE_NAME = "duplicate-name"
    EMPTY_ARCHIVE = "empty-archive"
    ENCRYPTED = "encrypted"
    FOLDER_WITH_CONTENT = "folder-with-content"
    JUNK_PREFIX = "junk-prefix"
    LINE_FEED_IN_NAME = "line-feed-in-name"
    LINK = "link"
    LOCAL_HEADER = "local-header"
    MISSING_CHECKSUM = "missing-checksum"
    NO_EXECUTABLE = "no-executable"
    NUL_IN_NAME = "nul-in-name"
    OVERLAP = "overlap"
    RATIO = "ratio"
    SEVERAL_END_RECORDS = "several-end-records"
    SEVERAL_EXECUTABLES = "several-executables"
    SPECIAL_FILE = "special-file"
    SPECIAL_MODE = "special-mode"
    TOO_LARGE = "too-large"
    TOO_LONG_NAME = "too-long-name"
    TOO_MANY_MEMBERS = "too-many-members"
    TRAILING_BYTES = "trailing-bytes"
    UNLISTED_BYTES = "unlisted-bytes"
    UNKNOWN_METHOD = "unknown-method"
    UNNAMED_FILE = "unnamed-file"
    UNREADABLE_MODE = "unreadable-mode"
    UNUSED_DATA = "unused-data"
    WRONG_DATA = "wrong-data"
    WRONG_SIZE = "wrong-size"


class Oddity(Struct, frozen=True, kw_only=True):
    code: OddityCode
    message: str
    """Untrusted text, because it quotes member names verbatim."""
    fatal: bool = False
    """Whether the anomaly prevents computing an `h1`."""


def format_member_name(name: bytes) -> str:
    """Format a raw name for messages, escaping invalid UTF-8 and truncating long names."""
    text = name.decode("utf-8", "backslashreplace")
    return text if len(text) <= _MAX_DISPLAY_LENGTH else f"{text[:_MAX_DISPLAY_LENGTH]}…"


class AnomalyLog:
    """Collects the anomalies of an archive, one per code."""

    def __init__(self) -> None:
        self._first: dict[OddityCode, tuple[str, bool]] = {}
        self._repeat_counts: dict[OddityCode, int] = {}

    def add(self, code: OddityCode, message: str, *, fatal: bool = False) -> None:
        """Record an anomaly. A code is fatal if any of its occurrences is."""
        if code not in self._first:
            self._first[code] = (message, fatal)
            return
        self._repeat_counts[code] = self._repeat_counts.get(code, 0) + 1
        if fatal and not self._first[code][1]:
            self._first[code] = (message, True)

    @property
    def fatal(self) -> bool:
        """Whether any recorded anomaly prevents computing an `h1`."""
        return any(fatal for _, fatal in self._first.values())

    def get_anomalies(self) -> tuple[Oddity, ...]:
        """Return the anomalies in order of first occurrence, with fatal ones first."""
        anomalies = [
            Oddity(code=code, message=f"{message}{self._format_repeats(code)}", fatal=fatal)
            for code, (message, fatal) in self._first.items()
        ]
        return tuple(sorted(anomalies, key=lambda anomaly: not anomaly.fatal))

    def _format_repeats(self, code: OddityCode) -> str:
        count = self._repeat_counts.get(code, 0)
        return f" (and {count} more like it)" if count else ""
