"""Detect changes to lock files on disk during a review."""

import asyncio
from pathlib import Path
from typing import Final

from textual.app import App

from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.values.amounts import format_count
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.screens.review_app import ReviewApp
from lockwarden.tui.screens.workers import run_in_worker
from lockwarden.tui.state import files as transitions

_POLL_SECONDS: Final = 2.0
_WRITE_AND_RELOAD_GROUPS: Final = frozenset({"write", "load-all"})
"""While these workers run, a difference on disk may be the app's own write."""


class FileWatcher:
    """Polls modification times and reads only the files that changed."""

    def __init__(self, host: App[int], app: ReviewApp) -> None:
        self._host, self._app = host, app
        self._polling = False

    def start(self) -> None:
        """Start polling if the files are on disk."""
        if self._app.setup.differs is not None:
            self._host.set_interval(_POLL_SECONDS, self.poll)

    def poll(self) -> None:
        """Check the files, unless a check is already running."""
        if not self._polling:
            self._polling = True
            run_in_worker(self._host, self._poll, group="watch", exclusive=False)

    async def _poll(self) -> None:
        try:
            reviews = ((path, session.review) for path, session in self._app.files.sessions.items())
            lock_files = {path: review.lock_file for path, review in reviews if review is not None}
            self._report_changes(await asyncio.to_thread(self._compare_with_disk, lock_files), lock_files)
        finally:
            self._polling = False

    def _compare_with_disk(self, lock_files: dict[Path, LockFile]) -> dict[Path, bool]:
        differs = self._app.setup.differs
        return (
            {}
            if differs is None
            else {path: differs(Path(lock_file.path), lock_file.data) for path, lock_file in lock_files.items()}
        )

    def _report_changes(self, staleness: dict[Path, bool], lock_files: dict[Path, LockFile]) -> None:
        """Report newly changed files. A file reloaded or written during the check is left for the next poll."""
        if any(worker.group in _WRITE_AND_RELOAD_GROUPS and not worker.is_finished for worker in self._host.workers):
            return
        updates = {}
        for path, stale in staleness.items():
            session = self._app.files.sessions[path]
            if (
                session.review is not None
                and session.review.lock_file is lock_files[path]
                and session.stale is not stale
            ):
                updates[path] = stale
        if not updates:
            return
        self._app.show(transitions.mark_stale(self._app.files, updates))
        if changed := [path for path, stale in updates.items() if stale]:
            subject = str(changed[0]) if len(changed) == 1 else format_count(len(changed), "lock file")
            self._app.show_message(f"changed on disk: {subject}; press {expand_keys('⟨rerun⟩')} to reload")
