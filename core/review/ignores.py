"""Decide which findings the policy's `ignore` blocks hide.

An ignored problem is only marked, never removed. The exit code and the limits of a result are computed from the same
problems as without the block.
"""

from collections.abc import Collection
from datetime import date
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Problem, Suppression
from lockwarden.core.policy.model import IgnoreRule, Policy
from lockwarden.core.review.verdicts.incomplete_codes import (
    INCOMPLETE_CONTEXT_CODES,
    INCOMPLETE_REMOVAL_CODES,
    UNCHECKED_REQUIREMENT_CODES,
)
from lockwarden.core.values import ProblemCode, ProviderAddress, Severity

_INCOMPLETE_CODES: Final = INCOMPLETE_CONTEXT_CODES | INCOMPLETE_REMOVAL_CODES | UNCHECKED_REQUIREMENT_CODES
_RULE_REVIEW_CODES: Final = frozenset(
    {
        ProblemCode.POLICY_PROPOSED,
        ProblemCode.APPROVALS_PROPOSED,
        ProblemCode.APPROVALS_CHANGED,
        ProblemCode.APPROVALS_SIGNED,
    }
)


class Ignores(Struct, frozen=True, cache_hash=True):
    """The `ignore` blocks that apply to one lock file today, for each of its policies."""

    by_policy: tuple[tuple[IgnoreRule, ...], ...] = ()

    def __bool__(self) -> bool:
        return bool(self.by_policy)

    def find(self, code: ProblemCode, severity: Severity, providers: Collection[ProviderAddress]) -> Suppression | None:
        """Return why a finding about these providers is ignored, or None if it is reported."""
        # An error or an unfinished check decides the exit code, which the report must explain.
        if severity is Severity.ERROR or code in _INCOMPLETE_CODES:
            return None
        # The rules must not hide their own review.
        if code in _RULE_REVIEW_CODES:
            return None

        matches = [[rule for rule in rules if rule.covers(code, providers)] for rules in self.by_policy]
        if not matches or not all(matches):
            return None
        first = matches[0][0]
        return Suppression(reason=first.reason, rule=str(first.rule), until=first.until)

    def mark(self, problem: Problem, providers: Collection[ProviderAddress] = ()) -> Problem:
        # The TUI shows such a problem as a warning, but the commit hook would fail on it.
        if problem.is_relaxed:
            return problem
        suppression = self.find(problem.code, problem.severity, providers)
        if suppression is None:
            return problem
        return replace(problem, ignored_by=suppression)


NO_IGNORES: Final = Ignores()


def select_ignores(policy: Policy, lock_file: Path, today: date) -> Ignores:
    """`lock_file` is an absolute path."""
    by_policy = []
    for layer in policy.layers:
        rules = tuple(rule for rule in layer.ignores if rule.is_valid_on(today) and rule.covers_path(lock_file))
        # Every policy must ignore a finding, as the strictest result wins for every other rule.
        if not rules:
            return NO_IGNORES
        by_policy.append(rules)
    return Ignores(tuple(by_policy))
