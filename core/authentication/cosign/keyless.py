"""Verifies keyless Sigstore bundles offline against a user-supplied trusted root.

The optional `sigstore` package, imported lazily and only here, verifies the certificate chain, log entry and
timestamps. Lockwarden checks the validity periods of logs and authorities, the signed subject and the signer's
identity.
"""

import json
from datetime import UTC, datetime
from functools import lru_cache
from importlib.util import find_spec
from typing import Any, Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.cosign.bundle_parts import BundleParts, parse_bundle_parts
from lockwarden.core.authentication.cosign.certificates import read_certificate_identity
from lockwarden.core.authentication.cosign.strict_json import EvidenceError, decode_any_base64, read_object
from lockwarden.core.authentication.evidence.seen_signatures import SeenSignature, SignatureMaterial
from lockwarden.core.authentication.keys.schemes import EvidenceState, LogState

SIGSTORE_INSTALL_HINT: Final = "install the `lockwarden[sigstore]` extra to verify keyless signatures"
ROOT_TYPE: Final = "application/vnd.dev.sigstore.trustedroot+json;version=0.1"
_MAX_ERROR_LENGTH: Final = 200


class IdentityOutcome(Struct, frozen=True, kw_only=True):
    """The result of verifying a bundle against one trusted root."""

    state: EvidenceState
    detail: str = ""
    signed_at: datetime | None = None


def attach_claimed_identity(signature: SeenSignature, material: SignatureMaterial) -> SeenSignature:
    """Attach the identity from the certificate. It is not verified and may be forged."""
    try:
        parts = parse_bundle_parts(read_object(material.signed))
        return replace(signature, signer=read_certificate_identity(parts.certificate), material=material)
    except EvidenceError as error:
        return replace(signature, state=EvidenceState.MALFORMED, detail=f"the Sigstore bundle {error}")


def verify_keyless(signature: SeenSignature, material: SignatureMaterial, root: bytes) -> SeenSignature:
    """Verify a keyless signature against a trusted root.

    A good result proves that an authority in the root issued the certificate and that it was valid at signing time.
    Whether the signer is authorised is up to the policy.
    """
    outcome = _verify_bundle(material.signed, root, signature.document.digest)
    if outcome.state is not EvidenceState.GOOD:
        return replace(signature, state=outcome.state, detail=outcome.detail)
    return replace(
        signature,
        state=material.after,
        detail=material.after_detail,
        signed_at=outcome.signed_at,
        log=LogState.VERIFIED,
    )


def is_sigstore_installed() -> bool:
    return find_spec("sigstore") is not None


@lru_cache(maxsize=1_024)
def _verify_bundle(data: bytes, root: bytes, digest: str) -> IdentityOutcome:
    if not is_sigstore_installed():
        return IdentityOutcome(state=EvidenceState.UNSUPPORTED, detail=SIGSTORE_INSTALL_HINT)
    try:
        trusted = read_object(root)
    except EvidenceError as error:
        return IdentityOutcome(state=EvidenceState.UNSUPPORTED, detail=f"the Sigstore trusted root file {error}")
    if trusted.get("mediaType") != ROOT_TYPE:
        return IdentityOutcome(
            state=EvidenceState.UNSUPPORTED, detail="the Sigstore trusted root file has an unsupported format version"
        )
    parts = parse_bundle_parts(read_object(data))
    log = _find_log(trusted, parts.log_id)
    if log is None:
        detail = "the Sigstore trusted root file may be out of date: it does not list the signature's transparency log"
        return IdentityOutcome(state=EvidenceState.LOG_UNKNOWN, detail=detail)
    return _verify_at_signing_time(data, root, trusted, parts, digest)


def _verify_at_signing_time(
    data: bytes, root: bytes, trusted: dict[str, Any], parts: BundleParts, digest: str
) -> IdentityOutcome:
    """Verify the bundle, then verify it again with only the logs and authorities valid at signing time."""
    outcome = _run_sigstore(data, root, digest, parts)
    if outcome.state is not EvidenceState.GOOD:
        return outcome
    if outcome.signed_at is None:
        return IdentityOutcome(
            state=EvidenceState.UNSUPPORTED,
            detail="cannot determine the time of signing: the Sigstore bundle has multiple timestamps, and "
            "Lockwarden needs either a single timestamp or one from the transparency log",
        )
    active_root = _filter_trusted_root(trusted, outcome.signed_at)
    if active_root == trusted:
        return outcome
    active_outcome = _run_sigstore(data, json.dumps(active_root).encode(), digest, parts)
    if active_outcome.state is EvidenceState.GOOD:
        return active_outcome
    return IdentityOutcome(
        state=EvidenceState.CERTIFICATE_NOT_VALID,
        detail="the signature was made outside the period in which the Sigstore trusted root trusts its "
        "transparency log or certificate authority",
    )


