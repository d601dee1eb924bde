"""Compute the status and counts shown in the lock file list."""

from collections import Counter
from collections.abc import Iterable, Mapping
from pathlib import Path
from types import MappingProxyType
from typing import Final

from msgspec import Struct

from lockwarden.core.review.status import ReviewStatus
from lockwarden.tui.render.checked_sources import is_mirror_only
from lockwarden.tui.render.counts import build_counts
from lockwarden.tui.render.styles import Indicator
from lockwarden.tui.render.text import measure_width
from lockwarden.tui.state.files import Files
from lockwarden.tui.state.session import Session, count_unsaved_decisions, get_session_status

STATUS_WIDTH: Final = max(len(status.label) for status in ReviewStatus)


class FileLine(Struct, frozen=True, kw_only=True):
    """The data for one row of the list."""

    path: Path
    status: ReviewStatus
    counts: tuple[tuple[Indicator, int], ...] = ()
    """Counts per indicator, most severe first."""
    unwritten: int = 0
    """The number of unsaved decisions."""
    changed: bool = False
    """Whether the file differs from the base revision."""
    drifts: int = 0
    """The number of providers locked differently than in most files, ignoring platform-only differences."""
    mirror_only: bool = False
    reason: str = ""
    """Why the file cannot be read. May contain untrusted text."""


def build_file_line(files: Files, path: Path) -> FileLine:
    session = files.sessions[path]
    status = get_session_status(session, running=files.progress.running)
    if status in {ReviewStatus.UNREADABLE, ReviewStatus.READING} or session.review is None:
        reason = describe_read_failure(session) if status is ReviewStatus.UNREADABLE else ""
        return FileLine(path=path, status=status, reason=reason)
    by_indicator = Counter[Indicator]()
    for count in build_counts(session.review):
        by_indicator[count.indicator] += count.number
    return FileLine(
        path=path,
        status=status,
        counts=tuple(by_indicator.items()),
        unwritten=count_unsaved_decisions(session),
        changed=session.changed,
        mirror_only=is_mirror_only(session.review),
        drifts=files.drift_counts.get(session.review.lock_file.path, 0),
    )


def measure_file_counts(line: FileLine) -> int:
    """Return the width of a row's counts in cells."""
    return sum(measure_width(f"{indicator.glyph} {number}") for indicator, number in line.counts) + 2 * max(
        0, len(line.counts) - 1
    )


def describe_read_failure(session: Session) -> str:
    """Return the first reason a file cannot be read, with the number of further reasons."""
    if session.placeholder is None or not session.placeholder.rows:
        return ""
    (first, _), *more = session.placeholder.rows
    return f"{first} (and {len(more)} more)" if more else first


class FilesSummary(Struct, frozen=True, kw_only=True):
    """Totals for all lock files."""

    worst: ReviewStatus
    status_counts: Mapping[ReviewStatus, int]
    unwritten: int
    """The number of unsaved decisions."""
    changed: int
    """The number of files that differ from the base revision."""
    drifting: int
    """The number of files with drift, ignoring platform-only differences."""
    mirror_only: bool = False
    """Whether any file's result rests on an untrusted mirror."""
    stale: bool = False
    """Whether any file has changed on disk since it was read."""


NO_FILES: Final = FilesSummary(
    worst=ReviewStatus.READING, status_counts=MappingProxyType({}), unwritten=0, changed=0, drifting=0
)


def summarize_files(
    files: Files, statuses: Iterable[ReviewStatus], unwritten: int, *, mirror_only: bool
) -> FilesSummary:
    counts = Counter(statuses)
    return FilesSummary(
        worst=next((status for status in ReviewStatus if counts[status]), ReviewStatus.READING),
        status_counts=MappingProxyType({status: counts[status] for status in ReviewStatus if counts[status]}),
        unwritten=unwritten,
        changed=sum(session.changed for session in files.sessions.values()),
        drifting=len(files.drift_counts),
        mirror_only=mirror_only,
        stale=any(session.stale for session in files.sessions.values()),
    )


def find_next_file_to_review(files: Files, step: int) -> Path | None:
    """Return the next (`step` 1) or previous (-1) listed file that changed or has findings, wrapping around."""
    paths = files.listed
    index = paths.index(files.current) if files.current in paths else -1
    order = [paths[(index + step * offset) % len(paths)] for offset in range(1, len(paths) + 1)]
    sessions = ((path, files.sessions[path]) for path in order)
    running = files.progress.running
    return next(
        (
            path
            for path, session in sessions
            if session.changed or get_session_status(session, running=running).is_blocking
        ),
        None,
    )
