"""Launch the user's editor, browser or Git, and export reports."""

import asyncio
from collections.abc import Callable, Coroutine, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any

from textual.app import App, SuspendNotSupported

from lockwarden.core.reports.export import export_review
from lockwarden.core.values.errors import FileChangedError, LockwardenError
from lockwarden.core.values.text.amounts import format_count
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.workspace.user_git import GitCommandError, UserGit
from lockwarden.tui.input.answer_guard import AnswerGuard
from lockwarden.tui.render.run_result import build_run_result
from lockwarden.tui.screens.confirm import build_error_dialog
from lockwarden.tui.screens.review_app import ReviewApp
from lockwarden.tui.screens.workers import run_in_worker
from lockwarden.tui.terminal.driver import discard_unread_input
from lockwarden.tui.terminal.pausing import wait_for_enter

NO_PROGRAMS = "cannot open an editor or a browser from a read-only or web session"
NO_GIT = "cannot run Git from a read-only or web session"


class Launcher:
    """Runs external programs and exports in background workers."""

    def __init__(self, host: App[int], app: ReviewApp, answer_guard: AnswerGuard) -> None:
        self._host, self._app = host, app
        self._answer_guard = answer_guard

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
        # A root without a lock file is opened at its configuration.
        unlocked_root = self._app.files.sessions[path].unlocked_root
        file = path if unlocked_root is None else Path(unlocked_root.path)
        content = self._get_content(path)
        try:
            command = await asyncio.to_thread(programs.build_editor_command, file, line)
            last_seen = self._host.screen
            with self._suspend():
                code = await asyncio.to_thread(programs.run, command)
                # An editor with its own window leaves keys unread. They must not answer a dialog that opened meanwhile.
                if self._host.screen is not last_seen:
                    discard_unread_input()
        except SuspendNotSupported:
            self._app.show_message("cannot open an editor because this terminal cannot suspend the TUI")
            return
        except LockwardenError as error:
            self._host.push_screen(build_error_dialog("Cannot open the editor", error))
            return
        if code:
            self._app.show_message(f"the editor exited with status {code}")
        await self._app.loader.reload_now()
        # Results can arrive during the reload, so only the file's own content tells whether it was edited.
        if content is not None and self._get_content(path) == content and not code:
            self._app.show_message("the file was not changed")

    def _get_content(self, path: Path) -> bytes | None:
        session = self._app.files.sessions.get(path)
        return None if session is None or session.review is None else session.review.lock_file.data

    @contextmanager
    def _suspend(self) -> Iterator[None]:
        """Hand over the terminal. Textual does not take it back after an exception."""
        failure = None
        with self._host.suspend():
            try:
                yield
            except Exception as error:
                failure = error
            self._answer_guard.forget_frame()
        if failure is not None:
            raise failure

    async def run_git[Result](self, directory: Path, task: Callable[[UserGit], Result]) -> Result:
        """Run `task` in a thread while Git has the terminal. Raises LockwardenError."""
        programs = self._app.setup.programs
        if programs is None or self._host.is_web:
            raise LockwardenError(NO_GIT)
        # A poll would see the files while a hook has put the unstaged edits aside.
        async with self._app.loader.pause_polling():
            try:
                with self._suspend(), programs.open_git(directory) as git:
                    try:
                        return await asyncio.to_thread(task, git)
                    except GitCommandError as error:
                        await wait_for_enter(error.message)
                        raise
                    finally:
                        discard_unread_input()  # Those keys were meant for Git.
            except SuspendNotSupported as error:
                raise LockwardenError("cannot run Git because this terminal cannot suspend the TUI") from error

    def copy(self, text: str, *, name: str = "") -> None:
        """Copy text through the terminal, and with the system's clipboard program if there is one."""
        run_in_worker(self._host, partial(self._copy_and_report, text, name or text), group="copy")

    async def _copy_and_report(self, text: str, name: str) -> None:
        self._app.show_message(f"{await self._copy(text)} {escape_controls(name)}")

    async def _copy(self, text: str) -> str:
        """Return the verb for what happened. A terminal does not say whether it supports copying."""
        self._host.copy_to_clipboard(text)
        programs = self._app.setup.programs
        if self._host.is_web or (programs is not None and await asyncio.to_thread(programs.copy, text)):
            return "copied"
        return "asked the terminal to copy"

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
            self._app.show_message(f"{error.message}; {await self._copy(address)} the URL instead: {address}")
        else:
            self._app.show_message(f"opened {address}")

    def export(self, path: Path) -> None:
        """Export the reviews and their decisions to a new file."""
        self._start_worker(partial(self._export, path))

    async def _export(self, path: Path) -> None:
        result = build_run_result(self._app.files, self._app.setup)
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
            self._app.note_written([self._app.setup.export_directory / path])
            self._app.show_message(f"wrote {path} ({format_count(len(data), 'byte')})")
