"""The codes and statuses of an entry's concerns, and what a release and a run make of them."""

import pytest
from fakes.lock_files import MADE_UP, PLANTED
from fakes.pull_request import record
from fakes.releases import DIRECT, audit, origin, release, silent
from fakes.repositories import (
    AMD,
    ARM,
    AUDITS,
    NEW_KEY,
    OLD,
    OTHERS,
    ROTATED,
    WIDGET,
    Root,
    audit_roots,
    build_view,
    entry,
    open_roots,
    pin,
)

from lockwarden.core.reports.model.concerns import Attention
from lockwarden.core.review.listing.bumps import SignerChange
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem

FAILED, INCOMPLETE, WARNING, PASSED = Attention.FAILED, Attention.INCOMPLETE, Attention.WARNING, Attention.PASSED
NOT_ALLOWED = Problem(
    code=ProblemCode.VERSION_NOT_ALLOWED, severity=Severity.ERROR, message="too new", subject=str(WIDGET.address)
)
CASES = {
    "healthy upgrade": (Root(entry(WIDGET), entry(OLD)), []),
    "planted zh": (Root(entry(WIDGET, PLANTED)), [(ProblemCode.DISOWNED, FAILED)]),
    "planted h1": (Root(entry(WIDGET, MADE_UP)), [(ProblemCode.UNEXPLAINED, FAILED)]),
    "approved": (Root(entry(WIDGET, MADE_UP), approvals=record(WIDGET, MADE_UP)), []),
    "expired approval": (
        Root(entry(WIDGET, MADE_UP), approvals=record(WIDGET, MADE_UP, until="2026-05-31")),
        [(ProblemCode.UNEXPLAINED, FAILED)],
    ),
    "lost h1": (Root(entry(WIDGET, h1=[AMD]), entry(OLD)), [(ProblemCode.CHANGE_PROTECTION_REMOVED, WARNING)]),
    "new signer": (Root(entry(ROTATED), entry(OLD)), [(ProblemCode.CHANGE_NEW_SIGNER, FAILED)]),
    "other key pinned": (Root(entry(ROTATED), policy=pin(OLD.key.fingerprint)), [(ProblemCode.KEY_CHANGED, FAILED)]),
    "new key pinned": (Root(entry(ROTATED), policy=pin(NEW_KEY.fingerprint)), []),
    "configuration": (Root(entry(WIDGET), problems=(NOT_ALLOWED,)), [(ProblemCode.VERSION_NOT_ALLOWED, FAILED)]),
}


def summarize(root, audits=AUDITS):
    return build_view(audit_roots({"a": root}, audits)).entry.summary


@pytest.mark.parametrize(("root", "expected"), CASES.values(), ids=CASES)
def test_concerns_of_an_entry(root, expected):
    summary = summarize(root)

    assert [(concern.code, concern.attention) for concern in summary.concerns] == expected
    assert summary.attention is (expected[0][1] if expected else PASSED)


def test_entry_without_hashes_fails_even_before_its_audit():
    bare = f'provider "{WIDGET.address}" {{\n  version = "{WIDGET.version}"\n}}\n'
    summary = build_view(open_roots({"a": Root(bare)})).entry.summary
    assert (summary.attention, summary.concerns[0].code) == (FAILED, ProblemCode.ACCEPTS_ANY_PACKAGE)


def test_unchecked_hash_is_incomplete_and_not_fixable():
    summary = summarize(Root(entry(WIDGET)), (audit(WIDGET, origin(WIDGET, downloaded=[AMD], failed=[ARM])),))
    concern = summary.concerns[0]

    assert (summary.attention, concern.code, concern.hashes) == (INCOMPLETE, ProblemCode.UNCHECKED, {WIDGET.h1(ARM)})
    assert not summary.is_fixable


def test_bad_hash_is_fixable_unless_the_key_needs_a_review():
    assert summarize(Root(entry(ROTATED, PLANTED))).is_fixable
    assert not summarize(Root(entry(ROTATED, PLANTED), policy=pin(OLD.key.fingerprint))).is_fixable


def test_problem_counts_once_however_many_roots_have_it():
    bad = Root(entry(WIDGET, PLANTED))
    summary = build_view(audit_roots({"a": bad, "b": bad, "c": Root(entry(WIDGET, MADE_UP))})).overview.summary
    assert [len(problem.paths) for problem in summary.problems] == [2, 1]


def test_outage_is_one_problem_for_roots_with_different_hashes():
    roots = {"a": Root(entry(OTHERS[0])), "b": Root(entry(OTHERS[0], h1=[AMD]))}
    (problem,) = build_view(audit_roots(roots, (audit(OTHERS[0], silent(DIRECT, "reset")),))).overview.summary.problems
    assert (problem.concern.attention, len(problem.paths)) == (INCOMPLETE, 2)


def test_release_has_the_least_reassuring_signer_change_of_its_roots():
    earlier = release(str(ROTATED.address), "1.9.0", platforms=(AMD, ARM), signing=NEW_KEY)
    roots = {"same key": Root(entry(ROTATED), entry(earlier)), "other key": Root(entry(ROTATED), entry(OLD))}
    (group,) = build_view(audit_roots(roots, (*AUDITS, audit(earlier, origin(earlier))))).overview.groups

    assert {variant.summary.signer_change for variant in group.variants} == {SignerChange.SAME, SignerChange.DIFFERENT}
    assert group.signer_change is SignerChange.DIFFERENT
