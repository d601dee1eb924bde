"""Cache the rows of the lock file list."""

from dataclasses import dataclass, field
from pathlib import Path

from lockwarden.core.review.status import ReviewStatus
from lockwarden.tui.render.checked_sources import is_mirror_only
from lockwarden.tui.render.file_status import (
    NO_FILES,
    FileLine,
    FilesSummary,
    build_file_line,
    measure_file_counts,
    summarize_files,
)
from lockwarden.tui.state.files import Files
from lockwarden.tui.state.progress import Phase
from lockwarden.tui.state.session import Session, count_unsaved_decisions, get_session_status


@dataclass(slots=True)
class FileLineCache:
    """Caches by session identity, which is safe because sessions are immutable."""

    _statuses: dict[Path, tuple[Session, bool, ReviewStatus, int, bool]] = field(default_factory=dict)
    _lines: dict[Path, tuple[Session, bool, object, FileLine]] = field(default_factory=dict)
    _width_key: tuple[object, object] = (None, None)
    _counts_width: int = 0
    _summary_key: tuple[object, ...] | None = None
    _summary: FilesSummary = NO_FILES

    def get_line(self, files: Files, path: Path) -> FileLine:
        session, running = files.sessions[path], files.progress.running
        cached = self._lines.get(path)
        if cached is None or cached[0] is not session or cached[1] is not running or cached[2] is not files.drifts:
            cached = (session, running, files.drifts, build_file_line(files, path))
            self._lines[path] = cached
        return cached[3]

    def get_counts_width(self, files: Files) -> int | None:
        """Return the width of the widest counts column, or None until the audit has ended."""
        if files.progress.phase in {Phase.IDLE, Phase.RUNNING}:
            return None
        cache_key = (files.progress.phase, files.drifts)
        if any(old is not new for old, new in zip(self._width_key, cache_key, strict=True)):
            self._width_key = cache_key
            self._counts_width = max(
                (measure_file_counts(self.get_line(files, path)) for path in files.sessions), default=0
            )
        return self._counts_width

    def get_summary(self, files: Files) -> FilesSummary:
        cache_key = (files.sessions, files.progress.phase, files.drifts)
        if self._summary_key is None or any(
            old is not new for old, new in zip(self._summary_key, cache_key, strict=True)
        ):
            self._summary_key, self._summary = cache_key, self._build_summary(files)
        return self._summary

    def _build_summary(self, files: Files) -> FilesSummary:
        running = files.progress.running
        statuses = []
        for path, session in files.sessions.items():
            cached = self._statuses.get(path)
            if cached is None or cached[0] is not session or cached[1] is not running:
                cached = (
                    session,
                    running,
                    get_session_status(session, running=running),
                    count_unsaved_decisions(session),
                    is_mirror_only(session.review),
                )
                self._statuses[path] = cached
            statuses.append(cached)
        unwritten = sum(decisions for _, _, _, decisions, _ in statuses)
        mirror_only = any(mirrored for _, _, _, _, mirrored in statuses)
        return summarize_files(files, (status for _, _, status, _, _ in statuses), unwritten, mirror_only=mirror_only)
