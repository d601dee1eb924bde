"""Resolve a version's tag to its provider packages, or explain what the tag points to instead."""

from typing import Final

from msgspec.structs import replace

from lockwarden.core.authentication.evidence.events import EventCallback
from lockwarden.core.authentication.evidence.source_answers import OciChain, SourceRef, SourceResult
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.interface import OpenRelease
from lockwarden.core.sources.missing_release import AbsentRelease
from lockwarden.core.sources.oci.authentication import RepositoryAuth
from lockwarden.core.sources.oci.blobs import BlobClient
from lockwarden.core.sources.oci.documents import IndexDocument, read_index
from lockwarden.core.sources.oci.manifests import Manifest, ManifestClient, ResolvedTag
from lockwarden.core.sources.oci.media_types import DOCKER_LIST, IMAGES, OCI_INDEX, PROVIDER, PROVIDER_TARGET
from lockwarden.core.sources.oci.referrers import ReferrerClient
from lockwarden.core.sources.oci.registry import OciClient
from lockwarden.core.sources.oci.tags import TagList
from lockwarden.core.sources.oci_mirror.image_packages import (
    ImagePackages,
    ImageReader,
    group_images_by_platform,
    select_representative_image,
)
from lockwarden.core.sources.oci_mirror.platform_selection import read_provider_index
from lockwarden.core.sources.oci_mirror.release import MirrorPackages, OciRelease
from lockwarden.core.sources.oci_mirror.signatures import NO_INDEX_SIGNATURES, fetch_index_signatures
from lockwarden.core.sources.oci_mirror.unsupported_artifacts import (
    make_artifact_error,
    make_direct_image_error,
    make_entry_type_error,
    make_index_type_error,
    make_media_type_error,
    make_missing_label_error,
)
from lockwarden.core.sources.oci_mirror.zip_packages import ZipPackages
from lockwarden.core.values import ClientSettings, Platform, ProblemCode, ProviderAddress, Severity, Version
from lockwarden.core.values.errors import BadAnswerError, NotThereError, SourceError, Stage
from lockwarden.core.values.go_json import BodyError
from lockwarden.core.values.oci_references import Digest, format_version_tag
from lockwarden.core.values.problem import Problem

_MAX_EXAMPLES: Final = 5


