"""Warn about policy rules that miss a provider only because their pattern omits the host."""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.policy.model import (
    OtherKey,
    Policy,
    PolicyRequirement,
    Rule,
    SavedSources,
    TrustedIdentity,
    TrustedKey,
    TrustedMirror,
)
from lockwarden.core.values import ProblemCode, ProviderAddress, Severity
from lockwarden.core.values.provider_patterns import ProviderPattern

_Block = TrustedKey | OtherKey | TrustedIdentity | TrustedMirror | PolicyRequirement | SavedSources


def find_default_host_misses(policy: Policy, address: ProviderAddress) -> Iterator[Problem]:
    """Yield a warning for each such rule, unless a rule with the same settings applies to the provider."""
    blocks: list[_Block] = [
        *policy.keys,
        *policy.other_keys,
        *policy.identities,
        *policy.mirrors,
        *policy.requirements,
        *policy.sources,
    ]
    applied = [block for block in blocks if any(pattern.matches(address) for pattern in block.providers)]
    for block in blocks:
        missed = _find_hostless_match(block.providers, address)
        if missed and all(replace(other, rule=block.rule, providers=block.providers) != block for other in applied):
            yield _report_miss(block.rule, missed, address, meaning=f'"{missed.hostname}/{missed}"')

    # In a `deny` block such a pattern matches both default registries, but no private one.
    applied_denials = {
        (denial.versions, denial.signing_key) for denial in policy.denials if denial.covers_provider(address)
    }
    for denial in policy.denials:
        missed = _find_hostless_match(denial.providers, address)
        is_excepted = any(pattern.matches(address) for pattern in denial.exceptions)
        is_covered = (denial.versions, denial.signing_key) in applied_denials
        if missed and not is_excepted and not is_covered:
            yield _report_miss(denial.rule, missed, address, meaning="only the Terraform and OpenTofu registries")


def _find_hostless_match(patterns: Iterable[ProviderPattern], address: ProviderAddress) -> ProviderPattern | None:
    """Return a pattern without a host that would match the provider if it had the provider's host."""
    for pattern in patterns:
        is_hostless = pattern.text.count("/") == 1
        if is_hostless and replace(pattern, hostname=address.hostname.ascii).matches(address):
            return pattern
    return None


def _report_miss(rule: Rule, pattern: ProviderPattern, address: ProviderAddress, *, meaning: str) -> Problem:
    return Problem(
        code=ProblemCode.PATTERN_MISSES_HOST,
        severity=Severity.WARNING,
        message=f'{rule} does not apply to {address}, because without a hostname "{pattern}" means {meaning}',
        hint=f'add "{address.hostname.display}/{pattern}" to the rule\'s `providers`',
    )
