"""Run a backfill within a budget, journalling each result as it arrives."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Protocol

from msgspec import Struct

from lockwarden.core.backfill.journals import OpenJournal
from lockwarden.core.backfill.pipeline import MayBegin, OnLine
from lockwarden.core.registry_metadata.journal_lines import JournalLine, State
from lockwarden.core.registry_metadata.plan import Plan, PlannedPackage
from lockwarden.core.review.exit_codes import ExitCode, code_for


class Engine(Protocol):
    """A local pipeline or a cluster."""

    async def run(self, packages: Iterable[PlannedPackage], on_line: OnLine, may_begin: MayBegin) -> None:
        """Process packages, emitting one journal line for each package started."""
        ...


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
    began: float
    begun: int = 0
    begun_bytes: int = 0
    """Estimated size of the running downloads."""
    states: Counter[State] = field(default_factory=Counter)
    received: int = 0
    """Size of the completed downloads."""
    spent: str = ""
    """The budget that stopped the run, or an empty string."""
    first_reasons: dict[State, str] = field(default_factory=dict)

    @property
    def ended(self) -> int:
        return self.states.total()

    @property
    def seconds(self) -> float:
        return max(self.clock() - self.began, 1e-9)

    @property
    def rate(self) -> float:
        """Packages per second."""
        return self.ended / self.seconds

    @property
    def seconds_left(self) -> float | None:
        """Time remaining, estimated from bytes or else from package counts. None before the first result."""
        if not self.ended:
            return None
        total = self.plan.estimated_bytes
        done = self.received if total and self.received else 0
        share = min(done / total, 1.0) if done else self.ended / len(self.plan.packages)
        return self.seconds * (1 - share) / share

    @property
    def exit_code(self) -> ExitCode:
        """Failed if a package needs attention, or incomplete if work remains."""
        has_retryable = any(count for state, count in self.states.items() if not state.final)
        return code_for(
            objected=any(state.objects for state in self.states if self.states[state]),
            incomplete=has_retryable or bool(self.spent) or self.ended < len(self.plan.packages),
        )


async def run_backfill(
    engine: Engine,
    progress: BackfillProgress,
    journal: OpenJournal,
    budget: RunBudget,
    report: Callable[[BackfillProgress], None],
) -> None:
    """Execute the plan until it is done or the budget is exhausted.

    Each result is journalled before `report` is called. Raises SaveError if the journal cannot be written, and
    ToolError if the cluster is lost.
    """
    estimates = {package.key: package.estimate for package in progress.plan.packages}

    def may_begin(package: PlannedPackage) -> bool:
        progress.spent = _spent(progress, budget, package)
        if progress.spent:
            return False
        progress.begun += 1
        progress.begun_bytes += package.estimate
        return True

    def on_line(line: JournalLine) -> None:
        journal.add(line)
        progress.begun_bytes -= estimates.get(line.key, 0)
        progress.states[line.state] += 1
        progress.received += line.size
        progress.first_reasons.setdefault(line.state, f"{line.url}: {line.reason}")
        report(progress)

    progress.began = progress.clock()  # exclude time spent waiting for workers
    report(progress)
    await engine.run(progress.plan.packages, on_line, may_begin)


def _spent(progress: BackfillProgress, budget: RunBudget, package: PlannedPackage) -> str:
    if budget.packages is not None and progress.begun >= budget.packages:
        return "packages"
    expected = progress.received + progress.begun_bytes + package.estimate
    if budget.bytes is not None and (expected > budget.bytes or progress.received >= budget.bytes):
        return "bytes"
    if budget.seconds is not None and progress.clock() - progress.began >= budget.seconds:
        return "time"
    return ""
