"""Audit progress on stderr: a live bar on a terminal, periodic lines in a log."""

from __future__ import annotations

import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from time import monotonic
from typing import TYPE_CHECKING, assert_never

from lockwarden.core.evidence.events import (
    AuditEvent,
    AuditFinished,
    AuditPlanned,
    BytesArrived,
    DownloadsPlanned,
    EarlierAudited,
    EventCallback,
    LookupStarted,
    ModuleProgress,
    PackageChecked,
    PackageProgress,
    ProviderAudited,
    RequestEnded,
    RequestSent,
    RetryScheduled,
)
from lockwarden.core.evidence.pulse import DownloadAdvisor, ProgressSnapshot, ProgressTracker, describe_progress, is_due
from lockwarden.core.evidence.source_answers import format_source
from lockwarden.core.values.amounts import format_count, format_size
from lockwarden.core.values.printable import escape_log_line

if TYPE_CHECKING:
    from rich.progress import Progress, ProgressColumn, Task

_POLL_SECONDS = 1.0


@contextmanager
def show_progress() -> Iterator[EventCallback]:
    """Yield a callback for audit events. On a terminal, the bar is erased when the block exits."""
    if sys.stderr is None:
        yield lambda _: None
        return
    advisor = DownloadAdvisor()
    with _show_bar() if sys.stderr.isatty() else _log_periodically() as display:

        def report(event: AuditEvent) -> None:
            display(event)
            if savings := advisor.find_savings(event):
                _suggest_registry_hashes(savings)

        yield report


def _suggest_registry_hashes(savings: int) -> None:
    from lockwarden.cli.shared.output import print_diagnostic

    print_diagnostic(
        f"at least {format_size(savings)} of this run's downloads only verify h1 hashes that the registry reports",
        hint="to accept those unsigned hashes without downloading, as OpenTofu does, add `--trust-registry-hashes`",
        prefix="lockwarden: note: ",
    )


class SharedProgress:
    """Thread-safe progress state, written by the audit and read by the display."""

    def __init__(self, clock: Callable[[], float] = monotonic) -> None:
        self._clock = clock
        self._lock = threading.Lock()
        self._watch = ProgressTracker(begun=clock())
        self._activity = ""

    def report(self, event: AuditEvent) -> None:
        activity = _describe_activity(event)
        with self._lock:
            self._watch.record_event(event, self._clock())
            self._activity = activity or self._activity

    def take_snapshot(self) -> ProgressSnapshot:
        with self._lock:
            return self._watch.take_snapshot(self._clock())

    def format_status(self) -> str:
        """Return one line with elapsed time, stalled hosts, retries, downloads and the current activity."""
        snapshot = self.take_snapshot()
        with self._lock:
            activity = "" if snapshot.silent else self._activity
        return escape_log_line(" · ".join(filter(None, [*describe_progress(snapshot), activity])))


def _describe_activity(event: AuditEvent) -> str:
    match event:
        case LookupStarted():
            return f"{event.address.short} {event.version}: querying {format_source(event.source, event.address)}"
        case PackageProgress():
            return f"{event.address.short} {event.version} {event.platform}"
        case PackageChecked():
            return f"{event.address.short} {event.version} {event.platform}: {event.outcome}"
        case AuditPlanned() | ProviderAudited() | EarlierAudited() | AuditFinished():
            return ""
        case ModuleProgress() | DownloadsPlanned() | RequestSent() | BytesArrived() | RequestEnded() | RetryScheduled():
            return ""  # Already covered by the snapshot.
        case _:
            assert_never(event)


@contextmanager
def _show_bar() -> Iterator[EventCallback]:
    from rich.console import Console
    from rich.progress import BarColumn, Progress, SpinnerColumn

    from lockwarden.cli.shared.output import get_stderr_glyphs, is_stderr_colored
    from lockwarden.core.values.terminals import GlyphSet

    ascii_only = get_stderr_glyphs() is GlyphSet.ASCII

    class GlyphAwareConsole(Console):
        @property
        def encoding(self) -> str:
            return "ascii" if ascii_only else super().encoding

    state = SharedProgress()
    console = GlyphAwareConsole(stderr=True, highlight=False, no_color=not is_stderr_colored())
    spinner = SpinnerColumn("line" if ascii_only else "dots")
    with Progress(
        spinner, BarColumn(bar_width=20), _build_status_column(state, ascii_only), console=console, transient=True
    ) as bar:
        line = _ProgressBar(bar, state)
        yield line.report


def _build_status_column(state: SharedProgress, ascii_only: bool) -> ProgressColumn:
    """Build a single-line column that reads the current status on each redraw."""
    from rich.progress import ProgressColumn
    from rich.table import Column
    from rich.text import Text

    from lockwarden.core.values.terminals import convert_to_ascii

    class StatusColumn(ProgressColumn):
        max_refresh = 0.2

        def render(self, task: Task) -> Text:
            count = f"{int(task.completed)}/{int(task.total)}" if task.total is not None else "reading"
            text = f"{count} {state.format_status() or 'providers'}"
            return Text(convert_to_ascii(text) if ascii_only else text, no_wrap=True, overflow="ellipsis")

    return StatusColumn(table_column=Column(no_wrap=True, overflow="ellipsis"))


class _ProgressBar:
    def __init__(self, bar: Progress, state: SharedProgress) -> None:
        self._bar, self._state = bar, state
        self._planned = 0
        self._task = bar.add_task("", total=None)

    def report(self, event: AuditEvent) -> None:
        self._state.report(event)
        if isinstance(event, AuditPlanned):
            self._planned += len(event.releases)
            self._bar.update(self._task, total=self._planned)
        elif isinstance(event, ProviderAudited):
            self._bar.advance(self._task)


@contextmanager
def _log_periodically() -> Iterator[EventCallback]:
    state, ended = SharedProgress(), threading.Event()

    def poll() -> None:
        from lockwarden.cli.shared.output import print_diagnostic

        started, last_logged = monotonic(), None
        while not ended.wait(_POLL_SECONDS):
            now = monotonic()
            if is_due(started, last_logged, now):
                last_logged = now
                print_diagnostic(format_log_line(state), prefix="lockwarden: ")

    thread = threading.Thread(target=poll, name="lockwarden-progress", daemon=True)
    thread.start()
    try:
        yield state.report
    finally:
        ended.set()
        thread.join()


def format_log_line(state: SharedProgress) -> str:
    snapshot = state.take_snapshot()
    done = f"{snapshot.done} of {format_count(snapshot.total, 'provider')}" if snapshot.total else ""
    return "; ".join(filter(None, [done, *describe_progress(snapshot)]))
