"""Collect the signatures attached to an OCI index.

Signing an index covers its digests and therefore every archive, but not the provider's name or version. The policy has
the keys and decides whether to trust a signature.
"""

from collections.abc import Iterable, Iterator
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.cosign.parsing import (
    MAX_BUNDLE_BYTES,
    SIMPLE_SIGNING,
    is_bundle,
    parse_signature_layer,
    parse_sigstore_bundle,
)
from lockwarden.core.authentication.cosign.statements import MAX_PAYLOAD_BYTES
from lockwarden.core.authentication.evidence.observations import Observation, OtherSignature
from lockwarden.core.authentication.evidence.seen_signatures import SeenSignature
from lockwarden.core.authentication.keys.schemes import SignedDocument, SignedKind
from lockwarden.core.sources.oci.documents import Descriptor
from lockwarden.core.sources.oci.referrers import AttachedLayer, ReferrerClient
from lockwarden.core.values import Hash, Platform
from lockwarden.core.values.errors import SourceError
from lockwarden.core.values.oci_references import Digest

MAX_SIGNATURES: Final = 64


class IndexSignatures(Struct, frozen=True, kw_only=True):
    signatures: tuple[SeenSignature, ...] = ()
    gaps: tuple[str, ...] = ()
    """Messages about lookups that failed."""
    errors: tuple[SourceError, ...] = ()

    @property
    def has_well_formed_signature(self) -> bool:
        return any(signature.material is not None for signature in self.signatures)

    def iter_observations(
        self, source: str, packages: Iterable[tuple[Platform, Hash]]
    ) -> Iterator[tuple[Hash, Observation]]:
        """Yield an observation for each package and well-formed signature."""
        for platform, zh in packages:
            for signature in self.signatures:
                if signature.material is not None:
                    yield zh, OtherSignature(source=source, platform=platform, signature=signature)


NO_INDEX_SIGNATURES: Final = IndexSignatures()


async def fetch_index_signatures(referrers: ReferrerClient, body: bytes, *, name: str) -> IndexSignatures:
    """Fetch all signatures for an index. Failures are recorded as gaps."""
    digest = Digest.of(body)
    document = SignedDocument(kind=SignedKind.OCI_INDEX, digest=str(digest), name=name)
    attachments = await referrers.fetch_attachments(digest, _get_size_limit)
    signatures = [_parse_signature(layer, document, body) for layer in attachments.layers]
    distinct = list({_get_deduplication_key(signature): signature for signature in reversed(signatures)}.values())[::-1]
    gaps = list(attachments.gaps)
    if len(distinct) > MAX_SIGNATURES:
        gaps.append(f"skipped all but the first {MAX_SIGNATURES} of {len(distinct)} signatures on {document.digest}")
    return IndexSignatures(signatures=tuple(distinct[:MAX_SIGNATURES]), gaps=tuple(gaps), errors=attachments.errors)


def _get_size_limit(layer: Descriptor) -> int:
    if layer.media_type == SIMPLE_SIGNING:
        return MAX_PAYLOAD_BYTES
    return MAX_BUNDLE_BYTES if is_bundle(layer.media_type) else 0


def _parse_signature(layer: AttachedLayer, document: SignedDocument, body: bytes) -> SeenSignature:
    if layer.media_type == SIMPLE_SIGNING:
        return parse_signature_layer(layer.body, dict(layer.annotations), document, found_at=layer.found_at)
    return parse_sigstore_bundle(layer.body, document, signed=body, found_at=layer.found_at)


def _get_deduplication_key(signature: SeenSignature) -> object:
    """Ignore where a signature was found, but distinguish different signers of one payload."""
    return signature if signature.material is None else signature.material
