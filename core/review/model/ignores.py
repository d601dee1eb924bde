"""Decide which findings the policy's `ignore` blocks hide.

An ignored problem is only marked, never removed. The exit code and the limits of a result are computed from the same
problems as without the block.
"""

from collections.abc import Callable, Collection
from datetime import date
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.trust.policy.model import IgnoreRule, Policy
from lockwarden.core.values import ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.problem import Problem, Suppression
from lockwarden.core.values.provider_patterns import ProviderPattern


class Ignores(Struct, frozen=True, cache_hash=True):
    """The `ignore` blocks that apply to one lock file today, for each of its policies."""

    by_policy: tuple[tuple[IgnoreRule, ...], ...] = ()
    expired: tuple[IgnoreRule, ...] = ()

    def __bool__(self) -> bool:
        return bool(self.by_policy or self.expired)

    def describe_expiry(self, code: ProblemCode, severity: Severity, providers: Collection[ProviderAddress]) -> str:
        """Return a suffix for the message of a finding that an expired block used to hide, or an empty string."""
        lapsed = Ignores((self.expired,)).find(code, severity, providers)
        is_still_ignored = self.find(code, severity, providers) is not None
        if lapsed is None or is_still_ignored:
            return ""
        return f" (the `ignore` block at {lapsed.rule} expired on {lapsed.until})"

    def find(self, code: ProblemCode, severity: Severity, providers: Collection[ProviderAddress]) -> Suppression | None:
        """Return why a finding about these providers is ignored, or None if it is reported."""
        # An error decides the exit code, which the report must explain.
        if severity is Severity.ERROR or not code.can_be_ignored:
            return None
        return self._find_in_every_policy(lambda rule: rule.covers(code, providers))

    def find_allowed_removal(self, address: ProviderAddress) -> Suppression | None:
        """Return the block that acts as `--allow-removal`. Like that option, it must name the provider exactly."""
        exact = ProviderPattern.for_address(address)
        return self._find_in_every_policy(
            lambda rule: ProblemCode.REQUIREMENT_OPEN in rule.codes and exact in rule.providers
        )

    def _find_in_every_policy(self, is_match: Callable[[IgnoreRule], bool]) -> Suppression | None:
        matches = [list(filter(is_match, rules)) for rules in self.by_policy]
        if not matches or not all(matches):
            return None
        first = matches[0][0]
        return Suppression(reason=first.reason, rule=str(first.rule), until=first.until)

    def mark(self, problem: Problem, providers: Collection[ProviderAddress] = ()) -> Problem:
        # The TUI shows such a problem as a warning, but the commit hook would fail on it.
        if problem.is_relaxed:
            return problem
        suppression = self.find(problem.code, problem.severity, providers)
        if suppression is not None:
            return replace(problem, ignored_by=suppression)
        if expiry := self.describe_expiry(problem.code, problem.severity, providers):
            return replace(problem, message=problem.message + expiry, short_message="")
        return problem


NO_IGNORES: Final = Ignores()


def select_ignores(policy: Policy, lock_file: Path, today: date) -> Ignores:
    """`lock_file` is an absolute path."""
    by_policy = []
    expired: list[IgnoreRule] = []
    for layer in policy.layers:
        rules = [rule for rule in layer.ignores if rule.covers_path(lock_file)]
        by_policy.append(tuple(rule for rule in rules if rule.is_valid_on(today)))
        expired += (rule for rule in rules if not rule.is_valid_on(today))
    # Every policy must ignore a finding, as the strictest result wins for every other rule.
    if not all(by_policy):
        return Ignores(expired=tuple(expired))
    return Ignores(tuple(by_policy), tuple(expired))
