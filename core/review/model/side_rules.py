"""The rules of each side of a merge or a push, and the warnings that replace errors there. See `changes/scope.py`."""

from collections.abc import Hashable, Iterable, Iterator
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.review.changes.comparison import Comparison
from lockwarden.core.review.changes.model import BaseSide
from lockwarden.core.review.changes.scope import decide_scope
from lockwarden.core.review.model.applied_rules import Rules
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem

RULES_DISAGREE: Final = Problem(
    code=ProblemCode.MERGED_RULES_USED,
    severity=Severity.WARNING,
    message="the merged branches have different rules, and only some of them accept this. CI decides",
)


class SideRules(Struct, frozen=True, kw_only=True):
    before: Rules
    sides: tuple[Rules, ...]
    """Those of every side, including `before`. The first is the closest to `after`."""
    after: Rules
    """Those of the tree that is committed or pushed."""
    change: Comparison
    """Says which entries are inherited. `resolve` needs that, although it reports no changes."""
    default_branch: BaseSide | None = None
    """The lock file at the merge base with the remote's default branch, if the change has merged a commit."""

    def identify(self, entry: LockedProvider) -> Hashable:
        """Return all that an entry's result depends on here."""
        rules = tuple((item.policy, item.approvals) for item in (self.before, *self.sides, self.after))
        return rules, decide_scope(entry, self.change)

    def without_revoked_approvals(self) -> SideRules:
        sides = tuple(rules.without_revoked_approvals() for rules in self.sides)
        return replace(self, before=self.before.without_revoked_approvals(), sides=sides)


def relax_inherited(problems: Iterable[Problem], side_name: str) -> Iterator[Problem]:
    """Turn the errors of a stale or deleted lock file into warnings, because a side has them already."""
    note = f" (inherited from {side_name})"
    for problem in problems:
        if problem.severity is Severity.ERROR:
            yield replace(problem, severity=Severity.WARNING, message=problem.message + note)
        else:
            yield problem
