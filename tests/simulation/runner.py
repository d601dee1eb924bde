"""Run a seed, and shorten its sequence of events if it breaks a promise."""

import re
from collections import Counter
from collections.abc import Collection
from contextlib import suppress
from dataclasses import astuple, dataclass, field
from functools import partial
from random import Random

from simulation import outside_events, team_events  # noqa: F401 - they register the events
from simulation.adoption import adopt, start_team
from simulation.clients import RealClient
from simulation.expected import EXPECTED_FAILURES
from simulation.pull_requests import PullRequest
from simulation.setups import SetUp
from simulation.steps import EVENTS, UP_TO_DATE, NotApplicableError, Step, plan
from simulation.team import MAIN, BrokenPromiseError, Team


@dataclass
class Outcome:
    seed: int
    setup: SetUp
    has_real_client: bool
    steps: list[Step] = field(default_factory=list)
    """The steps that happened. If a promise was broken, the last one did that."""
    events: Counter = field(default_factory=Counter)
    pull_requests: int = 0
    report_sizes: list[tuple[int, int]] = field(default_factory=list)
    """The number of lines and of distinct commands in each report on an honest change that failed."""
    failure: tuple[int, str] | None = None
    """The broken promise and the cause."""
    transcript: list[str] = field(default_factory=list)

    @property
    def is_unexpected(self) -> bool:
        return self.failure is not None and self.failure not in EXPECTED_FAILURES

    def describe_failure(self) -> str:
        options = f"--seed {self.seed} --steps {','.join(str(step.number) for step in self.steps)}"
        if not self.has_real_client:
            options += " --model"
        lines = [f"Seed {self.seed} breaks {self.transcript[-1]}", f"Set-up: {', '.join(astuple(self.setup))}"]
        return "\n  ".join([*lines, *map(str, self.steps), f'Replay: make simulate SIMULATE="{options}"'])


def run_seed(seed: int, numbers: Collection[int] | None = None, *, uses_real_client: bool) -> Outcome:
    """Run the seed's steps, or only those with the given numbers, until one breaks a promise."""
    setup, steps = plan(seed)
    with start_team(setup, uses_real_client=uses_real_client) as team:
        outcome = Outcome(seed, setup, isinstance(team.client, RealClient), transcript=team.transcript)
        adopt(team)
        for step in steps:
            if outcome.failure is None and (numbers is None or step.number in numbers):
                with suppress(NotApplicableError):
                    _take_step(team, step, outcome)
    outcome.pull_requests = team.pull_requests
    for report in team.failed_reports:
        commands = set(re.findall(r"`((?:lockwarden|git)\b[^`]*)`", report.text))
        outcome.report_sizes.append((len(report.text.splitlines()), len(commands)))
    return outcome


def _take_step(team: Team, step: Step, outcome: Outcome) -> None:
    event, rng = EVENTS[step.event], Random(step.seed)
    team.transcript.append(f"\n=== {step}")
    apply = partial(event.apply, team, rng)
    behind = 0
    if step.timing != UP_TO_DATE:
        behind = min(rng.randint(1, 3), int(team.git("rev-list", "--count", MAIN)) - 1)
    try:
        if event.is_change:
            PullRequest(team, is_honest=event.is_honest).submit(apply, step.timing, behind)
            _recover(team)
        else:
            apply()
    except BrokenPromiseError as error:
        outcome.failure = error.promise, error.cause
        team.transcript.append(str(error))
    outcome.steps.append(step)
    outcome.events[step.event] += 1
    if behind:
        outcome.events[step.timing] += 1


def _recover(team: Team) -> None:
    while team.recoveries:
        team.recoveries.pop(0)()
    team.is_attacked = False


def shrink(outcome: Outcome) -> Outcome:
    """Leave out one step at a time, until no step can go without losing the failure."""
    while True:
        before = outcome
        for left_out in before.steps[:-1]:
            numbers = [step.number for step in outcome.steps if step != left_out]
            shorter = run_seed(outcome.seed, numbers, uses_real_client=outcome.has_real_client)
            if shorter.failure == outcome.failure and len(shorter.steps) < len(outcome.steps):
                outcome = shorter
        if outcome is before:
            return outcome
