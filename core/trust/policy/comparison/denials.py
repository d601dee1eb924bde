"""Compare the `deny` blocks of two policies for one scope."""

from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Sequence
from itertools import product

from lockwarden.core.trust.policy.comparison.changes import RuleChange
from lockwarden.core.trust.policy.model import DenyRule, Policy
from lockwarden.core.values import Version
from lockwarden.core.values.constraints import Operator, VersionConstraints


def compare_denials(old: Policy, new: Policy) -> Iterator[RuleChange]:
    old_bans, new_bans = _Bans(old.denials), _Bans(new.denials)
    for rule in old.denials:
        if not new_bans.implies(rule):
            text = f"the denial of {_describe(rule)} is removed or narrowed"
            yield RuleChange(text=text, is_weaker=True, old_rule=rule.rule)
    for rule in new.denials:
        if not old_bans.implies(rule):
            yield RuleChange(text=f"denies {_describe(rule)}", new_rule=rule.rule)


def _describe(rule: DenyRule) -> str:
    releases = "all versions"
    if rule.versions is not None:
        releases = f"versions {rule.versions}"
    if rule.signing_key:
        return f"{releases} signed by {rule.signing_key}"
    return releases


class _Bans:
    """The versions that one policy denies. Most blocks name one version or one key, so those are indexed."""

    def __init__(self, rules: Sequence[DenyRule]) -> None:
        self._settings = {(rule.signing_key, rule.versions) for rule in rules}
        self._rules: defaultdict[tuple[str, Hashable], list[DenyRule]] = defaultdict(list)
        self._ranges: defaultdict[str, list[VersionConstraints | None]] = defaultdict(list)
        for rule in rules:
            self._rules[rule.signing_key, _find_exact_version(rule)].append(rule)
            self._ranges[rule.signing_key].append(rule.versions)

    def implies(self, rule: DenyRule) -> bool:
        """Return whether these bans together deny every release that the rule denies."""
        if (rule.signing_key, rule.versions) in self._settings:
            return True
        # The ends of the rule's own range usually decide, and are far fewer than those of all the others.
        if not self._cover_all(rule, [rule.versions]):
            return False
        return self._cover_all(rule, [*self._ranges[""], *self._ranges[rule.signing_key]])

    def _cover_all(self, rule: DenyRule, ranges: Iterable[VersionConstraints | None]) -> bool:
        for version in filter(rule.covers_version, list_range_ends(ranges)):
            keys = product(("", rule.signing_key), (_get_numbers(version), None))
            if not any(other.covers_version(version) for key in keys for other in self._rules[key]):
                return False
        return True


def _find_exact_version(rule: DenyRule) -> Hashable:
    if rule.versions is None:
        return None
    return next((_get_numbers(term.boundary) for term in rule.versions.terms if term.operator is Operator.EQUAL), None)


def _get_numbers(version: Version) -> Hashable:
    return version.major, version.minor, version.patch


def list_range_ends(ranges: Iterable[VersionConstraints | None]) -> set[Version]:
    """Return the versions at which one of the ranges can start or end. None stands for every version."""
    versions = {Version(0, 0, 1)}
    for constraints in ranges:
        if constraints is None:
            continue
        versions |= constraints.list_boundary_versions()
        for term in constraints.terms:
            major, minor, patch = term.boundary.major, term.boundary.minor, term.boundary.patch
            versions.add(Version(major, minor, patch, "0"))  # `< 2.0.0` includes the pre-releases of 2.0.0.
            versions |= {Version(major, minor + 1, 0), Version(major + 1, 0, 0)}  # The ends of `~>`.
    return versions
