"""Report policy rules that miss a provider only because their pattern omits the host."""

from collections.abc import Callable, Collection, Iterable, Iterator
from datetime import date
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.trust.policy.model import (
    OtherKey,
    Policy,
    PolicyRequirement,
    Rule,
    SavedSources,
    TrustedIdentity,
    TrustedKey,
    TrustedMirror,
)
from lockwarden.core.values import Client, ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.clients import DEFAULT_REGISTRIES
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.provider_patterns import ProviderPattern

_Block = TrustedKey | OtherKey | TrustedIdentity | TrustedMirror | PolicyRequirement | SavedSources


def mark_idle_rules(
    policy: Policy,
    locked: Collection[ProviderAddress],
    lock_file: Path,
    today: date,
    list_all_locked: Callable[[], Iterable[Collection[ProviderAddress]]],
) -> Policy:
    """Find the restrictions that omit the host, and that match no locked provider.

    A repository that uses both clients can mean such a block for its OpenTofu roots only. So the block must match no
    provider in one of the collections from `list_all_locked`. That function is slow, and most roots do not call it.
    """
    hosts = {address.hostname.ascii for address in locked}
    # Any other root may get an entry from the Terraform registry, which `fix` must judge as the next check will.
    if Client.OPENTOFU.default_registry in hosts and Client.TERRAFORM.default_registry not in hosts:
        return policy

    def mark(layer: Policy) -> Policy:
        idle = frozenset(
            block.rule
            for block in _list_restrictions(layer)
            if any(map(_is_hostless, block.providers))
            and not all(any(_matches(block, address) for address in others) for others in list_all_locked())
        )
        if not idle:
            return layer
        ignores = layer.list_ignores(ProblemCode.PATTERN_MISSES_HOST)
        excuses = tuple(rule for rule in ignores if rule.covers_path(lock_file) and rule.is_valid_on(today))
        return replace(layer, idle_rules=idle, idle_rule_ignores=excuses)

    return policy.map_layers(mark)


def _list_restrictions(policy: Policy) -> list[_Block]:
    """A block that only grants trust lets nothing pass if it misses a provider."""
    return [
        *policy.keys,
        *policy.requirements,
        *(mirror for mirror in policy.mirrors if not mirror.trusted),
        *(sources for sources in policy.sources if sources.with_origin or sources.in_house),
    ]


def _leaves_unprotected(block: _Block, address: ProviderAddress, policy: Policy) -> bool:
    """Return whether a block that misses the provider is an error."""
    if block.rule not in policy.idle_rules or address.hostname.ascii not in DEFAULT_REGISTRIES:
        return False
    # The two registries can sign a provider with different keys, and one pin is enough to reject a stranger's.
    has_own_pin = isinstance(block, TrustedKey) and bool(policy.keys_for(address))
    is_ignored = any(rule.covers(ProblemCode.PATTERN_MISSES_HOST, [address]) for rule in policy.idle_rule_ignores)
    return not has_own_pin and not is_ignored


def _matches(block: _Block, address: ProviderAddress) -> bool:
    return any(pattern.matches(address) for pattern in block.providers)


def find_default_host_misses(policy: Policy, address: ProviderAddress) -> Iterator[Problem]:
    """Report each such rule, unless a rule with the same settings applies to the provider."""
    # A superseded policy no longer applies once the branch is updated.
    first, *others = policy.layers
    for layer in (first, *(other for other in others if not other.superseded_on)):
        yield from _find_misses(layer, address)


def _find_misses(policy: Policy, address: ProviderAddress) -> Iterator[Problem]:
    blocks: list[_Block] = [
        *policy.keys,
        *policy.other_keys,
        *policy.identities,
        *policy.mirrors,
        *policy.requirements,
        *policy.sources,
    ]
    applied = [block for block in blocks if _matches(block, address)]
    for block in blocks:
        missed = _find_hostless_match(block.providers, address)
        if missed and all(replace(other, rule=block.rule, providers=block.providers) != block for other in applied):
            problem = _report_miss(block.rule, missed, address, meaning=f'"{missed.hostname}/{missed}"')
            if _leaves_unprotected(block, address, policy):
                message = f"{problem.message}. The rule matches no locked provider"
                hint = f'{problem.hint}. If the rule is only for OpenTofu, write "{missed.hostname}/{missed}" instead'
                problem = replace(problem, severity=Severity.ERROR, message=message, hint=hint)
            yield problem

    # In a `deny` block such a pattern matches both default registries, but no private one.
    misses = [(item, missed) for item in policy.denials if (missed := _find_hostless_match(item.providers, address))]
    if not misses:
        return
    applied_denials = {
        (denial.versions, denial.signing_key) for denial in policy.denials if denial.covers_provider(address)
    }
    for denial, missed in misses:
        is_excepted = any(pattern.matches(address) for pattern in denial.exceptions)
        is_covered = (denial.versions, denial.signing_key) in applied_denials
        if not is_excepted and not is_covered:
            yield _report_miss(denial.rule, missed, address, meaning="only the Terraform and OpenTofu registries")


def _find_hostless_match(patterns: Iterable[ProviderPattern], address: ProviderAddress) -> ProviderPattern | None:
    """Return a pattern without a host that would match the provider if it had the provider's host."""
    for pattern in patterns:
        if _is_hostless(pattern) and replace(pattern, hostname=address.hostname.ascii).matches(address):
            return pattern
    return None


def _is_hostless(pattern: ProviderPattern) -> bool:
    return pattern.text.count("/") == 1


def _report_miss(rule: Rule, pattern: ProviderPattern, address: ProviderAddress, *, meaning: str) -> Problem:
    return Problem(
        code=ProblemCode.PATTERN_MISSES_HOST,
        severity=Severity.WARNING,
        message=f'{rule} does not apply to {address}, because without a hostname "{pattern}" means {meaning}',
        hint=f'add "{address.hostname.display}/{pattern}" to the rule\'s `providers`',
    )
