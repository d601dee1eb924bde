"""Allowed decisions for each verdict, and undo and redo."""

from builders.audits import ADDRESS, h1, zh
from builders.tables import table
from hypothesis import given
from hypothesis import strategies as st

from lockwarden.core.review.model.bulk_exclusions import suggest_decision
from lockwarden.core.review.model.decisions import (
    Decision,
    Decisions,
    HashKey,
    cycle_decision,
    get_default_decision,
    list_allowed_decisions,
)
from lockwarden.core.review.verdicts.rules import Verdict

ONE = HashKey.from_hash(ADDRESS, zh("one"))
TWO = HashKey.from_hash(ADDRESS, h1("two"))


def test_decision_applies_to_one_hash() -> None:
    decided = Decisions().decide([(ONE, Decision.DROP)])
    assert decided.get(ONE) is Decision.DROP
    assert decided.get(TWO) is None


def test_undo_reverts_a_multi_hash_step() -> None:
    start = Decisions().decide([(ONE, Decision.KEEP)])
    both = start.decide([(ONE, Decision.DROP), (TWO, Decision.ADD)])
    assert both.undo().current == start.current
    assert both.undo().redo() == both


def test_repeated_decision_is_a_no_op() -> None:
    start = Decisions().decide([(ONE, Decision.DROP)])
    assert start.decide([(ONE, Decision.DROP)]) is start


def test_undo_and_redo_without_history_are_no_ops() -> None:
    start = Decisions()
    assert start.undo() is start
    assert start.redo() is start


def test_new_decision_clears_redo_history() -> None:
    decisions = Decisions().decide([(ONE, Decision.DROP)]).undo().decide([(TWO, Decision.ADD)])
    assert decisions.redo() is decisions


_STEPS = st.lists(st.tuples(st.sampled_from([ONE, TWO]), st.sampled_from(Decision)), max_size=8)


@given(_STEPS, st.integers(0, 8))
def test_undo_then_redo_restores_the_exact_state(steps: list[tuple[HashKey, Decision]], back: int) -> None:
    states = [Decisions()]
    for step in steps:
        after = states[-1].decide([step])
        if after is not states[-1]:
            states.append(after)
    current = states[-1]
    undone = min(back, len(states) - 1)
    for _ in range(undone):
        current = current.undo()
    assert current.current == states[-1 - undone].current
    for _ in range(undone):
        current = current.redo()
    assert current == states[-1]


@table(
    ("verdict", "default", "suggested", "allowed"),
    [
        (Verdict.CONFIRMED, Decision.KEEP, None, (Decision.DROP, Decision.KEEP)),
        (Verdict.UNCHECKED, Decision.KEEP, None, (Decision.DROP, Decision.KEEP)),
        (Verdict.DISOWNED, Decision.UNDECIDED, None, (Decision.DROP, Decision.KEEP)),
        (Verdict.UNEXPLAINED, Decision.UNDECIDED, None, (Decision.DROP, Decision.KEEP)),
        (Verdict.NEW, Decision.UNDECIDED, Decision.ADD, (Decision.ADD, Decision.UNDECIDED)),
        (Verdict.OFFERED, Decision.UNDECIDED, None, (Decision.ADD, Decision.UNDECIDED)),
    ],
)
def test_default_suggested_and_allowed_decisions(
    verdict: Verdict, default: Decision, suggested: Decision | None, allowed: tuple[Decision, ...]
) -> None:
    assert get_default_decision(verdict) is default
    assert suggest_decision(verdict, usable=True, key_changed=False) is suggested
    assert suggest_decision(verdict, usable=False, key_changed=False) is None
    assert suggest_decision(verdict, usable=True, key_changed=True) is None
    assert list_allowed_decisions(verdict, usable=True) == allowed


def test_malformed_hash_cannot_be_added() -> None:
    assert list_allowed_decisions(Verdict.OFFERED, usable=False) == (Decision.UNDECIDED,)


def test_finding_alternates_between_drop_and_keep() -> None:
    allowed = list_allowed_decisions(Verdict.DISOWNED, usable=True)
    seen = [Decision.UNDECIDED]
    for _ in range(3):
        seen.append(cycle_decision(seen[-1], allowed))
    assert seen == [Decision.UNDECIDED, Decision.DROP, Decision.KEEP, Decision.DROP]


def test_stale_decision_restarts_the_cycle() -> None:
    assert cycle_decision(Decision.ADD, list_allowed_decisions(Verdict.CONFIRMED, usable=True)) is Decision.DROP
