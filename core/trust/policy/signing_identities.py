"""Match keyless signatures against the policy's signing identities."""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from lockwarden.core.authentication.cosign.keyless import verify_keyless
from lockwarden.core.authentication.evidence.seen_signatures import SeenSignature, SignatureMaterial
from lockwarden.core.authentication.keys.schemes import EvidenceState, Signer
from lockwarden.core.trust.policy.model import TrustedIdentity


def match_identities(
    seen: SeenSignature, material: SignatureMaterial, rules: Iterable[TrustedIdentity], version: str
) -> SeenSignature:
    """Verify a Sigstore bundle against each rule's trusted root and identity.

    Without a rule there is no trusted root, so nothing is verified. A malformed signature is returned unchanged.
    """
    if seen.state is not EvidenceState.NO_KNOWN_KEY:
        return seen
    best: SeenSignature | None = None
    for rule in rules:
        verified = verify_keyless(seen, material, rule.trusted_root)
        if verified.state is EvidenceState.GOOD:
            fields = ", ".join(_find_mismatched_fields(verified.signer, rule, version))
            if not fields:
                return replace(verified, rule=str(rule.rule))
            detail = (
                f"the signing certificate does not match the `signing_identity` block at {rule.rule} (different "
                f"{fields})"
            )
            verified = replace(verified, state=EvidenceState.IDENTITY_MISMATCH, detail=detail)
        if best is None or verified.state is EvidenceState.IDENTITY_MISMATCH:
            best = verified
    return best or replace(
        seen, detail="not verified because the policy has no `signing_identity` block for this provider"
    )


def _find_mismatched_fields(signer: Signer, rule: TrustedIdentity, version: str) -> Iterator[str]:
    """Yield the fields that differ from the rule. The comparison is exact and case-sensitive."""
    if signer.issuer != rule.issuer:
        yield "issuer"
    if signer.subject != rule.subject_for(version):
        yield "subject"
    if rule.source_repository and signer.source_repository != rule.source_repository:
        yield "source repository"
    if rule.source_ref and signer.source_ref != rule.ref_for(version):
        yield "ref"
