"""Which findings of the merge base's policy ask for an update of the branch."""

import pytest
from builders.audits import ADDRESS
from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.review.branch_advice import keep_outdated_objections, suggest_update
from lockwarden.core.review.provider_review import ProviderReview
from lockwarden.core.values import ProblemCode, Severity, Version

ENTRY = LockedProvider(address=ADDRESS, version=Version(1, 0, 0), constraints="", hashes=(), line=1)
CLEAN = ProviderReview(entry=ENTRY, audit=None, rows=(), problems=(), counts={})


@pytest.mark.parametrize(
    ("severity", "hint"),
    [(Severity.ERROR, suggest_update("main")), (Severity.WARNING, suggest_update("main")), (Severity.NOTE, "own")],
)
def test_only_a_note_keeps_its_hint(severity: Severity, hint: str) -> None:
    problem = Problem(code=ProblemCode.SIGNATURES_UNASKED, severity=severity, message="", hint="own")
    outdated = replace(CLEAN, problems=(problem,))
    assert keep_outdated_objections(outdated, CLEAN, "main").problems == (replace(problem, hint=hint),)
    assert keep_outdated_objections(outdated, outdated, "main").problems == ()
