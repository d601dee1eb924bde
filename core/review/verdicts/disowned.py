"""Decide whether a hash is disowned, the most severe verdict.

This requires a complete, signed checksum list from the origin registry that lacks the hash. With weaker evidence the
hash is unexplained or unchecked.
"""

from collections.abc import Iterator

from lockwarden.core.authentication.evidence.source_answers import HashList
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.reasons import Reason, ReasonKind, Tone
from lockwarden.core.values import Hash


def is_disowned(hash_: Hash, evidence: Evidence) -> bool:
    """Return whether the origin's complete, authenticated list for the hash's scheme lacks it.

    Trusted mirrors must have no pending checks. Callers test for confirmation first, because it takes precedence.
    """
    if evidence.pending_mirror_checks or not evidence.origin_has_release:
        return False
    return any(
        hash_list.complete and hash_list.authenticated and hash_ not in hash_list.hashes
        for hash_list in _iter_origin_lists(hash_, evidence)
    )


def explain_disowned(hash_: Hash, evidence: Evidence) -> Reason:
    """Build the reason, citing the checksum documents and their signers."""
    lists = tuple(_iter_origin_lists(hash_, evidence))
    count = sum(len(hash_list.hashes) for hash_list in lists)
    documents = [
        f"{document.name} sha256 {document.sha256}, {document.url}"
        for hash_list in lists
        for document in hash_list.documents
    ]
    signers = sorted({f"signed by {signer[-16:]}" for hash_list in lists for signer in hash_list.signers})
    checksums = "the only signed checksum" if count == 1 else f"among the {count} signed checksums"
    return Reason(
        kind=ReasonKind.NOT_IN_SIGNED_LIST,
        tone=Tone.AGAINST,
        text=f"this hash is not {checksums} that {evidence.origin_name} publishes for {evidence.release}",
        evidence=(*documents, *signers),
    )


def _iter_origin_lists(hash_: Hash, evidence: Evidence) -> Iterator[HashList]:
    lists = () if evidence.origin is None else evidence.origin.lists
    return (hash_list for hash_list in lists if hash_list.scheme == hash_.scheme)
