"""Compute the next state of the files in a thread, because a thousand roots would block the keyboard.

The screens keep the old state until the new one is complete and summarised. No key can therefore act on half of it.
"""

import asyncio
from collections.abc import Callable
from typing import Final, NamedTuple

from msgspec.structs import replace

from lockwarden.tui.screens.review_app import ReviewApp
from lockwarden.tui.state.files import Files
from lockwarden.tui.state.overview import OverviewBuilder

Transition = Callable[[Files], Files]
"""It must be pure, because it runs in a thread and may be repeated."""

_DISPLAY_FIELDS: Final = frozenset({"current", "freshness", "loading"})
"""No result depends on these, so they may change while a transition runs."""


class Update(NamedTuple):
    files: Files
    overviews: OverviewBuilder
    """It has summarised `files`."""


class Updater:
    def __init__(self, app: ReviewApp) -> None:
        self._app = app
        self._lock = asyncio.Lock()
        """Without it, the results of a running audit would make a slow reload start over again and again."""

    async def apply(self, transition: Transition) -> None:
        self.show(await self.prepare(transition))

    async def prepare(self, transition: Transition) -> Update:
        """Return the transition's result for the latest state. Show or discard it before the next `await`."""
        async with self._lock:
            while True:
                before = self._app.files
                update = await asyncio.to_thread(_compute_update, transition, before, self._app.overviews.copy())
                # The update would take back a decision that the user has made meanwhile.
                if _has_same_results(before, self._app.files):
                    return update._replace(files=_keep_display(update.files, self._app.files))

    def show(self, update: Update) -> None:
        self._app.overviews.adopt(update.overviews)
        self._app.show(update.files)


def _compute_update(transition: Transition, before: Files, overviews: OverviewBuilder) -> Update:
    files = transition(before)
    overviews.prepare(files)
    return Update(files, overviews)


def _has_same_results(before: Files, latest: Files) -> bool:
    names = (name for name in Files.__struct_fields__ if name not in _DISPLAY_FIELDS)
    return all(getattr(before, name) is getattr(latest, name) for name in names)


def _keep_display(files: Files, latest: Files) -> Files:
    if latest.current in files.sessions:
        files = replace(files, current=latest.current)
    return replace(files, freshness=latest.freshness, loading=latest.loading)
