"""Read a conflicted lock file, audit its sides and write the resolution."""

import asyncio
from collections.abc import Callable, Coroutine
from functools import partial
from typing import Final, TypeVar

from textual.app import App
from textual.worker import Worker

from lockwarden.core.conflicts.merge import MergeChoices, ResolvedProvider, VersionPreference
from lockwarden.core.conflicts.resolution import Resolution, ResolvedFile
from lockwarden.core.conflicts.text_report import format_row_verdicts
from lockwarden.core.lockfile.conflict_sides import ConflictedLockFile
from lockwarden.core.reports.model.diffs import compute_diff
from lockwarden.core.review.review import Review
from lockwarden.core.values import Severity
from lockwarden.core.values.amounts import format_count
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.workspace.baseline.baselines import HEAD
from lockwarden.tui.conflicts.screen import ConflictScreen
from lockwarden.tui.screens.confirm import build_error_dialog
from lockwarden.tui.screens.file_diff import FileDiffScreen
from lockwarden.tui.screens.lock_preview import LockPreviewScreen
from lockwarden.tui.screens.review_app import ReviewApp
from lockwarden.tui.screens.workers import run_in_worker, wait_for_worker
from lockwarden.tui.state import resolving as transitions
from lockwarden.tui.state.history import Write, WrittenFile
from lockwarden.tui.state.ports import ConflictFiles
from lockwarden.tui.state.previews import Preview, ProposedFile, build_preview
from lockwarden.tui.state.resolving import ConflictState

_GROUP: Final = "resolving"
_SLOW_NOTICE_SECONDS: Final = 0.5
_Made = TypeVar("_Made")


