"""The user's decisions, stored immutably with undo and redo."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from enum import StrEnum
from types import MappingProxyType
from typing import assert_never

import msgspec
from msgspec import Struct

from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.hashes import Hash


class Decision(StrEnum):
    """What to do with a hash. UNDECIDED leaves the lock file unchanged."""

    KEEP = "keep"
    ADD = "add"
    DROP = "drop"
    UNDECIDED = "undecided"


class HashKey(Struct, frozen=True, order=True):
    """Identifies a provider's hash independently of its row position."""

    address: str
    hash: str

    @classmethod
    def of(cls, address: ProviderAddress, hash_: Hash) -> HashKey:
        return cls(str(address), hash_.text)


_Made = Mapping[HashKey, Decision]
_NONE: _Made = MappingProxyType({})


class Decisions(Struct, frozen=True):
    """The current decisions with their undo and redo stacks."""

    made: _Made = msgspec.field(default_factory=lambda: _NONE)
    past: tuple[_Made, ...] = ()
    future: tuple[_Made, ...] = ()

    def of(self, key: HashKey) -> Decision | None:
        return self.made.get(key)

    def decide(self, choices: Iterable[tuple[HashKey, Decision]]) -> Decisions:
        """Apply `choices` as one undo step. Adds no step if nothing changes."""
        after = {**self.made, **dict(choices)}
        if after == self.made:
            return self
        return Decisions(MappingProxyType(after), (*self.past, self.made), ())

    def undo(self) -> Decisions:
        """Revert the last step, if any."""
        if not self.past:
            return self
        return Decisions(self.past[-1], self.past[:-1], (self.made, *self.future))

    def redo(self) -> Decisions:
        """Reapply the last undone step, if any."""
        if not self.future:
            return self
        return Decisions(self.future[0], (*self.past, self.made), self.future[1:])


def default_decision(verdict: Verdict) -> Decision:
    """Keep confirmed and unchecked hashes, and leave the rest to the user."""
    return Decision.KEEP if verdict in {Verdict.CONFIRMED, Verdict.UNCHECKED} else Decision.UNDECIDED


def choices(verdict: Verdict, *, usable: bool) -> tuple[Decision, ...]:
    """Return the allowed decisions in cycling order, most likely first."""
    match verdict:
        case Verdict.DISOWNED | Verdict.UNEXPLAINED:
            return (Decision.DROP, Decision.KEEP, Decision.UNDECIDED)
        case Verdict.CONFIRMED | Verdict.UNCHECKED:
            return (Decision.DROP, Decision.KEEP)
        case Verdict.NEW | Verdict.OFFERED:
            return (Decision.ADD, Decision.UNDECIDED) if usable else (Decision.UNDECIDED,)
        case _:
            assert_never(verdict)


def next_choice(current: Decision, allowed: tuple[Decision, ...]) -> Decision:
    """Return the decision after `current`, or the first if `current` is not allowed."""
    if current not in allowed:
        return allowed[0]
    return allowed[(allowed.index(current) + 1) % len(allowed)]
