"""Providers packaged as container images, as in OpenTofu's first OCI proposal.

The tar layers form a directory whose `h1` is computed without unpacking. There is no zip archive and so no `zh`. No
released version of Terraform or OpenTofu installs this format.
"""

import asyncio
import threading
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import Basis, ComputedLocally
from lockwarden.core.authentication.evidence.source_answers import Outcome, PackageFacts, SourceRef
from lockwarden.core.sources.oci.blobs import BlobClient
from lockwarden.core.sources.oci.documents import (
    Descriptor,
    ImageConfig,
    ImageDocument,
    IndexDocument,
    read_image,
    read_image_config,
)
from lockwarden.core.sources.oci.layers import MAX_LAYERS, Layer, inspect_layers
from lockwarden.core.sources.oci.manifests import Manifest, ManifestClient
from lockwarden.core.sources.oci.media_types import CONFIGS, DOCKER_LIST, GZIP_LAYERS, IMAGES, INDEXES, TAR_LAYERS
from lockwarden.core.sources.oci.trees import TreeMetadata
from lockwarden.core.sources.oci_mirror.platform_selection import describe_ambiguity
from lockwarden.core.sources.oci_mirror.release import TERRAFORM_REFUSAL, BytesProgress, ExaminedManifest
from lockwarden.core.sources.oci_mirror.unsupported_artifacts import (
    PACKAGE_LABEL,
    find_label_error,
    make_direct_image_error,
    make_index_type_error,
    make_media_type_error,
    make_missing_label_error,
)
from lockwarden.core.sources.package_content import describe_missing_executable, find_executable_problem, has_executable
from lockwarden.core.values import Client, ClientSettings, Hash, Platform, ProblemCode, Severity
from lockwarden.core.values.archive_faults import image_code
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.errors import ArchiveError, BadAnswerError, SourceError, Stage
from lockwarden.core.values.go_json import BodyError
from lockwarden.core.values.oci_references import Digest
from lockwarden.core.values.platforms import by_popularity
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import format_count

_NOT_INSTALLED: Final = (
    "the provider is packaged as a container image, a draft format that no OpenTofu release supports"
)
_HINT: Final = "report this error to the publisher of the container image"
_ATTESTATION_OS: Final = "unknown"
_DIGEST_ERRORS: Final = frozenset({ProblemCode.DIGEST_MISMATCH, ProblemCode.IMAGE_DIGEST_MISMATCH})


class LabelledImage(Struct, frozen=True, kw_only=True):
    manifest: Manifest
    image: ImageDocument
    config: ImageConfig


@dataclass(kw_only=True)
class ImageReader:
    """Reads image manifests and configs from one repository."""

    manifests: ManifestClient
    blobs: BlobClient
    tag_media_type: str
    """Whether the tag points to an image or an index."""

    async def read(self, descriptor: Descriptor) -> LabelledImage:
        """Fetch an image and its config. Raises BadAnswerError if it is invalid or not labelled as a provider."""
        return await self.read_manifest(await self.manifests.get(descriptor, stage=Stage.METADATA))

    async def read_manifest(self, manifest: Manifest) -> LabelledImage:
        """Like `read`, for a manifest that has already been fetched."""
        image = _read_image(manifest)
        if image.artifact_type or image.config is None or image.config.media_type not in CONFIGS:
            raise self._make_non_image_error(image)
        try:
            config = read_image_config(await self.blobs.read_small(image.config))
        except BodyError as error:
            raise _make_image_error(f"the config of container image {manifest.digest} {error}") from error
        label = config.get_label(PACKAGE_LABEL)
        if label is None:
            raise make_missing_label_error(self.tag_media_type)
        if (label_error := find_label_error(label)) is not None:
            raise label_error
        return LabelledImage(manifest=manifest, image=image, config=config)

    def _make_non_image_error(self, image: ImageDocument) -> BadAnswerError:
        if self.tag_media_type == DOCKER_LIST:
            return make_media_type_error(self.tag_media_type)
        if self.tag_media_type in INDEXES:
            return make_index_type_error("", entries_are_targets=False)
        return make_direct_image_error(image.artifact_type, "" if image.config is None else image.config.media_type)


