"""Concerns raised before a write, unsaved decisions, and undo after a write."""

from fakes.lock_files import EDGE, MADE_UP, NULL, RELAY
from fakes.pull_request import ANVIL, build_change_review, build_change_store, record
from fakes.reviews import SUSPECT, apply_choices, audited, edge, not_audited

from lockwarden.core.review.editing.writing import (
    clear_written_decisions,
    find_unsaved_decisions,
    find_write_concerns,
    snapshot_write_concerns,
)
from lockwarden.core.review.model.decisions import Decision, HashKey
from lockwarden.core.review.verdicts.rules import Verdict

NEW = HashKey.from_hash(NULL.address, NULL.zh("linux_arm64"))


def test_findings_are_concerns_until_dropped() -> None:
    review = audited()
    first = {concern.key: (concern.decision, concern.explicit) for concern in find_write_concerns(review)}
    dropped = apply_choices(review, (SUSPECT, Decision.DROP))
    kept = apply_choices(review, (SUSPECT, Decision.KEEP))

    assert first == {
        SUSPECT: (Decision.UNDECIDED, False),
        HashKey.from_hash(RELAY.address, MADE_UP): (Decision.UNDECIDED, False),
    }
    assert SUSPECT not in {concern.key for concern in find_write_concerns(dropped)}
    assert {concern.key: concern.explicit for concern in find_write_concerns(kept)}[SUSPECT] is True
    assert (SUSPECT, Verdict.DISOWNED, Decision.KEEP) in snapshot_write_concerns(kept)


def test_adding_an_offered_hash_is_a_concern() -> None:
    review = audited()
    offered = next(row for row in edge(review).rows if row.verdict is Verdict.OFFERED)
    key = HashKey.from_hash(EDGE.address, offered.hash)
    added = apply_choices(review, (key, Decision.ADD))

    assert [concern.verdict for concern in find_write_concerns(added) if concern.key == key] == [Verdict.OFFERED]


def test_no_concerns_before_audit() -> None:
    assert find_write_concerns(not_audited()) == ()


def test_approved_finding_is_not_a_concern() -> None:
    approved = build_change_review(build_change_store(approvals=record(ANVIL, MADE_UP)))

    assert MADE_UP.text in {concern.key.hash for concern in find_write_concerns(build_change_review())}
    assert MADE_UP.text not in {concern.key.hash for concern in find_write_concerns(approved)}


def test_only_decisions_that_change_the_file_are_unsaved() -> None:
    review, unknown = audited(), HashKey("nobody/a/b", "zh:x")
    decided = apply_choices(review, (SUSPECT, Decision.DROP), (NEW, Decision.ADD), (unknown, Decision.DROP))

    assert find_unsaved_decisions(review) == ()
    assert find_unsaved_decisions(apply_choices(review, (SUSPECT, Decision.KEEP))) == ()
    assert {
        (HashKey.from_hash(provider.address, row.hash), decision)
        for provider, row, decision in find_unsaved_decisions(decided)
    } == {
        (SUSPECT, Decision.DROP),
        (NEW, Decision.ADD),
    }


def test_stale_decision_is_not_unsaved() -> None:
    assert find_unsaved_decisions(apply_choices(audited(), (SUSPECT, Decision.ADD))) == ()


def test_write_clears_history_and_all_but_keep_decisions() -> None:
    kept = HashKey.from_hash(RELAY.address, MADE_UP)
    after = clear_written_decisions(apply_choices(audited(), (SUSPECT, Decision.DROP), (kept, Decision.KEEP)).decisions)

    assert dict(after.current) == {kept: Decision.KEEP}
    assert after.past == ()
    assert after.future == ()
