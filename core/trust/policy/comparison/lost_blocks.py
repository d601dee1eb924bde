"""Find the blocks of a hidden policy that would make the applied policy stricter if they were copied to it.

Each block is compared by itself, so whatever the applied policy grants on purpose is not reported.
Bans have a warning of their own, and an `ignore` block protects nothing.
"""

from collections.abc import Iterator, Mapping
from functools import lru_cache
from typing import NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.keys.schemes import DOCUMENT_SCHEMES
from lockwarden.core.trust.policy.comparison.requirements import compare_requirements
from lockwarden.core.trust.policy.comparison.scopes import (
    PolicyIndex,
    is_declared,
    list_scopes,
    relax_scope,
    widen_scope,
)
from lockwarden.core.trust.policy.comparison.signers import pins_index_signer
from lockwarden.core.trust.policy.comparison.sources import index_mirrors
from lockwarden.core.trust.policy.model import Policy, TrustedKey
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.values.urls.mirror_locations import comparable_location


class Block(NamedTuple):
    line: int
    kind: str


class LostBlocks(Struct, frozen=True, kw_only=True):
    blocks: tuple[Block, ...]
    """The blocks that any provider loses, in file order."""
    loses_approvals: bool
    """Whether the `approvals` block is lost. It applies to every provider."""
    has_loss: Mapping[ProviderPattern, bool]
    """Whether each scope loses one of `blocks`."""

    def affects(self, address: ProviderAddress) -> bool:
        patterns = widen_scope(ProviderPattern.for_address(address))
        scope = next(pattern for pattern in patterns if pattern in self.has_loss)
        return self.loses_approvals or self.has_loss[scope]


@lru_cache(maxsize=1024)
def find_lost_blocks(hidden: Policy, applied: Policy) -> LostBlocks:
    """Compare two files. The result is cached, because many roots have the same pair."""
    hidden_index, applied_index = PolicyIndex(hidden), PolicyIndex(applied)
    by_scope = {
        scope: set(_iter_lost_blocks(hidden_index.narrow(scope), applied_index.narrow(scope), scope))
        for scope in list_scopes(hidden, applied)
    }
    accepts_unsigned_approvals = hidden.approvals_signed and not applied.approvals_signed
    lacks_revocation = not hidden.revoked_signers <= applied.revoked_signers
    return LostBlocks(
        blocks=tuple(sorted(set[Block]().union(*by_scope.values()))),
        loses_approvals=accepts_unsigned_approvals or lacks_revocation,
        has_loss={scope: bool(blocks) for scope, blocks in by_scope.items()},
    )


def _iter_lost_blocks(hidden: Policy, applied: Policy, scope: ProviderPattern) -> Iterator[Block]:
    """Both policies have only the rules of this scope."""
    yield from _iter_lost_pins(hidden, applied)
    yield from _iter_lost_index_signers(hidden, applied)
    yield from _iter_lost_mirrors(hidden, applied)
    yield from _iter_lost_requirements(hidden, applied, scope)
    yield from _iter_lost_sources(hidden, applied)


def _iter_lost_pins(hidden: Policy, applied: Policy) -> Iterator[Block]:
    # A GPG pin does not apply to an in-house provider.
    if is_declared(applied):
        return
    pinned = {key.fingerprint for key in applied.keys}
    revoked = set[str]().union(*map(_list_revoked_parts, applied.keys))
    for key in hidden.keys:
        # Beside another pin, a copy would accept one more key. It is stricter only if its `public_key` revokes one.
        adds_revocation = key.fingerprint in pinned and not _list_revoked_parts(key) <= revoked
        if not pinned or adds_revocation:
            yield Block(key.rule.line, "signing_key")


def _list_revoked_parts(key: TrustedKey) -> set[str]:
    return {part.fingerprint for part in key.validity if part.revoked}


def _iter_lost_index_signers(hidden: Policy, applied: Policy) -> Iterator[Block]:
    """The first cosign key or identity makes a check report an unsigned OCI index. Any other signer only grants."""
    if pins_index_signer(applied):
        return
    for key in hidden.other_keys:
        if key.scheme not in DOCUMENT_SCHEMES:
            yield Block(key.rule.line, "signing_key")
    for identity in hidden.identities:
        yield Block(identity.rule.line, "signing_identity")


def _iter_lost_mirrors(hidden: Policy, applied: Policy) -> Iterator[Block]:
    """`trusted = false` overrides `trust_all_hashes` in the CLI configuration."""
    decided = index_mirrors(applied)
    for location, mirror in index_mirrors(hidden).items():
        if not mirror.trusted and location not in decided:
            yield Block(mirror.rule.line, "mirror")


def _iter_lost_requirements(hidden: Policy, applied: Policy, scope: ProviderPattern) -> Iterator[Block]:
    # A copy would ask as little of a declared provider as the applied policy's own blocks do.
    if is_declared(applied):
        hidden, applied = relax_scope(hidden, scope), relax_scope(applied, scope)
    for block in hidden.requirements:
        with_copy = replace(applied, requirements=(*applied.requirements, block))
        if any(change.is_weaker for change in compare_requirements(with_copy, applied)):
            yield Block(block.rule.line, "require")


def _iter_lost_sources(hidden: Policy, applied: Policy) -> Iterator[Block]:
    saved = {comparable_location(location) for block in applied.sources for location in block.mirrors}
    has_origin = any(block.with_origin for block in applied.sources)
    is_in_house = is_declared(applied)
    for block in hidden.sources:
        loses_mirror = not saved.issuperset(map(comparable_location, block.mirrors))
        loses_declaration = block.in_house and not is_in_house
        # No setting sends an in-house provider's name to a registry.
        loses_origin = block.with_origin and not has_origin and not is_in_house
        if loses_mirror or loses_declaration or loses_origin:
            yield Block(block.rule.line, "sources")
