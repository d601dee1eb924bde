"""OpenTofu's OCI provider layout: an index with one manifest per platform, each with one zip layer."""

import asyncio
import hashlib
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import Basis, ComputedLocally, Document, Observation
from lockwarden.core.authentication.evidence.source_answers import Outcome, PackageFacts, SourceRef
from lockwarden.core.sources.oci.blobs import Blob, BlobClient
from lockwarden.core.sources.oci.documents import Descriptor, read_image
from lockwarden.core.sources.oci.manifests import Manifest, ManifestClient
from lockwarden.core.sources.oci_mirror.platform_selection import (
    LayerChoice,
    ProviderIndex,
    describe_ambiguity,
    select_package_layer,
)
from lockwarden.core.sources.oci_mirror.release import TERRAFORM_REFUSAL, BytesProgress, Claim, ExaminedManifest
from lockwarden.core.sources.package_content import (
    explain_missing_h1,
    find_package_problems,
    find_package_rejection,
    iter_archive_observations,
)
from lockwarden.core.values import Client, ClientSettings, Hash, Platform, ProblemCode, Severity
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.errors import NoAnswerError, SourceError, Stage
from lockwarden.core.values.go_json import BodyError
from lockwarden.core.values.oci_references import Digest
from lockwarden.core.values.platforms import by_popularity
from lockwarden.core.values.problem import Problem

READ_AHEAD: Final = 64
"""Maximum manifests prefetched for their claimed hashes. Go supports fewer platforms than this."""
_DIGEST_MISMATCH: Final = "the package in the OCI registry does not match the digest in its manifest"


