"""Consult the repository's other lock files before a key adds several hashes."""

from collections.abc import Callable, Iterable, Sequence

from textual.screen import Screen

from lockwarden.core.review.review import Review, SelectPackages
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.values.problem import Problem
from lockwarden.tui.review.stale_input_guard import JUST_CHANGED
from lockwarden.tui.screens.confirm import build_error_dialog
from lockwarden.tui.screens.review_app import get_review_app
from lockwarden.tui.screens.workers import run_in_worker
from lockwarden.tui.state.files import iter_reviews


class OtherRoots:
    def __init__(self, screen: Screen[None]) -> None:
        self._screen, self._app = screen, get_review_app(screen)

    def consult(self, reviews: Sequence[Review], select: SelectPackages, then: Callable[[list[Review]], None]) -> None:
        """Pass the reviews with their evidence to `then`. That happens at once, unless a download is needed."""
        app = self._app
        opened = [review.lock_file for review in iter_reviews(app.files)]

        async def search() -> None:
            try:
                results = await app.setup.repository.search_evidence(reviews, select, opened, app.session.sources)
            except LockwardenError as error:
                self._show_error(error)
                return
            # The user may have decided something else meanwhile, or opened a preview that lacks these hashes.
            is_unchanged = set(map(id, reviews)) <= set(map(id, iter_reviews(app.files)))
            if is_unchanged and self._screen.is_active:
                then(results)
            else:
                app.show_message(JUST_CHANGED)

        try:
            results = app.setup.repository.read_evidence(reviews, select, opened)
        except LockwardenError as error:
            self._show_error(error)
            return
        if results is None:
            app.show_message("checking the hashes that other roots lock for this release…")
            run_in_worker(self._screen.app, search, group="evidence")
        else:
            then(results)

    def show_objections(self, problems: Iterable[Problem]) -> None:
        """The status line is too short to name another lock file and the way out."""
        distinct = list(dict.fromkeys(problems))
        if distinct:
            error = LockwardenError(". ".join(problem.message for problem in distinct), hint=distinct[0].hint)
            self._screen.app.push_screen(build_error_dialog("A package may have been replaced", error))

    def _show_error(self, error: LockwardenError) -> None:
        self._screen.app.push_screen(build_error_dialog("Cannot read the other lock files", error))
