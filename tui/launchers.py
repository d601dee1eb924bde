"""Launch the user's editor or browser, and export reports."""

import asyncio
from collections.abc import Callable, Coroutine, Iterable
from functools import partial
from pathlib import Path
from typing import Any

from textual.app import App, SuspendNotSupported

from lockwarden.core.reports.export import export_review
from lockwarden.core.reports.model.result import FileProblem, FileResult, RunResult
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.amounts import format_count, summarize_names
from lockwarden.core.values.errors import FileChangedError, LockwardenError
from lockwarden.tui.render.checked_sources import list_sources
from lockwarden.tui.screens.confirm import build_error_dialog
from lockwarden.tui.screens.review_app import ReviewApp
from lockwarden.tui.screens.workers import run_in_worker
from lockwarden.tui.state.session import apply_context

NO_PROGRAMS = "cannot open an editor or a browser from a read-only or web session"


class Launcher:
    """Runs external programs and exports in background workers."""

    def __init__(self, host: App[int], app: ReviewApp) -> None:
        self._host, self._app = host, app

    def _start_worker(self, task: Callable[[], Coroutine[Any, Any, None]]) -> None:
        run_in_worker(self._host, task, group="outside")

    def edit(self, path: Path, line: int) -> None:
        """Open a lock file in the user's editor and reload it when the editor exits."""
        self._start_worker(partial(self._edit, path, line))

    async def _edit(self, path: Path, line: int) -> None:
        programs = self._app.setup.programs
        if programs is None or self._host.is_web:
            self._app.show_message(NO_PROGRAMS)
            return
        session = self._app.files.sessions[path]
        file = path if session.review is None else Path(session.review.lock_file.path)
        try:
            command = await asyncio.to_thread(programs.build_editor_command, file, line)
            with self._host.suspend():
                code = await asyncio.to_thread(programs.run, command)
        except SuspendNotSupported:
            self._app.show_message("cannot open an editor because this terminal cannot suspend the TUI")
            return
        except LockwardenError as error:
            self._host.push_screen(build_error_dialog("Cannot open the editor", error))
            return
        if code:
            self._app.show_message(f"the editor exited with status {code}")
        await self._reload_if_changed(path, quiet=bool(code))

    async def _reload_if_changed(self, path: Path, *, quiet: bool) -> None:
        review, differs = self._app.files.sessions[path].review, self._app.setup.differs
        if review is not None and differs is not None:
            lock_file = review.lock_file
            if not await asyncio.to_thread(differs, Path(lock_file.path), lock_file.data):
                if not quiet:
                    self._app.show_message("the lock file was not changed")
                return
        self._app.audits.open((path,))

    def browse(self, address: str) -> None:
        """Open a URL in the user's browser, falling back to copying it."""
        self._start_worker(partial(self._browse, address))

    async def _browse(self, address: str) -> None:
        programs = self._app.setup.programs
        if self._host.is_web:
            self._host.open_url(address)
            return
        try:
            if programs is None:
                raise LockwardenError(NO_PROGRAMS)
            await asyncio.to_thread(programs.browse, address)
        except LockwardenError as error:
            self._host.copy_to_clipboard(address)
            self._app.show_message(f"{error.message}; copied the URL instead: {address}")
        else:
            self._app.show_message(f"opened {address}")

    def export(self, path: Path, files: Iterable[Path]) -> None:
        """Export the reviews and their decisions to a new file."""
        self._start_worker(partial(self._export, path, tuple(files)))

    async def _export(self, path: Path, files: tuple[Path, ...]) -> None:
        result = self._build_run_result(files)
        try:
            data = await asyncio.to_thread(export_review, result, path)
            await asyncio.to_thread(
                self._app.setup.store.save_new, self._app.setup.export_directory.absolute() / path, data
            )
        except FileChangedError:
            exists_error = LockwardenError(f"{path} already exists", hint="choose another file name")
            self._host.push_screen(build_error_dialog("Nothing was written", exists_error))
        except LockwardenError as error:
            self._host.push_screen(build_error_dialog("Nothing was written", error))
        else:
            self._app.show_message(f"wrote {path} ({format_count(len(data), 'byte')})")

    def _build_run_result(self, files: tuple[Path, ...]) -> RunResult:
        return RunResult(
            sources=list_sources(self._app.session.sources, (self._app.files.sessions[path].review for path in files)),
            files=tuple(map(self._build_file_result, files)),
            configuration=self._app.setup.configuration,
        )

    def _build_file_result(self, path: Path) -> FileResult:
        session = self._app.files.sessions[path]
        name = self._app.setup.title or str(path)
        if session.review is not None and not session.failed:
            if session.review.context.view_only:  # A report that names a base implies that the base was enforced.
                session = apply_context(session, session.review.context.without_view())
            return FileResult(path=name, review=session.review)
        rows = () if session.placeholder is None else session.placeholder.rows
        reason = summarize_names((message for message, _ in rows), 1) or "the lock file has not been read yet"
        problem = FileProblem(code=ProblemCode.LOCK_FILE_UNREADABLE, severity=Severity.ERROR, message=reason)
        return FileResult(path=name, problems=(problem,))
