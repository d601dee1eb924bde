"""Audit the loaded lock files in a single run."""

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime
from functools import partial
from itertools import groupby
from operator import itemgetter
from time import monotonic
from typing import Final

from textual.app import App
from textual.message import Message
from textual.timer import Timer
from textual.worker import Worker

from lockwarden.core.audit.audit_log import log_run_problems
from lockwarden.core.audit.progress import DownloadAdvisor, ProgressSnapshot, ProgressTracker
from lockwarden.core.audit.release_scope.release_plans import PlatformChoice
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.evidence.events import (
    AuditEvent,
    BytesArrived,
    DownloadsPlanned,
    RequestEnded,
    RequestSent,
)
from lockwarden.core.system.log import LOG, is_logging
from lockwarden.core.values import ClientSettings
from lockwarden.core.values.errors import LockwardenError
from lockwarden.core.values.text.amounts import format_size
from lockwarden.tui.controllers.completion import complete_review
from lockwarden.tui.controllers.updates import Update, Updater
from lockwarden.tui.render.hints import expand_keys
from lockwarden.tui.render.run_result import build_run_result
from lockwarden.tui.screens.review_app import ReviewApp
from lockwarden.tui.screens.workers import find_expected_error, run_in_worker, wait_for_worker
from lockwarden.tui.state import files as transitions
from lockwarden.tui.state.advice import can_compare_more
from lockwarden.tui.state.files import Files
from lockwarden.tui.state.ports import LoadResult
from lockwarden.tui.state.progress import Phase

_MIN_REDRAW_SECONDS: Final = 0.1
_INPUT_PRIORITY_SECONDS: Final = 0.1
"""How long results are delayed after a key or click, so that its effect is drawn first."""
_MAX_REDRAW_SECONDS: Final = 0.5
"""The longest that continuous input can delay results."""
_MAX_QUIT_SECONDS: Final = 3.0
"""The comparison can send requests, and a source that does not respond must not keep the user in the TUI."""
_FLUSH_GROUP: Final = "results"

type _QueuedEvent = tuple[ClientSettings, AuditEvent]


class EventsArrived(Message):
    """Audit events are pending. These messages are coalesced because a flush applies all of them."""

    def can_replace(self, message: Message) -> bool:
        return isinstance(message, EventsArrived)


