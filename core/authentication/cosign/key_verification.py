"""Verifies cosign signatures against the public keys in a policy."""

from collections.abc import Iterable
from typing import Final

from msgspec.structs import replace

from lockwarden.core.authentication.cosign.keys import VerificationResult, verify_cosign_signature
from lockwarden.core.authentication.evidence.seen_signatures import SeenSignature, SignatureMaterial
from lockwarden.core.authentication.keys.public_keys import compute_spki_fingerprint
from lockwarden.core.authentication.keys.schemes import EvidenceState

_NOT_PURE_ED25519: Final = (
    "the signature does not match the Ed25519 key. It may use cosign's Ed25519ph variant, which is not supported"
)


def verify_with_keys(signature: SeenSignature, material: SignatureMaterial, keys: Iterable[bytes]) -> SeenSignature:
    """Verify a signature against DER-encoded keys, starting with the key in its hint.

    Only a failure with the hinted key makes the signature bad. A failure with any other key leaves the signer unknown.
    """
    keys_by_fingerprint = {compute_spki_fingerprint(spki): spki for spki in keys}
    ordered = sorted(keys_by_fingerprint.items(), key=lambda item: item[0] != material.hint)
    results = {}
    for fingerprint, spki in ordered:
        results[fingerprint] = verify_cosign_signature(spki, material.signed, material.signature)
        if results[fingerprint] is VerificationResult.GOOD:
            return replace(
                signature,
                signer=replace(signature.signer, fingerprint=fingerprint),
                state=material.after,
                detail=material.after_detail,
            )
    match results.get(material.hint):
        case VerificationResult.WRONG:
            return replace(
                signature,
                state=EvidenceState.BAD,
                detail="the signature claims to be from a key in the policy, but fails verification with that key",
            )
        case VerificationResult.NOT_AS_PURE_ED25519:
            return replace(signature, state=EvidenceState.UNSUPPORTED, detail=_NOT_PURE_ED25519)
        case _:
            return replace(signature, detail=_describe_unknown_signer(results.values()))


def _describe_unknown_signer(results: Iterable[VerificationResult]) -> str:
    attempts = list(results)
    if not attempts:
        return "the policy has no cosign public key to verify this signature with"
    keys = (
        "the cosign key in the policy"
        if len(attempts) == 1
        else f"any of the {len(attempts)} cosign keys in the policy"
    )
    ed25519_note = f" ({_NOT_PURE_ED25519})" if VerificationResult.NOT_AS_PURE_ED25519 in attempts else ""
    return f"the signature is corrupt or was not made by {keys}{ed25519_note}"
