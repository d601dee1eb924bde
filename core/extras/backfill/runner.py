"""Run a backfill within a budget, journalling each result as it arrives."""

from collections import Counter
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Protocol

from msgspec import Struct

from lockwarden.core.extras.backfill.journals import JournalWriter
from lockwarden.core.extras.backfill.metadata.journal_lines import JournalLine, State
from lockwarden.core.extras.backfill.metadata.plan import Plan, PlannedPackage
from lockwarden.core.extras.backfill.pipeline import MayBegin, OnLine
from lockwarden.core.review.exit_codes import ExitCode, select_exit_code


class BackfillEngine(Protocol):
    """A local pipeline or a cluster."""

    async def run(self, packages: Iterable[PlannedPackage], on_line: OnLine, may_begin: MayBegin) -> None:
        """Process packages, emitting one journal line for each package started."""


class RunBudget(Struct, frozen=True, kw_only=True):
    """Limits on a run. No package starts if it would exceed them, but running downloads finish."""

    packages: int | None = None
    bytes: int | None = None
    seconds: float | None = None


@dataclass(kw_only=True)
class BackfillProgress:
    """Progress counters. Times are in seconds, as returned by `clock`."""

    plan: Plan
    clock: Callable[[], float]
    started_at: float
    started_count: int = 0
    in_flight_bytes: int = 0
    """Estimated size of the running downloads."""
    states: Counter[State] = field(default_factory=Counter)
    received_bytes: int = 0
    """Size of the completed downloads."""
    exhausted_budget: str = ""
    """The budget that stopped the run, or an empty string."""
    first_reasons: dict[State, str] = field(default_factory=dict)

    @property
    def finished_count(self) -> int:
        return self.states.total()

    @property
    def elapsed_seconds(self) -> float:
        return max(self.clock() - self.started_at, 1e-9)

    @property
    def rate(self) -> float:
        """Packages per second."""
        return self.finished_count / self.elapsed_seconds

    @property
    def seconds_left(self) -> float | None:
        """Time remaining, estimated from bytes or else from package counts. None before the first result."""
        if not self.finished_count:
            return None
        total = self.plan.estimated_bytes
        done = self.received_bytes if total and self.received_bytes else 0
        share = min(done / total, 1.0) if done else self.finished_count / len(self.plan.packages)
        return self.elapsed_seconds * (1 - share) / share

    @property
    def exit_code(self) -> ExitCode:
        """Failed if a package needs attention, or incomplete if work remains."""
        has_retryable = any(count for state, count in self.states.items() if not state.is_final)
        return select_exit_code(
            failed=any(state.needs_attention for state in self.states if self.states[state]),
            incomplete=has_retryable or bool(self.exhausted_budget) or self.finished_count < len(self.plan.packages),
        )


async def run_backfill(
    engine: BackfillEngine,
    progress: BackfillProgress,
    journal: JournalWriter,
    budget: RunBudget,
    report: Callable[[BackfillProgress], None],
) -> None:
    """Execute the plan until it is done or the budget is exhausted.

    Each result is journalled before `report` is called. Raises SaveError if the journal cannot be written, and
    ToolError if the cluster is lost.
    """
    estimates = {package.key: package.estimate for package in progress.plan.packages}

    def may_begin(package: PlannedPackage) -> bool:
        progress.exhausted_budget = _find_exhausted_budget(progress, budget, package)
        if progress.exhausted_budget:
            return False
        progress.started_count += 1
        progress.in_flight_bytes += package.estimate
        return True

    def on_line(line: JournalLine) -> None:
        journal.add(line)
        progress.in_flight_bytes -= estimates.get(line.key, 0)
        progress.states[line.state] += 1
        progress.received_bytes += line.size
        progress.first_reasons.setdefault(line.state, f"{line.url}: {line.reason}")
        report(progress)

    progress.started_at = progress.clock()  # exclude time spent waiting for workers
    report(progress)
    await engine.run(progress.plan.packages, on_line, may_begin)


def _find_exhausted_budget(progress: BackfillProgress, budget: RunBudget, package: PlannedPackage) -> str:
    if budget.packages is not None and progress.started_count >= budget.packages:
        return "packages"
    expected = progress.received_bytes + progress.in_flight_bytes + package.estimate
    if budget.bytes is not None and (expected > budget.bytes or progress.received_bytes >= budget.bytes):
        return "bytes"
    if budget.seconds is not None and progress.clock() - progress.started_at >= budget.seconds:
        return "time"
    return ""
