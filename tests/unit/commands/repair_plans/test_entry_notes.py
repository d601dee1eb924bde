"""The notes of an edit show each problem for the outputs that have no codes."""

from builders.audits import zh
from builders.reviews import entry

from lockwarden.core.commands.repair_plans.model import EntryFix
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem


def test_problem_without_a_hint_is_only_its_message():
    problem = Problem(code=ProblemCode.CHANGE_NEW_SIGNER, severity=Severity.WARNING, message="another key")
    fix = EntryFix(before=None, after=entry(zh("linux")), removed={}, warnings=("uncoded",), problems=(problem,))
    assert fix.notes == ("uncoded", "another key")
