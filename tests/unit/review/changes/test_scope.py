"""Whether an entry is verified, and whose rules decide on it."""

from types import SimpleNamespace

import pytest
from builders.audits import h1, zh
from builders.policies import base
from builders.reviews import entry_text, lock_file
from msgspec.structs import replace

from lockwarden.core.review.changes.comparison import Comparison
from lockwarden.core.review.changes.model import SideRole
from lockwarden.core.review.changes.scope import Reason, Scope, Treatment, decide_scope, weigh_sides
from lockwarden.core.review.exit_codes import ExitCode

LOCKED = lock_file(entry_text(h1("linux"), zh("linux")))
(ENTRY,) = LOCKED.entries
SAME = replace(base(LOCKED), commit="same")
OLDER = replace(base(lock_file(entry_text(h1("old"), version="0.1.0"))), commit="older")
FEWER_HASHES = replace(base(lock_file(entry_text(h1("linux")))), commit="fewer")
ABSENT = replace(base(None), commit="absent")
SAME_ROOT = replace(ABSENT, commit="same root", has_same_root=True)


def merged(side):
    return replace(side, role=SideRole.MERGED)


CASES = {
    "no base": ((), Reason.NO_BASE),
    "unchanged": ((SAME,), Reason.UNCHANGED),
    "upgraded": ((OLDER,), Reason.CHANGED),
    "moved": ((replace(SAME, renamed_from="old"),), Reason.CHANGED),
    "linked": ((replace(SAME, is_relinked=True),), Reason.CHANGED),
    "other client": ((replace(SAME, has_other_registry=True),), Reason.CHANGED),
    "left alone by a merge": ((SAME, merged(OLDER)), Reason.UNCHANGED),
    "brought by a merge": ((OLDER, merged(ABSENT), merged(SAME)), Reason.INHERITED),
    "pushed before a rebase": ((OLDER, replace(SAME, role=SideRole.REPLACED)), Reason.INHERITED),
    "resolved conflict": ((OLDER, merged(FEWER_HASHES)), Reason.CHANGED),
    "written during a merge": ((ABSENT, merged(OLDER)), Reason.CHANGED),
    "merge outside the hook": ((OLDER, SAME), Reason.CHANGED),
}
TREATMENTS = {Reason.UNCHANGED: Treatment.SKIP, Reason.INHERITED: Treatment.VERIFY_IF_REACHABLE}


@pytest.mark.parametrize("case", CASES)
def test_scope_of_an_entry(case: str) -> None:
    sides, reason = CASES[case]
    scope = decide_scope(ENTRY, Comparison(sides=sides))
    assert scope.reason is reason
    assert scope.treatment is TREATMENTS.get(reason, Treatment.VERIFY)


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
        ((ABSENT, merged(SAME_ROOT)), Reason.INHERITED),
        ((ABSENT, merged(replace(SAME, has_same_root=True))), Reason.CHANGED),
    ],
)
def test_scope_of_a_root_without_a_lock_file(sides, reason: Reason) -> None:
    assert decide_scope(None, Comparison(sides=sides)).reason is reason


@pytest.mark.parametrize(
    ("reason", "before", "merged_side", "after", "exit_code", "warns"),
    [
        (Reason.CHANGED, 0, 0, 0, 0, False),
        (Reason.CHANGED, 1, 0, 0, 0, True),
        (Reason.CHANGED, 0, 1, 0, 0, True),
        (Reason.CHANGED, 1, 1, 0, 1, False),
        (Reason.CHANGED, 0, 1, 1, 1, False),
        (Reason.CHANGED, 0, 0, 3, 3, False),
        (Reason.INHERITED, 0, 1, 1, 0, True),
        (Reason.INHERITED, 0, 0, 1, 0, True),
        (Reason.INHERITED, 1, 0, 1, 1, False),
        (Reason.INHERITED, 1, 1, 0, 1, False),
        (Reason.INHERITED, 1, 3, 1, 1, False),
        (Reason.INHERITED, 1, 3, 3, 3, True),
        (Reason.UNCHANGED, 0, 1, 0, 0, False),
        (Reason.UNCHANGED, 0, 1, 1, 0, True),
    ],
)
def test_result_of_a_merge(reason, before, merged_side, after, exit_code, warns) -> None:
    ours, theirs, final = (SimpleNamespace(exit_code=ExitCode(code)) for code in (before, merged_side, after))
    result, needs_warning = weigh_sides(Scope(Treatment.VERIFY, reason), sides=[ours, theirs], before=ours, after=final)
    assert (result.exit_code, needs_warning) == (exit_code, warns)
