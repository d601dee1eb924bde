"""Verify non-GPG signatures with the policy's keys and identities.

These signatures only add evidence. They never change GPG results or those of other sources.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.evidence.observations import Observation, OtherSignature
from lockwarden.core.evidence.seen_signatures import MaterialKind, SeenSignature
from lockwarden.core.evidence.source_answers import Audit, SourceAnswer
from lockwarden.core.policy.model import OtherKey, Policy, TrustedIdentity
from lockwarden.core.values.public_keys import spki_of
from lockwarden.core.values.signature_schemes import EvidenceState


class OtherRules(Struct, frozen=True, kw_only=True):
    """One policy's non-GPG signer rules for a provider version."""

    keys: tuple[OtherKey, ...]
    """Keys trusted for this provider."""
    identities: tuple[TrustedIdentity, ...]
    known_keys: tuple[OtherKey, ...]
    """All keys in the policy, to distinguish a key trusted for other providers from an unknown one."""
    version: str
    now: datetime

    @property
    def names_somebody(self) -> bool:
        return bool(self.keys or self.identities)

    @classmethod
    def of(cls, policy: Policy, audit: Audit, now: datetime) -> OtherRules:
        return cls(
            keys=policy.other_keys_for(audit.address),
            identities=policy.identities_for(audit.address),
            known_keys=tuple(key for layer in policy.each for key in layer.other_keys),
            version=str(audit.version),
            now=now,
        )


def under_rules(answer: SourceAnswer, rules: OtherRules) -> SourceAnswer:
    if not answer.other_signatures and not any(
        isinstance(observation, OtherSignature) for _, observation in answer.observations
    ):
        return answer
    cache: dict[int, SeenSignature] = {}

    def evaluate(signature: SeenSignature) -> SeenSignature:
        # All hashes that a signature covers share one object, so verify it once.
        if id(signature) not in cache:
            cache[id(signature)] = judged(signature, rules)
        return cache[id(signature)]

    def update(observation: Observation) -> Observation:
        if isinstance(observation, OtherSignature):
            return replace(observation, signature=evaluate(observation.signature))
        return observation

    return replace(
        answer,
        observations=tuple((hash_, update(observation)) for hash_, observation in answer.observations),
        other_signatures=tuple(map(evaluate, answer.other_signatures)),
    )


def judged(seen: SeenSignature, rules: OtherRules) -> SeenSignature:
    """Verify a signature and attach the rule that trusts its signer.

    A good signature without a rule identifies the signer but is not accepted.
    """
    seen, material = replace(seen, rule=""), seen.material  # only the policy may set the rule
    if seen.state is EvidenceState.NO_KNOWN_KEY and material is not None:
        if material.kind is MaterialKind.IDENTITY_BUNDLE:
            from lockwarden.core.policy.signing_identities import by_identities
            from lockwarden.core.signing.cosign.keyless import claiming

            return by_identities(claiming(seen, material), material, rules.identities, rules.version)
        keys = [key.public_key for key in rules.known_keys if key.scheme is seen.scheme and key.public_key]
        from lockwarden.core.signing.cosign.key_verification import by_keys

        seen = by_keys(seen, material, map(spki_of, keys))
    return _named(seen, rules) if seen.state is EvidenceState.GOOD else seen


def _named(seen: SeenSignature, rules: OtherRules) -> SeenSignature:
    """Attach the rule for a good signature's key, or mark the key as expired."""
    keys = [key for key in rules.keys if (key.scheme, key.fingerprint) == (seen.scheme, seen.signer.fingerprint)]
    valid_keys = [key for key in keys if _holds(key, seen, rules.now)]
    if valid_keys:
        return replace(seen, rule=str(valid_keys[0].rule))
    if keys:
        return replace(seen, state=EvidenceState.KEY_EXPIRED, detail=_ended(keys, seen))
    return seen


def _holds(key: OtherKey, seen: SeenSignature, now: datetime) -> bool:
    return key.not_after is None or (seen.signed_at or now) <= key.not_after


def _ended(named: Sequence[OtherKey], seen: SeenSignature) -> str:
    last = max(key.not_after for key in named if key.not_after is not None)
    timing = (
        f"the signature is dated {seen.signed_at:%Y-%m-%d}"
        if seen.signed_at
        else "the signature has no verified timestamp"
    )
    return f"the key expired on {last:%Y-%m-%d} ({named[0].rule}) and {timing}"
