"""Cache the rows of the lock file list."""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path

from lockwarden.core.review.status import Answer
from lockwarden.tui.render.file_status import NO_FILES, FileLine, FilesSummary, counts_width, line_of, summary_of
from lockwarden.tui.state.files import Files
from lockwarden.tui.state.progress import Phase
from lockwarden.tui.state.session import Session, decisions_of, status_of


@dataclass(slots=True)
class FileLines:
    """Caches by session identity, which is safe because sessions are immutable."""

    _statuses: dict[Path, tuple[Session, bool, Answer, int]] = field(default_factory=dict)
    _lines: dict[Path, tuple[Session, bool, object, FileLine]] = field(default_factory=dict)
    _measured_in: tuple[object, object] = (None, None)
    _most_counts: int = 0
    _made_of: tuple[object, ...] | None = None
    _summary: FilesSummary = NO_FILES

    def line(self, files: Files, path: Path) -> FileLine:
        session, running = files.sessions[path], files.progress.running
        cached = self._lines.get(path)
        if cached is None or cached[0] is not session or cached[1] is not running or cached[2] is not files.drifts:
            cached = (session, running, files.drifts, line_of(files, path))
            self._lines[path] = cached
        return cached[3]

    def most_counts(self, files: Files) -> int | None:
        """Return the width of the widest counts column, or None until the audit has ended."""
        if files.progress.phase in {Phase.IDLE, Phase.RUNNING}:
            return None
        cache_key = (files.progress.phase, files.drifts)
        if any(old is not new for old, new in zip(self._measured_in, cache_key, strict=True)):
            self._measured_in = cache_key
            self._most_counts = max((counts_width(self.line(files, path)) for path in files.sessions), default=0)
        return self._most_counts

    def summary(self, files: Files) -> FilesSummary:
        cache_key = (files.sessions, files.progress.phase, files.drifts)
        if self._made_of is None or any(old is not new for old, new in zip(self._made_of, cache_key, strict=True)):
            self._made_of, self._summary = cache_key, self._summed(files)
        return self._summary

    def _summed(self, files: Files) -> FilesSummary:
        running = files.progress.running
        statuses = []
        for path, session in files.sessions.items():
            cached = self._statuses.get(path)
            if cached is None or cached[0] is not session or cached[1] is not running:
                cached = (session, running, status_of(session, running=running), decisions_of(session))
                self._statuses[path] = cached
            statuses.append(cached)
        unwritten = sum(decisions for _, _, _, decisions in statuses)
        return summary_of(files, (status for _, _, status, _ in statuses), unwritten)