class AuditController:
    """Runs audits and applies their events to the app's file state."""

    def __init__(self, host: App[int], app: ReviewApp, updater: Updater) -> None:
        self._host, self._app, self._updater = host, app, updater
        self._events: list[_QueuedEvent] = []
        """The current audit's events that are not shown yet."""
        self._run: object = None
        """Token of the current audit. Events from superseded audits are ignored."""
        self._worker: Worker[None] | None = None
        self._advice_worker: Worker[None] | None = None
        self.loaded = LoadResult()
        """The load that the files come from."""
        self.started_at: datetime | None = None
        """Start time of the latest audit."""
        self._tracker: ProgressTracker | None = None
        self._flush_timer: Timer | None = None
        self._flush_lock = asyncio.Lock()
        self._last_flush_at = 0.0
        self._last_input_at = 0.0

    def get_progress(self) -> ProgressSnapshot | None:
        """Return the running audit's progress, or None if no audit is running."""
        if self._tracker is None or not self._app.files.progress.running:
            return None
        return self._tracker.take_snapshot(self._app.setup.clock())

    def start(self, sources: tuple[SourceSpec, ...] | None = None, platforms: PlatformChoice | None = None) -> None:
        """Cancel any running audit and audit all files, optionally with new sources or platforms."""
        # With the same sources, the user wants to see what they serve now.
        if sources is None or sources == self._app.session.sources:
            self._app.setup.hashed_packages.clear()
        files = transitions.restart_audit(self._app.files, sources, platforms)
        self.begin(Update(files, self._app.overviews))

    def begin(self, update: Update) -> None:
        """Show the files, and replace any running audit with one for their pending providers.

        The files come from `restart_audit` or `resume_audit`.
        """
        self.cancel()
        self._take_events()
        self._run = object()
        self.started_at = self._app.setup.now()
        self._tracker = ProgressTracker(begun=self._app.setup.clock())
        self._updater.show(update)
        audit = partial(self._audit, self._run, self._worker)
        self._worker = run_in_worker(self._host, audit, group="audit", exclusive=False)

    async def _audit(self, run: object, previous: Worker[None] | None) -> None:
        await wait_for_worker(previous)
        if run is not self._run:
            return
        groups, session, tracker = self._app.files.groups, self._app.session, self._tracker

        advisor = DownloadAdvisor()

        def report(settings: ClientSettings, event: AuditEvent) -> None:
            advisor.record_event(event)
            if address := advisor.take_override():
                self._app.show_message(f"{address.short}: a pin or required signature overrides registry trust")
            if savings := advisor.take_savings():
                advice = expand_keys("trust the registry's hashes (press ⟨sources⟩)")
                self._app.show_message(f"to save {format_size(savings)}, {advice}")
            if tracker is not None:
                tracker.record_event(event, self._app.setup.clock())
            if isinstance(event, DownloadsPlanned | RequestSent | BytesArrived | RequestEnded):
                return  # Transfer events do not trigger a redraw.
            if run is self._run:
                self._events.append((settings, event))
                self._host.post_message(EventsArrived())

        try:
            await self._app.setup.audit(groups, session.sources, session.platforms, report)
            if run is not self._run:
                return
            await self._flush_events()
            await self._advise()
            await self._updater.apply(partial(transitions.end_audit, phase=Phase.FINISHED))
        except (LockwardenError, ExceptionGroup) as error:
            failure = find_expected_error(error)
            if failure is None:
                raise
            self._end_early(run, Phase.FAILED, failure)
        except asyncio.CancelledError:
            self._end_early(run, Phase.CANCELLED)
            raise
        else:
            if is_logging():
                log_run_problems(build_run_result(self._app.files, self._app.setup))

    def refresh_advice(self) -> None:
        """Call this after a reload that needs no audit, because a load has no advice."""
        self._advice_worker = run_in_worker(self._host, self._advise_after_reload, group="advice")

    async def _advise_after_reload(self) -> None:
        try:
            await self._advise()
            await self._updater.apply(transitions.finish_stopped_audit)
        except LockwardenError as error:
            if not self._app.files.progress.running:  # A running audit tries again at its end.
                self._end_early(self._run, Phase.FAILED, error)

    async def _advise(self) -> None:
        """Raises LockwardenError if added hashes cannot be compared. A result does not depend on the other advice."""
        app = self._app
        try:
            while True:
                add_results = await complete_review(app.files, self.loaded, app.setup, compares_rules=False)
                await self._updater.apply(add_results)
                # A file may have been evaluated again meanwhile.
                if not can_compare_more(app.files):
                    return
        except LockwardenError:
            if app.files.uncompared:
                raise
        except OSError as error:
            if app.files.uncompared:
                raise LockwardenError(f"cannot compare the added hashes with the other roots: {error}") from error

    async def wait_for_comparison(self) -> None:
        """Wait briefly for the comparison after a reload, so that a user who saves and quits gets a result."""
        if not self._app.files.uncompared or self._advice_worker is None or self._advice_worker.is_finished:
            return
        self._app.show_message("comparing the added hashes with the other roots before quitting…")
        with suppress(TimeoutError):
            await asyncio.wait_for(wait_for_worker(self._advice_worker), _MAX_QUIT_SECONDS)

    def prioritize_input(self) -> None:
        """Delay pending results so that the effect of user input is drawn first."""
        self._last_input_at = monotonic()

    def schedule_flush(self) -> None:
        """Apply pending events now or after a short delay that leaves time to handle input."""
        # A running flush schedules the next one itself.
        is_scheduled = self._flush_timer is not None or self._flush_lock.locked()
        if is_scheduled or not self._events:
            return
        input_deadline = min(self._last_input_at + _INPUT_PRIORITY_SECONDS, self._last_flush_at + _MAX_REDRAW_SECONDS)
        wait = max(self._last_flush_at + _MIN_REDRAW_SECONDS, input_deadline) - monotonic()
        if wait > 0:
            self._flush_timer = self._host.set_timer(wait, self._retry_flush)
        else:
            run_in_worker(self._host, self._flush_events, group=_FLUSH_GROUP, exclusive=False)

    def _retry_flush(self) -> None:
        """Recompute the delay, since more input may have arrived."""
        self._flush_timer = None
        self.schedule_flush()

    async def _flush_events(self) -> None:
        async with self._flush_lock:
            # They stay in the queue until they are shown, so that a cancelled audit keeps these results.
            if events := tuple(self._events):
                await self._updater.apply(partial(_apply_events, events))
                del self._events[: len(events)]
                self._last_flush_at = monotonic()
        self.schedule_flush()

    def _take_events(self) -> list[_QueuedEvent]:
        """Empty the queue, and stop any flush that is applying its events."""
        self._host.workers.cancel_group(self._host, _FLUSH_GROUP)
        events, self._events = self._events, []
        return events

    def _end_early(self, run: object, phase: Phase, failure: LockwardenError | None = None) -> None:
        """Draw the last results and the final phase together."""
        if run is not self._run:
            return
        if failure is not None:
            LOG.error("the audit failed", exc_info=failure)
        files = _apply_events(self._take_events(), self._app.files)
        self._app.show(transitions.end_audit(files, phase, failure))

    async def wait(self) -> None:
        """Wait for the running audit. Cancelling the caller does not cancel the audit."""
        await asyncio.shield(wait_for_worker(self._worker))

    def cancel(self) -> None:
        if self._worker is not None:
            self._worker.cancel()

    async def stop(self) -> None:
        """Cancel the running audit and wait for cleanup."""
        self.cancel()
        await wait_for_worker(self._worker)


def _apply_events(events: Sequence[_QueuedEvent], files: Files) -> Files:
    for settings, batch in groupby(events, key=itemgetter(0)):
        files = transitions.apply_events(files, settings, [event for _, event in batch])
    return files
