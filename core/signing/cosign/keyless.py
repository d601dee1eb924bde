"""Verifies keyless Sigstore bundles offline against a user-supplied trusted root.

The optional `sigstore` package, imported lazily and only here, verifies the certificate chain, log entry and
timestamps. Lockwarden checks the validity periods of logs and authorities, the signed subject and the signer's
identity.
"""

from __future__ import annotations

import json
from datetime import UTC, datetime
from functools import lru_cache
from importlib.util import find_spec
from typing import Any, Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.evidence.seen_signatures import SeenSignature, SignatureMaterial
from lockwarden.core.signing.cosign.bundle_parts import BundleParts, bundle_parts
from lockwarden.core.signing.cosign.certificates import named_signer
from lockwarden.core.signing.cosign.strict_json import EvidenceError, any_base64, read_object
from lockwarden.core.values.signature_schemes import EvidenceState, LogState

HOW_TO_INSTALL: Final = "install the `lockwarden[sigstore]` extra to verify keyless signatures"
ROOT_TYPE: Final = "application/vnd.dev.sigstore.trustedroot+json;version=0.1"
_LONGEST: Final = 200


class IdentityOutcome(Struct, frozen=True, kw_only=True):
    """The result of verifying a bundle against one trusted root."""

    state: EvidenceState
    detail: str = ""
    signed_at: datetime | None = None


def claiming(seen: SeenSignature, material: SignatureMaterial) -> SeenSignature:
    """Attach the identity from the certificate. It is not verified and may be forged."""
    try:
        parts = bundle_parts(read_object(material.signed))
        return replace(seen, signer=named_signer(parts.certificate), material=material)
    except EvidenceError as error:
        return replace(seen, state=EvidenceState.MALFORMED, detail=f"the bundle {error}")


def by_identity(seen: SeenSignature, material: SignatureMaterial, root: bytes) -> SeenSignature:
    """Verify a keyless signature against a trusted root.

    A good result proves that an authority in the root issued the certificate and that it was valid at signing time.
    Whether the signer is authorised is up to the policy.
    """
    outcome = _verified(material.signed, root, seen.document.digest)
    if outcome.state is not EvidenceState.GOOD:
        return replace(seen, state=outcome.state, detail=outcome.detail)
    return replace(
        seen,
        state=material.after,
        detail=material.after_detail,
        signed_at=outcome.signed_at,
        log=LogState.VERIFIED,
    )


def installed() -> bool:
    return find_spec("sigstore") is not None


@lru_cache(maxsize=1_024)
def _verified(data: bytes, root: bytes, digest: str) -> IdentityOutcome:
    if not installed():
        return IdentityOutcome(state=EvidenceState.UNSUPPORTED, detail=HOW_TO_INSTALL)
    try:
        trusted = read_object(root)
    except EvidenceError as error:
        return IdentityOutcome(state=EvidenceState.UNSUPPORTED, detail=f"the trusted root {error}")
    if trusted.get("mediaType") != ROOT_TYPE:
        return IdentityOutcome(
            state=EvidenceState.UNSUPPORTED, detail="the trusted root has an unsupported format version"
        )
    parts = bundle_parts(read_object(data))
    log = _log(trusted, parts.log_id)
    if log is None:
        detail = "the signature's transparency log is not in the trusted root, which may be out of date"
        return IdentityOutcome(state=EvidenceState.LOG_UNKNOWN, detail=detail)
    return _by_library(data, root, trusted, parts, digest)


def _by_library(data: bytes, root: bytes, trusted: dict[str, Any], parts: BundleParts, digest: str) -> IdentityOutcome:
    """Verify the bundle, then verify it again with only the logs and authorities valid at signing time."""
    outcome = _asked(data, root, digest, parts)
    if outcome.state is not EvidenceState.GOOD:
        return outcome
    if outcome.signed_at is None:
        return IdentityOutcome(
            state=EvidenceState.UNSUPPORTED,
            detail="the bundle has multiple timestamps and no inclusion promise from the transparency log",
        )
    active_root = _living_at(trusted, outcome.signed_at)
    if active_root == trusted:
        return outcome
    active_outcome = _asked(data, json.dumps(active_root).encode(), digest, parts)
    if active_outcome.state is EvidenceState.GOOD:
        return active_outcome
    return IdentityOutcome(
        state=EvidenceState.CERTIFICATE_NOT_VALID,
        detail="the transparency log or certificate authority was not valid at signing time",
    )


