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
    EarlierAudited,
    LookupStarted,
    PackageChecked,
    PackageProgress,
    ProviderAudited,
    Report,
    RequestEnded,
    RequestSent,
    RetryScheduled,
)
from lockwarden.core.evidence.pulse import Pulse, Watch, is_due, pulse_in_words
from lockwarden.core.values.printable import printed

if TYPE_CHECKING:
    from rich.progress import Progress, ProgressColumn, Task

_LOOK = 1.0


@contextmanager
def progress() -> Iterator[Report]:
    """Yield a callback for audit events. On a terminal, the bar is erased when the block exits."""
    if sys.stderr is None:
        yield lambda _: None
    elif sys.stderr.isatty():
        with _on_terminal() as report:
            yield report
    else:
        with _in_log() as report:
            yield report


class Heard:
    """Thread-safe progress state, written by the audit and read by the display."""

    def __init__(self, clock: Callable[[], float] = monotonic) -> None:
        self._clock = clock
        self._lock = threading.Lock()
        self._watch = Watch(begun=clock())
        self._doing = ""

    def report(self, event: AuditEvent) -> None:
        activity = _doing(event)
        with self._lock:
            self._watch.hear(event, self._clock())
            self._doing = activity or self._doing

    def moment(self) -> Pulse:
        with self._lock:
            return self._watch.moment(self._clock())

    def words(self) -> str:
        """Return one line with elapsed time, stalled hosts, retries, downloads and the current activity."""
        snapshot = self.moment()
        with self._lock:
            activity = "" if snapshot.silent else self._doing
        return printed(" · ".join(filter(None, [*pulse_in_words(snapshot), activity])))


def _doing(event: AuditEvent) -> str:
    match event:
        case LookupStarted():
            return f"{event.address.short} {event.version}: querying {event.source}"
        case PackageProgress():
            return f"{event.address.short} {event.version} {event.platform}"
        case PackageChecked():
            return f"{event.address.short} {event.version} {event.platform}: {event.outcome}"
        case AuditPlanned() | ProviderAudited() | EarlierAudited() | AuditFinished():
            return ""
        case RequestSent() | BytesArrived() | RequestEnded() | RetryScheduled():
            return ""  # Already covered by the snapshot.
        case _:
            assert_never(event)


@contextmanager
def _on_terminal() -> Iterator[Report]:
    from rich.console import Console
    from rich.progress import BarColumn, Progress, SpinnerColumn

    from lockwarden.cli.shared.output import coloured_stderr, signs_of_stderr
    from lockwarden.core.values.terminals import Signs

    ascii_only = signs_of_stderr() is Signs.ASCII

    class GlyphAwareConsole(Console):
        @property
        def encoding(self) -> str:
            return "ascii" if ascii_only else super().encoding

    state = Heard()
    console = GlyphAwareConsole(stderr=True, highlight=False, no_color=not coloured_stderr())
    spinner = SpinnerColumn("line" if ascii_only else "dots")
    with Progress(spinner, BarColumn(bar_width=20), _told(state, ascii_only), console=console, transient=True) as bar:
        line = _Line(bar, state)
        yield line.report


def _told(heard: Heard, ascii_only: bool) -> ProgressColumn:
    """Build a single-line column that reads the current status on each redraw."""
    from rich.progress import ProgressColumn
    from rich.table import Column
    from rich.text import Text

    from lockwarden.core.values.terminals import in_ascii

    class StatusColumn(ProgressColumn):
        max_refresh = 0.2

        def render(self, task: Task) -> Text:
            count = f"{int(task.completed)}/{int(task.total)}" if task.total is not None else "reading"
            text = f"{count} {heard.words() or 'providers'}"
            return Text(in_ascii(text) if ascii_only else text, no_wrap=True, overflow="ellipsis")

    return StatusColumn(table_column=Column(no_wrap=True, overflow="ellipsis"))


class _Line:
    def __init__(self, bar: Progress, heard: Heard) -> None:
        self._bar, self._heard = bar, heard
        self._planned = 0
        self._task = bar.add_task("", total=None)

    def report(self, event: AuditEvent) -> None:
        self._heard.report(event)
        if isinstance(event, AuditPlanned):
            self._planned += len(event.releases)
            self._bar.update(self._task, total=self._planned)
        elif isinstance(event, ProviderAudited):
            self._bar.advance(self._task)


@contextmanager
def _in_log() -> Iterator[Report]:
    state, ended = Heard(), threading.Event()

    def poll() -> None:
        from lockwarden.cli.shared.output import complain

        started, last_logged = monotonic(), None
        while not ended.wait(_LOOK):
            now = monotonic()
            if is_due(started, last_logged, now):
                last_logged = now
                complain(log_line(state), prefix="lockwarden: ")

    thread = threading.Thread(target=poll, name="lockwarden-progress", daemon=True)
    thread.start()
    try:
        yield state.report
    finally:
        ended.set()
        thread.join()


def log_line(heard: Heard) -> str:
    snapshot = heard.moment()
    done = f"{snapshot.done} of {snapshot.total} providers" if snapshot.total else ""
    return "; ".join(filter(None, [done, *pulse_in_words(snapshot)]))
