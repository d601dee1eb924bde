"""Write lock files, unless they have changed on disk since they were read."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from textual.app import App

from lockwarden.core.lockfile.model import LockFile
from lockwarden.core.review.editing.writing import LastWrite
from lockwarden.core.values.amounts import counted
from lockwarden.core.values.errors import LockFileChangedError, LockwardenError
from lockwarden.tui.screens.confirm import Confirmation, ConfirmScreen
from lockwarden.tui.screens.review_app import ReviewApp
from lockwarden.tui.screens.workers import run_in_worker
from lockwarden.tui.state import files as transitions
from lockwarden.tui.state.file_changes import Changed
from lockwarden.tui.state.file_comparison import compared
from lockwarden.tui.state.files import Read
from lockwarden.tui.state.placeholders import Placeholder


class LockFileWriter:
    """Writes the changes that the user confirmed."""

    def __init__(self, host: App[int], app: ReviewApp, read: Callable[[Path], Read | Placeholder]) -> None:
        """`read` reloads a file after it is written, and blocks."""
        self._host, self._app, self._read = host, app, read

    def write(self, before: LockFile, data: bytes) -> None:
        """Write `data` if the file on disk still matches `before`."""
        self._work(partial(self._write_one, before, data))

    def write_all(self, changed: Sequence[Changed]) -> None:
        """Write each file independently, continuing after failures."""
        self._work(partial(self._write_each, changed))

    def take_back(self, before: LockFile, last: LastWrite) -> None:
        """Revert the last write, unless the file has changed on disk since."""
        self._work(partial(self._take_back, before, last))

    async def _take_back(self, before: LockFile, last: LastWrite) -> None:
        path = self._app.files.current
        try:
            await self._write(before, last.before)
        except LockwardenError as error:
            self._refused(error)
            return
        if await self._read_back(path):
            self._app.show(transitions.taken_back(self._app.files, path, last))
            self._app.say("reverted the lock file; your decisions are unsaved again")
        self._app.show(compared(self._app.files))

    def _work(self, work: Callable[[], Coroutine[Any, Any, None]]) -> None:
        run_in_worker(self._host, work, group="write")

    async def _write_one(self, before: LockFile, data: bytes) -> None:
        path = self._app.files.current
        try:
            await self._write(before, data)
        except LockwardenError as error:
            self._refused(error)
            return
        reloaded = await self._read_back(path)
        self._app.show(compared(self._app.files))
        if reloaded:
            self._app.say(f"wrote the lock file ({counted(len(data), 'byte')})")

    async def _write_each(self, changed: Sequence[Changed]) -> None:
        failures: dict[Path, LockwardenError] = {}
        for change in changed:
            try:
                await self._write(change.before, change.after)
            except LockwardenError as error:
                failures[change.path] = error
            else:
                await self._read_back(change.path)
        self._app.show(compared(self._app.files))
        summary = f"wrote {counted(len(changed) - len(failures), 'file')}"
        if failures:
            self._refused_some(failures, len(changed), summary)
        else:
            self._app.say(summary)

    def _refused_some(self, refused: Mapping[Path, LockwardenError], asked: int, done: str) -> None:
        stale = tuple(path for path, error in refused.items() if isinstance(error, LockFileChangedError))
        dialog = Confirmation(
            title=f"{len(refused)} of {counted(asked, 'file')} {'was' if len(refused) == 1 else 'were'} not written",
            rows=((done, ""), *((error.message, error.hint) for error in refused.values())),
            safe="Back",
            risky="Reload" if stale else "",
        )

        def on_dismiss(reload: bool | None) -> None:
            if reload:
                self._app.audits.open(stale)

        self._host.push_screen(ConfirmScreen(dialog), on_dismiss)

    async def _write(self, before: LockFile, after: bytes) -> None:
        await asyncio.to_thread(self._app.setup.save, Path(before.path), after, expected=before.data)

    async def _read_back(self, path: Path) -> bool:
        """Reload a written file, keeping audit results. Return True on success."""
        loaded = await asyncio.to_thread(self._read, path)
        self._app.show(transitions.written(self._app.files, path, loaded))
        return not isinstance(loaded, Placeholder)

    def _refused(self, error: LockwardenError) -> None:
        changed = isinstance(error, LockFileChangedError)
        dialog = Confirmation(
            title="Nothing was written",
            rows=((error.message, error.hint),),
            safe="Back",
            risky="Reload" if changed else "",
        )

        def on_dismiss(reload: bool | None) -> None:
            if reload:
                self._app.audits.open_selected()

        self._host.push_screen(ConfirmScreen(dialog), on_dismiss)
