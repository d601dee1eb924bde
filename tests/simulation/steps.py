"""The registry of events, and the steps that a seed chooses from it."""

from collections.abc import Callable, Sequence
from dataclasses import astuple, dataclass
from random import Random

from simulation.setups import SetUp
from simulation.team import Team

UP_TO_DATE, FALLS_BEHIND, MERGES_MAIN = "branch is up to date", "branch falls behind", "branch merges main"
STEP_COUNT = 14


class NotApplicableError(Exception):
    """The event cannot happen now, such as a revert before the first change."""


@dataclass(frozen=True)
class Event:
    name: str
    apply: Callable[[Team, Random], object]
    weight: int = 1
    is_change: bool = False
    """Whether `apply` edits the working tree for a pull request."""
    is_honest: bool = True
    impossible_with: tuple[str, ...] = ()


EVENTS: dict[str, Event] = {}


def event(name: str, **settings) -> Callable:
    def register(apply: Callable) -> Callable:
        EVENTS[name] = Event(name, apply, **settings)
        return apply

    return register


def require(condition: object) -> None:
    if not condition:
        raise NotApplicableError


def choose(rng: Random, options: Sequence):
    require(options)
    return rng.choice(options)


@dataclass(frozen=True)
class Step:
    number: int
    event: str
    timing: str
    seed: int
    """Each step has its own, so that leaving one out does not change the choices of the others."""

    def __str__(self) -> str:
        if self.timing == UP_TO_DATE:
            return f"{self.number}. {self.event}"
        return f"{self.number}. {self.event} ({self.timing})"


def plan(seed: int) -> tuple[SetUp, list[Step]]:
    rng = Random(seed)
    setup = SetUp.choose(rng)
    possible = [event for _, event in sorted(EVENTS.items()) if set(astuple(setup)).isdisjoint(event.impossible_with)]
    steps = []
    for number, chosen in enumerate(rng.choices(possible, [event.weight for event in possible], k=STEP_COUNT)):
        timing = UP_TO_DATE
        if chosen.is_change:
            (timing,) = rng.choices((UP_TO_DATE, FALLS_BEHIND, MERGES_MAIN), (4, 1, 1))
        steps.append(Step(number, chosen.name, timing, rng.getrandbits(32)))
    return setup, steps
