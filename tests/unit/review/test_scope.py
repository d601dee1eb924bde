"""What each entry is compared with, whose rules apply, and whether it is verified."""

import pytest
from builders.audits import h1, zh
from builders.policies import approval, base, key, policy
from builders.reviews import entry_text, lock_file
from msgspec.structs import replace

from lockwarden.core.approvals.model import Approvals
from lockwarden.core.policy.model import DenyRule, Policy, Rule
from lockwarden.core.review.applied_rules import Rules
from lockwarden.core.review.changes.comparison import Comparison
from lockwarden.core.review.scope import Reason, Treatment, apply_merged_rules, decide_scope, list_rule_sides

LOCKED = lock_file(entry_text(h1("linux"), zh("linux")))
(ENTRY,) = LOCKED.entries
SAME = replace(base(LOCKED), commit="same")
OLDER = replace(base(lock_file(entry_text(h1("old"), version="0.1.0"))), commit="older")
FEWER_HASHES = replace(base(lock_file(entry_text(h1("linux")))), commit="fewer")
ABSENT = replace(base(None), commit="absent")
SAME_ROOT = replace(ABSENT, commit="same root", has_same_root=True)


def merged(side):
    return replace(side, is_merged=True)


CASES = {
    "no base": ((), Reason.NO_BASE, None),
    "unchanged": ((SAME,), Reason.UNCHANGED, "same"),
    "upgraded": ((OLDER,), Reason.CHANGED, "older"),
    "moved": ((replace(SAME, renamed_from="old"),), Reason.CHANGED, "same"),
    "linked": ((replace(SAME, is_relinked=True),), Reason.CHANGED, "same"),
    "other client": ((replace(SAME, has_other_registry=True),), Reason.CHANGED, "same"),
    "left alone by a merge": ((SAME, merged(OLDER)), Reason.UNCHANGED, "same"),
    "brought by a merge": ((OLDER, merged(ABSENT), merged(SAME)), Reason.FROM_MERGE, "same"),
    "resolved conflict": ((OLDER, merged(FEWER_HASHES)), Reason.CHANGED, "fewer"),
    "written during a merge": ((ABSENT, merged(OLDER)), Reason.CHANGED, "absent"),
    "merge outside the hook": ((OLDER, SAME), Reason.CHANGED, "older"),
}
TREATMENTS = {Reason.UNCHANGED: Treatment.SKIP, Reason.FROM_MERGE: Treatment.VERIFY_IF_REACHABLE}


@pytest.mark.parametrize("case", CASES)
def test_scope_of_an_entry(case: str) -> None:
    sides, reason, commit = CASES[case]
    scope = decide_scope(ENTRY, Comparison(sides=sides))
    assert (scope.reason, scope.rules_from and scope.rules_from.commit) == (reason, commit)
    assert scope.treatment is TREATMENTS.get(reason, Treatment.VERIFY)
    assert scope.compared_with == (sides if reason is Reason.CHANGED else ())


def test_faulty_unchanged_entry_is_verified_except_in_a_merge_or_an_edit_of_the_rules() -> None:
    def decide(change: Comparison) -> Treatment:
        return decide_scope(ENTRY, change, lambda: True).treatment

    assert decide(Comparison(sides=(SAME,))) is Treatment.VERIFY
    assert decide(Comparison(sides=(SAME, merged(OLDER)))) is Treatment.SKIP
    assert decide(Comparison(sides=(SAME,), edits_only_rules=True)) is Treatment.SKIP


@pytest.mark.parametrize(
    ("sides", "reason"),
    [
        ((ABSENT,), Reason.CHANGED),
        ((SAME_ROOT, merged(ABSENT)), Reason.UNCHANGED),
        ((ABSENT, merged(SAME_ROOT)), Reason.FROM_MERGE),
        ((ABSENT, merged(replace(SAME, has_same_root=True))), Reason.CHANGED),
    ],
)
def test_scope_of_a_root_without_a_lock_file(sides, reason: Reason) -> None:
    assert decide_scope(None, Comparison(sides=sides)).reason is reason


def test_only_verified_entries_choose_the_rules() -> None:
    assert list_rule_sides(LOCKED, Comparison(sides=(SAME, merged(OLDER)))) == []
    assert list_rule_sides(LOCKED, Comparison(sides=(OLDER, merged(SAME)))) == [merged(SAME)]


def test_merged_rules_keep_the_bans_of_head_and_the_merged_policy() -> None:
    ban = DenyRule(rule=Rule("head", 1), reason="advisory")
    pinned = policy(key())
    head = Rules(policy=Policy(denials=(ban,)), policy_on_disk=pinned)
    rules = apply_merged_rules(head, [Rules()])
    assert rules.policy.denials == (ban,)
    assert rules.policy.also == (pinned,)
    assert rules.before_merge is head

    moved_ban = replace(ban, rule=Rule("main", 9))
    assert apply_merged_rules(head, [Rules(policy=Policy(denials=(moved_ban,)))]).policy.denials == (moved_ban,)


def test_approvals_of_a_merged_commit_count_only_for_a_file_that_it_alone_changes() -> None:
    head, approving = Rules(), Rules(approvals=Approvals(records=(approval(h1("linux")),)))
    assert apply_merged_rules(head, [approving]).approvals is approving.approvals
    assert apply_merged_rules(head, [approving, head]).approvals is head.approvals
