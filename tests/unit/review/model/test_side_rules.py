"""The problems that a merge or a push inherits."""

import pytest

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.review.model.side_rules import relax_inherited
from lockwarden.core.values import ProblemCode, Severity


@pytest.mark.parametrize(("own", "inherited"), [(Severity.ERROR, Severity.WARNING), (Severity.NOTE, Severity.NOTE)])
def test_only_an_error_becomes_a_warning(own: Severity, inherited: Severity) -> None:
    problem = Problem(code=ProblemCode.VERSION_NOT_ALLOWED, severity=own, message="stale")
    (relaxed,) = relax_inherited([problem], "main")
    assert (relaxed.code, relaxed.severity) == (problem.code, inherited)
