"""Consult the repository's other lock files before a key adds several hashes."""

import asyncio
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager
from typing import Any, Final, TypeVar

from textual.app import App
from textual.screen import Screen
from textual.worker import Worker

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.review.review import Review, SelectPackages
from lockwarden.core.values.amounts import format_count
from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.review.stale_input_guard import JUST_CHANGED
from lockwarden.tui.screens.confirm import build_error_dialog
from lockwarden.tui.screens.review_app import get_review_app
from lockwarden.tui.screens.workers import run_in_worker
from lockwarden.tui.state.files import iter_reviews

_ADDITIONS_GROUP: Final = "additions"
_MAX_ROOTS_AT_ONCE: Final = 50
"""The gate takes about a millisecond for each root."""

_Step = TypeVar("_Step")


def list_running_additions(host: App[Any]) -> list[Worker[None]]:
    """Return the workers that are adding hashes to many roots. They send no request, so a key can wait for them."""
    return [worker for worker in host.workers if worker.group == _ADDITIONS_GROUP and not worker.is_finished]


class OtherRoots:
    def __init__(self, screen: Screen[None]) -> None:
        self._screen, self._app = screen, get_review_app(screen)

    def consult(
        self,
        reviews: Sequence[Review],
        select: SelectPackages,
        decide: Callable[[list[Review]], _Step],
        apply: Callable[[_Step], None],
    ) -> None:
        """Pass the reviews with their evidence to `decide`, which may run in a thread, and its result to `apply`.

        That happens at once, unless there are many roots or a download is needed.
        """
        app, repository = self._app, self._app.setup.repository
        opened = [review.lock_file for review in iter_reviews(app.files)]

        async def decide_in_thread(results: list[Review]) -> None:
            step = await asyncio.to_thread(decide, results)
            # The user may have decided something else meanwhile, or opened a preview that lacks these hashes.
            is_unchanged = set(map(id, reviews)) <= set(map(id, iter_reviews(app.files)))
            if is_unchanged and self._screen.is_active:
                apply(step)
            else:
                app.show_message(JUST_CHANGED)

        async def search() -> None:
            with self._show_errors():
                await decide_in_thread(await repository.search_evidence(reviews, select, opened, app.session.sources))

        def start_search() -> None:
            app.show_message("checking the hashes that other roots lock for this release…")
            run_in_worker(self._screen.app, search, group="evidence")

        async def read_in_thread() -> None:
            with self._show_errors():
                results = await asyncio.to_thread(repository.read_evidence, reviews, select, opened)
                if results is None:
                    start_search()
                else:
                    await decide_in_thread(results)

        if len(reviews) > _MAX_ROOTS_AT_ONCE:
            app.show_message(f"checking the new hashes of {format_count(len(reviews), 'root')}…")
            run_in_worker(self._screen.app, read_in_thread, group=_ADDITIONS_GROUP)
            return
        with self._show_errors():
            results = repository.read_evidence(reviews, select, opened)
            if results is None:
                start_search()
            else:
                apply(decide(results))

    def show_objections(self, problems: Iterable[Problem]) -> None:
        """The status line is too short to name another lock file and the way out."""
        distinct = list(dict.fromkeys(problems))
        if distinct:
            error = LockwardenError(". ".join(problem.message for problem in distinct), hint=distinct[0].hint)
            self._screen.app.push_screen(build_error_dialog("A package may have been replaced", error))

    @contextmanager
    def _show_errors(self) -> Iterator[None]:
        try:
            yield
        except LockwardenError as error:
            self._screen.app.push_screen(build_error_dialog("Cannot read the other lock files", error))
