"""Compare the `deny` blocks of two policies for one scope."""

from collections.abc import Iterator, Sequence

from lockwarden.core.policy.comparison.changes import RuleChange
from lockwarden.core.policy.model import DenyRule, Policy
from lockwarden.core.values import Version


def compare_denials(old: Policy, new: Policy) -> Iterator[RuleChange]:
    for rule in old.denials:
        if not _is_implied(rule, new.denials):
            text = f"the ban on {_describe(rule)} is removed or narrowed"
            yield RuleChange(text=text, is_weaker=True, old_rule=rule.rule)
    for rule in new.denials:
        if not _is_implied(rule, old.denials):
            yield RuleChange(text=f"denies {_describe(rule)}", new_rule=rule.rule)


def _describe(rule: DenyRule) -> str:
    releases = "all versions"
    if rule.versions is not None:
        releases = f"versions {rule.versions}"
    if rule.signing_key:
        return f"{releases} signed by {rule.signing_key}"
    return releases


def _is_implied(rule: DenyRule, others: Sequence[DenyRule]) -> bool:
    """Return whether the other rules together deny every release that this one denies."""
    candidates = [other for other in others if other.signing_key in ("", rule.signing_key)]
    versions = (version for version in _list_boundaries((rule, *candidates)) if _covers(rule, version))
    return all(any(_covers(other, version) for other in candidates) for version in versions)


def _covers(rule: DenyRule, version: Version) -> bool:
    return rule.versions is None or rule.versions.covers(version)


def _list_boundaries(rules: Sequence[DenyRule]) -> set[Version]:
    """Return the versions at which one of the ranges can start or end."""
    versions = {Version(0, 0, 1)}
    for rule in rules:
        if rule.versions is None:
            continue
        versions |= rule.versions.list_boundary_versions()
        for term in rule.versions.terms:
            major, minor, patch = term.boundary.major, term.boundary.minor, term.boundary.patch
            versions.add(Version(major, minor, patch, "0"))  # `< 2.0.0` includes the pre-releases of 2.0.0.
            versions |= {Version(major, minor + 1, 0), Version(major + 1, 0, 0)}  # The ends of `~>`.
    return versions
