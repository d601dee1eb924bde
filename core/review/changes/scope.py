"""The model of a change: whether each entry is verified, and whose rules decide on it.

`decide_scope` and `weigh_sides` have every rule, except the one in `default_branch_faults.py`. Their callers differ
only in the sides that they pass:

| Caller                              | Before                       | Other sides                              |
| ----------------------------------- | ---------------------------- | ---------------------------------------- |
| CI, `fix --affected-only`           | The merge base with `--base` | None                                     |
| The commit hook, the TUI, `resolve` | HEAD                         | In a merge, the merged commits           |
| The push hook                       | Where the push starts        | The published commits that it has merged |
"""

from collections.abc import Callable, Sequence
from enum import Enum, auto
from typing import Protocol

from msgspec import Struct

from lockwarden.core.review.changes.comparison import Comparison
from lockwarden.core.review.changes.model import SideRole
from lockwarden.core.review.exit_codes import WORST_FIRST, ExitCode
from lockwarden.core.terraform.lockfile.model import LockedProvider


class Treatment(Enum):
    VERIFY = auto()
    VERIFY_IF_REACHABLE = auto()
    """Skip it, and say so, if a source does not respond or needs a token."""
    SKIP = auto()


class Reason(Enum):
    NO_BASE = auto()
    ONLY_RULES_EDITED = auto()
    UNCHANGED = auto()
    UNCHANGED_BUT_FAULTY = auto()
    INHERITED = auto()
    CHANGED = auto()


class Scope(Struct, frozen=True):
    treatment: Treatment
    reason: Reason


def decide_scope(
    entry: LockedProvider | None, change: Comparison, is_faulty: Callable[[], bool] = lambda: False
) -> Scope:
    """Decide on a lock file's entry or, without `entry`, on a root that has no lock file.

    `is_faulty` says whether it breaks a rule that needs no source.
    """
    if not change.sides:
        return Scope(Treatment.VERIFY, Reason.NO_BASE)

    # 1. The comparison of the old and the new rules checks these. Their old faults must not block a repair.
    if change.edits_only_rules:
        return Scope(Treatment.SKIP, Reason.ONLY_RULES_EDITED)

    # 2. The base has checked what it has, unless the file has moved or another client or registry now serves it.
    bases = (side for side in change.sides if side.role is SideRole.BASE)
    if all(side.has(entry) and not side.is_relocated and not side.has_other_registry for side in bases):
        # A merge may bring the very rule that the entry needs, so only CI can tell whether it is faulty.
        has_merge = any(side.role is SideRole.MERGED for side in change.sides)
        if not has_merge and is_faulty():
            return Scope(Treatment.VERIFY, Reason.UNCHANGED_BUT_FAULTY)
        return Scope(Treatment.SKIP, Reason.UNCHANGED)

    # 3. What another side has may have been written by someone with other tokens.
    if any(side.has(entry) for side in change.other_sides):
        return Scope(Treatment.VERIFY_IF_REACHABLE, Reason.INHERITED)

    # 4. Everything else is the author's own work.
    return Scope(Treatment.VERIFY, Reason.CHANGED)


class _HasExitCode(Protocol):
    @property
    def exit_code(self) -> ExitCode:
        """The result of one entry or root under one set of rules."""


def weigh_sides[Result: _HasExitCode](
    scope: Scope, *, sides: Sequence[Result], before: Result, after: Result
) -> tuple[Result, bool]:
    """Return the result that counts in a merge or a push, and whether to warn that other rules reject the entry.

    `sides` has the result under each side's rules, including `before`. Of equal results, the first counts.
    """
    # 1. A hook cannot know the target of the pull request, so it blocks only what no side accepts.
    best = max(sides, key=_rank)

    # 2. The rules after the change must accept it too. But a ban can arrive together with a release that it hits,
    # and the author must still be able to merge.
    is_own_work = scope.reason is Reason.CHANGED
    has_passed_before = _rank(before) == _rank(best)
    is_rejected_after = _rank(after) < _rank(best)
    if is_rejected_after and (is_own_work or not has_passed_before):
        return after, False

    # 3. Any other rejection is a warning. The other sides have no say on an entry that the change leaves alone.
    if scope.reason is Reason.UNCHANGED:
        sides = [before]
    return best, is_rejected_after or any(_rank(side) < _rank(best) for side in sides)


def _rank(result: _HasExitCode) -> int:
    return WORST_FIRST.index(result.exit_code)
