"""Which errors of a proposed entry `fix` may carry over from the current one."""

from types import SimpleNamespace

import pytest
from builders.audits import h1
from builders.reviews import entry
from msgspec.structs import replace

from lockwarden.core.review.evaluation.entry import review_provider
from lockwarden.core.review.gate.releases import check_new_problems, find_new_problems
from lockwarden.core.values import ClientSettings, ProblemCode, Severity
from lockwarden.core.values.hints import Action, suggest_fix, suggests
from lockwarden.core.values.problem import Problem


def review_with_error(version: str, code: ProblemCode):
    review = review_provider(entry(h1("a"), version=version), None, settings=ClientSettings(), platforms=frozenset())
    return replace(review, problems=(Problem(code=code, severity=Severity.ERROR, message=""),))


@pytest.mark.parametrize(
    ("code", "proposed_version", "may_remain"),
    [
        (ProblemCode.PLATFORM_REQUIRED, "2.0.0", True),
        (ProblemCode.RELEASE_TOO_NEW, "1.0.0", True),
        (ProblemCode.RELEASE_TOO_NEW, "2.0.0", False),
        (ProblemCode.NOT_SIGNED, "2.0.0", False),
    ],
)
def test_error_that_both_entries_have(code: ProblemCode, proposed_version: str, may_remain: bool) -> None:
    problems = find_new_problems(review_with_error("1.0.0", code), review_with_error(proposed_version, code))
    assert [problem.code for problem in problems] == ([] if may_remain else [code])


@pytest.mark.parametrize("hint", ["", suggest_fix("add the missing hashes")])
def test_refusal_has_a_hint_that_is_not_fix(hint: str) -> None:
    proposed = review_with_error("2.0.0", ProblemCode.PLATFORM_REQUIRED)
    proposed = replace(proposed, problems=(replace(proposed.problems[0], hint=hint),))
    (refusal,) = check_new_problems(
        SimpleNamespace(current=None, draft=proposed, proposed=proposed, entry=proposed.entry, is_move=False)
    )
    assert refusal.hint
    assert not suggests(refusal.hint, Action.FIX)
