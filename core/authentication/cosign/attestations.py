"""Matches user-supplied Sigstore bundles to packages and checksum files by digest.

Other claims in a bundle, such as file names, are only displayed.
"""

import json
import re
from collections.abc import Iterator
from itertools import islice
from typing import Any, Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.cosign.parsing import MAX_BUNDLE_BYTES, parse_sigstore_bundle
from lockwarden.core.authentication.cosign.strict_json import EvidenceError, decode_any_base64, read_object
from lockwarden.core.authentication.evidence.observations import (
    ListShape,
    Observation,
    OtherSignature,
    ReportedByRegistry,
    SignedBy,
)
from lockwarden.core.authentication.evidence.source_answers import SourceResult
from lockwarden.core.authentication.keys.schemes import SignedDocument, SignedKind
from lockwarden.core.values import Hash, Platform
from lockwarden.core.values.hashes import ZH

MAX_BUNDLES: Final = 256
_SHA256_HEX_LENGTH: Final = 64


class AttestationBundle(Struct, frozen=True, kw_only=True):
    """A Sigstore bundle read from a local file."""

    name: str
    """The file name as the user typed it."""
    data: bytes
    digests: frozenset[str]
    """The SHA-256 digests of the bundle's claimed subjects, in lower-case hex."""


def parse_attestation_bundles(data: bytes, name: str) -> tuple[AttestationBundle, ...]:
    """Parse a single bundle, JSON Lines, or an attestations API response. Raises EvidenceError."""
    return tuple(_parse_bundle(document, name) for document in _split_bundles(data))


def _split_bundles(data: bytes) -> Iterator[bytes]:
    try:
        document = read_object(data)
    except EvidenceError:
        lines = _iter_nonblank_lines(data)
        first_lines = list(islice(lines, 2))
        if len(first_lines) < 2:
            raise
        yield from first_lines
        yield from lines
        return
    attestations = document.get("attestations")
    if not isinstance(attestations, list):
        yield data
        return
    for attestation in attestations:
        bundle = attestation.get("bundle") if isinstance(attestation, dict) else None
        if not isinstance(bundle, dict):
            raise EvidenceError("lists an attestation without its Sigstore bundle (the `bundle` field)")
        yield json.dumps(bundle).encode()


def _iter_nonblank_lines(data: bytes) -> Iterator[bytes]:
    """A list of millions of short lines would take hundreds of megabytes."""
    return (line[0] for line in re.finditer(rb"[^\r\n]+", data) if line[0].strip())


def _parse_bundle(data: bytes, name: str) -> AttestationBundle:
    if len(data) > MAX_BUNDLE_BYTES:
        raise EvidenceError(f"contains a Sigstore bundle larger than the limit of {MAX_BUNDLE_BYTES} bytes")
    bundle = read_object(data)
    return AttestationBundle(name=name, data=data, digests=frozenset(_read_subject_digests(bundle)))


def _read_subject_digests(bundle: dict[str, Any]) -> Iterator[str]:
    message_signature, envelope = bundle.get("messageSignature"), bundle.get("dsseEnvelope")
    if isinstance(message_signature, dict):
        message_digest = message_signature.get("messageDigest")
        yield decode_any_base64(
            message_digest.get("digest") if isinstance(message_digest, dict) else None, "message digest"
        ).hex()
        return
    if not isinstance(envelope, dict):
        raise EvidenceError("is not a Sigstore bundle")
    subjects = read_object(decode_any_base64(envelope.get("payload"), "payload")).get("subject")
    for subject in subjects if isinstance(subjects, list) else ():
        digests = subject.get("digest") if isinstance(subject, dict) else None
        digest = digests.get("sha256") if isinstance(digests, dict) else None
        if isinstance(digest, str) and len(digest) == _SHA256_HEX_LENGTH:
            yield digest


class _Subject(Struct, frozen=True, kw_only=True):
    """A document that a bundle can attest to, and the packages it covers."""

    document: SignedDocument
    packages: tuple[tuple[Hash, Platform | None], ...]


def attach_attestations(result: SourceResult, bundles: tuple[AttestationBundle, ...]) -> SourceResult:
    """Add the signature of each bundle whose SHA-256 matches a package or checksum file in the result.

    The signatures are verified later, against the policy.
    """
    if not bundles:
        return result
    subjects = dict(_collect_subjects(result))
    signatures = []
    observations: list[tuple[Hash, Observation]] = []
    for bundle in bundles:
        for digest in sorted(bundle.digests & subjects.keys()):
            subject = subjects[digest]
            signature = parse_sigstore_bundle(
                bundle.data, subject.document, signed=None, found_at=f"the file {bundle.name}"
            )
            signatures.append(signature)
            if signature.material is not None:
                observations += [
                    (hash_, OtherSignature(source=result.source.id, platform=platform, signature=signature))
                    for hash_, platform in subject.packages
                ]
    return replace(
        result,
        observations=(*result.observations, *observations),
        other_signatures=(*result.other_signatures, *signatures),
    )


def _collect_subjects(result: SourceResult) -> Iterator[tuple[str, _Subject]]:
    """Yield each package archive and checksum file with its digest."""
    checksum_files: dict[str, dict[Hash, Platform | None]] = {}
    for hash_, observation in result.observations:
        if hash_.scheme == ZH and hash_.usable:
            digest = hash_.text.partition(":")[2]
            document = SignedDocument(
                kind=SignedKind.PACKAGE, digest=f"sha256:{digest}", name=_describe_package(observation)
            )
            yield digest, _Subject(document=document, packages=((hash_, observation.platform),))
        listed = isinstance(observation, SignedBy) or (
            isinstance(observation, ReportedByRegistry) and observation.shape is ListShape.SUMS
        )
        if listed and isinstance(observation, SignedBy | ReportedByRegistry):
            checksum_files.setdefault(observation.document.sha256, {}).setdefault(hash_, observation.platform)
    for digest, hashes in checksum_files.items():
        document = SignedDocument(kind=SignedKind.SHA256SUMS, digest=f"sha256:{digest}", name="the SHA256SUMS file")
        yield digest, _Subject(document=document, packages=tuple(hashes.items()))


def _describe_package(observation: Observation) -> str:
    return "a package" if observation.platform is None else f"the package for {observation.platform}"
