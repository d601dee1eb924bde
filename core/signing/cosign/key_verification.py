"""Verifies cosign signatures against the public keys in a policy."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from msgspec.structs import replace

from lockwarden.core.evidence.seen_signatures import SeenSignature, SignatureMaterial
from lockwarden.core.signing.cosign.keys import Verified, verified
from lockwarden.core.values.public_keys import fingerprint_of
from lockwarden.core.values.signature_schemes import EvidenceState

_NOT_PURE: Final = (
    "the signature does not verify as pure Ed25519, and cosign's pre-hashed variant (Ed25519ph) is not supported"
)


def by_keys(seen: SeenSignature, material: SignatureMaterial, keys: Iterable[bytes]) -> SeenSignature:
    """Verify a signature against DER-encoded keys, starting with the key in its hint.

    Only a failure with the hinted key makes the signature bad. A failure with any other key leaves the signer unknown.
    """
    keys_by_fingerprint = {fingerprint_of(spki): spki for spki in keys}
    ordered = sorted(keys_by_fingerprint.items(), key=lambda item: item[0] != material.hint)
    results = {}
    for fingerprint, spki in ordered:
        results[fingerprint] = verified(spki, material.signed, material.signature)
        if results[fingerprint] is Verified.GOOD:
            return replace(
                seen,
                signer=replace(seen.signer, fingerprint=fingerprint),
                state=material.after,
                detail=material.after_detail,
            )
    match results.get(material.hint):
        case Verified.WRONG:
            return replace(
                seen, state=EvidenceState.BAD, detail="the signature does not verify with the key it claims to be from"
            )
        case Verified.NOT_AS_PURE_ED25519:
            return replace(seen, state=EvidenceState.UNSUPPORTED, detail=_NOT_PURE)
        case _:
            return replace(seen, detail=_unknown(results.values()))


def _unknown(results: Iterable[Verified]) -> str:
    attempts = list(results)
    if not attempts:
        return "the policy has no key to verify this signature with"
    keys = "the configured key" if len(attempts) == 1 else f"any of the {len(attempts)} configured keys"
    ed25519_note = f" ({_NOT_PURE})" if Verified.NOT_AS_PURE_ED25519 in attempts else ""
    return f"the signature is corrupt or was not made by {keys}{ed25519_note}"
