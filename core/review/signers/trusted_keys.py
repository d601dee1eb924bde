"""Look up whether the policy trusts a signing key for a provider."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Literal

from lockwarden.core.policy.model import Policy
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.key_use import KeyUse
from lockwarden.core.values.addresses import ProviderAddress

Trust = str | Literal[False] | None
"""The location of the pinning rule, False if only other keys are pinned, or None if no key is pinned."""


def key_trust(policy: Policy, address: ProviderAddress, fingerprint: str) -> Trust:
    """Look up a primary key's full fingerprint. Trust does not prove who owns the key.

    Every applicable policy that pins keys for the provider must pin this one.
    """
    results = [trust for trust in (_trust(layer, address, fingerprint) for layer in policy.each) if trust is not None]
    return None if not results else all(results) and results[0]


def _trust(policy: Policy, address: ProviderAddress, fingerprint: str) -> Trust:
    keys = policy.keys_for(address)
    if not keys:
        return None
    return next((str(key.rule) for key in keys if key.fingerprint == fingerprint), False)


def trust_in_run(reviews: Iterable[Review], use: KeyUse) -> Trust:
    """Return the first rule in any review that pins the key for a provider it was offered for."""
    addresses = dict.fromkeys(signing.address for signing in use.signings)
    results = [
        key_trust(review.standards.policy, address, use.key.fingerprint) for review in reviews for address in addresses
    ]
    return next((trust for trust in results if trust), False if False in results else None)


def is_distrusted(policy: Policy, use: KeyUse) -> bool:
    """Return whether the key actually signed a provider for which the policy pins other keys."""
    return any(key_trust(policy, address, use.key.fingerprint) is False for address in _signed_for(use))


def is_trusted(policy: Policy, use: KeyUse) -> bool:
    """Return whether the key is pinned for any provider it was offered for."""
    return any(key_trust(policy, signing.address, use.key.fingerprint) for signing in use.signings)


def trust_in_words(trust: Trust) -> str:
    """Return display text, or an empty string if no key is pinned."""
    if trust is None:
        return ""
    return f"trusted by {trust}" if trust else "not pinned by the policy for this provider"


def trust_warning(policy: Policy, use: KeyUse) -> str:
    """Return a warning if trusting the key would suppress a key-change error."""
    conflicting = [address for address in _signed_for(use) if key_trust(policy, address, use.key.fingerprint) is False]
    rules = dict.fromkeys(str(key.rule) for address in conflicting for key in policy.keys_for(address))
    if not rules:
        return ""
    return (
        f"A different key is pinned in {', '.join(rules)}. First confirm this key with the publisher, outside "
        "the registry."
    )


def _signed_for(use: KeyUse) -> tuple[ProviderAddress, ...]:
    return tuple(signing.address for signing in use.signings if signing.made_here)