def _asked(data: bytes, root: bytes, digest: str, parts: BundleParts) -> IdentityOutcome:
    from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePublicKey
    from sigstore.errors import CertValidationError, VerificationError
    from sigstore.hashes import Hashed
    from sigstore.models import Bundle, InvalidBundle, TrustedRoot
    from sigstore.verify import Verifier
    from sigstore_models.common.v1 import HashAlgorithm
    from sigstore_models.trustroot.v1 import TrustedRoot as RootDocument

    try:
        verifier = Verifier(trusted_root=TrustedRoot(RootDocument.from_json(root)))
        bundle = Bundle.from_json(data)
        if not isinstance(bundle.signing_certificate.public_key(), EllipticCurvePublicKey):
            return IdentityOutcome(
                state=EvidenceState.UNSUPPORTED, detail="only certificates with ECDSA keys are supported"
            )
        if bundle._dsse_envelope is not None:
            verifier.verify_dsse(bundle, _Anybody())
        else:
            hashed = Hashed(digest=bytes.fromhex(digest.partition(":")[2]), algorithm=HashAlgorithm.SHA2_256)
            verifier.verify_artifact(hashed, bundle, _Anybody())
        return IdentityOutcome(state=EvidenceState.GOOD, signed_at=_proven_time(bundle, parts))
    except InvalidBundle as error:
        return IdentityOutcome(state=EvidenceState.MALFORMED, detail=_shown(error))
    except CertValidationError as error:
        return IdentityOutcome(state=EvidenceState.CERTIFICATE_NOT_VALID, detail=_shown(error))
    except VerificationError as error:
        return IdentityOutcome(state=_state_of(str(error)), detail=_shown(error))
    except Exception as error:  # sigstore leaks exceptions from its dependencies; treat them all as failures
        return IdentityOutcome(state=EvidenceState.MALFORMED, detail=_shown(error))


class _Anybody:
    """A sigstore policy that defers identity checks to Lockwarden's own policy."""

    def verify(self, cert: object) -> None:
        """Accept any certificate."""


def _state_of(said: str) -> EvidenceState:
    """Map a sigstore error message to a state. An unrecognised error is a bad signature."""
    if "expired at time of signing" in said:
        return EvidenceState.CERTIFICATE_NOT_VALID
    if "Invalid Timestamp Response" in said:
        return EvidenceState.MALFORMED
    if "not enough sources of verified time" in said:
        return EvidenceState.LOG_PROOF_MISSING
    if "no Timestamp Authorities have been provided" in said:
        return EvidenceState.LOG_UNKNOWN
    return EvidenceState.BAD


def _proven_time(bundle: Any, parts: BundleParts) -> datetime | None:
    """Return the time from a verified bundle's inclusion promise or its only timestamp."""
    if parts.promised_at is not None:
        return datetime.fromtimestamp(parts.promised_at, tz=UTC)
    timestamps = bundle.verification_material.timestamp_verification_data.rfc3161_timestamps
    times: list[datetime] = [timestamp.tst_info.gen_time for timestamp in timestamps]
    return times[0] if len(times) == 1 else None


def _log(trusted: dict[str, Any], log_id: bytes) -> dict[str, Any] | None:
    for log in _listed(trusted, "tlogs"):
        identifier = log.get("logId")
        try:
            if isinstance(identifier, dict) and any_base64(identifier.get("keyId"), "log ID") == log_id:
                return log
        except EvidenceError:
            continue
    return None


def _living_at(trusted: dict[str, Any], when: datetime) -> dict[str, Any]:
    """Remove the authorities and logs that were not valid at `when`."""
    active: dict[str, Any] = {
        name: [party for party in _listed(trusted, name) if _in_force(party, when)]
        for name in ("certificateAuthorities", "tlogs", "ctlogs", "timestampAuthorities")
        if name in trusted
    }
    return {**trusted, **active}


def _in_force(party: dict[str, Any], when: datetime) -> bool:
    key = party.get("publicKey")
    period = party.get("validFor", key.get("validFor") if isinstance(key, dict) else None)
    if not isinstance(period, dict):
        return True
    try:
        start, end = (_time(period.get(name)) for name in ("start", "end"))
    except ValueError:
        return False
    return (start is None or start <= when) and (end is None or when <= end)


def _time(text: Any) -> datetime | None:
    """Parse a validity bound, where None means unbounded. Raises ValueError."""
    if text is None:
        return None
    timestamp = datetime.fromisoformat(str(text))
    return timestamp if timestamp.tzinfo else timestamp.replace(tzinfo=UTC)


def _listed(trusted: dict[str, Any], name: str) -> list[dict[str, Any]]:
    entries = trusted.get(name)
    return [entry for entry in entries if isinstance(entry, dict)] if isinstance(entries, list) else []


def _shown(error: Exception) -> str:
    message = " ".join(str(error).split()) or type(error).__name__
    return message if len(message) <= _LONGEST else f"{message[:_LONGEST]}…"
