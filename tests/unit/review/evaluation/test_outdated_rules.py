"""Which findings of the merge base's policy ask for an update of the branch."""

import pytest
from builders.audits import ADDRESS
from msgspec.structs import replace

from lockwarden.core.review.evaluation.outdated_rules import add_outdated_objections
from lockwarden.core.review.hints.planner import plan_entry
from lockwarden.core.review.model.context import EMPTY_CONTEXT
from lockwarden.core.review.model.provider_review import ProviderReview
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import ProblemCode, Severity, Version
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.remedies import UpdateBranch

ENTRY = LockedProvider(address=ADDRESS, version=Version(1, 0, 0), constraints="", hashes=(), line=1)
UPDATE = UpdateBranch("main").offer()
CLEAN = ProviderReview(entry=ENTRY, audit=None, rows=(), problems=(), counts={})


@pytest.mark.parametrize(
    ("severity", "hint"),
    [(Severity.ERROR, UPDATE), (Severity.WARNING, UPDATE), (Severity.NOTE, "own")],
)
def test_only_a_note_keeps_its_hint(severity: Severity, hint: str) -> None:
    problem = Problem(code=ProblemCode.SIGNATURES_UNASKED, severity=severity, message="", hint="own")
    outdated = replace(CLEAN, problems=(problem,))
    planned = plan_entry(add_outdated_objections(CLEAN, outdated, "main"), EMPTY_CONTEXT)
    assert planned.problems == (replace(problem, hint=hint),)
    assert plan_entry(add_outdated_objections(outdated, outdated, "main"), EMPTY_CONTEXT).problems == (problem,)
