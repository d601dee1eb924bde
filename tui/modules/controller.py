"""Read, resolve, accept and pin module calls."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine, Iterable, Sequence
from datetime import datetime
from functools import partial
from pathlib import Path

from textual.app import App
from textual.message import Message
from textual.worker import Worker

from lockwarden.core.evidence.pulse import Pulse, Watch
from lockwarden.core.module_audit.accept import Acceptance
from lockwarden.core.modules.model.listing import ListedCall
from lockwarden.core.modules.model.resolution import Resolved, Unresolved
from lockwarden.core.reports.model.diffs import difference, difference_of_files
from lockwarden.core.values.amounts import counted
from lockwarden.core.values.errors import LockwardenError
from lockwarden.tui.modules.render import package_difference, package_notes
from lockwarden.tui.render.hints import with_keys
from lockwarden.tui.screens.confirm import Confirmation, ConfirmScreen
from lockwarden.tui.screens.file_diff import CHANGED_MEANWHILE, FileDiffScreen
from lockwarden.tui.screens.review_app import ReviewApp
from lockwarden.tui.screens.workers import end_of, run_in_worker
from lockwarden.tui.state import modules as transitions
from lockwarden.tui.state.modules import ModulesState
from lockwarden.tui.state.ports import ModuleAccess

_GROUP = "modules"


class SourceAnswered(Message):
    """Another module source has responded."""

    def __init__(self, run: object, answered: int, of: int) -> None:
        super().__init__()
        self.run, self.answered, self.of = run, answered, of

    def can_replace(self, message: Message) -> bool:
        """Coalesce messages, since only the latest count matters."""
        return isinstance(message, SourceAnswered)


class ModulesControl:
    """Runs the background work for the modules screen."""

    def __init__(self, host: App[int], app: ReviewApp) -> None:
        self._host, self._app = host, app
        self._worker: Worker[None] | None = None
        self._run: object = None
        """Token of the current query. Results of superseded queries are ignored."""
        self._watch: Watch | None = None
        self.begun_at: datetime | None = None
        """Start time of the latest operation."""

    @property
    def _files(self) -> ModuleAccess:
        access = self._app.setup.modules
        assert access is not None  # noqa: S101 - the screen is unavailable otherwise
        return access

    @property
    def _state(self) -> ModulesState:
        return self._app.modules

    def open(self) -> None:
        """Read the module calls in the selected lock file's directory."""
        directory = self._app.files.current.parent
        self._app.modules = transitions.begun(directory, self._app.session.base)
        self._begin(self._read)

    def moment(self) -> Pulse | None:
        """Return the progress of the running query or download, or None if idle."""
        state = self._state
        if self._watch is None or (state.asking is None and not state.fetching):
            return None
        return self._watch.moment(self._app.setup.clock())

    def _listen(self) -> None:
        clock = self._app.setup.clock
        self._watch = tracker = Watch(begun=clock())
        self._files.report = lambda event: tracker.hear(event, clock())

    def read_again(self) -> None:
        """Reload the module calls, keeping the results of unchanged calls."""
        self._begin(self._read)

    def _begin(self, work: Callable[[], Coroutine[None, None, None]]) -> None:
        self.cancel()
        previous, self._run = self._worker, object()
        self.begun_at = self._app.setup.now()
        self._worker = run_in_worker(self._host, partial(self._after, previous, work), group=_GROUP, exclusive=False)

    async def _after(self, before: Worker[None] | None, work: Callable[[], Coroutine[None, None, None]]) -> None:
        await end_of(before)
        await work()

    async def _read(self) -> None:
        state = self._state
        try:
            modules = await asyncio.to_thread(self._files.read, state.folder, base=state.base)
        except LockwardenError as error:
            self._app.modules = transitions.unreadable(self._state, error)
            return
        self._app.modules = transitions.read(self._state, modules)

    def ask(self) -> None:
        """Resolve every module source to its current revision."""
        self._begin(self._ask)

    async def _ask(self) -> None:
        listing, run = self._state.listing, self._run
        if listing is None:
            return
        self._listen()
        self._app.modules = transitions.asking(self._state, 0, 0)

        def report_progress(completed: int, total: int) -> None:
            self._host.post_message(SourceAnswered(run, completed, total))

        try:
            resolved = await self._files.resolved(listing, report_progress)
        except LockwardenError as error:
            self._refuse("Cannot query the module sources", error)
        else:
            self._app.modules = transitions.resolved(self._state, resolved)
            self._app.say("finished querying sources; select a module to see its result")
        finally:
            if run is self._run:
                self._app.modules = transitions.not_asking(self._state)

    def answered(self, message: SourceAnswered) -> None:
        if message.run is self._run and self._state.asking is not None:
            self._app.modules = transitions.asking(self._state, message.answered, message.of)

    def cancel(self) -> None:
        """Cancel the running operation, keeping results so far."""
        if self._worker is not None:
            self._worker.cancel()

    def diff(self, listed: ListedCall) -> None:
        """Show how a module's package has changed since it was accepted."""
        self._begin(partial(self._diff, listed))

    async def _diff(self, listed: ListedCall) -> None:
        listing = self._state.listing
        if listing is None:
            return
        self._listen()
        self._app.say(with_keys("downloading both packages; press ⟨modules back⟩ to cancel"))
        self._app.modules = transitions.fetching(self._state, fetching=True)
        try:
            diff = (await self._files.diffed(listing, listed)).diff
        except LockwardenError as error:
            self._refuse("Cannot compare the packages", error)
            return
        finally:
            self._app.modules = transitions.fetching(self._state, fetching=False)
        if isinstance(diff, Unresolved):
            self._refuse("Cannot compare the packages", LockwardenError(diff.reason, hint=diff.hint))
            return
        screen = FileDiffScreen(
            package_difference(diff), title=f"Changes in {listed.key}", notes=package_notes(diff), writing=False
        )
        self._host.push_screen(screen)

    def accept(self, calls: Sequence[ListedCall]) -> None:
        """Record the calls in the module lock file after the user confirms the diff."""
        run_in_worker(self._host, partial(self._accept, tuple(calls)), group="look")

    async def _accept(self, calls: tuple[ListedCall, ...]) -> None:
        listing = self._state.listing
        if listing is None:
            return
        try:
            acceptance = await asyncio.to_thread(self._files.accept, listing, calls)
        except LockwardenError as error:
            self._refuse("Nothing was written", error)
            return
        screen = FileDiffScreen(
            difference(acceptance.before, acceptance.after),
            title=_shown(acceptance.found.path),
            notes=_notes(acceptance, calls, self._state),
        )
        if await self._host.push_screen_wait(screen):
            await self._write([(partial(self._files.save_acceptance, acceptance), acceptance.found.path.name)], calls)

    def pin(self, calls: Sequence[ListedCall]) -> None:
        """Pin the calls to their current revisions after the user confirms the diff."""
        run_in_worker(self._host, partial(self._pin, tuple(calls)), group="look")

    async def _pin(self, calls: tuple[ListedCall, ...]) -> None:
        try:
            pins = await asyncio.to_thread(self._files.pin, calls)
        except LockwardenError as error:
            self._refuse("Nothing was written", error)
            return
        skipped = tuple(f"{call.call.path}:{call.call.line} not pinned: " + reason for call, reason in pins.left_out)
        if not pins.files:
            self._refuse("Nothing was written", LockwardenError(skipped[0] if skipped else "no modules left to pin"))
            return
        count = sum(len(file.calls) for file in pins.files)
        notes = (
            f"Pins {counted(count, 'source')} in {counted(len(pins.files), 'file')} to an immutable revision",
            "Pinning changes the source address, so run `init` and accept the modules again afterwards",
            *skipped,
        )
        screen = FileDiffScreen(
            difference_of_files((file.path, file.shown_before, file.shown_after) for file in pins.files),
            title="Configuration",
            notes=notes,
        )
        if await self._host.push_screen_wait(screen):
            await self._write([(partial(self._files.save_pins, file), file.path) for file in pins.files], calls)

    async def _write(self, files: Iterable[tuple[Callable[[], None], str]], calls: tuple[ListedCall, ...]) -> None:
        """Write each file independently, unless the calls have changed since the preview."""
        current_ids = {id(entry) for entry in self._state.entries}
        if any(id(call) not in current_ids for call in calls):
            self._app.say(CHANGED_MEANWHILE)
            return
        written: list[str] = []
        for save, name in files:
            try:
                await asyncio.to_thread(save)
            except LockwardenError as error:
                self._refuse(f"{name} was not written", error)
            else:
                written.append(name)
        if written:
            await self._read()
            self._app.say(f"wrote {', '.join(written)}" if len(written) < 4 else f"wrote {len(written)} files")

    def _refuse(self, title: str, error: LockwardenError) -> None:
        self._host.push_screen(
            ConfirmScreen(Confirmation(title=title, rows=((error.message, error.hint),), safe="Back"))
        )


