"""The `in_house` setting of a `sources` block: what it may cover, where it applies and how hints suggest it."""

from collections.abc import Iterable, Sequence
from typing import Final

from msgspec.structs import replace

from lockwarden.core.terraform.hcl.diagnostics import BlockDiagnostics
from lockwarden.core.trust.policy.model import Policy, PolicyRequirement, SavedSources, TrustedKey
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.clients import DEFAULT_REGISTRIES
from lockwarden.core.values.hashes import ZH
from lockwarden.core.values.provider_patterns import WILDCARD, ProviderPattern

_NARROW_HINT: Final = "name only the providers that you build, in a `sources` block of their own"


def report_invalid_declarations(
    sources: Iterable[SavedSources], keys: Sequence[TrustedKey], diagnostics: BlockDiagnostics
) -> None:
    """Reject a declaration that would turn off the checks of providers that have a registry."""
    for block in (block for block in sources if block.in_house):
        line = block.rule.line
        if block.with_origin:
            message = "`in_house` and `with_origin` cannot be set in the same block"
            diagnostics.add(line, message, hint=f"{_NARROW_HINT} without `with_origin`")

        for pattern in block.providers:
            covers_public_host = pattern.namespace == WILDCARD and pattern.hostname in {WILDCARD, *DEFAULT_REGISTRIES}
            covered_pins = [key for key in keys if any(map(pattern.includes, key.providers))]
            if covers_public_host:
                diagnostics.add(line, f"`in_house` cannot cover a whole public registry ({pattern})", hint=_NARROW_HINT)
            elif covered_pins:
                message = f"`in_house` for {pattern} would turn off the GPG pin on line {covered_pins[0].rule.line}"
                diagnostics.add(line, message, hint=f"{_NARROW_HINT}, or remove the pin")


def find_common_declarations(policies: Iterable[Policy]) -> tuple[ProviderPattern, ...]:
    """Return the patterns that every policy declares. One policy must not hide the origin registry from another."""
    declarations = [_list_declared(layer) for policy in policies for layer in policy.layers]
    candidates = dict.fromkeys(pattern for declared in declarations for pattern in declared)
    # Two patterns overlap only if one includes the other, so the narrower one is their intersection.
    return tuple(pattern for pattern in candidates if all(_includes(declared, pattern) for declared in declarations))


def _list_declared(policy: Policy) -> list[ProviderPattern]:
    return [pattern for block in policy.sources if block.in_house for pattern in block.providers]


def _includes(patterns: Iterable[ProviderPattern], other: ProviderPattern) -> bool:
    return any(pattern.includes(other) for pattern in patterns)


def list_requirements(policy: Policy, address: ProviderAddress, *, is_in_house: bool) -> tuple[PolicyRequirement, ...]:
    """Return what the `require` blocks ask of a provider. `is_in_house` means that every applicable policy says so."""
    blocks = policy.requirements_for(address)
    if not is_in_house:
        return blocks
    return tuple(relax_requirement(block, ProviderPattern.for_address(address)) for block in blocks)


def relax_requirement(block: PolicyRequirement, declared: ProviderPattern) -> PolicyRequirement:
    """Drop `signed` and `zh` from a block for whole registries, because no registry publishes a declared provider."""
    names_namespace = any(pattern.namespace != WILDCARD and pattern.includes(declared) for pattern in block.providers)
    if names_namespace:
        return block
    return replace(block, signed=False, schemes=block.schemes - {ZH})


def suggest_declaring(address: ProviderAddress) -> str:
    """No command writes the block, because a withdrawn provider or an unreachable registry looks the same."""
    return (
        f'if you build this provider and no registry has it, add a `sources` block with `providers = ["{address}"]` '
        "and `in_house = true` to the policy"
    )
