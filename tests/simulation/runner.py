"""Run a sequence of steps, and shorten it to a story if it breaks a promise."""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, fields, replace
from functools import partial

from simulation import outside_events, scope_events, team_events  # noqa: F401 - they register the events
from simulation.adoption import adopt, start_team
from simulation.clients import RealClient
from simulation.expected import EXPECTED_FAILURES
from simulation.pull_requests import PullRequest
from simulation.setups import SetUp
from simulation.steps import EVENTS, Choices, NotApplicableError, Step, plan, require
from simulation.team import BrokenPromiseError, Team


@dataclass
class Outcome:
    setup: SetUp
    has_real_client: bool
    seed: int | None = None
    steps: list[Step] = field(default_factory=list)
    """The steps that happened, with their choices. If a promise was broken, the last one did that."""
    pull_requests: int = 0
    plain_jobs: int = 0
    given_up: Counter = field(default_factory=Counter)
    report_sizes: list[tuple[int, int]] = field(default_factory=list)
    """The number of lines and of distinct commands in each report on an honest change that failed."""
    failure: tuple[int, str] | None = None
    """The broken promise and the cause."""
    transcript: list[str] = field(default_factory=list)

    @property
    def is_unexpected(self) -> bool:
        return self.failure is not None and self.failure not in EXPECTED_FAILURES

    def format_story(self) -> str:
        """Return the failure, and the source code of a story for `stories.py`."""
        promise, cause = self.failure
        lines = [f'"{cause}",', f"promise={promise},", f"setup={self.setup},", "steps=["]
        lines += [*(f"    {step}," for step in self.steps), "],"]
        return f"Seed {self.seed} breaks {self.transcript[-1]}\n" + "\n    ".join(["Story(", *lines]) + "\n),"


def run_seed(seed: int, *, uses_real_client: bool) -> Outcome:
    return replace(run_steps(*plan(seed), uses_real_client=uses_real_client), seed=seed)


def run_steps(setup: SetUp, steps: Sequence[Step], *, uses_real_client: bool) -> Outcome:
    """Run the steps until one breaks a promise. A step that cannot happen is left out."""
    with start_team(setup, uses_real_client=uses_real_client) as team:
        outcome = Outcome(setup, isinstance(team.client, RealClient), transcript=team.transcript)
        adopt(team)
        for step in steps:
            if outcome.failure is None:
                _take_step(team, step, outcome)
    outcome.pull_requests = team.pull_requests
    outcome.plain_jobs = team.plain_jobs
    outcome.given_up = team.given_up
    for report in team.failed_reports:
        commands = set(re.findall(r"`((?:lockwarden|git)\b[^`]*)`", report.text))
        outcome.report_sizes.append((len(report.text.splitlines()), len(commands)))
    return outcome


def _take_step(team: Team, step: Step, outcome: Outcome) -> None:
    event, choices = EVENTS[step.event], Choices(step)
    heading = len(team.transcript)
    apply = partial(event.apply, team, choices)
    is_merged = True
    try:
        require(event.is_possible(team.setup))
        if event.is_change:
            is_merged = PullRequest(team, choices, is_honest=event.is_honest).submit(apply)
            _recover(team)
        else:
            apply()
    except NotApplicableError:
        del team.transcript[heading:]
        return
    except BrokenPromiseError as error:
        outcome.failure = error.promise, error.cause
        team.transcript.append(str(error))
    outcome.steps.append(Step(step.event, is_merged=is_merged, **choices.made))
    team.transcript.insert(heading, f"\n=== {outcome.steps[-1]}")


def _recover(team: Team) -> None:
    while team.recoveries:
        team.recoveries.pop(0)()
    team.is_attacked = False


def shrink(outcome: Outcome) -> Outcome:
    """Leave out steps, choices and parts of the set-up, for as long as the failure stays."""
    tried = 0
    while tried < len(candidates := list(_simplify(outcome))):
        simpler = run_steps(*candidates[tried], uses_real_client=outcome.has_real_client)
        if simpler.failure == outcome.failure and _measure(simpler) < _measure(outcome):
            outcome = replace(simpler, seed=outcome.seed)
        else:
            tried += 1
    return outcome


def _simplify(outcome: Outcome) -> Iterator[tuple[SetUp, list[Step]]]:
    setup, steps = outcome.setup, outcome.steps
    for index in reversed(range(len(steps) - 1)):
        yield setup, [*steps[:index], *steps[index + 1 :]]
    for index, step in enumerate(steps):
        for left_out in step.choices:
            others = {name: value for name, value in step.choices.items() if name != left_out}
            yield setup, [*steps[:index], Step(step.event, **others), *steps[index + 1 :]]
    for part in fields(setup):
        if getattr(setup, part.name) != part.default:
            yield replace(setup, **{part.name: part.default}), steps


def _measure(outcome: Outcome) -> tuple[int, int, int]:
    return len(outcome.steps), sum(len(step.choices) for step in outcome.steps), len(str(outcome.setup))
