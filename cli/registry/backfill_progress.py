"""Backfill progress on stderr: a live bar on a terminal, periodic lines in a log."""

import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Final

from lockwarden.cli.shared.output import print_diagnostic
from lockwarden.core.extras.backfill.runner import BackfillProgress
from lockwarden.core.values.text.amounts import format_count, format_size

_LOG_INTERVAL_SECONDS: Final = 30.0


def format_backfill_duration(seconds: float) -> str:
    if seconds < 90:
        return f"{seconds:.1f} s" if seconds < 10 else f"{seconds:.0f} s"
    minutes = seconds / 60
    return f"{minutes:.0f} min" if minutes < 90 else f"{minutes / 60:.1f} h"


def format_backfill_progress(progress: BackfillProgress) -> str:
    remaining = progress.seconds_left
    eta = "" if remaining is None else f", about {format_backfill_duration(remaining)} left"
    speed = f"{progress.rate:.1f} per second, {format_size(int(progress.received_bytes / progress.elapsed_seconds))}/s"
    return f"{progress.finished_count:,} of {format_count(len(progress.plan.packages), 'package')}, {speed}{eta}"


@contextmanager
def show_backfill_progress() -> Iterator[Callable[[BackfillProgress], None]]:
    """Yield a progress callback. On a terminal, the bar is erased when the block exits."""
    if sys.stderr is not None and sys.stderr.isatty():
        with _show_bar() as report:
            yield report
        return
    last_logged = time.monotonic()

    def log_progress(progress: BackfillProgress) -> None:
        nonlocal last_logged
        if time.monotonic() - last_logged >= _LOG_INTERVAL_SECONDS:
            last_logged = time.monotonic()
            print_diagnostic(format_backfill_progress(progress), prefix="lockwarden: ")

    yield log_progress


@contextmanager
def _show_bar() -> Iterator[Callable[[BackfillProgress], None]]:
    from rich.console import Console
    from rich.progress import BarColumn, SpinnerColumn, TextColumn
    from rich.progress import Progress as Bar

    columns = (SpinnerColumn(), BarColumn(bar_width=20), TextColumn("{task.description}", markup=False))
    with Bar(*columns, console=Console(stderr=True, highlight=False), transient=True) as bar:
        task = bar.add_task("planning", total=None)

        def report(progress: BackfillProgress) -> None:
            total = len(progress.plan.packages)
            bar.update(
                task, total=total, completed=progress.finished_count, description=format_backfill_progress(progress)
            )

        yield report
