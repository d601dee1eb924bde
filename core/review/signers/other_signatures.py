"""Collect a run's non-GPG signatures and their results under the applicable policies."""

from collections import defaultdict
from collections.abc import Iterable, Iterator

from msgspec import Struct

from lockwarden.core.authentication.evidence.observations import OtherSignature
from lockwarden.core.authentication.evidence.seen_signatures import SeenSignature
from lockwarden.core.authentication.evidence.source_answers import Audit
from lockwarden.core.authentication.keys.schemes import EvidenceState, SignedDocument, SignedKind, Signer
from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.review import Review
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.trust.approvals.model import ApprovalSignature
from lockwarden.core.values import Hash, ProviderAddress, Version


class OtherSigning(Struct, frozen=True, kw_only=True):
    """A non-GPG signature on a provider version or on its approvals."""

    address: ProviderAddress
    version: Version
    source: str
    signature: SeenSignature
    hashes: frozenset[Hash]
    """The hashes that the signed document references."""


def collect_other_signings(context: ReviewContext, audit: Audit) -> tuple[OtherSigning, ...]:
    """Return an audit's non-GPG signatures. One is accepted only if every policy trusts its signer."""
    # Applying a policy is slow, and it only judges the signatures that a source has served.
    if not any(result.other_signatures for result in audit.source_answers):
        return ()
    by_policy = [
        tuple(_iter_audit_signings(policy_context.apply_policy_to(audit).audit))
        for policy_context in context.per_policy
    ]
    return tuple(min(results, key=lambda signing: signing.signature.counts) for results in zip(*by_policy, strict=True))


def collect_run_signings(reviews: Iterable[Review]) -> tuple[OtherSigning, ...]:
    """Return the distinct non-GPG signatures of all reviews, including those on approvals."""
    return tuple(dict.fromkeys(signing for review in reviews for signing in _iter_review_signings(review)))


def _iter_review_signings(review: Review) -> Iterator[OtherSigning]:
    for provider in review.providers:
        if provider.audit is not None:
            yield from collect_other_signings(review.context, provider.audit)
        yield from _iter_approval_signings(provider.entry, review.context)


def _iter_approval_signings(entry: LockedProvider, context: ReviewContext) -> Iterator[OtherSigning]:
    """Yield accepted signatures on the entry's approvals. Rejected ones are reported as problems."""
    by_signature: defaultdict[tuple[str, ApprovalSignature], set[Hash]] = defaultdict(set)
    for record in context.approvals.list_for(entry.address, entry.version):
        if record.signature is not None and record.is_valid_on(context.today):
            by_signature[record.path, record.signature].update(record.hashes)
    for (path, signature), hashes in by_signature.items():
        verified = SeenSignature(
            scheme=signature.scheme,
            signer=Signer(scheme=signature.scheme, fingerprint=signature.signer),
            document=SignedDocument(
                kind=SignedKind.APPROVALS, digest=_find_signed_digest(signature, context), name=path
            ),
            state=EvidenceState.GOOD,
            claims=(("serial", str(signature.serial)),),
            found_at=f"beside {path}",
            rule=" and ".join(signature.rules),
        )
        yield OtherSigning(
            address=entry.address, version=entry.version, source=path, signature=verified, hashes=frozenset(hashes)
        )


def _find_signed_digest(signature: ApprovalSignature, context: ReviewContext) -> str:
    """Return the digest of the signed approvals file, which may be the base's or the change's."""
    digests = {
        (file.signature.signer, file.signature.serial): file.digest
        for file in context.rules.approval_files
        if file.signature is not None
    }
    return f"sha256:{digests.get((signature.signer, signature.serial), '')}"


def _iter_audit_signings(audit: Audit) -> Iterator[OtherSigning]:
    for result in audit.source_answers:
        for signature in result.other_signatures:
            yield OtherSigning(
                address=audit.address,
                version=audit.version,
                source=result.source.id,
                signature=signature,
                hashes=frozenset(
                    hash_
                    for hash_, observation in result.observations
                    if isinstance(observation, OtherSignature) and observation.signature == signature
                ),
            )
