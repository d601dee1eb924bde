"""Give a branch's row the result of its review, whose audit goes on behind the list."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from functools import partial

from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.render.run_result import build_run_result
from lockwarden.tui.screens.base_screen import BaseScreen
from lockwarden.tui.screens.workers import run_in_worker
from lockwarden.tui.state.branch_queue import BranchQueue, OpenBranch
from lockwarden.tui.state.files import Files, Freshness
from lockwarden.tui.state.ports import ReviewSetup


class ReviewResults:
    def __init__(self, screen: BaseScreen, queue: BranchQueue, on_recorded: Callable[[], None]) -> None:
        self._screen, self._queue, self._on_recorded = screen, queue, on_recorded

    def note(self, previous: Files | None, files: Files) -> None:
        setup = self._screen.lockwarden.setup
        if previous is not None and previous.progress.running and not files.progress.running:
            self._queue.board.note_downloads()
        # Quitting cancels the audit, which says nothing new about the branch.
        if setup.branch is not None and self._queue.request is None and _has_final_result(files, setup):
            record = partial(self._record, files, setup.branch)
            run_in_worker(self._screen.app, record, group="review result")

    async def _record(self, files: Files, opened: OpenBranch) -> None:
        app = self._screen.lockwarden
        # The TUI does not check the module lock.
        condense = partial(self._queue.access.condense, lacks_modules=app.overviews.build(files).has_module_lock)
        with suppress(LockwardenError):  # The background check reports a branch that cannot be read.
            result = await asyncio.to_thread(lambda: condense(build_run_result(files, app.setup)))
            self._queue.board.record(opened.branch.commit, result, app.setup.now())
            self._on_recorded()


def _has_final_result(files: Files, setup: ReviewSetup) -> bool:
    """With other sources or platforms, the result is not that of the row's check."""
    has_same_options = (files.session.sources, files.session.platforms) == (setup.sources, setup.platforms)
    is_finished = not files.progress.running and not files.uncompared and files.freshness is Freshness.CURRENT
    return setup.branch is not None and setup.branch.stands_for_branch and has_same_options and is_finished