class ConflictController:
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
    def _state(self) -> ConflictState:
        return self._app.resolving

    def open(self) -> None:
        """Read the selected lock file and audit each side."""
        self._app.resolving = transitions.start_loading(self._app.files.current)
        self.cancel()
        before = self._worker
        self._worker = run_in_worker(self._host, partial(self._run_after, before, self._open), group=_GROUP)

    async def _run_after(self, previous: Worker[None] | None, task: Callable[[], Coroutine[None, None, None]]) -> None:
        await wait_for_worker(previous)
        await task()

    async def _open(self) -> None:
        try:
            conflict = await asyncio.to_thread(self._files.find, self._state.path)
            self._app.resolving = transitions.apply_conflict(self._state, conflict)
            if conflict is None:
                return
            reviews = await self._audit_sides(conflict)
            resolved = await asyncio.to_thread(self._files.resolve, conflict, reviews, self._state.choices)
        except LockwardenError as error:
            self._app.resolving = transitions.apply_error(self._state, error)
            return
        self._app.resolving = transitions.apply_reviews(self._state, reviews, resolved)

    async def _audit_sides(self, conflict: ConflictedLockFile) -> tuple[Review, ...]:
        """Audit each side. During a merge, use the configuration from HEAD so that incoming changes cannot alter it."""
        session, setup = self._app.session, self._app.setup
        files, sources = self._files, session.sources
        if conflict.is_unfinished:
            setup, sources = await asyncio.to_thread(setup.with_base, HEAD, sources)
            files = setup.conflicts or files
            if setup.notes:
                self._app.show_message("; ".join(setup.notes))
        return await files.audit(conflict, sources, session.platforms)

    def cancel(self) -> None:
        if self._worker is not None:
            self._worker.cancel()

    def select_next_version(self, provider: ResolvedProvider) -> None:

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
                await self._choose(transitions.cycle_version(self._state, current))

        self._queue(take)

    def select_all(self, which: str) -> None:
        """Select one side's version, or the higher version, for every provider, overriding earlier choices."""
        self._queue(
            partial(
                self._choose,
                MergeChoices(default=VersionPreference(which) if which in set(VersionPreference) else which),
            )
        )

    def _queue(self, task: Callable[[], Coroutine[None, None, None]]) -> None:
        """Run a task after all previously queued tasks have finished."""
        after = partial(self._run_after, self._worker, task)
        self._worker = run_in_worker(self._host, after, group=_GROUP, exclusive=False)

    async def _choose(self, choices: MergeChoices) -> None:
        state = self._state
        if state.conflict is None or not state.reviews:
            return
        try:
            resolved = await self._run_in_thread(partial(self._files.resolve, state.conflict, state.reviews, choices))
        except LockwardenError as error:
            self._host.push_screen(build_error_dialog("Cannot select this version", error))
            return
        if self._state.conflict is state.conflict:
            self._app.resolving = transitions.apply_choices(self._state, choices, resolved)

    async def _run_in_thread(self, task: Callable[[], _Made]) -> _Made:
        """Run a task in a thread and show a notice if it is slow."""
        future = asyncio.ensure_future(asyncio.to_thread(task))
        done, _ = await asyncio.wait({future}, timeout=_SLOW_NOTICE_SECONDS)
        if not done:
            self._app.show_message("resolving a large conflict…")
        return await future

    def preview(self, *, writing: bool) -> None:
        """Show the diff. If `writing` is true, write the file once the user confirms."""
        self._queue(partial(self._preview, writing=writing))

    async def _preview(self, *, writing: bool) -> None:
        resolved = self._state.resolved_file
        if resolved is None or resolved.after is None:
            return
        lines = await self._run_in_thread(partial(compute_diff, resolved.resolution.conflict.data, resolved.after))
        title, notes = self._app.lock_file_title, tuple(_build_diff_notes(resolved))
        screen: FileDiffScreen
        if resolved.review is not None:
            preview = await self._run_in_thread(partial(self._build_preview, resolved.resolution, resolved.review))
            screen = LockPreviewScreen(preview, lines, title=title, notes=notes, writing=writing)
        else:
            screen = FileDiffScreen(lines, title=title, notes=notes, writing=writing)

        def on_dismiss(confirmed: bool | None) -> None:
            if confirmed:
                run_in_worker(self._host, partial(self._write, resolved), group="write")

        if self._state.resolved_file is resolved and isinstance(self._host.screen, ConflictScreen):
            self._host.push_screen(screen, on_dismiss)

    def _build_preview(self, resolution: Resolution, resolved: Review) -> Preview:
        """Return the evidence for the entries that differ from our side. Blocks."""
        ours = resolution.reviews[0]
        audits = [provider.audit for provider in ours.providers if provider.audit is not None]
        proposed = ProposedFile(ours.lock_file, resolved.lock_file.data, resolved, audits)
        return build_preview([proposed], self._app.files, self._app.setup.second_reader)

    async def _write(self, resolved: ResolvedFile) -> None:
        try:
            await asyncio.to_thread(self._files.save, resolved)
        except LockwardenError as error:
            self._host.push_screen(build_error_dialog("Nothing was written", error))
            return
        if isinstance(self._host.screen, ConflictScreen):
            self._host.screen.dismiss(None)
        before, after = resolved.resolution.conflict.data, resolved.after or b""
        file = WrittenFile(path=self._app.files.current, before=before, after=after, is_lock_file=True)
        await self._app.writer.record(Write(name="the resolution of the merge conflict", files=(file,)))
        self._app.show_message("lock file written. Run `git add` to mark the conflict as resolved")


def _build_diff_notes(resolved: ResolvedFile) -> list[str]:
    resolution = resolved.resolution
    notes = [f"Resolves conflicts in {format_count(len(resolution.providers), 'provider')}"]
    omitted_rows = [
        omitted.row for provider in resolution.providers for omitted in provider.omitted if not omitted.other_version
    ]
    if omitted_rows:
        notes.append(f"Hashes left out of the resolved lock file: {format_row_verdicts(omitted_rows)}")
    notes += [f"{provider.address}: " + note for provider in resolution.providers for note in provider.notes]
    for provider in resolution.providers:
        warnings = (problem for problem in resolved.list_problems(provider) if problem.severity is Severity.WARNING)
        notes += (f"▲ {provider.address}: {problem.message}" for problem in warnings)
    return notes