def group_images_by_platform(index: IndexDocument) -> Mapping[Platform, tuple[Descriptor, ...]]:
    """Group an index's images, skipping the `unknown` platform that build tools use for attestations."""
    images: dict[Platform, tuple[Descriptor, ...]] = {}
    for entry in index.manifests:
        platform = None if entry.platform is None else entry.platform.platform
        if platform is not None and platform.os != _ATTESTATION_OS and entry.media_type in IMAGES:
            images[platform] = (*images.get(platform, ()), entry)
    return images


def select_representative_image(
    images: Mapping[Platform, tuple[Descriptor, ...]], preferred: Iterable[Platform]
) -> Descriptor | None:
    """Select the image of the first preferred platform, falling back to the most popular one."""
    ordered = [*(platform for platform in preferred if platform in images), *sorted(images, key=by_popularity)]
    return images[ordered[0]][0] if ordered else None


@dataclass(kw_only=True)
class ImagePackages:
    """A release packaged as one image per platform."""

    source: SourceRef
    provider_type: str
    settings: ClientSettings
    images: Mapping[Platform, tuple[Descriptor, ...]]
    reader: ImageReader
    blobs: BlobClient
    loaded_images: dict[Descriptor, LabelledImage] = field(default_factory=dict)

    @property
    def platforms(self) -> frozenset[Platform]:
        return frozenset(self.images)

    @property
    def manifest_results(self) -> Mapping[Platform, ExaminedManifest]:
        """Results for the manifests read so far. They contain no package hashes."""
        return {
            platform: _build_manifest_result(platform, self.loaded_images[entries[0]])
            for platform, entries in self.images.items()
            if entries[0] in self.loaded_images
        }

    @property
    def signed_packages(self) -> Iterable[tuple[Platform, Hash]]:
        """Always empty, because a layer digest is not a package hash."""
        return ()

    async def examine(self, platform: Platform, progress: BytesProgress) -> ExaminedManifest:
        """Download a platform's layers and hash the resulting file tree."""
        entries = self.images[platform]
        if rejection := describe_ambiguity(platform, entries):
            return self._add_failure(
                ExaminedManifest(package=PackageFacts(platform=platform, outcome=Outcome.ANSWERED)), rejection
            )
        result = ExaminedManifest(package=PackageFacts(platform=platform, outcome=Outcome.NO_ANSWER))
        try:
            labelled = self.loaded_images.get(entries[0]) or await self.reader.read(entries[0])
            self.loaded_images[entries[0]] = labelled
            result = _build_manifest_result(platform, labelled)
            self._check_platform(labelled, platform)
            layers = await self._download_layers(labelled, progress)
        except SourceError as error:
            cause = Cause.from_error(error, source=self.source.id, subject=entries[0].digest)
            package = PackageFacts(platform=platform, outcome=Outcome.NO_ANSWER, cause=cause)
            return self._add_failure(replace(result, package=package), error.message, error.code, error.hint)
        try:
            tree = await _hash_layers(layers)
        except ArchiveError as error:
            rejected = replace(result, package=PackageFacts(platform=platform, outcome=Outcome.ANSWERED))
            return self._add_failure(rejected, error.message, image_code(error.code), error.hint)
        return self._evaluate(result, labelled, tree, platform)

    def _check_platform(self, labelled: LabelledImage, platform: Platform) -> None:
        if labelled.config.platform == platform:
            return
        declared = labelled.config.platform or "no platform"
        raise BadAnswerError(
            f"platform mismatch: the image is listed for {platform}, but its config specifies {declared}",
            stage=Stage.METADATA,
            code=ProblemCode.WRONG_PLATFORM,
            hint="ask the publisher to push the image under the correct platform",
        )

    async def _download_layers(self, labelled: LabelledImage, progress: BytesProgress) -> list[Layer]:
        descriptors, diff_ids = labelled.image.layers, labelled.config.diff_ids
        if len(descriptors) > MAX_LAYERS:
            raise _make_image_error(f"the container image has {len(descriptors)} layers; the limit is {MAX_LAYERS}")
        if len(descriptors) != len(diff_ids):
            raise _make_image_error(
                f"the container image is inconsistent: it has {format_count(len(descriptors), 'layer')}, but "
                f"its config lists {len(diff_ids)}"
            )
        total = sum(layer.size for layer in descriptors)
        layers: list[Layer] = []
        downloaded = 0
        for descriptor, diff_id in zip(descriptors, diff_ids, strict=True):
            layers.append(await self._download_layer(descriptor, diff_id, progress, downloaded, total))
            downloaded += descriptor.size
        return layers

    async def _download_layer(
        self, descriptor: Descriptor, diff_id: str, progress: BytesProgress, downloaded: int, total: int
    ) -> Layer:
        if descriptor.media_type not in TAR_LAYERS | GZIP_LAYERS:
            raise _make_image_error(
                f"an image layer has the unsupported media type “{descriptor.media_type[:200]}”, expected tar or "
                "tar+gzip"
            )
        try:
            digest, content_digest = Digest.parse(descriptor.digest), Digest.parse(diff_id)
        except ValueError as error:
            raise _make_image_error(f"an image layer has an invalid or unsupported digest: {error}") from error
        blob = await self.blobs.fetch(descriptor, on_bytes=lambda received: progress(downloaded + received, total))
        if digest.zh not in {None, blob.stored.zh}:
            raise BadAnswerError(
                f"a downloaded image layer does not match its digest {digest}",
                stage=Stage.PACKAGE,
                code=ProblemCode.IMAGE_DIGEST_MISMATCH,
                hint="do not use this registry until its administrator has explained the mismatch",
            )
        return Layer(
            path=blob.stored.path,
            digest=digest,
            compressed=descriptor.media_type in GZIP_LAYERS,
            diff_id=content_digest,
        )

    def _evaluate(
        self, result: ExaminedManifest, labelled: LabelledImage, tree: TreeMetadata, platform: Platform
    ) -> ExaminedManifest:
        location = labelled.manifest.url
        detail = (
            ""
            if has_executable(tree.executables, self.provider_type)
            else describe_missing_executable(self.provider_type)
        )
        package = PackageFacts(
            platform=platform,
            outcome=Outcome.ANSWERED,
            location=location,
            basis=Basis.DIRECTORY,
            h1_directory=tree.h1,
            client_refusal=self._get_client_rejection(),
            detail=detail,
        )
        computed = ComputedLocally(
            source=self.source.id, platform=platform, basis=Basis.DIRECTORY, location=location, package_zh=None
        )
        problem = find_executable_problem(
            tree.executables, self.provider_type, platform=platform, source=self.source.id
        )
        return replace(
            result,
            package=package,
            observations=((tree.h1, computed),),
            problems=(*result.problems, *(() if problem is None else (problem,))),
        )

    def _get_client_rejection(self) -> str:
        return TERRAFORM_REFUSAL if self.settings.client is Client.TERRAFORM else _NOT_INSTALLED

    def _add_failure(
        self, result: ExaminedManifest, message: str, code: ProblemCode | None = None, hint: str = _HINT
    ) -> ExaminedManifest:
        platform = result.package.platform
        problem = Problem(
            code=code or ProblemCode.PACKAGE_FAILED,
            severity=Severity.ERROR if code in _DIGEST_ERRORS else Severity.WARNING,
            message=f"cannot hash the {platform} package from {self.source.id}: {message}",
            hint=hint or _HINT,
            cause=result.package.cause,
            source=self.source.id,
        )
        package = replace(result.package, detail=message)
        if package.outcome is Outcome.ANSWERED:
            package = replace(package, client_refusal=self._get_client_rejection())
        return replace(result, package=package, problems=(*result.problems, problem))


async def _hash_layers(layers: list[Layer]) -> TreeMetadata:
    """Hash the layers in a thread that stops if this task is cancelled."""
    stop = threading.Event()
    try:
        return await asyncio.to_thread(inspect_layers, layers, stop=stop.is_set)
    finally:
        stop.set()


def _build_manifest_result(platform: Platform, labelled: LabelledImage) -> ExaminedManifest:
    return ExaminedManifest(
        package=PackageFacts(platform=platform, outcome=Outcome.NOT_ASKED),
        manifest_digest=str(labelled.manifest.digest),
        layer_digests=tuple(_iter_layer_digests(labelled.image)),
    )


def _iter_layer_digests(image: ImageDocument) -> Iterator[str]:
    for layer in image.layers[:MAX_LAYERS]:
        yield layer.digest


def _read_image(manifest: Manifest) -> ImageDocument:
    try:
        return read_image(manifest.body)
    except BodyError as error:
        raise _make_image_error(f"the manifest {manifest.digest} {error}") from error


def _make_image_error(message: str) -> BadAnswerError:
    return BadAnswerError(message, stage=Stage.METADATA, code=ProblemCode.IMAGE_UNUSABLE, hint=_HINT)
