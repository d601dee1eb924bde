"""Read a conflicted lock file, audit its sides and write the resolution."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine
from functools import partial
from typing import Final, TypeVar

from textual.app import App
from textual.worker import Worker

from lockwarden.core.conflicts.merge import Bound, Choices, ResolvedProvider
from lockwarden.core.conflicts.resolution import ResolvedFile
from lockwarden.core.conflicts.text_report import verdict_words
from lockwarden.core.lockfile.conflict_sides import ConflictedLockFile
from lockwarden.core.reports.model.diffs import difference
from lockwarden.core.review.review import Review
from lockwarden.core.values.amounts import counted
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.workspace.baseline.baselines import HEAD
from lockwarden.tui.conflicts.screen import ResolvingScreen
from lockwarden.tui.screens.confirm import Confirmation, ConfirmScreen
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.screens.review_app import ReviewApp
from lockwarden.tui.screens.workers import end_of, run_in_worker
from lockwarden.tui.state import resolving as transitions
from lockwarden.tui.state.ports import ConflictFiles
from lockwarden.tui.state.resolving import ResolvingState

_GROUP: Final = "resolving"
_PATIENCE: Final = 0.5
_Made = TypeVar("_Made")


class ResolvingControl:
    """Runs the background work for the merge conflict screen."""

    def __init__(self, host: App[int], app: ReviewApp) -> None:
        self._host, self._app = host, app
        self._worker: Worker[None] | None = None

    @property
    def _files(self) -> ConflictFiles:
        files = self._app.setup.conflicts
        assert files is not None  # noqa: S101 - the screen is unavailable otherwise
        return files

    @property
    def _state(self) -> ResolvingState:
        return self._app.resolving

    def open(self) -> None:
        """Read the selected lock file and audit each side."""
        self._app.resolving = transitions.begun(self._app.files.current)
        self.cancel()
        before = self._worker
        self._worker = run_in_worker(self._host, partial(self._after, before, self._open), group=_GROUP)

    async def _after(self, before: Worker[None] | None, work: Callable[[], Coroutine[None, None, None]]) -> None:
        await end_of(before)
        await work()

    async def _open(self) -> None:
        try:
            conflict = await asyncio.to_thread(self._files.find, self._state.path)
            self._app.resolving = transitions.found(self._state, conflict)
            if conflict is None:
                return
            reviews = await self._audited(conflict)
            resolved = await asyncio.to_thread(self._files.resolved, conflict, reviews, self._state.choices)
        except LockwardenError as error:
            self._app.resolving = transitions.failed(self._state, error)
            return
        self._app.resolving = transitions.audited(self._state, reviews, resolved)

    async def _audited(self, conflict: ConflictedLockFile) -> tuple[Review, ...]:
        """Audit each side. During a merge, use the configuration from HEAD so that incoming changes cannot alter it."""
        session, setup = self._app.session, self._app.setup
        files, sources = self._files, session.sources
        if conflict.is_unfinished:
            setup, sources = await asyncio.to_thread(setup.with_base, HEAD, sources)
            files = setup.conflicts or files
            if setup.notes:
                self._app.say("; ".join(setup.notes))
        return await files.audited(conflict, sources, session.platforms)

    def cancel(self) -> None:
        if self._worker is not None:
            self._worker.cancel()

    def take_next(self, provider: ResolvedProvider) -> None:
        """Select the provider's next candidate version."""

        async def take() -> None:
            current = next(
                (
                    resolved_provider
                    for resolved_provider in self._state.providers
                    if resolved_provider.address == provider.address
                ),
                None,
            )
            if current is not None:
                await self._choose(transitions.next_version(self._state, current))

        self._queue(take)

    def take_all(self, which: str) -> None:
        """Select one side's version, or the higher version, for every provider, overriding earlier choices."""
        self._queue(partial(self._choose, Choices(all=Bound(which) if which in set(Bound) else which)))

    def _queue(self, work: Callable[[], Coroutine[None, None, None]]) -> None:
        """Run a task after all previously queued tasks have finished."""
        after = partial(self._after, self._worker, work)
        self._worker = run_in_worker(self._host, after, group=_GROUP, exclusive=False)

    async def _choose(self, choices: Choices) -> None:
        state = self._state
        if state.conflict is None or not state.reviews:
            return
        try:
            resolved = await self._aside(partial(self._files.resolved, state.conflict, state.reviews, choices))
        except LockwardenError as error:
            self._refuse("Cannot select this version", error)
            return
        if self._state.conflict is state.conflict:
            self._app.resolving = transitions.chosen(self._state, choices, resolved)

    async def _aside(self, work: Callable[[], _Made]) -> _Made:
        """Run a task in a thread and show a notice if it is slow."""
        future = asyncio.ensure_future(asyncio.to_thread(work))
        done, _ = await asyncio.wait({future}, timeout=_PATIENCE)
        if not done:
            self._app.say("resolving a large conflict…")
        return await future

    def look(self, *, writing: bool) -> None:
        """Show the diff. If `writing` is true, write the file once the user confirms."""
        self._queue(partial(self._look, writing=writing))

    async def _look(self, *, writing: bool) -> None:
        resolved = self._state.made
        if resolved is None or resolved.after is None:
            return
        screen = FileDiffScreen(
            await self._aside(partial(difference, resolved.resolution.conflict.data, resolved.after)),
            title=self._app.lock_file_title,
            notes=tuple(_notes(resolved)),
            writing=writing,
        )

        def on_dismiss(confirmed: bool | None) -> None:
            if confirmed:
                run_in_worker(self._host, partial(self._write, resolved), group="write")

        if self._state.made is resolved and isinstance(self._host.screen, ResolvingScreen):
            self._host.push_screen(screen, on_dismiss)

    async def _write(self, made: ResolvedFile) -> None:
        try:
            await asyncio.to_thread(self._files.save, made)
        except LockwardenError as error:
            self._refuse("Nothing was written", error)
            return
        if isinstance(self._host.screen, ResolvingScreen):
            self._host.screen.dismiss(None)
        self._app.audits.open_selected()
        self._app.say("lock file written. Run `git add` to mark the conflict as resolved")

    def _refuse(self, title: str, error: LockwardenError) -> None:
        dialog = Confirmation(title=title, rows=((error.message, error.hint),), safe="Back")
        self._host.push_screen(ConfirmScreen(dialog))


def _notes(made: ResolvedFile) -> list[str]:
    resolution = made.resolution
    notes = [f"Resolves conflicts in {counted(len(resolution.providers), 'provider')}"]
    omitted_rows = [
        omitted.row for provider in resolution.providers for omitted in provider.left_out if not omitted.other_version
    ]
    if omitted_rows:
        notes.append(f"Hashes omitted because they were not confirmed: {verdict_words(omitted_rows)}")
    notes += [f"{provider.address}: " + note for provider in resolution.providers for note in provider.notes]
    return notes
