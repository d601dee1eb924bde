"""Measure how soon the TUI opens and shows all results, and how fast it responds to keys during an audit."""

import statistics
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

from benchmarks.large_review import HASHES, PROVIDERS, ROOTS, build_lock_text, write_repository
from benchmarks.roots import COMMIT_ALL, LOCK_FILE
from benchmarks.runner import Runner
from benchmarks.table import Row, format_change
from benchmarks.terminal import (
    FILE_KEYS,
    REPOSITORY_KEYS,
    KeyScript,
    measure_key_presses,
    measure_startup,
    measure_unattended_run,
)


class _Seconds(NamedTuple):
    opening: float
    results: float
    """From the start until all results are shown."""
    key: float
    """The median for keys within a view."""
    view_key: float
    """The median for keys that switch views."""
    freeze: float
    """The longest time for which the event loop was blocked, from the first frame on."""


def measure_tui(runner: Runner) -> Iterator[Row]:
    path = runner.create_directory("root") / LOCK_FILE
    path.write_text(build_lock_text(), "ascii")
    yield Row(f"TUI, {PROVIDERS * HASHES:,} hashes", {}, _describe(runner, path, FILE_KEYS))

    top = runner.create_directory("repository")
    write_repository(top, is_upgraded=False)
    runner.run(top, "sh", "-c", COMMIT_ALL)
    write_repository(top, is_upgraded=True)
    yield Row(f"TUI, one bump in {ROOTS:,} roots", {}, _describe(runner, top, REPOSITORY_KEYS))


def _describe(runner: Runner, path: Path, script: KeyScript) -> str:
    def measure() -> _Seconds:
        opening = measure_startup(
            [runner.program, "--offline", str(path)], directory=path.parent, environ=runner.environ
        )
        python = Path(runner.program).with_name("python")
        keys, view_keys, freezes = measure_key_presses(python, path, script, environ=runner.environ)
        unattended = measure_unattended_run(python, path, environ=runner.environ)
        return _Seconds(
            opening=opening,
            results=unattended.duration,
            key=statistics.median(keys),
            view_key=statistics.median(view_keys),
            freeze=max(*freezes, *unattended.freezes),
        )

    rounds = [runner.repeat_with_baseline(measure, number) for number in range(runner.rounds)]

    def format_time(select: Callable[[_Seconds], float]) -> str:
        text = f"{1000 * statistics.median(select(times) for times, _ in rounds):,.0f} ms"
        pairs = [(select(times), select(baseline)) for times, baseline in rounds if baseline is not None]
        if pairs:
            return f"{text} ({format_change(pairs)})"
        return text

    opening = format_time(lambda times: times.opening)
    results = format_time(lambda times: times.results)
    key = format_time(lambda times: times.key)
    view_key = format_time(lambda times: times.view_key)
    freeze = format_time(lambda times: times.freeze)
    return (
        f"Opens in {opening}, and shows all results in {results}. "
        f"Median key: {key}, or {view_key} to switch views. Longest freeze: {freeze}."
    )