def _run_sigstore(data: bytes, root: bytes, digest: str, parts: BundleParts) -> IdentityOutcome:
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
                state=EvidenceState.UNSUPPORTED,
                detail="keyless signatures are supported only if their certificate has an ECDSA key",
            )
        if json.loads(bundle.to_json()).get("dsseEnvelope") is not None:
            verifier.verify_dsse(bundle, _AcceptAnyIdentity())
        else:
            hashed = Hashed(digest=bytes.fromhex(digest.partition(":")[2]), algorithm=HashAlgorithm.SHA2_256)
            verifier.verify_artifact(hashed, bundle, _AcceptAnyIdentity())
        return IdentityOutcome(state=EvidenceState.GOOD, signed_at=_get_signing_time(bundle, parts))
    except InvalidBundle as error:
        return IdentityOutcome(state=EvidenceState.MALFORMED, detail=_format_error(error))
    except CertValidationError as error:
        return IdentityOutcome(state=EvidenceState.CERTIFICATE_NOT_VALID, detail=_format_error(error))
    except VerificationError as error:
        return IdentityOutcome(state=_classify_error(str(error)), detail=_format_error(error))
    except Exception as error:  # sigstore leaks exceptions from its dependencies; treat them all as failures
        return IdentityOutcome(state=EvidenceState.MALFORMED, detail=_format_error(error))


class _AcceptAnyIdentity:
    """A sigstore policy that defers identity checks to Lockwarden's own policy."""

    def verify(self, cert: object) -> None:
        """Accept any certificate."""


def _classify_error(message: str) -> EvidenceState:
    """Map a sigstore error message to a state. An unrecognised error is a bad signature."""
    if "expired at time of signing" in message:
        return EvidenceState.CERTIFICATE_NOT_VALID
    if "Invalid Timestamp Response" in message:
        return EvidenceState.MALFORMED
    if "not enough sources of verified time" in message:
        return EvidenceState.LOG_PROOF_MISSING
    if "no Timestamp Authorities have been provided" in message:
        return EvidenceState.LOG_UNKNOWN
    return EvidenceState.BAD


def _get_signing_time(bundle: Any, parts: BundleParts) -> datetime | None:
    """Return the time from a verified bundle's inclusion promise or its only timestamp."""
    if parts.integrated_time is not None:
        return datetime.fromtimestamp(parts.integrated_time, tz=UTC)
    timestamps = bundle.verification_material.timestamp_verification_data.rfc3161_timestamps
    times: list[datetime] = [timestamp.tst_info.gen_time for timestamp in timestamps]
    return times[0] if len(times) == 1 else None


def _find_log(trusted: dict[str, Any], log_id: bytes) -> dict[str, Any] | None:
    for log in _get_objects(trusted, "tlogs"):
        identifier = log.get("logId")
        try:
            if isinstance(identifier, dict) and decode_any_base64(identifier.get("keyId"), "log ID") == log_id:
                return log
        except EvidenceError:
            continue
    return None


def _filter_trusted_root(trusted: dict[str, Any], when: datetime) -> dict[str, Any]:
    """Remove the authorities and logs that were not valid at `when`."""
    active: dict[str, Any] = {
        name: [party for party in _get_objects(trusted, name) if _is_valid_at(party, when)]
        for name in ("certificateAuthorities", "tlogs", "ctlogs", "timestampAuthorities")
        if name in trusted
    }
    return {**trusted, **active}


def _is_valid_at(party: dict[str, Any], when: datetime) -> bool:
    key = party.get("publicKey")
    period = party.get("validFor", key.get("validFor") if isinstance(key, dict) else None)
    if not isinstance(period, dict):
        return True
    try:
        start, end = (_parse_time(period.get(name)) for name in ("start", "end"))
    except ValueError:
        return False
    return (start is None or start <= when) and (end is None or when <= end)


def _parse_time(text: Any) -> datetime | None:
    """Parse a validity bound, where None means unbounded. Raises ValueError."""
    if text is None:
        return None
    timestamp = datetime.fromisoformat(str(text))
    return timestamp if timestamp.tzinfo else timestamp.replace(tzinfo=UTC)


def _get_objects(trusted: dict[str, Any], name: str) -> list[dict[str, Any]]:
    entries = trusted.get(name)
    return [entry for entry in entries if isinstance(entry, dict)] if isinstance(entries, list) else []


def _format_error(error: Exception) -> str:
    message = " ".join(str(error).split()) or type(error).__name__
    return message if len(message) <= _MAX_ERROR_LENGTH else f"{message[:_MAX_ERROR_LENGTH]}…"
