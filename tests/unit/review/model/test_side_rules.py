"""The problems that a merge or a push inherits."""

import pytest
from builders.audits import h1, zh
from builders.review_contexts import approval

from lockwarden.core.review.model.applied_rules import Rules
from lockwarden.core.review.model.side_rules import relax_inherited
from lockwarden.core.trust.approvals.model import Approvals
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem


@pytest.mark.parametrize(("own", "inherited"), [(Severity.ERROR, Severity.WARNING), (Severity.NOTE, Severity.NOTE)])
def test_only_an_error_becomes_a_warning(own: Severity, inherited: Severity) -> None:
    problem = Problem(code=ProblemCode.VERSION_NOT_ALLOWED, severity=own, message="stale")
    (relaxed,) = relax_inherited([problem], "main")
    assert (relaxed.code, relaxed.severity) == (problem.code, inherited)


def test_approval_of_a_side_counts_only_while_the_working_tree_has_all_its_hashes() -> None:
    def approve(*records):
        return Approvals(path=".lockwarden/approvals.hcl", records=records)

    whole, partly = approval(h1("kept"), zh("kept")), approval(h1("edited"), zh("edited"))
    rules = Rules(
        approvals=approve(whole, partly, approval(h1("deleted"))),
        approvals_on_disk=approve(whole, approval(h1("edited"))),
    )
    assert rules.without_revoked_approvals().approvals.records == (whole,)
