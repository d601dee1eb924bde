"""The runs that are over before a user expects to wait: help, one Tab, and the hook when no root is affected."""

import sys
from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from typing import Final

from benchmarks.everyday import write_repository
from benchmarks.processes import LOCKWARDEN, Usage, run
from benchmarks.runner import Runner
from benchmarks.table import Row, compute_median

_MIN_ROUNDS: Final = 15
"""Three rounds of a tenth of a second would measure mostly noise."""
_PYTHON: Final = "python"


def measure_start_up(runner: Runner) -> Iterator[Row]:
    runner = replace(runner, rounds=max(runner.rounds, _MIN_ROUNDS))
    top = write_repository(runner)
    runner.run(top, "sh", "-c", "echo Roots > README.md && git add README.md")

    def press_tab() -> Usage:
        request = {"_LOCKWARDEN_COMPLETE": "bash_complete", "COMP_WORDS": "lockwarden ch", "COMP_CWORD": "1"}
        return run([runner.program], directory=top, environ=runner.environ | request)

    lockwarden = partial(runner.run, top, LOCKWARDEN)
    hook = partial(lockwarden, "check", "--names-follow", "--base=HEAD", "--", "README.md")
    runs = runner.measure(
        {
            _PYTHON: partial(runner.run, top, sys.executable, "-c", "pass"),
            "`--version`": partial(lockwarden, "--version"),
            "`--help`": partial(lockwarden, "--help"),
            "One Tab": press_tab,
            "The hook in 30 roots, for a commit that affects none": hook,
        }
    )
    python = compute_median(runs.pop(_PYTHON))
    for title, usages in runs.items():
        yield Row(title, {"lockwarden": usages}, f"{compute_median(usages) / python:.1f} times `python -c pass`.")