class OciReleaseLookup:
    """The lookup of one provider version in an OCI repository."""

    def __init__(
        self,
        *,
        source: SourceRef,
        address: ProviderAddress,
        version: Version,
        settings: ClientSettings,
        registries: OciClient,
        access: RepositoryAuth,
        store: PackageStore,
        preferred_platforms: tuple[Platform, ...],
        report: EventCallback,
    ) -> None:
        self.source = source
        self.address = address
        self.version = version
        self.settings = settings
        self.access = access
        self.tag = format_version_tag(version)
        self.registries = registries
        self.manifests = ManifestClient(registries, access)
        self.blobs = BlobClient(registries, access, store)
        self.preferred_platforms = preferred_platforms
        self.report = report
        self.chain = OciChain(repository=str(access.repository), tag=self.tag)
        self.problems: list[Problem] = []
        self._index: Manifest | None = None

    def check_listed(self, tags: TagList) -> None:
        """Raise NotThereError if no tag matches the version, or BadAnswerError if its canonical tag is missing."""
        version_tags = tags.versions.get(self.version)
        if version_tags is None:
            raise NotThereError(
                f"{self.access.repository} has no tag for version {self.version}{_suggest_tags(tags, self.version)}",
                stage=Stage.VERSIONS,
            )
        if self.tag not in version_tags:
            tag_names = ", ".join(f"“{tag}”" for tag in version_tags[:_MAX_EXAMPLES])
            raise BadAnswerError(
                f"version {self.version} is tagged {tag_names} in {self.access.repository}, but OpenTofu "
                f"needs exactly “{self.tag}”. `tofu init` fails with: resolving tag “{self.tag}”: not found",
                stage=Stage.INDEX,
                code=ProblemCode.OCI_TAG_MISSING,
                hint=f"add the tag “{self.tag}” to the artifact tagged {tag_names}",
            )
        if len(version_tags) > 1:
            self._report_duplicate_tags(version_tags)

    def _report_duplicate_tags(self, version_tags: tuple[str, ...]) -> None:
        others = ", ".join(f"“{tag}”" for tag in version_tags[:_MAX_EXAMPLES] if tag != self.tag)
        self.problems.append(
            Problem(
                code=ProblemCode.OCI_TAGS_ALIKE,
                severity=Severity.NOTE,
                message=f"{self.access.repository} has several tags for version {self.version}. OpenTofu uses "
                f"“{self.tag}” and ignores {others}",
                hint="remove the extra tags for this version, because they may point to different packages",
                source=self.source.id,
            )
        )

    async def open_release(self) -> OpenRelease:
        """Read the tag's manifests and signatures. Raises SourceError."""
        resolved = await self._resolve_tag()
        self.chain = replace(self.chain, index_digest=str(resolved.digest))
        index = await self._get_manifest(resolved) if resolved.media_type in {OCI_INDEX, DOCKER_LIST} else None
        packages = await self._load_packages(resolved)
        signatures = NO_INDEX_SIGNATURES
        if index is not None:
            referrers = ReferrerClient(self.registries, self.access, self.manifests, self.blobs)
            name = f"the OCI index tagged {self.tag} in {self.access.repository}"
            signatures = await fetch_index_signatures(referrers, index.body, name=name)
        return OciRelease(
            source=self.source,
            address=self.address,
            version=self.version,
            chain=self.chain,
            packages=packages,
            resolve=self._fetch_current_digest,
            credentials=lambda: self.access.credentials_origin,
            report=self.report,
            problems=tuple(self.problems),
            signatures=signatures,
        )

    async def _resolve_tag(self) -> ResolvedTag:
        try:
            resolved = await self.manifests.resolve(self.tag)
        except NotThereError as error:
            raise BadAnswerError(
                f"the registry lists the tag {self.tag} in {self.access.repository}, but returns “not found” "
                "for that tag",
                stage=Stage.INDEX,
                code=ProblemCode.OCI_TAG_MISSING,
                hint="try again in case the tag was being updated, or ask the publisher to push the tag again",
            ) from error
        if resolved.client_refusal:
            self.problems.append(
                Problem(
                    code=ProblemCode.OCI_TAG_UNRESOLVED,
                    severity=Severity.WARNING,
                    message=f"`init` cannot use {self.source.id}: {resolved.client_refusal}",
                    hint="ask the registry's administrator to make HEAD responses for manifests follow the OCI "
                    "distribution specification",
                    source=self.source.id,
                )
            )
        return resolved

    async def _fetch_current_digest(self) -> Digest:
        return (await self.manifests.resolve(self.tag)).digest

    async def _load_packages(self, resolved: ResolvedTag) -> MirrorPackages:
        if resolved.media_type in {OCI_INDEX, DOCKER_LIST}:
            manifest = await self._get_manifest(resolved)
            index = _read_index(manifest)
            if resolved.media_type == OCI_INDEX and index.artifact_type == PROVIDER:
                return await self._load_zip_packages(index, resolved)
            return await self._load_image_index(index, resolved.media_type)
        if resolved.media_type in IMAGES:
            return await self._load_single_image(resolved)
        raise make_media_type_error(resolved.media_type)

    async def _get_manifest(self, resolved: ResolvedTag) -> Manifest:
        if self._index is None:
            self._index = resolved.content or await self.manifests.get(resolved.descriptor, stage=Stage.INDEX)
        return self._index

    async def _load_zip_packages(self, index: IndexDocument, resolved: ResolvedTag) -> ZipPackages:
        offers = read_provider_index(index)
        if not offers.by_platform and offers.rejection:
            raise make_artifact_error(offers.rejection)
        if not offers.has_provider_entries:
            raise make_entry_type_error(offers.ignored_types)
        if offers.rejection:
            self._report_rejected_index(offers.rejection)
        packages = ZipPackages(
            source=self.source,
            provider_type=self.address.type,
            settings=self.settings,
            index=offers,
            manifests=self.manifests,
            blobs=self.blobs,
            rejection=resolved.client_refusal,
        )
        await packages.read_ahead(self.preferred_platforms)
        return packages

    def _report_rejected_index(self, reason: str) -> None:
        self.problems.append(
            Problem(
                code=ProblemCode.OCI_INDEX_REFUSED,
                severity=Severity.WARNING,
                message=f"OpenTofu will reject the OCI index of version {self.version} in {self.access.repository}: "
                f"{reason}",
                hint="ask the publisher to push the provider again in OpenTofu's OCI layout",
                source=self.source.id,
            )
        )

    async def _load_image_index(self, index: IndexDocument, media_type: str) -> ImagePackages:
        """Load an index without the provider artifact type, in case its images are labelled as providers."""
        has_provider_targets = any(entry.artifact_type == PROVIDER_TARGET for entry in index.manifests)
        if index.artifact_type or has_provider_targets:
            raise make_index_type_error(index.artifact_type, entries_are_targets=has_provider_targets)
        images = group_images_by_platform(index)
        first = select_representative_image(images, self.preferred_platforms)
        if first is None:
            if media_type == DOCKER_LIST:
                raise make_missing_label_error(media_type)
            raise make_index_type_error(index.artifact_type, entries_are_targets=False)
        reader = ImageReader(manifests=self.manifests, blobs=self.blobs, tag_media_type=media_type)
        labelled = await reader.read(first)
        return ImagePackages(
            source=self.source,
            provider_type=self.address.type,
            settings=self.settings,
            images=images,
            reader=reader,
            blobs=self.blobs,
            loaded_images={first: labelled},
        )

    async def _load_single_image(self, resolved: ResolvedTag) -> ImagePackages:
        """Load a directly tagged image, in case it is labelled as a provider."""
        manifest = await self._get_manifest(resolved)
        reader = ImageReader(manifests=self.manifests, blobs=self.blobs, tag_media_type=resolved.media_type)
        labelled = await reader.read_manifest(manifest)
        if labelled.config.platform is None:
            raise make_direct_image_error("", "")
        return ImagePackages(
            source=self.source,
            provider_type=self.address.type,
            settings=self.settings,
            images={labelled.config.platform: (resolved.descriptor,)},
            reader=reader,
            blobs=self.blobs,
            loaded_images={resolved.descriptor: labelled},
        )

    def build_failed_release(self, error: SourceError) -> OpenRelease:
        """Return a release that records the error and how far the lookup got."""
        chain = replace(self.chain, credentials=self.access.credentials_origin)
        absent = AbsentRelease.from_error(
            self.source, error, tuple(self.problems), address=self.address, version=self.version
        )
        result = replace(absent.build_result(), chains=(chain,))
        if error.code == ProblemCode.OCI_WRONG_KIND:
            result = replace(
                result, problems=(*self.problems, replace(self._make_artifact_problem(error), cause=result.cause))
            )
        return _FailedRelease(result)

    def _make_artifact_problem(self, error: SourceError) -> Problem:
        return Problem(
            code=ProblemCode.OCI_WRONG_KIND,
            severity=Severity.WARNING,
            message=f"{self.access.repository}:{self.tag} is not a provider package: {error.message}",
            hint=error.hint,
            source=self.source.id,
        )


class _FailedRelease(AbsentRelease):
    """A failed lookup with its partial results."""

    def __init__(self, result: SourceResult) -> None:
        super().__init__(result.source, result.outcome, result.detail, result.problems)
        self._result = result


def _read_index(manifest: Manifest) -> IndexDocument:
    try:
        return read_index(manifest.body)
    except BodyError as error:
        raise make_artifact_error(f"invalid manifest content: {manifest.digest} {error}") from error


def _suggest_tags(tags: TagList, version: Version) -> str:
    """Return a message suffix about tags that may have been intended for this version."""
    prefixed = f"v{format_version_tag(version)}"
    if prefixed in tags.tags:
        return f". The tag “{prefixed}” exists, but OpenTofu ignores tags with a “v” prefix"
    if tags.versions or not tags.tags:
        return "" if tags.tags else ". The repository has no tags"
    more = f", and {len(tags.tags) - _MAX_EXAMPLES} more" if len(tags.tags) > _MAX_EXAMPLES else ""
    tag_names = ", ".join(f"“{tag[:80]}”" for tag in tags.tags[:_MAX_EXAMPLES])
    return f". None of the repository's tags is a valid version: {tag_names}{more}"
