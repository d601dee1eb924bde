"""The user's decisions, stored immutably with undo and redo."""

from collections.abc import Iterable, Mapping
from enum import StrEnum
from types import MappingProxyType
from typing import assert_never

import msgspec
from msgspec import Struct

from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values import Hash, ProviderAddress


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
    def from_hash(cls, address: ProviderAddress, hash_: Hash) -> HashKey:
        return cls(str(address), hash_.text)


_DecisionMap = Mapping[HashKey, Decision]
_NO_DECISIONS: _DecisionMap = MappingProxyType({})


class Decisions(Struct, frozen=True):
    """The current decisions with their undo and redo stacks."""

    current: _DecisionMap = msgspec.field(default_factory=lambda: _NO_DECISIONS)
    past: tuple[_DecisionMap, ...] = ()
    future: tuple[_DecisionMap, ...] = ()

    def get(self, key: HashKey) -> Decision | None:
        return self.current.get(key)

    def decide(self, choices: Iterable[tuple[HashKey, Decision]]) -> Decisions:
        """Apply `choices` as one undo step. Adds no step if nothing changes."""
        after = {**self.current, **dict(choices)}
        if after == self.current:
            return self
        return Decisions(MappingProxyType(after), (*self.past, self.current), ())

    def undo(self) -> Decisions:
        """Revert the last step, if any."""
        if not self.past:
            return self
        return Decisions(self.past[-1], self.past[:-1], (self.current, *self.future))

    def redo(self) -> Decisions:
        """Reapply the last undone step, if any."""
        if not self.future:
            return self
        return Decisions(self.future[0], (*self.past, self.current), self.future[1:])


def get_default_decision(verdict: Verdict) -> Decision:
    """Keep confirmed and unchecked hashes, and leave the rest to the user."""
    return Decision.KEEP if verdict in {Verdict.CONFIRMED, Verdict.UNCHECKED} else Decision.UNDECIDED


def list_allowed_decisions(verdict: Verdict, *, usable: bool) -> tuple[Decision, ...]:
    """Return the allowed decisions in cycling order. The first edits the lock file, and the second does not."""
    match verdict:
        case Verdict.DISOWNED | Verdict.UNEXPLAINED | Verdict.CONFIRMED | Verdict.UNCHECKED:
            return (Decision.DROP, Decision.KEEP)
        case Verdict.NEW | Verdict.OFFERED:
            return (Decision.ADD, Decision.UNDECIDED) if usable else (Decision.UNDECIDED,)
        case _:
            assert_never(verdict)


def cycle_decision(current: Decision, allowed: tuple[Decision, ...]) -> Decision:
    """Return the decision after `current`, or the first if `current` is not allowed."""
    if current not in allowed:
        return allowed[0]
    return allowed[(allowed.index(current) + 1) % len(allowed)]
