"""Quit once the confirmed writes have finished, with the exit code of the files on disk."""

from functools import partial
from typing import Final

from msgspec.structs import replace
from textual.app import App

from lockwarden.core.values.text.amounts import format_count
from lockwarden.tui.controllers.audit import AuditController
from lockwarden.tui.controllers.load import LoadController
from lockwarden.tui.controllers.write_queue import WriteQueue
from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.choice import QUIT, WRITE, QuitScreen
from lockwarden.tui.screens.review_app import ReviewApp
from lockwarden.tui.screens.workers import run_in_worker
from lockwarden.tui.state.files import Freshness
from lockwarden.tui.state.session import count_unsaved_decisions

_GROUP: Final = "leave"


class QuitController:
    def __init__(
        self, host: App[int], app: ReviewApp, audits: AuditController, loader: LoadController, queue: WriteQueue
    ) -> None:
        self._host, self._app, self._audits, self._loader, self._queue = host, app, audits, loader, queue
        self._is_quitting = False
        self._has_polled = False

    def request(self) -> None:
        """Quit, offering to write unsaved decisions first. A second request quits immediately."""
        if self._is_quitting:
            self._exit()
        elif isinstance(self._host.screen, QuitScreen):
            self._start(discards_decisions=True)
        elif self._app.files.unwritten and not self._queue.is_saving_decisions:
            self._ask_about_decisions()
        else:
            self._start(discards_decisions=False)

    def _ask_about_decisions(self) -> None:
        files = self._app.files
        count = sum(count_unsaved_decisions(files.sessions[path]) for path in files.unwritten)
        scope, target = "", "the lock file"
        if files.has_multiple:
            scope, target = f" in {format_count(len(files.unwritten), 'file')}", "the lock files"
        owner = next(screen for screen in reversed(self._host.screen_stack) if isinstance(screen, ReviewScreen))

        def on_dismiss(key: str | None) -> None:
            if key == QUIT.key:
                self._start(discards_decisions=True)
            elif key == WRITE.key:
                self._app.dialogs.note_quit()  # The cursor may still be in the filter below this question.
                owner.action_write()

        title = f"Quit without saving {format_count(count, 'decision')}{scope}?"
        dialog = QuitScreen(title, f"Your decisions have not been written to {target}.", (WRITE, QUIT))
        self._host.push_screen(dialog, on_dismiss)

    def _start(self, *, discards_decisions: bool) -> None:
        leave = partial(self._leave, self._queue.failure_count, discards_decisions=discards_decisions)
        run_in_worker(self._host, leave, group=_GROUP)

    async def _leave(self, earlier_failures: int, *, discards_decisions: bool) -> None:
        self._is_quitting = True
        try:
            may_exit = await self._finish_work(earlier_failures, discards_decisions=discards_decisions)
        except Exception:
            self._exit()  # A bug must not keep the user in the TUI.
            raise
        if may_exit:
            self._exit()
        else:
            self._is_quitting = self._has_polled = False

    async def _finish_work(self, earlier_failures: int, *, discards_decisions: bool) -> bool:
        """Return False if the TUI must stay open."""
        # The user can confirm another write during any of these waits.
        while True:
            self._queue.announce_quitting()
            await self._queue.wait()
            if self._queue.failure_count > earlier_failures:
                return False  # The user must be able to read why.
            if self._app.files.unwritten and not discards_decisions:
                self._ask_about_decisions()
                return False

            await self._loader.poll_before_quitting()
            if not self._has_new_write(earlier_failures):
                self._has_polled = True
                await self._audits.stop()
                await self._audits.wait_for_comparison()
            if not self._has_new_write(earlier_failures):
                return True
            self._has_polled = False

    def _has_new_write(self, earlier_failures: int) -> bool:
        return self._app.write_status is not None or self._queue.failure_count > earlier_failures

    def _exit(self) -> None:
        # Otherwise a write could start its next file, or a reload could make the result current again.
        self._host.workers.cancel_all()
        # The files may have changed since they were read, so the result must not pass.
        if not self._has_polled or self._app.write_status is not None:
            self._app.show(replace(self._app.files, freshness=Freshness.RELOADING, loading=""))
        self._host.exit(int(self._app.files.exit_code))

    def exit_without_result(self) -> None:
        """Finish the confirmed writes, stop the audit and exit without an exit code."""

        async def leave() -> None:
            try:
                await self._queue.wait()
                await self._audits.stop()
            finally:
                self._host.exit()

        run_in_worker(self._host, leave, group=_GROUP)
