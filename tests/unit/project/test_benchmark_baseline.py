"""The comparison of the benchmarks with an earlier release."""

import sys
from pathlib import Path

import pytest

from benchmarks.processes import LOCKWARDEN, RunError, Usage
from benchmarks.runner import Runner
from benchmarks.scenarios import QUICK_SCENARIOS, SCENARIOS
from benchmarks.table import Row, format_table
from benchmarks.terminal import find_checkout

BASELINE = "/old/bin/lockwarden"


def make_usage(seconds: float, downloads: int = 0, baseline: Usage | None = None) -> Usage:
    return Usage(seconds=seconds, cpu_seconds=0, peak_bytes=0, downloads=downloads, baseline=baseline)


def test_releases_take_turns_and_peers_run_once_per_round(tmp_path) -> None:
    runner = Runner(tmp_path, registry=None, providers=None, releases=[], rounds=2, baseline=BASELINE)
    order = []

    def run(program: str) -> Usage:
        order.append(program)
        return make_usage(len(order))

    runs = runner.measure({"lockwarden": lambda: run(runner.program), "tofu": lambda: run("tofu")})
    assert order == [LOCKWARDEN, BASELINE, "tofu", BASELINE, LOCKWARDEN, "tofu"]
    assert [(usage.seconds, usage.baseline.seconds) for usage in runs["lockwarden"]] == [(1, 2), (5, 4)]


def test_each_release_runs_its_own_simulated_audit(tmp_path) -> None:
    assert find_checkout(Path(sys.executable)) == Path(__file__).resolve().parents[3]

    baseline = tmp_path / "build" / "venv" / "bin" / "python"
    with pytest.raises(RunError):
        find_checkout(baseline)
    (tmp_path / "benchmarks").mkdir()
    (tmp_path / "benchmarks" / "large_review.py").touch()
    assert find_checkout(baseline) == tmp_path


def test_change_is_the_median_of_each_rounds_ratio() -> None:
    # The ratios are 1.1, 2.0 and 0.5. The ratio of the two medians would be 2.0.
    pairs = [(11, 10), (4, 2), (0.5, 1)]
    runs = [make_usage(seconds, 5, make_usage(baseline, 3)) for seconds, baseline in pairs]
    assert "| 4.00 s (+10%) | 0 MB | 5 (+2) |" in format_table([Row("check", {"lockwarden": runs})])


def test_scenarios_can_be_loaded() -> None:
    assert SCENARIOS.keys() >= set(QUICK_SCENARIOS)
