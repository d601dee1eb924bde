"""A decision propagates to lock files with an identical entry, or with the same bad hash."""

from datetime import date

from builders.reading import parse
from builders.review_contexts import build_context
from fakes.lock_files import EDGE, MADE_UP, NULL, RELAY
from fakes.many_files import AUDITS, EDGE_ENTRY, NULL_ENTRY, RELAY_ENTRY, join_entries
from fakes.pull_request import KILN, POLICY, build_change_review, build_change_store, record
from fakes.repositories import OLD, ROTATED, Root, audit_roots, entry, pin
from fakes.reviews import SUSPECT, apply_choices

from lockwarden.core.review.editing.propagation import compute_step, propagate_step
from lockwarden.core.review.model.context import EMPTY_CONTEXT, ReviewContext
from lockwarden.core.review.model.decisions import Decision, Decisions, HashKey
from lockwarden.core.review.review import Review
from lockwarden.core.trust.approvals.read import read_approvals
from lockwarden.core.values.clients import ClientSettings

NEW = HashKey.from_hash(NULL.address, NULL.zh("linux_arm64"))
DROPPED = (SUSPECT, Decision.DROP)


def make_review(*entries: str, audited: bool = True, context: ReviewContext = EMPTY_CONTEXT) -> Review:
    lock_file = parse(join_entries(*entries), path="x.hcl")
    review = Review.start(lock_file, settings=ClientSettings(), platforms=EDGE.platforms[:1], context=context)
    for audit in AUDITS if audited else ():
        entry = lock_file.provider(audit.address)
        review = review.with_audit(audit) if entry is not None and entry.version == audit.version else review
    return review


def propagate(other: Review, *choices: tuple[HashKey, Decision], before: Review | None = None) -> Decisions | None:
    """Return the decisions of `other` after propagating `choices` to it."""
    source = before or make_review(NULL_ENTRY, EDGE_ENTRY)
    return propagate_step(compute_step(source, apply_choices(source, *choices)), other)


def test_decisions_propagate_only_to_shared_entries() -> None:
    new = (NEW, Decision.ADD)
    edge_only, both = (
        propagate(make_review(EDGE_ENTRY), DROPPED, new),
        propagate(make_review(EDGE_ENTRY, NULL_ENTRY), DROPPED, new),
    )

    assert edge_only is not None
    assert both is not None
    assert dict(edge_only.current) == {SUSPECT: Decision.DROP}
    assert dict(both.current) == {SUSPECT: Decision.DROP, NEW: Decision.ADD}
    assert propagate(make_review(RELAY_ENTRY), DROPPED) is None


def test_no_propagation_if_approval_differs() -> None:
    accepting = build_context(
        approvals=read_approvals(record(RELAY, MADE_UP), path="approvals"), today=date(2026, 6, 1)
    )
    keep = (HashKey.from_hash(RELAY.address, MADE_UP), Decision.KEEP)

    assert propagate(make_review(RELAY_ENTRY), keep, before=make_review(RELAY_ENTRY)) is not None
    assert propagate(make_review(RELAY_ENTRY, context=accepting), keep, before=make_review(RELAY_ENTRY)) is None


def test_no_propagation_if_signing_key_changed() -> None:
    unpinned, pinned = (
        build_change_review(build_change_store(policy=b"")),
        build_change_review(build_change_store(policy=POLICY)),
    )
    row = next(row for row in unpinned.get_provider(KILN.address).rows if row.locked)
    dropped = (HashKey.from_hash(KILN.address, row.hash), Decision.DROP)

    assert pinned.get_provider(KILN.address).key_changed
    assert not unpinned.get_provider(KILN.address).key_changed
    assert propagate(pinned, dropped, before=unpinned) is None


def test_same_provider_object_skips_the_row_comparison() -> None:
    source = make_review(EDGE_ENTRY)
    stale = (HashKey.from_hash(EDGE.address, MADE_UP), Decision.DROP)

    assert propagate(source, stale, before=source) is not None
    assert propagate(make_review(EDGE_ENTRY), stale, before=source) is None


def test_existing_decision_is_not_propagated_again() -> None:
    assert propagate(apply_choices(make_review(EDGE_ENTRY), DROPPED), DROPPED) is None


def test_undo_and_redo_reuse_matching_history() -> None:
    source, target = make_review(EDGE_ENTRY), apply_choices(make_review(EDGE_ENTRY), DROPPED)
    undone = propagate_step(compute_step(apply_choices(source, DROPPED), source), target)
    assert undone is not None
    assert (dict(undone.current), undone.past) == ({}, ())

    redone = propagate_step(compute_step(source, apply_choices(source, DROPPED)), target.with_decisions(undone))
    assert redone == target.decisions


def test_propagated_undo_keeps_later_decisions() -> None:
    source = make_review(EDGE_ENTRY)
    target = apply_choices(apply_choices(make_review(EDGE_ENTRY, NULL_ENTRY), DROPPED), (NEW, Decision.ADD))
    undone = propagate_step(compute_step(apply_choices(source, DROPPED), source), target)

    assert undone is not None
    assert dict(undone.current) == {NEW: Decision.ADD}
    assert undone.past[-1] == target.decisions.current


def test_only_the_bad_hash_is_shared_if_other_hashes_differ() -> None:
    fewer = make_review(EDGE_ENTRY.replace(f'    "{EDGE.h1("linux_amd64").text}",\n', ""))
    good = (HashKey.from_hash(EDGE.address, EDGE.zh("linux_amd64")), Decision.DROP)

    assert dict(propagate(fewer, DROPPED, good).current) == {SUSPECT: Decision.DROP}
    assert propagate(fewer, good) is None


def test_no_propagation_if_version_or_audit_differ_or_the_bad_hash_is_absent() -> None:
    assert propagate(make_review(EDGE_ENTRY.replace('"2.0.0"', '"2.0.1"')), DROPPED) is None
    assert propagate(make_review(EDGE_ENTRY, audited=False), DROPPED) is None
    assert propagate(make_review(EDGE_ENTRY.replace(f'    "{SUSPECT.hash}",\n', "")), DROPPED) is None


def test_hash_that_only_lacks_a_pinned_key_is_not_shared_as_a_bad_hash() -> None:
    roots = {"a": entry(ROTATED), "b": entry(ROTATED, h1=()), "c": entry(ROTATED)}
    files = audit_roots({name: Root(text, policy=pin(OLD.key.fingerprint)) for name, text in roots.items()})
    source, different, identical = (session.review for session in files.sessions.values())
    dropped = (HashKey.from_hash(ROTATED.address, ROTATED.manifest), Decision.DROP)

    assert propagate(different, dropped, before=source) is None
    assert propagate(identical, dropped, before=source) is not None
