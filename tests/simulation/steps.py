"""The registry of events, the steps that take them, and the choices that an event makes."""

import json
from collections.abc import Callable, Sequence
from dataclasses import astuple, dataclass
from random import Random

from simulation.setups import SetUp
from simulation.team import Team

STEP_COUNT = 14


class NotApplicableError(Exception):
    """The event cannot happen now, such as a revert before the first change."""


def require(condition: object) -> None:
    if not condition:
        raise NotApplicableError


class Step:
    """An event and its choices. A choice that is not named takes its first option, unless the step has a seed."""

    def __init__(self, event: str, *, seed: int | None = None, is_merged: bool = True, **choices: object) -> None:
        self.event = event
        self.seed = seed
        self.is_merged = is_merged
        """False for a pull request that is closed, so that a story notices if the engineer starts to give up."""
        self.choices = choices

    def __str__(self) -> str:
        """Return the source code for a story."""
        arguments = [_quote(self.event), *(f"{name}={_quote(value)}" for name, value in self.choices.items())]
        if not self.is_merged:
            arguments.append("is_merged=False")
        return f"Step({', '.join(arguments)})"


def _quote(value: object) -> str:
    if isinstance(value, str):
        return json.dumps(value)
    return repr(value)


class Choices:
    """Makes the choices of one step, and records those that a story would have to name."""

    def __init__(self, step: Step) -> None:
        self._step = step
        self._rng = Random(step.seed)
        self.made: dict[str, object] = {}

    def pick(self, name: str, options: Sequence, weights: Sequence[int] | None = None):
        """The options must be the same in every run, so a fingerprint or a hash cannot be one."""
        require(options)
        if self._step.seed is None:
            value = self._step.choices.get(name, options[0])
            require(value in options)
        else:
            (value,) = self._rng.choices(options, weights)
        if value != options[0]:
            self.made[name] = value
        return value

    def flip(self, name: str, odds_against: int = 1) -> bool:
        return self.pick(name, (False, True), (odds_against, 1))

    def pick_recent(self, name: str, oldest_first: Sequence, limit: int = 3):
        """Choose by age, so that the choice survives if an earlier release is left out. The newest has age 0."""
        return oldest_first[-1 - self.pick(name, range(min(limit, len(oldest_first))))]


@dataclass(frozen=True)
class Event:
    name: str
    apply: Callable[[Team, Choices], object]
    weight: int = 1
    is_change: bool = False
    """Whether `apply` edits the working tree for a pull request."""
    is_honest: bool = True
    impossible_with: tuple[str, ...] = ()

    def is_possible(self, setup: SetUp) -> bool:
        return set(astuple(setup)).isdisjoint(self.impossible_with)


EVENTS: dict[str, Event] = {}


def event(name: str, **settings) -> Callable:
    def register(apply: Callable) -> Callable:
        EVENTS[name] = Event(name, apply, **settings)
        return apply

    return register


def plan(seed: int) -> tuple[SetUp, list[Step]]:
    rng = Random(seed)
    setup = SetUp.choose(rng, job="plain check" if seed % 2 == 0 else "the recipe")
    possible = [event for _, event in sorted(EVENTS.items()) if event.is_possible(setup)]
    chosen = rng.choices(possible, [event.weight for event in possible], k=STEP_COUNT)
    return setup, [Step(event.name, seed=rng.getrandbits(32)) for event in chosen]
