"""Warn about a provider that is new to the repository, and that a reviewer could mistake for a known one."""

from collections.abc import Collection, Iterable, Iterator
from itertools import chain
from typing import Final, NamedTuple, Protocol, Self

from lockwarden.core.review.changes.kinds import Change, ChangeKind
from lockwarden.core.review.changes.similar_names import LookalikeName, describe_non_ascii_letters, find_lookalike_names
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.values import ProviderAddress, Severity
from lockwarden.core.values.clients import DEFAULT_REGISTRIES
from lockwarden.core.values.provider_patterns import WILDCARD, ProviderPattern
from lockwarden.core.values.public_providers import list_well_known_providers

_PUBLIC: Final = "a public registry"


class _Name(NamedTuple):
    """An address or a pattern. The two public registries serve the same publishers, so they count as one host."""

    host: str
    namespace: str
    type: str

    @classmethod
    def build(cls, host: str, namespace: str, type_: str) -> Self:
        return cls(_PUBLIC if host in DEFAULT_REGISTRIES else host, namespace, type_)

    @classmethod
    def from_address(cls, address: ProviderAddress) -> Self:
        return cls.build(address.hostname.ascii, address.namespace, address.type)


class _HasProviders(Protocol):
    @property
    def providers(self) -> tuple[ProviderPattern, ...]:
        """The patterns of one block of the policy."""


def check_new_name(
    address: ProviderAddress, locked: Iterable[ProviderAddress], policy: Policy, *, has_lapsed_pin: bool = False
) -> Iterator[Change]:
    """`locked` has the providers of every root at the base. A change cannot vouch for its own names.

    `has_lapsed_pin` says that another warning already names the provider that this one may replace.
    """
    name = _Name.from_address(address)
    locked = tuple(locked)
    used = {*map(_Name.from_address, locked), *_iter_policy_names(policy)}
    if name in used:
        return

    # 1. The host or the namespace is nearly that of a known provider.
    well_known = set(map(_Name.from_address, list_well_known_providers()))
    hosts = {other.hostname.display for other in locked} | ({other.host for other in used} - {_PUBLIC, WILDCARD})
    namespaces = {other.namespace for other in (*used, *well_known)} | _list_allowed_namespaces(policy)
    if lookalikes := find_lookalike_names(address, hosts=hosts, namespaces=namespaces - {WILDCARD}):
        yield from (_report_lookalike(lookalike, address) for lookalike in lookalikes)
        return

    # 2. A configuration names a provider by its type, so only the `source` shows that the publisher is another one.
    if not has_lapsed_pin and (namesake := _find_namesake(name, used, well_known)):
        yield Change(
            kind=ChangeKind.NEAR_NAME,
            severity=Severity.WARNING,
            message=f"the new provider {address} can be mistaken for {namesake.namespace}/{namesake.type} "
            f"from {namesake.host}",
            hint="check who publishes it. This could be a fork, a typo or typosquatting",
        )


def _find_namesake(name: _Name, used: Collection[_Name], well_known: Collection[_Name]) -> _Name | None:
    """Many honest forks have the type of a well-known provider, so there the namespace must be the same too."""
    namesakes = [other for other in used if other.type == name.type]
    on_public_host = name._replace(host=_PUBLIC)
    if name != on_public_host and on_public_host in well_known:
        namesakes.append(on_public_host)
    return min(namesakes, default=None)


def _iter_policy_names(policy: Policy) -> Iterator[_Name]:
    """A `deny` or `ignore` block may name the very impostor, so neither makes a name known."""
    for layer in policy.layers:
        blocks = (layer.keys, layer.other_keys, layer.identities, layer.mirrors, layer.sources, layer.requirements)
        rules: Iterable[_HasProviders] = chain(*blocks)
        for pattern in (pattern for rule in rules for pattern in rule.providers):
            yield _Name.build(pattern.hostname, pattern.namespace, pattern.type)


def _list_allowed_namespaces(policy: Policy) -> set[str]:
    return {name for layer in policy.layers for rule in layer.requirements for name in rule.namespaces or ()}


def _report_lookalike(lookalike: LookalikeName, address: ProviderAddress) -> Change:
    return Change(
        kind=ChangeKind.NEAR_NAME,
        severity=Severity.WARNING,
        message=f"the {lookalike.part} {_format_lookalike(lookalike, address)} of the new provider {address} "
        f"looks like {lookalike.known}",
        hint="check the spelling. This could be a typo or typosquatting",
    )


def _format_lookalike(lookalike: LookalikeName, address: ProviderAddress) -> str:
    """Format a name with its Punycode form and its non-ASCII letters spelled out."""
    ascii_form = [address.hostname.ascii] if lookalike.part == "host" and address.hostname.international else []
    notes = [*ascii_form, *describe_non_ascii_letters(lookalike.name)]
    return f"{lookalike.name} ({'; '.join(notes)})" if notes else lookalike.name
