"""Resolve and download module packages from OCI registries.

The checks and their order follow OpenTofu (`internal/getmodules/oci_getter.go`). Annotations, configuration and
referrers are ignored.

Unlike `tofu get`, `lockwarden get` leaves nothing behind after an error, and drops setuid, setgid and sticky bits. It
rejects ambiguous archives, from which different tools could extract different files, and archives over 50,000 members,
8 GiB, 256 directory levels or a 200:1 compression ratio. It also rejects credentials in the source, and glob patterns
with brackets in the subdirectory.
"""

import hashlib
import os
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.review.modules.model.oci_sources import OciModuleSource
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.oci.blobs import BlobClient
from lockwarden.core.sources.oci.documents import Descriptor, ImageDocument, read_image
from lockwarden.core.sources.oci.manifests import ManifestClient, ResolvedTag
from lockwarden.core.sources.oci.media_types import MODULE, OCI_MANIFEST, PROVIDER, PROVIDER_TARGET, ZIP_LAYER
from lockwarden.core.sources.oci.registry import OciClient
from lockwarden.core.values import Hash, ProblemCode
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError, BadAnswerError, NotThereError, SourceError, Stage
from lockwarden.core.values.go_json import BodyError
from lockwarden.core.values.oci_references import Digest

_MAX_QUOTED_LENGTH: Final = 200
_NO_PACKAGE: Final = "image manifest contains no layers of types supported as module packages by OpenTofu"
_OTHER_VERSION: Final = "this OCI artifact might be intended for a different version of OpenTofu"
_CHUNK_SIZE: Final = 1024 * 1024
_PUSH_HINT: Final = f"push the module with artifact type {MODULE} and one layer of media type {ZIP_LAYER}"


class ResolvedPackage(Struct, frozen=True, kw_only=True):
    """A resolved OCI source. The manifest digest is verified, but the package has not been downloaded."""

    source: OciModuleSource
    manifest: Digest
    layer: Descriptor
    digest: Digest
    """The digest of the package layer."""
    credentials: str
    """A description of the credential source, never the secret itself."""

    @property
    def pinned(self) -> OciModuleSource:
        """The source pinned to its manifest digest."""
        return OciModuleSource(
            repository=self.source.repository, digest=self.manifest, subdirectory=self.source.subdirectory
        )


class UnpackedPackage(Struct, frozen=True, kw_only=True):
    """An extracted package whose digest was verified."""

    zh: Hash
    h1: Hash | None
    """The directory hash, computed as for provider packages."""
    size: int
    files: int


