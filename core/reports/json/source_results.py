"""JSON models for per-source results, reported under `findings`."""

from typing import Self

from msgspec import UNSET, Struct, UnsetType

from lockwarden.core.authentication.evidence.observations import Basis
from lockwarden.core.authentication.evidence.source_answers import (
    DocumentSignature,
    HashList,
    OciChain,
    Outcome,
    PackageFacts,
    SourceResult,
)
from lockwarden.core.authentication.keys.signing_keys import Conclusion, ConclusionKind, KeyEvaluation, SignatureState
from lockwarden.core.reports.model.json_values import (
    DocumentJson,
    HexDigits,
    Time,
    encode_hash,
    encode_platform,
    encode_platforms,
    encode_time,
)
from lockwarden.core.review.signers.oci_chains import list_chain_layers


class PackageJson(Struct, frozen=True, kw_only=True):
    """The package that a registry or mirror has for one platform."""

    platform: str
    outcome: Outcome
    location: str
    basis: Basis
    size: int | None
    """The archive size in bytes."""
    zh: str | None
    h1_archive: str | None
    h1_directory: str | None
    """The h1 of the extracted directory, which `init` records."""
    client_refusal: str
    """Why `init` would reject the package even with an empty lock file."""
    detail: str
    """Why the package is unavailable."""

    @classmethod
    def from_model(cls, package: PackageFacts) -> Self:
        return cls(
            platform=str(package.platform),
            outcome=package.outcome,
            location=package.location,
            basis=package.basis,
            size=package.size,
            zh=encode_hash(package.zh),
            h1_archive=encode_hash(package.h1_archive),
            h1_directory=encode_hash(package.h1_directory),
            client_refusal=package.client_refusal,
            detail=package.detail,
        )


class ListJson(Struct, frozen=True, kw_only=True):
    """A list of either zh or h1 hashes, published by the origin registry."""

    scheme: str
    hashes: int
    """The number of hashes."""
    complete: bool
    authenticated: bool
    signed_by_fingerprints: list[HexDigits]
    documents: list[DocumentJson]

    @classmethod
    def from_model(cls, hash_list: HashList) -> Self:
        return cls(
            scheme=hash_list.scheme,
            hashes=len(hash_list.hashes),
            complete=hash_list.complete,
            authenticated=hash_list.authenticated,
            signed_by_fingerprints=sorted(hash_list.signers),
            documents=[DocumentJson.from_document(document) for document in hash_list.documents],
        )


class JudgementJson(Struct, frozen=True, kw_only=True):
    """The result of checking a signature with one published key."""

    position: int
    state: SignatureState
    fingerprint: HexDigits
    signing_fingerprint: HexDigits
    signed_at: Time | None
    valid_when_signed: bool
    detail: str

    @classmethod
    def from_model(cls, evaluation: KeyEvaluation) -> Self:
        return cls(
            position=evaluation.position,
            state=evaluation.state,
            fingerprint=evaluation.fingerprint,
            signing_fingerprint=evaluation.signing_fingerprint,
            signed_at=encode_time(evaluation.signed_at),
            valid_when_signed=evaluation.valid_when_signed,
            detail=evaluation.detail,
        )


class ConclusionJson(Struct, frozen=True, kw_only=True):
    """Whether Terraform or OpenTofu would accept the signature."""

    conclusion: ConclusionKind
    key_id: str
    expired: bool
    reason: str

    @classmethod
    def from_model(cls, conclusion: Conclusion) -> Self:
        return cls(
            conclusion=conclusion.kind, key_id=conclusion.key_id, expired=conclusion.expired, reason=conclusion.reason
        )


class SignatureJson(Struct, frozen=True, kw_only=True):
    """The results of verifying the GPG signature on one checksum file."""

    document: DocumentJson
    issuers: list[str]
    keys: list[JudgementJson]
    client: ConclusionJson

    @classmethod
    def from_model(cls, signature: DocumentSignature) -> Self:
        return cls(
            document=DocumentJson.from_document(signature.document),
            issuers=list(signature.issuers),
            keys=[JudgementJson.from_model(evaluation) for evaluation in signature.judgements],
            client=ConclusionJson.from_model(signature.conclusion),
        )


class LayerJson(Struct, frozen=True, kw_only=True):
    """One layer of an OCI manifest."""

    digest: str
    zh: str | None
    """The equivalent zh hash. Null if the layer is not the package archive."""


class OciChainJson(Struct, frozen=True, kw_only=True):
    """How an OCI tag resolved to a package: the digests of the index, the manifest and its layers."""

    repository: str
    """The OCI repository, as REGISTRY/PATH."""
    tag: str
    index_digest: str
    """The digest that the tag resolved to. Empty if unknown."""
    platform: str | None
    """The platform, such as linux_amd64. Null if the lookup stopped before a platform was selected."""
    manifest_digest: str
    """The digest of the platform's manifest. Empty if the lookup stopped earlier."""
    layers: list[LayerJson]
    """The manifest's layers in their original order."""
    credentials: str
    """The type of credentials used and the file they came from, or "anonymous". Never contains a secret."""

    @classmethod
    def from_model(cls, result: SourceResult, chain: OciChain) -> Self:
        return cls(
            repository=chain.repository,
            tag=chain.tag,
            index_digest=chain.index_digest,
            platform=encode_platform(chain.platform),
            manifest_digest=chain.manifest_digest,
            layers=[
                LayerJson(digest=layer.digest, zh=encode_hash(layer.zh)) for layer in list_chain_layers(result, chain)
            ],
            credentials=chain.credentials,
        )


class FindingJson(Struct, frozen=True, kw_only=True):
    """The result of querying one registry or mirror for a provider version."""

    source: str
    outcome: Outcome
    detail: str
    platforms: list[str] | None
    """The platforms that the source lists. Null if it provides no list."""
    packages: list[PackageJson]
    lists: list[ListJson]
    signatures: list[SignatureJson]
    chains: list[OciChainJson]
    """For an OCI mirror, how the version's tag resolved to each platform's package."""
    token_hosts: list[str]
    """The hosts that received this source's token: its own, and those reached through service discovery."""
    proxy: str | UnsetType = UNSET
    """The host that responded in place of the origin registry, because of a `host` block. Absent otherwise."""

    @classmethod
    def from_model(cls, result: SourceResult) -> Self:
        return cls(
            source=result.source.id,
            outcome=result.outcome,
            detail=result.detail,
            platforms=None if result.platforms is None else encode_platforms(result.platforms),
            packages=[PackageJson.from_model(package) for package in result.packages],
            lists=[ListJson.from_model(hash_list) for hash_list in result.lists],
            signatures=[SignatureJson.from_model(signature) for signature in result.signatures],
            chains=[OciChainJson.from_model(result, chain) for chain in result.chains],
            token_hosts=list(result.token_hosts),
            proxy=result.proxy or UNSET,
        )
