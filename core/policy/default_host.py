"""Warn about policy rules that miss a provider only because their pattern omits the host."""

from collections.abc import Iterator

from msgspec.structs import replace

from lockwarden.core.evidence.source_answers import Problem
from lockwarden.core.policy.model import (
    OtherKey,
    Policy,
    PolicyRequirement,
    SavedSources,
    TrustedIdentity,
    TrustedKey,
    TrustedMirror,
)
from lockwarden.core.values import ProblemCode, ProviderAddress, Severity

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
    host = address.hostname.ascii
    for block in blocks:
        hostless = (pattern for pattern in block.providers if pattern.text.count("/") == 1)
        missed = next((pattern for pattern in hostless if replace(pattern, hostname=host).matches(address)), None)
        if missed and all(replace(other, rule=block.rule, providers=block.providers) != block for other in applied):
            yield Problem(
                code=ProblemCode.PATTERN_MISSES_HOST,
                severity=Severity.WARNING,
                message=f'{block.rule} does not apply to {address}, because without a hostname "{missed}" means '
                f'"{missed.hostname}/{missed}"',
                hint=f'add "{address.hostname.display}/{missed}" to the rule\'s `providers`',
            )