class OciPackages:
    """Resolves and extracts OCI module packages."""

    def __init__(self, registries: OciClient, store: PackageStore) -> None:
        self._registries = registries
        self._store = store

    async def resolve(self, source: OciModuleSource) -> ResolvedPackage:
        """Resolve a source to its manifest and package layer.

        Raises NotThereError if it does not exist, NoAnswerError if the request fails, and BadAnswerError if OpenTofu
        would reject it.
        """
        access = self._registries.get_pull_auth(source.repository)
        manifests = ManifestClient(self._registries, access)
        resolved_tag = await self._resolve_reference(manifests, source)
        if resolved_tag.media_type != OCI_MANIFEST:
            raise _build_package_error(
                source,
                "not a module package: selected object is not an OCI image manifest",
                hint="use the tag or digest of a module package. This one points to "
                f"“{resolved_tag.media_type[:_MAX_QUOTED_LENGTH]}”",
            )
        manifest = await manifests.get(resolved_tag.descriptor, stage=Stage.INDEX)
        try:
            image = read_image(manifest.body)
        except BodyError as error:
            raise _build_package_error(source, f"the module's OCI manifest {error}", hint=_PUSH_HINT) from error
        layer = _select_layer(source, image)
        try:
            digest = Digest.parse(layer.digest)
        except ValueError as error:
            raise _build_package_error(
                source, f"the module's OCI manifest has an invalid package digest: {error}", hint=_PUSH_HINT
            ) from error
        return ResolvedPackage(
            source=source, manifest=manifest.digest, layer=layer, digest=digest, credentials=access.credentials_origin
        )

    async def _resolve_reference(self, manifests: ManifestClient, source: OciModuleSource) -> ResolvedTag:
        operation = "resolving tag" if source.digest is None else "resolving digest"
        separator = ":" if source.digest is None else "@"
        try:
            resolved_tag = await manifests.resolve(source.reference)
        except NotThereError as error:
            raise NotThereError(
                f"{operation}: {source.repository}{separator}{source.reference}: not found",
                stage=Stage.INDEX,
                hint="check the repository name and the tag or digest in the module source for typos",
            ) from error
        if resolved_tag.client_refusal:
            raise _build_package_error(
                source,
                f"{operation}: {resolved_tag.client_refusal}",
                hint="report this error to the administrator of the OCI registry",
            )
        if source.digest is not None and resolved_tag.digest != source.digest:
            raise _build_package_error(
                source,
                f"{operation}: digest mismatch: requested {source.digest}, got {resolved_tag.digest}",
                hint="do not use this registry until its administrator has explained the digest mismatch",
            )
        return resolved_tag

    async def unpack(self, package: ResolvedPackage, directory: Path) -> UnpackedPackage:
        """Download and extract a package into an empty private directory, which an error may leave partly filled.

        Raises NoAnswerError, BadAnswerError or ArchiveError.
        """
        digest = package.digest
        access = self._registries.get_pull_auth(package.source.repository)
        blobs = BlobClient(self._registries, access, self._store)
        stored = await blobs.fetch(package.layer)
        download = stored.stored
        if digest.zh not in {None, download.zh}:
            raise _build_mismatch_error(package, str(download.zh))
        try:
            files = await self._store.unpack(
                download.zh, directory, matches_digest=lambda file: _has_digest(file, digest)
            )
        except ArchiveError as error:
            if error.code == "digest-mismatch":
                raise _build_mismatch_error(package, "a different digest") from error
            raise ArchiveError(
                f"error decompressing package: {error.message}", code=error.code, hint=error.hint
            ) from error
        if files is None:
            raise ArchiveError(
                "the package was removed from the cache before it could be unpacked",
                code=ArchiveFault.GONE,
                hint="run the command again to download the module package",
            )
        archive_info = download.facts
        return UnpackedPackage(
            zh=download.zh,
            h1=None if archive_info is None else archive_info.h1_directory,
            size=download.size,
            files=files,
        )


def _select_layer(source: OciModuleSource, image: ImageDocument) -> Descriptor:
    if image.media_type != OCI_MANIFEST:
        raise _build_package_error(
            source,
            f"not a module package: unexpected manifest media type “{image.media_type[:_MAX_QUOTED_LENGTH]}”",
            hint=_PUSH_HINT,
        )
    if image.artifact_type != MODULE:
        kind = "`source` points to a provider artifact. " if image.artifact_type in {PROVIDER, PROVIDER_TARGET} else ""
        kind = kind or ("" if image.artifact_type else "`source` may point to a container image. ")
        raise _build_package_error(
            source,
            f"not a module package: unexpected artifact type “{image.artifact_type[:_MAX_QUOTED_LENGTH]}”",
            hint=f"{kind}OpenTofu modules need artifact type {MODULE}",
        )
    packages = [layer for layer in image.layers if layer.media_type == ZIP_LAYER]
    if len(packages) > 1:
        raise _build_package_error(
            source,
            f"expected one module archive, but found multiple layers with media type “{ZIP_LAYER}”",
            hint=_PUSH_HINT,
        )
    if packages:
        return packages[0]
    others = f", but has other unsupported formats; {_OTHER_VERSION}" if image.layers else ""
    raise _build_package_error(source, f"no module archive found: {_NO_PACKAGE}{others}", hint=_PUSH_HINT)


def _build_package_error(source: OciModuleSource, reason: str, *, hint: str) -> SourceError:
    return BadAnswerError(f"{source}: {reason}", stage=Stage.INDEX, code=ProblemCode.MODULE_PACKAGE_REFUSED, hint=hint)


def _build_mismatch_error(package: ResolvedPackage, actual: str) -> SourceError:
    return BadAnswerError(
        f"{package.source.repository}: the downloaded module package does not match its digest: expected "
        f"{package.digest}, got {actual}",
        stage=Stage.PACKAGE,
        code=ProblemCode.DIGEST_MISMATCH,
        hint="do not use this registry until its administrator has explained the digest mismatch",
    )


def _has_digest(file: int, digest: Digest) -> bool:
    """Check an open file against `digest`. The caller has already verified SHA-256 digests."""
    if digest.zh is not None:
        return True
    computed = hashlib.new(digest.algorithm)
    offset = 0
    while data := os.pread(file, _CHUNK_SIZE, offset):
        offset += len(data)
        computed.update(data)
    return computed.hexdigest() == digest.value
