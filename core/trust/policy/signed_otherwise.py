"""Verify non-GPG signatures with the policy's keys and identities.

These signatures only add evidence. They never change GPG results or those of other sources.
"""

from collections.abc import Sequence
from datetime import datetime

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import Observation, OtherSignature
from lockwarden.core.authentication.evidence.seen_signatures import MaterialKind, SeenSignature
from lockwarden.core.authentication.evidence.source_answers import Audit, SourceResult
from lockwarden.core.authentication.keys.public_keys import decode_pem_public_key
from lockwarden.core.authentication.keys.schemes import EvidenceState
from lockwarden.core.trust.policy.model import OtherKey, Policy, TrustedIdentity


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
    def has_signers(self) -> bool:
        return bool(self.keys or self.identities)

    @classmethod
    def of(cls, policy: Policy, audit: Audit, now: datetime) -> OtherRules:
        return cls(
            keys=policy.other_keys_for(audit.address),
            identities=policy.identities_for(audit.address),
            known_keys=tuple(key for layer in policy.layers for key in layer.other_keys),
            version=str(audit.version),
            now=now,
        )


def evaluate_other_signatures(answer: SourceResult, rules: OtherRules) -> SourceResult:
    if not answer.other_signatures and not any(
        isinstance(observation, OtherSignature) for _, observation in answer.observations
    ):
        return answer
    cache: dict[int, SeenSignature] = {}

    def evaluate(signature: SeenSignature) -> SeenSignature:
        # All hashes that a signature covers share one object, so verify it once.
        if id(signature) not in cache:
            cache[id(signature)] = evaluate_other_signature(signature, rules)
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


def evaluate_other_signature(seen: SeenSignature, rules: OtherRules) -> SeenSignature:
    """Verify a signature and attach the rule that trusts its signer.

    A good signature without a rule identifies the signer but is not accepted.
    """
    seen, material = replace(seen, rule=""), seen.material  # only the policy may set the rule
    if seen.state is EvidenceState.NO_KNOWN_KEY and material is not None:
        if material.kind is MaterialKind.IDENTITY_BUNDLE:
            from lockwarden.core.authentication.cosign.keyless import attach_claimed_identity
            from lockwarden.core.trust.policy.signing_identities import match_identities

            return match_identities(attach_claimed_identity(seen, material), material, rules.identities, rules.version)
        keys = [key.public_key for key in rules.known_keys if key.scheme is seen.scheme and key.public_key]
        from lockwarden.core.authentication.cosign.key_verification import verify_with_keys

        seen = verify_with_keys(seen, material, map(decode_pem_public_key, keys))
    return _match_key_rule(seen, rules) if seen.state is EvidenceState.GOOD else seen


def _match_key_rule(signature: SeenSignature, rules: OtherRules) -> SeenSignature:
    """Attach the rule for a good signature's key, or mark the key as expired."""
    keys = [
        key for key in rules.keys if (key.scheme, key.fingerprint) == (signature.scheme, signature.signer.fingerprint)
    ]
    valid_keys = [key for key in keys if _is_key_valid(key, signature, rules.now)]
    if valid_keys:
        return replace(signature, rule=str(valid_keys[0].rule))
    if keys:
        return replace(signature, state=EvidenceState.KEY_EXPIRED, detail=_describe_key_expiry(keys, signature))
    return signature


def _is_key_valid(key: OtherKey, signature: SeenSignature, now: datetime) -> bool:
    return key.not_after is None or (signature.signed_at or now) <= key.not_after


def _describe_key_expiry(keys: Sequence[OtherKey], signature: SeenSignature) -> str:
    last = max(key.not_after for key in keys if key.not_after is not None)
    expiry = f"{last:%Y-%m-%d} ({keys[0].rule})"
    if signature.signed_at:
        return f"the key expired on {expiry}, before the signature was made on {signature.signed_at:%Y-%m-%d}"
    return f"the key expired on {expiry}, and no verified timestamp shows that the signature was made earlier"
