"""Split all providers into the groups that two policies treat alike.

Two patterns are either disjoint, or one includes the other. Each pattern of either policy is therefore a scope, which
stands for the providers that it matches and that no narrower pattern matches.
"""

from collections.abc import Callable, Iterable, Iterator
from typing import Final, Protocol, TypeVar

from msgspec.structs import replace

from lockwarden.core.policy.comparison.changes import RuleChange
from lockwarden.core.policy.model import DenyRule, Policy
from lockwarden.core.values.amounts import summarize_names
from lockwarden.core.values.provider_patterns import WILDCARD, ProviderPattern

_ALL_PROVIDERS: Final = ProviderPattern.parse("*/*/*")
_MAX_EXCEPTIONS: Final = 5

ScopeComparer = Callable[[Policy, Policy], Iterable[RuleChange]]
"""Compares an old and a new policy whose rules all apply to the same providers."""


class _HasProviders(Protocol):
    @property
    def providers(self) -> tuple[ProviderPattern, ...]: ...


_Rule = TypeVar("_Rule", bound=_HasProviders)


def compare_each_scope(old: Policy, new: Policy, compare: ScopeComparer) -> Iterator[RuleChange]:
    """Yield each change once, with the widest pattern that it is true for."""
    scopes = dict.fromkeys((*_iter_patterns(old), *_iter_patterns(new), _ALL_PROVIDERS))
    changes = {scope: _compare_scope(old, new, scope, compare) for scope in scopes}
    parents = {scope: _find_parent(scope, scopes) for scope in scopes}

    def iter_exceptions(scope: ProviderPattern, text: str) -> Iterator[str]:
        for child in (other for other in scopes if parents[other] == scope):
            if text in changes[child]:
                yield from iter_exceptions(child, text)
            else:
                yield child.text

    for scope, parent in parents.items():
        for text, change in changes[scope].items():
            if parent is not None and text in changes[parent]:
                continue
            name = scope.text
            if exceptions := dict.fromkeys(iter_exceptions(scope, text)):
                name += f" except {summarize_names(exceptions, _MAX_EXCEPTIONS)}"
            yield replace(change, text=f"{name}: {text}")


def _compare_scope(old: Policy, new: Policy, scope: ProviderPattern, compare: ScopeComparer) -> dict[str, RuleChange]:
    narrowed = _narrow(new, scope)
    changes = compare(_narrow(old, scope), narrowed)
    # No provider of an excluded registry passes, so removing its other rules accepts nothing more.
    allowed_hosts = (rule.hosts for rule in narrowed.requirements if rule.hosts is not None)
    is_excluded = scope.hostname != WILDCARD and any(scope.hostname not in hosts for hosts in allowed_hosts)
    return {change.text: change for change in changes if not (is_excluded and change.is_weaker)}


def includes(patterns: Iterable[ProviderPattern], scope: ProviderPattern) -> bool:
    return any(pattern.includes(scope) for pattern in patterns)


def _iter_patterns(policy: Policy) -> Iterator[ProviderPattern]:
    groups = (policy.keys, policy.other_keys, policy.identities, policy.mirrors, policy.requirements, policy.sources)
    for group in groups:
        for rule in group:
            yield from rule.providers
    for denial in policy.denials:
        yield from (*denial.providers, *denial.exceptions)


def _find_parent(scope: ProviderPattern, scopes: Iterable[ProviderPattern]) -> ProviderPattern | None:
    wider = (other for other in scopes if other != scope and other.includes(scope))
    return min(wider, key=_count_wildcards, default=None)


def _count_wildcards(pattern: ProviderPattern) -> int:
    return (pattern.hostname, pattern.namespace, pattern.type).count(WILDCARD)


def _narrow(policy: Policy, scope: ProviderPattern) -> Policy:
    """Return the rules that apply to a scope."""

    def select(rules: Iterable[_Rule]) -> tuple[_Rule, ...]:
        return tuple(rule for rule in rules if includes(rule.providers, scope))

    return Policy(
        keys=select(policy.keys),
        other_keys=select(policy.other_keys),
        identities=select(policy.identities),
        mirrors=select(policy.mirrors),
        requirements=select(policy.requirements),
        sources=select(policy.sources),
        denials=tuple(rule for rule in policy.denials if _denies(rule, scope)),
    )


def _denies(rule: DenyRule, scope: ProviderPattern) -> bool:
    is_named = not rule.providers or includes(rule.providers, scope)
    return is_named and not includes(rule.exceptions, scope)
