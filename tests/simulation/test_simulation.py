"""Run the stories. `make simulate` searches for new ones."""

from collections import Counter
from dataclasses import asdict

import pytest
from servers.terraform import require_terraform

from simulation.all_stories import STORIES
from simulation.expected import EXPECTED_FAILURES
from simulation.pull_requests import HABITS
from simulation.reports import Alert, Run
from simulation.runner import run_steps
from simulation.setups import CHOICES, JOBS, SetUp
from simulation.steps import EVENTS, Step, plan
from simulation.stories import Story

PROMISES = range(1, 9)
REAL_CLIENT_STORIES = (
    "a root moves without its lock file",
    "a module bump needs a newer provider",
    "only a merged approval admits a mirror's build",
    "two upgrades conflict",
    "a second fix changes nothing",
)


def tell(story: Story, *, uses_real_client: bool) -> None:
    outcome = run_steps(story.setup, story.steps, uses_real_client=uses_real_client)
    transcript = "\n".join(outcome.transcript)
    if story.known_failure:
        assert outcome.failure == (story.promise, story.known_failure), transcript
        assert outcome.failure in EXPECTED_FAILURES
    else:
        assert outcome.failure is None, transcript
    assert list(map(str, outcome.steps)) == list(map(str, story.steps)), transcript


@pytest.mark.parametrize("name", STORIES)
def test_promises_hold(name: str) -> None:
    tell(STORIES[name], uses_real_client=False)


@pytest.mark.parametrize("name", REAL_CLIENT_STORIES)
def test_model_agrees_with_the_real_client(name: str) -> None:
    require_terraform(STORIES[name].setup.client)
    tell(STORIES[name], uses_real_client=True)


def test_stories_cover_every_promise_event_habit_and_set_up() -> None:
    per_promise = Counter(story.promise for story in STORIES.values())
    assert all(per_promise[promise] >= 2 for promise in PROMISES)

    steps = [step for story in STORIES.values() for step in story.steps]
    assert {step.event for step in steps} == EVENTS.keys()
    for habit, values in HABITS.items():
        assert {step.choices.get(habit, values[0]) for step in steps} == set(values)
    for part, values in {**CHOICES, "job": JOBS}.items():
        assert {asdict(story.setup)[part] for story in STORIES.values()} == set(values)


def test_printed_story_repeats_a_random_run() -> None:
    setup = SetUp(source="network mirror")
    seeds = [step.seed for step in plan(0)[1]]
    events = ("release", "release deleted", "root added with its lock file")
    steps = [Step(event, seed=seed) for event, seed in zip(events, seeds, strict=False)]
    random = run_steps(setup, steps, uses_real_client=False)
    assert any(step.choices for step in random.steps)

    pasted = eval(f"{random.setup}, [{', '.join(map(str, random.steps))}]")
    repeated = run_steps(*pasted, uses_real_client=False)
    assert repeated.setup == setup
    assert list(map(str, repeated.steps)) == list(map(str, random.steps))


def test_warning_counts_only_for_its_own_root_and_provider() -> None:
    widget, gadget = "registry.terraform.io/acme/widget", "registry.terraform.io/acme/gadget"
    run = Run((), 0, "warning[mirror-only]: text", (Alert("mirror-only", "dev/app", widget),))
    assert run.warns({"mirror-only"}, "dev/app", widget)
    assert not run.warns({"mirror-only"}, "prod/web", widget)
    assert not run.warns({"mirror-only"}, "dev/app", gadget)
    assert not Run((), 0, "", run.alerts).warns({"mirror-only"}, "dev/app", widget)
