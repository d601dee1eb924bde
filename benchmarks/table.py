"""Format the results as a Markdown table."""

import statistics
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from benchmarks.machine import PEERS
from benchmarks.processes import Usage

_COLUMNS: Final = ("Scenario", "Lockwarden", "Peak memory", "Downloads", "Terraform", "OpenTofu", "tfupdate", "Notes")


@dataclass(frozen=True)
class Row:
    title: str
    runs: Mapping[str, Sequence[Usage]]
    """The runs of each command. Lockwarden's are under `lockwarden`."""
    note: str = ""


def compute_ratio(runs: Mapping[str, Sequence[Usage]], name: str) -> float:
    """Return a command's median time divided by Lockwarden's."""
    return compute_median(runs[name]) / compute_median(runs["lockwarden"])


def compute_median(runs: Sequence[Usage]) -> float:
    return statistics.median(usage.seconds for usage in runs)


def format_change(pairs: Sequence[tuple[float, float]]) -> str:
    """Return how much longer this release takes than the baseline, given the two times of each round.

    The machine's speed drifts, so each time is compared only with the other time of its round.
    """
    ratio = statistics.median(seconds / baseline for seconds, baseline in pairs)
    return f"{ratio - 1:+.0%}"


def format_table(rows: Iterable[Row]) -> str:
    lines = [_COLUMNS, ("---", *["---:"] * 6, "---"), *map(_format_cells, rows)]
    return "".join(f"| {' | '.join(cells)} |\n" for cells in lines)


def _format_cells(row: Row) -> tuple[str, ...]:
    if not row.runs:
        return row.title, *[""] * 6, row.note
    runs = row.runs["lockwarden"]
    clients = (
        f"{compute_median(row.runs[name]):.1f} s ({compute_ratio(row.runs, name):.1f}x)" if name in row.runs else ""
        for name in PEERS
    )
    memory = f"{max(usage.peak_bytes for usage in runs) / 1e6:.0f} MB"
    return row.title, _format_time(runs), memory, _format_downloads(runs), *clients, row.note


def _format_time(runs: Sequence[Usage]) -> str:
    text = f"{compute_median(runs):.2f} s"
    pairs = [(usage.seconds, usage.baseline.seconds) for usage in runs if usage.baseline is not None]
    if pairs:
        return f"{text} ({format_change(pairs)})"
    return text


def _format_downloads(runs: Sequence[Usage]) -> str:
    most = max(usage.downloads for usage in runs)
    in_baseline = [usage.baseline.downloads for usage in runs if usage.baseline is not None]
    if in_baseline:
        return f"{most:,} ({most - max(in_baseline):+,})"
    return f"{most:,}"
