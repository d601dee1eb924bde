"""Write lock files, unless they have changed on disk since they were read."""

import asyncio
from collections.abc import Callable, Coroutine, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from textual.app import App

from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.review.editing.writing import LastWrite
from lockwarden.core.values.amounts import format_count
from lockwarden.core.values.errors import LockFileChangedError, LockwardenError
from lockwarden.tui.screens.confirm import Confirmation, ConfirmScreen
from lockwarden.tui.screens.review_app import ReviewApp
from lockwarden.tui.screens.workers import run_in_worker
from lockwarden.tui.state import files as transitions
from lockwarden.tui.state.file_changes import PendingChange
from lockwarden.tui.state.file_comparison import compare_files
from lockwarden.tui.state.files import LoadedFile
from lockwarden.tui.state.placeholders import Placeholder


class LockFileWriter:
    """Writes the changes that the user confirmed."""

    def __init__(self, host: App[int], app: ReviewApp, read: Callable[[Path], LoadedFile | Placeholder]) -> None:
        """`read` reloads a file after it is written, and blocks."""
        self._host, self._app, self._read = host, app, read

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
            self._show_error(path, error)
            return
        if await self._reload(path):
            self._app.show(transitions.apply_revert(self._app.files, path, last))
            self._app.show_message("reverted the lock file; your decisions are kept and can be written again")
        self._app.show(compare_files(self._app.files))

    def _start_worker(self, task: Callable[[], Coroutine[Any, Any, None]]) -> None:
        run_in_worker(self._host, task, group="write")

    async def _write_each(self, changed: Sequence[PendingChange]) -> None:
        failures: dict[Path, LockwardenError] = {}
        for change in changed:
            try:
                await self._write(change.before, change.after)
            except LockwardenError as error:
                failures[change.path] = error
        written = [change.path for change in changed if change.path not in failures]
        reloaded = await asyncio.to_thread(lambda: {path: self._read(path) for path in written})
        self._app.show(compare_files(transitions.apply_writes(self._app.files, reloaded)))
        summary = f"wrote {format_count(len(changed) - len(failures), 'lock file')}"
        if failures and len(changed) == 1:
            self._show_error(changed[0].path, failures[changed[0].path])
        elif failures:
            self._show_failures(failures, len(changed), summary)
        else:
            self._app.show_message(summary)

    def _show_failures(self, failures: Mapping[Path, LockwardenError], total: int, summary: str) -> None:
        stale = tuple(path for path, error in failures.items() if isinstance(error, LockFileChangedError))
        dialog = Confirmation(
            title=f"{len(failures)} of {format_count(total, 'file')} "
            f"{'was' if len(failures) == 1 else 'were'} not written",
            rows=((summary, ""), *((error.message, error.hint) for error in failures.values())),
            safe="Back",
            risky="Reload" if stale else "",
        )

        def on_dismiss(reload: bool | None) -> None:
            if reload:
                self._app.audits.open(stale)

        self._host.push_screen(ConfirmScreen(dialog), on_dismiss)

    async def _write(self, before: LockFile, after: bytes) -> None:
        await asyncio.to_thread(self._app.setup.save, Path(before.path), after, expected=before.data)

    async def _reload(self, path: Path) -> bool:
        """Reload a written file, keeping audit results. Return True on success."""
        loaded = await asyncio.to_thread(self._read, path)
        self._app.show(transitions.apply_writes(self._app.files, {path: loaded}))
        return not isinstance(loaded, Placeholder)

    def _show_error(self, path: Path, error: LockwardenError) -> None:
        changed = isinstance(error, LockFileChangedError)
        dialog = Confirmation(
            title="Nothing was written",
            rows=((error.message, error.hint),),
            safe="Back",
            risky="Reload" if changed else "",
        )

        def on_dismiss(reload: bool | None) -> None:
            if reload:
                self._app.audits.open((path,))

        self._host.push_screen(ConfirmScreen(dialog), on_dismiss)
