"""Split all providers into the groups that two policies treat alike.

Two patterns are either disjoint, or one includes the other. Each pattern of either policy is therefore a scope, which
stands for the providers that it matches and that no narrower pattern matches.
"""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from typing import Final, Protocol

from msgspec.structs import replace

from lockwarden.core.trust.policy.comparison.changes import RuleChange
from lockwarden.core.trust.policy.in_house import relax_requirement
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.values.provider_patterns import WILDCARD, ProviderPattern
from lockwarden.core.values.text.amounts import summarize_names

_ALL_PROVIDERS: Final = ProviderPattern.parse("*/*/*")
_MAX_EXCEPTIONS: Final = 5

ScopeComparer = Callable[[Policy, Policy], Iterable[RuleChange]]
"""Compares an old and a new policy whose rules all apply to the same providers."""


class _HasProviders(Protocol):
    @property
    def providers(self) -> tuple[ProviderPattern, ...]: ...


def compare_each_scope(old: Policy, new: Policy, compare: ScopeComparer) -> Iterator[RuleChange]:
    """Yield each change once, with the widest pattern that it is true for."""
    scopes = list_scopes(old, new)
    old_index, new_index = PolicyIndex(old), PolicyIndex(new)
    changes = {
        scope: _compare_scope(old_index.narrow(scope), new_index.narrow(scope), scope, compare) for scope in scopes
    }
    parents = {scope: _find_parent(scope, scopes) for scope in scopes}
    children: defaultdict[ProviderPattern | None, list[ProviderPattern]] = defaultdict(list)
    for scope, parent in parents.items():
        children[parent].append(scope)

    def iter_exceptions(scope: ProviderPattern, text: str) -> Iterator[str]:
        for child in children[scope]:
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
    # For a declared provider, a block for all providers is no substitute for one that names its namespace.
    if is_declared(old) and is_declared(new):
        old, new = relax_scope(old, scope), relax_scope(new, scope)
    changes = compare(old, new)
    # No provider of an excluded registry passes, so removing its other rules accepts nothing more.
    allowed_hosts = (rule.hosts for rule in new.requirements if rule.hosts is not None)
    is_excluded = scope.hostname != WILDCARD and any(scope.hostname not in hosts for hosts in allowed_hosts)
    return {change.text: change for change in changes if not (is_excluded and change.is_weaker)}


def list_scopes(*policies: Policy) -> Collection[ProviderPattern]:
    patterns = (pattern for policy in policies for _, pattern in policy.iter_patterns())
    return dict.fromkeys((*patterns, _ALL_PROVIDERS))


def is_declared(narrowed: Policy) -> bool:
    """Return whether the rules of one scope declare its providers as in-house."""
    return any(block.in_house for block in narrowed.sources)


def relax_scope(narrowed: Policy, scope: ProviderPattern) -> Policy:
    """Return the rules of one scope as they apply to in-house providers."""
    return replace(narrowed, requirements=tuple(relax_requirement(block, scope) for block in narrowed.requirements))


def includes(patterns: Iterable[ProviderPattern], scope: ProviderPattern) -> bool:
    return any(pattern.includes(scope) for pattern in patterns)


def widen_scope(scope: ProviderPattern) -> list[ProviderPattern]:
    """Return every pattern that includes the scope, starting with the scope itself."""
    namespace = replace(scope, type=WILDCARD)
    return list(dict.fromkeys((scope, namespace, replace(namespace, namespace=WILDCARD), _ALL_PROVIDERS)))


def _find_parent(scope: ProviderPattern, scopes: Collection[ProviderPattern]) -> ProviderPattern | None:
    return next((wider for wider in widen_scope(scope)[1:] if wider in scopes), None)


class _RuleIndex[Rule: _HasProviders]:
    """Finds the rules of one kind for a scope, without looking at the others."""

    def __init__(self, rules: Sequence[Rule]) -> None:
        self._rules = rules
        self._positions: defaultdict[ProviderPattern, list[int]] = defaultdict(list)
        for position, rule in enumerate(rules):
            # A ban on a key need not name providers.
            for pattern in rule.providers or (_ALL_PROVIDERS,):
                self._positions[pattern].append(position)

    def select(self, patterns: Iterable[ProviderPattern]) -> tuple[Rule, ...]:
        positions = {position for pattern in patterns for position in self._positions.get(pattern, ())}
        return tuple(self._rules[position] for position in sorted(positions))


class PolicyIndex:
    def __init__(self, policy: Policy) -> None:
        self._keys = _RuleIndex(policy.keys)
        self._other_keys = _RuleIndex(policy.other_keys)
        self._identities = _RuleIndex(policy.identities)
        self._mirrors = _RuleIndex(policy.mirrors)
        self._requirements = _RuleIndex(policy.requirements)
        self._sources = _RuleIndex(policy.sources)
        self._denials = _RuleIndex(policy.denials)
        self._exceptions = {id(denial): frozenset(denial.exceptions) for denial in policy.denials}

    def narrow(self, scope: ProviderPattern) -> Policy:
        """Return the rules that apply to a scope."""
        patterns = widen_scope(scope)
        denials = self._denials.select(patterns)
        return Policy(
            keys=self._keys.select(patterns),
            other_keys=self._other_keys.select(patterns),
            identities=self._identities.select(patterns),
            mirrors=self._mirrors.select(patterns),
            requirements=self._requirements.select(patterns),
            sources=self._sources.select(patterns),
            denials=tuple(denial for denial in denials if self._exceptions[id(denial)].isdisjoint(patterns)),
        )