def _notes(made: Acceptance, calls: tuple[ListedCall, ...], state: ModulesState) -> tuple[str, ...]:
    locked_entries = [call.held_against.entry for call in calls if call.held_against is not None]
    moved = [
        f"{listed.key} was accepted at {entry.revision} but now resolves to {listed.resolution.revision}"
        for listed in calls
        if isinstance(listed.resolution, Resolved)
        and listed.held_against is not None
        and (entry := listed.held_against.entry) is not None
        and entry.revision not in {"", listed.resolution.revision}
    ]
    changed = [
        f"{call.key}: {'; '.join(call.held_against.differences)}"
        for call in calls
        if call.held_against is not None and call.held_against.differences
    ]
    replaced = sum(module is not None for module in locked_entries)
    headline = f"Accepts {counted(len(made.entries), 'module source')}"
    base_notes = (
        (f"The module lock file at {state.base} applies until this change is merged there",) if state.base else ()
    )
    return (
        f"{headline}{', replacing earlier entries' if replaced else ''}",
        *moved,
        *changed,
        *((with_keys("To see the changed files, go back and press ⟨module diff⟩"),) if moved else ()),
        "This records the installed files. They have not been compared with the upstream source",
        *base_notes,
    )


def _shown(path: Path) -> str:
    """Return the path relative to the working directory if it is inside it."""
    directory = Path.cwd()
    return str(path.relative_to(directory) if directory in path.parents else path)
