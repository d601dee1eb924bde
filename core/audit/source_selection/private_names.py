"""Keep a provider's name from the registries if either side of a change declares it as in-house.

`declare_in_house` handles the policy that applies. This module adds the policies of the change's other sides. Those
must not relax the check, so a registry that is left out for them leaves the provider unchecked.
"""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from lockwarden.core.audit.source_selection.configured_sources import is_served
from lockwarden.core.audit.source_selection.source_specs import SourceSpec
from lockwarden.core.authentication.evidence.source_answers import SourceKind
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.terraform.lockfile.model import LockedProvider, LockFile
from lockwarden.core.trust.policy.in_house import find_common_declarations
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.values.provider_patterns import ProviderPattern


def withhold_declared_names(
    specs: tuple[SourceSpec, ...], lock_file: LockFile, context: ReviewContext
) -> tuple[SourceSpec, ...]:
    """Return the sources for a lock file, whose registries no longer serve those providers. May block."""
    declared_since = _list_newer_declarations(context)
    declared = [pattern for policy in _list_other_policies(context) for pattern in find_common_declarations([policy])]
    declared += declared_since
    if not declared:
        return specs
    entries = [entry for entry in _iter_audited_entries(lock_file, context) if _would_be_sent(entry, declared, specs)]

    # A change that only adds the declaration, or is behind it, must be able to pass. The base has checked its entries.
    has_own_rules = (context.proposed_rules or context.side_rules) is not None

    def is_checked_at_base(entry: LockedProvider) -> bool:
        is_being_declared = has_own_rules or any(pattern.matches(entry.address) for pattern in declared_since)
        return context.change.can_compare and is_being_declared and not context.change.find_added_hashes(entry)

    unchecked = {entry.address for entry in entries if not is_checked_at_base(entry)}
    accepted = dict.fromkeys(entry.address for entry in entries if entry.address not in unchecked)

    def update(spec: SourceSpec) -> SourceSpec:
        spec = replace(spec, in_house=(*spec.in_house, *map(ProviderPattern.for_address, accepted)))
        return replace(spec, withheld=frozenset(unchecked)) if spec.kind is SourceKind.DIRECT else spec

    return tuple(map(update, specs))


def _list_other_policies(context: ReviewContext) -> list[Policy]:
    others = list(context.other_side_policies)
    if context.proposed_rules is not None:
        others.append(context.proposed_rules.policy)
    if context.side_rules is not None:
        others += context.deciding_policies
    if context.committed is not None:
        others.append(context.committed.policy)
    return [policy for policy in others if policy is not context.policy]


def _list_newer_declarations(context: ReviewContext) -> tuple[ProviderPattern, ...]:
    """Return what the base's tip declares, if an older policy from the merge base applies as well."""
    layers = context.policy.layers
    at_tip = [layer for layer in layers if not layer.superseded_on]
    return find_common_declarations(at_tip) if len(at_tip) < len(layers) else ()


def _iter_audited_entries(lock_file: LockFile, context: ReviewContext) -> Iterator[LockedProvider]:
    """The audit also reads the releases that the lock file had before."""
    yield from lock_file.entries
    for side in context.sides:
        if side.lock_file is not None:
            yield from (old for old in side.lock_file.entries if lock_file.entry(old.address) is None)


def _would_be_sent(entry: LockedProvider, declared: Sequence[ProviderPattern], specs: Sequence[SourceSpec]) -> bool:
    is_declared = any(pattern.matches(entry.address) for pattern in declared)
    return is_declared and any(spec.kind is SourceKind.DIRECT and is_served(spec, entry.address) for spec in specs)