@dataclass(kw_only=True)
class ZipPackages:
    source: SourceRef
    provider_type: str
    settings: ClientSettings
    index: ProviderIndex
    manifests: ManifestClient
    blobs: BlobClient
    rejection: str = ""
    """Why OpenTofu rejects everything under this tag, if it does."""
    _targets: dict[Platform, _Target] = field(default_factory=dict)

    @property
    def platforms(self) -> frozenset[Platform]:
        return frozenset(self.index.by_platform)

    @property
    def manifest_results(self) -> Mapping[Platform, ExaminedManifest]:
        """Results for the manifests read so far, including failures."""
        return {platform: self._build_manifest_result(target) for platform, target in self._targets.items()}

    async def read_ahead(self, preferred: Iterable[Platform]) -> None:
        """Prefetch up to READ_AHEAD manifests, starting with the preferred platforms."""
        ordered = dict.fromkeys(platform for platform in preferred if platform in self.platforms)
        ordered |= dict.fromkeys(sorted(self.platforms, key=by_popularity))
        async with asyncio.TaskGroup() as group:
            for platform in list(ordered)[:READ_AHEAD]:
                group.create_task(self._get_target(platform))

    @property
    def signed_packages(self) -> Iterator[tuple[Platform, Hash]]:
        """The archive of each manifest that has been read and that OpenTofu would accept."""
        for platform, target in self._targets.items():
            zh = None if target.choice is None else target.choice.zh
            if zh is not None and not target.rejection and not self.index.rejection:
                yield platform, zh

    async def _get_target(self, platform: Platform) -> _Target:
        cached = self._targets.get(platform)
        if cached is None or isinstance(cached.error, NoAnswerError):
            self._targets[platform] = await self._read_target(platform)
        return self._targets[platform]

    async def _read_target(self, platform: Platform) -> _Target:
        entries = self.index.by_platform[platform]
        if rejection := describe_ambiguity(platform, entries):
            return _Target(platform=platform, rejection=rejection)
        try:
            manifest = await self.manifests.get(entries[0], stage=Stage.METADATA)
            choice = select_package_layer(read_image(manifest.body), platform)
        except SourceError as error:
            return _Target(platform=platform, entry=entries[0], error=error)
        except BodyError as error:
            return _Target(
                platform=platform,
                entry=entries[0],
                rejection=f"invalid manifest content: the package's manifest {error}",
            )
        return _Target(
            platform=platform, entry=entries[0], manifest=manifest, choice=choice, rejection=choice.rejection
        )

    def _build_manifest_result(self, target: _Target) -> ExaminedManifest:
        problems = tuple(self._iter_target_problems(target))
        package = PackageFacts(platform=target.platform, outcome=Outcome.NOT_ASKED)
        if target.error is not None:
            package = replace(
                package,
                outcome=Outcome.NO_ANSWER,
                detail=target.error.message,
                cause=self._make_cause(target.error, target.manifest_digest),
            )
        elif target.rejection:
            package = replace(package, outcome=Outcome.ANSWERED, detail=target.rejection)
        if package.outcome is Outcome.ANSWERED:
            package = replace(package, client_refusal=self._get_client_rejection(target, ""))
        return ExaminedManifest(
            package=package,
            manifest_digest=target.manifest_digest,
            layer_digests=tuple(layer.digest for layer in target.layers),
            claims=tuple(target.claims),
            false_claim=target.rejection,
            problems=problems,
        )

    def _make_cause(self, error: SourceError, manifest_digest: str) -> Cause:
        return Cause.from_error(error, source=self.source.id, subject=manifest_digest)

    def _iter_target_problems(self, target: _Target) -> Iterator[Problem]:
        if target.error is not None:
            yield Problem(
                code=target.error.code or ProblemCode.PACKAGE_FAILED,
                severity=Severity.WARNING,
                message=f"cannot fetch the manifest for the {target.platform} package from {self.source.id}: "
                f"{target.error.message}",
                hint=target.error.hint,
                cause=self._make_cause(target.error, target.manifest_digest),
                source=self.source.id,
            )
        if target.rejection:
            yield Problem(
                code=ProblemCode.OCI_PACKAGE_REFUSED,
                severity=Severity.WARNING,
                message=f"OpenTofu will reject the {target.platform} package from {self.source.id}: {target.rejection}",
                hint="ask the publisher to push the provider again in OpenTofu's OCI layout",
                source=self.source.id,
            )
        if any(layer.urls for layer in target.layers):
            yield Problem(
                code=ProblemCode.OCI_FOREIGN_URLS,
                severity=Severity.WARNING,
                message=f"the manifest for the {target.platform} package in {self.source.id} lists external download "
                "locations (`urls`), which Lockwarden ignores",
                hint="ask the publisher why the manifest refers to locations outside the registry",
                source=self.source.id,
            )

    async def examine(self, platform: Platform, progress: BytesProgress) -> ExaminedManifest:
        """Download and hash a platform's package, unless its digest is cached."""
        target = await self._get_target(platform)
        result = self._build_manifest_result(target)
        if target.error is not None or target.rejection or not target.layers:
            return result
        layer = target.layers[0]
        try:
            blob = await self.blobs.inspect(layer, on_bytes=lambda received: progress(received, layer.size))
        except SourceError as error:
            return self._add_failure(result, error)
        return self._evaluate(result, target, blob, Digest.parse(layer.digest))

    def _add_failure(self, result: ExaminedManifest, error: SourceError) -> ExaminedManifest:
        # The index lists the package, so even a missing blob does not prove that the release lacks it.
        platform = result.package.platform
        problem = Problem(
            code=error.code or ProblemCode.PACKAGE_FAILED,
            cause=self._make_cause(error, result.manifest_digest),
            severity=Severity.WARNING,
            message=f"cannot download the {platform} package from {self.source.id}: {error.message}",
            hint=error.hint,
            source=self.source.id,
        )
        package = PackageFacts(platform=platform, outcome=Outcome.NO_ANSWER, detail=error.message, cause=problem.cause)
        return replace(result, package=package, problems=(*result.problems, problem))

    def _evaluate(self, result: ExaminedManifest, target: _Target, blob: Blob, digest: Digest) -> ExaminedManifest:
        stored, platform = blob.stored, target.platform
        mismatch = "" if digest.zh == stored.zh else f"provider package does not match digest {digest}"
        package = PackageFacts(
            platform=platform,
            outcome=Outcome.ANSWERED,
            location=blob.location,
            basis=Basis.BLOB,
            size=stored.size,
            zh=stored.zh,
            h1_archive=None if stored.facts is None else stored.facts.h1_archive,
            h1_directory=None if stored.facts is None else stored.facts.h1_directory,
            unpacked=None if stored.facts is None else stored.facts.unpacked,
            promised=frozenset() if mismatch else frozenset({stored.zh}),
            client_refusal=self._get_client_rejection(
                target, mismatch or find_package_rejection(stored, self.provider_type)
            ),
            detail=explain_missing_h1(stored),
        )
        problems = [*result.problems]
        if mismatch:
            problems.append(self._make_mismatch_problem(platform, mismatch, stored.zh))
        problems += find_package_problems(stored, self.provider_type, platform=platform, source=self.source.id)
        return replace(
            result,
            package=package,
            false_claim=_DIGEST_MISMATCH if mismatch else "",
            observations=tuple(self._iter_observations(blob, platform, mismatch)),
            problems=tuple(problems),
        )

    def _iter_observations(self, blob: Blob, platform: Platform, mismatch: str) -> Iterator[tuple[Hash, Observation]]:
        stored = blob.stored
        computed: Iterable[tuple[Hash, ComputedLocally]] = iter_archive_observations(
            stored.zh,
            stored.facts,
            source=self.source.id,
            platform=platform,
            location=blob.location,
            computed_on=stored.computed_on,
            refused=mismatch,
        )
        for hash_, observation in computed:
            yield hash_, replace(observation, basis=Basis.BLOB) if hash_ == stored.zh else observation

    def _make_mismatch_problem(self, platform: Platform, mismatch: str, actual: Hash) -> Problem:
        return Problem(
            code=ProblemCode.DIGEST_MISMATCH,
            severity=Severity.ERROR,
            message=f"digest mismatch for {platform} on {self.source.id}: {mismatch} (computed {actual})",
            hint="do not use this registry until its administrator has explained the mismatch",
            source=self.source.id,
        )

    def _get_client_rejection(self, target: _Target, content: str) -> str:
        if self.settings.client is Client.TERRAFORM:
            return TERRAFORM_REFUSAL
        return self.rejection or self.index.rejection or target.rejection or content


class _Target(Struct, frozen=True, kw_only=True):
    """A platform's package metadata, before the download."""

    platform: Platform
    entry: Descriptor | None = None
    """The index entry, or None if there are several."""
    manifest: Manifest | None = None
    choice: LayerChoice | None = None
    error: SourceError | None = None
    """Why the manifest could not be fetched."""
    rejection: str = ""
    """Why OpenTofu rejects the manifest, if it does."""

    @property
    def layers(self) -> tuple[Descriptor, ...]:
        return () if self.choice is None else self.choice.packages

    @property
    def manifest_digest(self) -> str:
        return "" if self.entry is None else self.entry.digest

    @property
    def claims(self) -> Iterator[Claim]:
        """The `zh` of every archive in the manifest."""
        if self.manifest is None:
            return
        document = Document(
            name=f"manifest of {self.platform}",
            url=self.manifest.url,
            sha256=hashlib.sha256(self.manifest.body).hexdigest(),
        )
        for layer in self.layers:
            try:
                zh = Digest.parse(layer.digest).zh
            except ValueError:
                continue  # already reported as the rejection reason
            if zh is not None:
                yield Claim(hash=zh, document=document)
