"""Detect duplicate and contradictory policy rules, which are usually mistakes."""

from collections.abc import Hashable, Iterable, Iterator
from itertools import chain

from lockwarden.core.terraform.hcl.diagnostics import BlockDiagnostics
from lockwarden.core.trust.policy.model import OtherKey, PolicyRequirement, TrustedIdentity, TrustedKey, TrustedMirror
from lockwarden.core.trust.policy.require_settings import list_values
from lockwarden.core.values.provider_patterns import ProviderPattern


def report_duplicate_rules(
    keys: Iterable[TrustedKey],
    mirrors: Iterable[TrustedMirror],
    requirements: Iterable[PolicyRequirement],
    others: Iterable[OtherKey | TrustedIdentity],
    diagnostics: BlockDiagnostics,
) -> None:
    """Report duplicate blocks, and mirrors that are both trusted and untrusted for one pattern.

    Blocks may share a key or mirror if their providers differ.
    """
    mirrors = tuple(mirrors)
    seen: dict[Hashable, int] = {}
    for identity, line in chain(
        _identify_keys(keys),
        _identify_other_signers(others),
        _identify_mirrors(mirrors),
        _identify_requirements(requirements),
    ):
        if identity in seen:
            diagnostics.add(line, f"duplicate of the block on line {seen[identity]}", hint="remove the duplicate block")
        seen.setdefault(identity, line)
    _report_contradictions(mirrors, diagnostics)


def _identify_keys(keys: Iterable[TrustedKey]) -> Iterator[tuple[Hashable, int]]:
    for key in keys:
        yield ("key", key.fingerprint, frozenset(key.providers)), key.rule.line


def _identify_other_signers(others: Iterable[OtherKey | TrustedIdentity]) -> Iterator[tuple[Hashable, int]]:
    for signer in others:
        if isinstance(signer, OtherKey):
            yield ("key", signer.scheme, signer.fingerprint, frozenset(signer.providers)), signer.rule.line
        else:
            claims = (signer.issuer, signer.subject, signer.source_repository, signer.source_ref)
            yield ("identity", *claims, frozenset(signer.providers)), signer.rule.line


def _identify_mirrors(mirrors: Iterable[TrustedMirror]) -> Iterator[tuple[Hashable, int]]:
    for mirror in mirrors:
        yield ("mirror", mirror.location, mirror.trusted, frozenset(mirror.providers)), mirror.rule.line


def _identify_requirements(requirements: Iterable[PolicyRequirement]) -> Iterator[tuple[Hashable, int]]:
    for requirement in requirements:
        yield ("require", frozenset(requirement.providers), *list_values(requirement)), requirement.rule.line


def _report_contradictions(mirrors: Iterable[TrustedMirror], diagnostics: BlockDiagnostics) -> None:
    first_rules: dict[tuple[str, ProviderPattern], TrustedMirror] = {}
    for mirror in mirrors:
        for pattern in mirror.providers:
            first = first_rules.setdefault((mirror.location, pattern), mirror)
            if first.trusted is not mirror.trusted:
                diagnostics.add(
                    mirror.rule.line,
                    f"this block and the one on line {first.rule.line} disagree on whether the mirror is "
                    f"`trusted` for {pattern}",
                    hint="remove one of the two conflicting `mirror` blocks",
                )
