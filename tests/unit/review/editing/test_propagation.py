"""A decision propagates only to lock files with an identical entry."""

from __future__ import annotations

from datetime import date

from builders.reading import parse
from fakes.lock_files import EDGE, MADE_UP, NULL, RELAY
from fakes.many_files import AUDITS, EDGE_ENTRY, NULL_ENTRY, RELAY_ENTRY, of
from fakes.pull_request import KILN, POLICY, held, keeper, record
from fakes.reviews import SUSPECT, deciding

from lockwarden.core.approvals.read import read_approvals
from lockwarden.core.review.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.decisions import Decision, Decisions, HashKey
from lockwarden.core.review.editing.propagation import compute_step, propagate_step
from lockwarden.core.review.review import Review
from lockwarden.core.values.clients import ClientSettings

NEW = HashKey.from_hash(NULL.address, NULL.zh("linux_arm64"))
DROPPED = (SUSPECT, Decision.DROP)


def review_of(*entries: str, audited: bool = True, standards: ReviewContext = EMPTY_CONTEXT) -> Review:
    lock_file = parse(of(*entries), path="x.hcl")
    review = Review.start(lock_file, settings=ClientSettings(), platforms=EDGE.platforms[:1], context=standards)
    for audit in AUDITS if audited else ():
        entry = lock_file.provider(audit.address)
        review = review.with_audit(audit) if entry is not None and entry.version == audit.version else review
    return review


def following(other: Review, *choices: tuple[HashKey, Decision], before: Review | None = None) -> Decisions | None:
    """Return the decisions of `other` after propagating `choices` to it."""
    source = before or review_of(NULL_ENTRY, EDGE_ENTRY)
    return propagate_step(compute_step(source, deciding(source, *choices)), other)


def test_a_decision_follows_as_far_as_the_other_file_holds_the_same() -> None:
    new = (NEW, Decision.ADD)
    edge_only, both = (
        following(review_of(EDGE_ENTRY), DROPPED, new),
        following(review_of(EDGE_ENTRY, NULL_ENTRY), DROPPED, new),
    )

    assert edge_only is not None
    assert both is not None
    assert dict(edge_only.current) == {SUSPECT: Decision.DROP}
    assert dict(both.current) == {SUSPECT: Decision.DROP, NEW: Decision.ADD}
    assert following(review_of(RELAY_ENTRY), DROPPED) is None


def test_a_decision_does_not_follow_where_hashes_version_or_audit_differ() -> None:
    fewer = EDGE_ENTRY.replace(f'    "{EDGE.h1("linux_amd64").text}",\n', "")

    assert following(review_of(fewer), DROPPED) is None
    assert following(review_of(EDGE_ENTRY.replace('"2.0.0"', '"2.0.1"')), DROPPED) is None
    assert following(review_of(EDGE_ENTRY, audited=False), DROPPED) is None


def test_a_decision_does_not_follow_where_the_hash_is_judged_otherwise() -> None:
    accepting = ReviewContext(
        approvals=read_approvals(record(RELAY, MADE_UP), path="approvals"), today=date(2026, 6, 1)
    )
    keep = (HashKey.from_hash(RELAY.address, MADE_UP), Decision.KEEP)

    assert following(review_of(RELAY_ENTRY), keep, before=review_of(RELAY_ENTRY)) is not None
    assert following(review_of(RELAY_ENTRY, standards=accepting), keep, before=review_of(RELAY_ENTRY)) is None


def test_a_decision_does_not_follow_to_where_the_signing_key_has_changed() -> None:
    unpinned, pinned = held(keeper(policy=b"")), held(keeper(policy=POLICY))
    row = next(row for row in unpinned.get_provider(KILN.address).rows if row.locked)
    dropped = (HashKey.from_hash(KILN.address, row.hash), Decision.DROP)

    assert pinned.get_provider(KILN.address).key_changed
    assert not unpinned.get_provider(KILN.address).key_changed
    assert following(pinned, dropped, before=unpinned) is None


def test_a_provider_that_is_the_same_value_follows_whatever_its_rows_are() -> None:
    source = review_of(EDGE_ENTRY)
    stale = (HashKey.from_hash(EDGE.address, MADE_UP), Decision.DROP)

    assert following(source, stale, before=source) is not None
    assert following(review_of(EDGE_ENTRY), stale, before=source) is None


def test_what_is_decided_there_already_is_nothing_to_follow() -> None:
    assert following(deciding(review_of(EDGE_ENTRY), DROPPED), DROPPED) is None


def test_undo_and_redo_are_taken_from_the_history_where_it_has_just_that_step() -> None:
    source, target = review_of(EDGE_ENTRY), deciding(review_of(EDGE_ENTRY), DROPPED)
    undone = propagate_step(compute_step(deciding(source, DROPPED), source), target)
    assert undone is not None
    assert (dict(undone.current), undone.past) == ({}, ())

    redone = propagate_step(compute_step(source, deciding(source, DROPPED)), target.with_decisions(undone))
    assert redone == target.decisions


def test_undo_takes_nothing_else_back_where_the_other_file_went_on() -> None:
    source = review_of(EDGE_ENTRY)
    target = deciding(deciding(review_of(EDGE_ENTRY, NULL_ENTRY), DROPPED), (NEW, Decision.ADD))
    undone = propagate_step(compute_step(deciding(source, DROPPED), source), target)

    assert undone is not None
    assert dict(undone.current) == {NEW: Decision.ADD}
    assert undone.past[-1] == target.decisions.current
