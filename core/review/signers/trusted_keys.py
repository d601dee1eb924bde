"""Look up whether the policy trusts a signing key for a provider."""

from collections.abc import Iterable
from typing import Literal

from lockwarden.core.policy.model import Policy
from lockwarden.core.review.review import Review
from lockwarden.core.review.signers.key_use import KeyUse
from lockwarden.core.values import ProviderAddress

KeyTrust = str | Literal[False] | None
"""The location of the pinning rule, False if only other keys are pinned, or None if no key is pinned."""


def get_key_trust(policy: Policy, address: ProviderAddress, fingerprint: str) -> KeyTrust:
    """Look up a primary key's full fingerprint. Trust does not prove who owns the key.

    Every applicable policy that pins keys for the provider must pin this one.
    """
    results = [
        trust
        for trust in (_get_layer_trust(layer, address, fingerprint) for layer in policy.layers)
        if trust is not None
    ]
    return None if not results else all(results) and results[0]


def _get_layer_trust(policy: Policy, address: ProviderAddress, fingerprint: str) -> KeyTrust:
    keys = policy.keys_for(address)
    if not keys:
        return None
    return next((str(key.rule) for key in keys if key.fingerprint == fingerprint), False)


def get_run_key_trust(reviews: Iterable[Review], use: KeyUse) -> KeyTrust:
    """Return the first rule in any review that pins the key for a provider it was offered for."""
    addresses = dict.fromkeys(signing.address for signing in use.signings)
    results = [
        get_key_trust(review.context.policy, address, use.key.fingerprint)
        for review in reviews
        for address in addresses
    ]
    return next((trust for trust in results if trust), False if False in results else None)


def is_distrusted(policy: Policy, use: KeyUse) -> bool:
    """Return whether the key actually signed a provider for which the policy pins other keys."""
    return any(get_key_trust(policy, address, use.key.fingerprint) is False for address in _list_signed_providers(use))


def is_trusted(policy: Policy, use: KeyUse) -> bool:
    """Return whether the key is pinned for any provider it was offered for."""
    return any(get_key_trust(policy, signing.address, use.key.fingerprint) for signing in use.signings)


def describe_key_trust(trust: KeyTrust) -> str:
    """Return display text, or an empty string if no key is pinned."""
    if trust is None:
        return ""
    return f"pinned by {trust}" if trust else "not pinned by the policy for this provider"


def build_trust_warning(policy: Policy, use: KeyUse) -> str:
    """Return a warning if trusting the key would suppress a key-change error."""
    conflicting = [
        address
        for address in _list_signed_providers(use)
        if get_key_trust(policy, address, use.key.fingerprint) is False
    ]
    rules = dict.fromkeys(str(key.rule) for address in conflicting for key in policy.keys_for(address))
    if not rules:
        return ""
    return (
        f"A different key is pinned in {', '.join(rules)}. Before you pin the new key, confirm its "
        "fingerprint directly with the publisher."
    )


def _list_signed_providers(use: KeyUse) -> tuple[ProviderAddress, ...]:
    return tuple(signing.address for signing in use.signings if signing.is_issuer)
