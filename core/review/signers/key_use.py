"""Collect the signing keys that sources offered, and what each one signed."""

from collections.abc import Iterable, Iterator
from datetime import datetime

from msgspec import Struct

from lockwarden.core.authentication.evidence.observations import SignedBy
from lockwarden.core.authentication.evidence.source_answers import Audit, DocumentSignature, Outcome, SourceResult
from lockwarden.core.authentication.keys.copies import is_signer_revoked, select_current_copies
from lockwarden.core.authentication.keys.signing_keys import ConclusionKind, KeyEvaluation, KeySeen, SignatureState
from lockwarden.core.review.exit_codes import ExitCode, combine_exit_codes, select_exit_code
from lockwarden.core.trust.policy.pins import signers_by_document
from lockwarden.core.values import Hash, ProviderAddress, Version


class SignedByKey(Struct, frozen=True, kw_only=True):
    """The result of verifying one document with one offered key."""

    address: ProviderAddress
    version: Version
    source: str
    document: str
    state: SignatureState
    signing_fingerprint: str
    """The key or subkey that made the signature. Empty if it was a different key."""
    signed_at: datetime | None
    valid_when_signed: bool
    detail: str
    """Reason for the state, such as a revocation reason."""
    hashes: frozenset[Hash]
    """The document's hashes that this key's signature covers."""

    @property
    def is_issuer(self) -> bool:
        """Whether this key made the signature, valid or not."""
        return bool(self.signing_fingerprint)


class KeyUse(Struct, frozen=True, kw_only=True):
    """A primary key and the documents it was offered for. Its owner is not verified."""

    key: KeySeen
    signings: tuple[SignedByKey, ...]

    @property
    def signed_hashes(self) -> frozenset[Hash]:
        return frozenset(hash_ for signing in self.signings for hash_ in signing.hashes)

    def is_revoked_for(self, signing: SignedByKey) -> bool:
        """Whether the key or subkey of a signature is revoked. Only another release's copy of the key may say so."""
        if is_signer_revoked(self.key.validity, self.key.fingerprint, signing.signing_fingerprint):
            return True
        same_signer = (other for other in self.signings if other.signing_fingerprint == signing.signing_fingerprint)
        return any(other.state is SignatureState.REVOKED for other in same_signer)


def get_signatures_exit_code(audits: Iterable[Audit]) -> ExitCode:
    """Return the exit code of `keys`.

    It is 1 if a client would reject a signature, and 3 if a source is unavailable or a provider has no source.
    """
    codes = [ExitCode.OK]
    for audit in audits:
        codes.append(select_exit_code(incomplete=not audit.source_answers))
        codes += [
            select_exit_code(
                failed=any(signature.conclusion.kind is ConclusionKind.REFUSED for signature in result.signatures),
                incomplete=result.outcome in {Outcome.NO_ANSWER, Outcome.NOT_ASKED},
            )
            for result in audit.source_answers
        ]
    return combine_exit_codes(codes)


def collect_key_uses(audits: Iterable[Audit]) -> tuple[KeyUse, ...]:
    """Return the most recent copy of every offered key, sorted by fingerprint."""
    copies: list[KeySeen] = []
    signings: dict[str, list[SignedByKey]] = {}
    for audit in audits:
        for result in audit.source_answers:
            copies += result.keys
            for signature in result.signatures:
                for fingerprint, signing in _iter_signings(audit, result, signature):
                    key_signings = signings.setdefault(fingerprint, [])
                    if signing not in key_signings:
                        key_signings.append(signing)
    keys = {key.fingerprint: key for key in select_current_copies(copies)}
    return tuple(
        KeyUse(key=keys[fingerprint], signings=tuple(signings.get(fingerprint, ()))) for fingerprint in sorted(keys)
    )


def list_signer_fingerprints(audit: Audit | None) -> frozenset[str]:
    """Return the fingerprints behind the origin registry's accepted signatures."""
    documents = {} if audit is None or audit.origin is None else signers_by_document(audit.origin)
    return frozenset[str]().union(*documents.values())


def explain_missing_key(result: SourceResult) -> str:
    """Return a phrase explaining why the origin has no key with an accepted signature."""
    if result.outcome is not Outcome.ANSWERED:
        return f"{result.outcome.label}{f' ({result.detail})' if result.detail else ''}"
    reasons = dict.fromkeys(
        signature.conclusion.reason for signature in result.signatures if signature.conclusion.reason
    )
    return "; ".join(reasons) or "the registry provides no signing key"


class UnknownIssuer(Struct, frozen=True, kw_only=True):
    """A document signed by a key that the source did not offer."""

    address: ProviderAddress
    version: Version
    source: str
    document: str
    issuers: tuple[str, ...]
    """The issuers that the signature names: fingerprints if present, otherwise 16-digit key IDs."""
    offered: tuple[str, ...]
    """Fingerprints of the keys that the source offered."""
    accepts_key_file: bool = False
    """Whether a pin's `public_key` can verify the signature, because `init` needs no key from this registry."""


def find_unknown_issuers(audits: Iterable[Audit]) -> tuple[UnknownIssuer, ...]:
    return tuple(
        UnknownIssuer(
            address=audit.address,
            version=audit.version,
            source=result.source.id,
            document=signature.document.name,
            issuers=signature.issuers,
            accepts_key_file=result.keyless is not None,
            offered=tuple(
                dict.fromkeys(key.fingerprint for evaluation in signature.judgements for key in evaluation.keys)
            ),
        )
        for audit in audits
        for result in audit.source_answers
        for signature in result.signatures
        if signature.issuers and not any(evaluation.fingerprint for evaluation in signature.judgements)
    )


def _iter_signings(
    audit: Audit, result: SourceResult, signature: DocumentSignature
) -> Iterator[tuple[str, SignedByKey]]:
    for evaluation in signature.judgements:
        fingerprint = evaluation.fingerprint or (evaluation.keys[0].fingerprint if evaluation.keys else "")
        if not fingerprint:
            continue
        yield (
            fingerprint,
            SignedByKey(
                address=audit.address,
                version=audit.version,
                source=result.source.id,
                document=signature.document.name,
                state=evaluation.state,
                signing_fingerprint=evaluation.signing_fingerprint,
                signed_at=evaluation.signed_at,
                valid_when_signed=evaluation.valid_when_signed,
                detail=evaluation.detail,
                hashes=_find_covered_hashes(result, signature, evaluation),
            ),
        )


def _find_covered_hashes(
    result: SourceResult, signature: DocumentSignature, evaluation: KeyEvaluation
) -> frozenset[Hash]:
    return frozenset(
        hash_
        for hash_, observation in result.observations
        if isinstance(observation, SignedBy)
        and observation.vouches
        and evaluation.state is not SignatureState.REVOKED
        and observation.document == signature.document
        and observation.fingerprint == evaluation.fingerprint
    )
