"""Write lock files, unless they have changed on disk since they were read."""

import asyncio
import os
from collections.abc import Callable, Coroutine, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from textual.app import App

from lockwarden.core.fix.model import FixedFile
from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.review.editing.writing import LastWrite
from lockwarden.core.values.amounts import format_count
from lockwarden.core.values.errors import LockFileChangedError, LockwardenError
from lockwarden.tui.screens.confirm import Confirmation, ConfirmScreen
from lockwarden.tui.screens.review_app import ReviewApp
from lockwarden.tui.screens.workers import run_in_worker
from lockwarden.tui.state import files as transitions
from lockwarden.tui.state.file_changes import PendingChange


class LockFileWriter:
    """Writes the changes that the user confirmed."""

    def __init__(self, host: App[int], app: ReviewApp) -> None:
        self._host, self._app = host, app

    def write_all(self, changed: Sequence[PendingChange]) -> None:
        """Write each file independently, continuing after failures."""
        self._start_worker(partial(self._write_each, changed))

    def revert(self, before: LockFile, last: LastWrite) -> None:
        """Revert the last write, unless the file has changed on disk since."""
        self._start_worker(partial(self._revert, before, last))

    async def _revert(self, before: LockFile, last: LastWrite) -> None:
        path = self._app.files.current
        try:
            await self._write(before, last.before)
        except LockwardenError as error:
            self._show_error(error)
            return
        await self._app.loader.reload_now(partial(transitions.apply_revert, path=path, last=last))
        self._app.show_message("reverted the lock file; your decisions are kept and can be written again")

    def revert_fix(self, files: Sequence[FixedFile]) -> None:
        """Revert what `fix` wrote, except in the files that have changed on disk since."""
        self._start_worker(partial(self._revert_fix, files))

    async def _revert_fix(self, files: Sequence[FixedFile]) -> None:
        fixes = self._app.setup.fixes
        assert fixes is not None  # noqa: S101 - it has written these files
        failures: dict[Path, LockwardenError] = {}
        for file in files:
            try:
                await asyncio.to_thread(fixes.revert, file)
            except LockwardenError as error:
                failures[Path(file.result.path)] = error
        await self._app.loader.reload_now(partial(transitions.record_fix, fixed=()))
        summary = f"reverted the fix in {format_count(len(files) - len(failures), 'lock file')}"
        if failures:
            self._show_failures(failures, len(files), summary)
        else:
            self._app.show_message(summary)

    def _start_worker(self, task: Callable[[], Coroutine[Any, Any, None]]) -> None:
        run_in_worker(self._host, task, group="write")

    async def _write_each(self, changed: Sequence[PendingChange]) -> None:
        failures: dict[Path, LockwardenError] = {}
        saved: set[tuple[str, bytes]] = set()
        for change in changed:
            # Roots that share a lock file through symlinks have the same decisions. The file is written once.
            target = (os.path.realpath(change.before.path), change.after)
            try:
                if target not in saved:
                    await self._write(change.before, change.after)
                saved.add(target)
            except LockwardenError as error:
                failures[change.path] = error
        if written := {change.path: change.review for change in changed if change.path not in failures}:
            await self._app.loader.reload_now(partial(transitions.record_writes, written=written))
        summary = f"wrote {format_count(len(changed) - len(failures), 'lock file')}"
        if failures and len(changed) == 1:
            self._show_error(failures[changed[0].path])
        elif failures:
            self._show_failures(failures, len(changed), summary)
        else:
            self._app.show_message(summary)

    def _show_failures(self, failures: Mapping[Path, LockwardenError], total: int, summary: str) -> None:
        stale = any(isinstance(error, LockFileChangedError) for error in failures.values())
        dialog = Confirmation(
            title=f"{len(failures)} of {format_count(total, 'file')} "
            f"{'was' if len(failures) == 1 else 'were'} not written",
            rows=((summary, ""), *((error.message, error.hint) for error in failures.values())),
            safe="Back",
            risky="Reload" if stale else "",
        )

        def on_dismiss(reload: bool | None) -> None:
            if reload:
                self._app.loader.reload()

        self._host.push_screen(ConfirmScreen(dialog), on_dismiss)

    async def _write(self, before: LockFile, after: bytes) -> None:
        await asyncio.to_thread(self._app.setup.save, Path(before.path), after, expected=before.data)
        self._app.note_written([Path(before.path)])

    def _show_error(self, error: LockwardenError) -> None:
        changed = isinstance(error, LockFileChangedError)
        dialog = Confirmation(
            title="Nothing was written",
            rows=((error.message, error.hint),),
            safe="Back",
            risky="Reload" if changed else "",
        )

        def on_dismiss(reload: bool | None) -> None:
            if reload:
                self._app.loader.reload()

        self._host.push_screen(ConfirmScreen(dialog), on_dismiss)
