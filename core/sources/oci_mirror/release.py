"""Check one provider version on an OCI mirror.

A layer digest is only a claimed `zh` until the archive has been hashed. Tags are mutable, so the tag is resolved again
after each package and everything else is fetched by digest.
"""

from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property, partial
from typing import Final, Protocol

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.events import EventCallback
from lockwarden.core.authentication.evidence.observations import Document, ListedByMirror, Observation
from lockwarden.core.authentication.evidence.source_answers import (
    OciChain,
    Outcome,
    PackageFacts,
    SourceRef,
    SourceResult,
)
from lockwarden.core.sources.checked_packages import CheckedPackages, PackageReporter
from lockwarden.core.sources.oci_mirror.signatures import NO_INDEX_SIGNATURES, IndexSignatures
from lockwarden.core.values import Hash, Platform, ProblemCode, ProviderAddress, Severity, Version
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.errors import NotThereError, SourceError
from lockwarden.core.values.oci_references import Digest
from lockwarden.core.values.platforms import by_popularity
from lockwarden.core.values.problem import Problem

TERRAFORM_REFUSAL: Final = "Terraform does not support OCI mirrors"
BytesProgress = Callable[[int, int | None], None]
"""Receives the bytes downloaded so far and the total."""


class Claim(Struct, frozen=True, kw_only=True):
    """A hash that the registry's documents claim for a platform's package."""

    hash: Hash
    document: Document


class ExaminedManifest(Struct, frozen=True, kw_only=True):
    """The result of checking one platform's manifest and package."""

    package: PackageFacts
    manifest_digest: str = ""
    layer_digests: tuple[str, ...] = ()
    claims: tuple[Claim, ...] = ()
    false_claim: str = ""
    """Why the claimed hashes are known to be wrong or inapplicable."""
    observations: tuple[tuple[Hash, Observation], ...] = ()
    problems: tuple[Problem, ...] = ()


class MirrorPackages(Protocol):
    """The packages of a release, as zip layers or container images."""

    @property
    def platforms(self) -> frozenset[Platform]:
        """The platforms that have a package."""

    @property
    def manifest_results(self) -> Mapping[Platform, ExaminedManifest]:
        """Results from the manifests read so far, without downloading packages."""

    @property
    def signed_packages(self) -> Iterable[tuple[Platform, Hash]]:
        """The archives that OpenTofu would select from the index, among the manifests read so far."""

    async def examine(self, platform: Platform, progress: BytesProgress) -> ExaminedManifest:
        """Fetch and hash a platform's package, returning failures in the result."""


@dataclass(kw_only=True)
class OciRelease:
    """The packages under one tag, checked on demand."""

    source: SourceRef
    address: ProviderAddress
    version: Version
    chain: OciChain
    """The part that all platforms share."""
    packages: MirrorPackages
    resolve: Callable[[], Awaitable[Digest]]
    """Returns the tag's current digest. Raises SourceError."""
    credentials: Callable[[], str]
    """Returns the origin of the credentials used so far."""
    report: EventCallback
    problems: tuple[Problem, ...] = ()
    signatures: IndexSignatures = NO_INDEX_SIGNATURES
    _tag_problem: Problem | None = None

    @property
    def platforms(self) -> frozenset[Platform] | None:
        return self.packages.platforms

    @property
    def claimed(self) -> Mapping[Platform, frozenset[Hash]]:
        """The hashes claimed by the manifests read so far."""
        return {
            platform: frozenset(claim.hash for claim in manifest.claims)
            for platform, manifest in self.packages.manifest_results.items()
            if manifest.claims
        }

    @cached_property
    def _reports(self) -> PackageReporter:
        return PackageReporter(address=self.address, version=self.version, source=self.source.id, report=self.report)

    @cached_property
    def _checked(self) -> CheckedPackages[ExaminedManifest]:
        return CheckedPackages(self._reports, self._inspect)

    async def check(self, platform: Platform) -> None:
        """Fetch and hash a platform's package at most once."""
        await self._checked.check(platform)

    async def _inspect(self, platform: Platform) -> ExaminedManifest:
        if platform not in self.packages.platforms:
            return ExaminedManifest(package=self._checked.describe_missing(platform))
        examined = await self.packages.examine(platform, partial(self._reports.report_progress, platform))
        await self._recheck_tag()
        return examined

    async def _recheck_tag(self) -> None:
        """Resolve the tag again. A detected move stays reported even if the tag moves back."""
        if self._tag_problem is not None and self._tag_problem.severity is Severity.ERROR:
            return
        tag = f"the tag {self.chain.tag} in {self.chain.repository}"
        try:
            current_digest = await self.resolve()
        except NotThereError:
            self._tag_problem = self._make_tag_problem(ProblemCode.OCI_TAG_GONE, f"{tag} was deleted during the audit")
        except SourceError as error:
            self._tag_problem = Problem(
                code=ProblemCode.OCI_TAG_UNREAD,
                severity=Severity.WARNING,
                message=f"cannot confirm that {tag} still points to the audited packages: {error.message}",
                hint=error.hint,
                source=self.source.id,
            )
        else:
            original_digest = self.chain.index_digest
            message = f"{tag} moved during the audit, from {original_digest} to {current_digest}"
            self._tag_problem = (
                None
                if str(current_digest) == original_digest
                else self._make_tag_problem(ProblemCode.OCI_TAG_MOVED, message)
            )

    def _make_tag_problem(self, code: ProblemCode, message: str) -> Problem:
        return Problem(
            code=code,
            severity=Severity.ERROR,
            message=message,
            hint="find out who changed the tag, then run the audit again. `init` might not install the audited "
            "packages",
            source=self.source.id,
        )

    def build_result(self) -> SourceResult:
        """Return the results so far, sorted by platform."""
        checked = self._checked.sorted_results
        manifests = {**self.packages.manifest_results, **self._checked.by_platform}
        unchecked = [
            manifest for platform, manifest in sorted(manifests.items()) if platform not in self._checked.by_platform
        ]
        problems = [problem for manifest in (*checked, *unchecked) for problem in manifest.problems]
        return SourceResult(
            source=self.source,
            outcome=Outcome.ANSWERED,
            observations=(
                *(
                    claim
                    for platform, manifest in sorted(manifests.items())
                    for claim in self._iter_listed_hashes(platform, manifest)
                ),
                *(observation for manifest in checked for observation in manifest.observations),
                *self.signatures.iter_observations(self.source.id, self.packages.signed_packages),
            ),
            packages=tuple(manifest.package for manifest in checked),
            platforms=self.platforms,
            problems=(*self.problems, *(() if self._tag_problem is None else (self._tag_problem,)), *problems),
            chains=tuple(self._iter_chains(manifests)),
            other_signatures=self.signatures.signatures,
            signature_gaps=(*self.signatures.gaps, *self._iter_signature_gaps()),
            signature_failures=tuple(self._iter_signature_failures()),
        )

    def _iter_signature_failures(self) -> Iterator[tuple[Cause, str]]:
        release = f"{self.address} {self.version}"
        for error in self.signatures.errors:
            yield Cause.from_error(error, source=self.source.id, subject=release), error.message

    def _iter_signature_gaps(self) -> Iterator[str]:
        """Report the platforms whose archive in a signed index could not be determined."""
        if self.signatures.has_well_formed_signature:
            covered = {platform for platform, _ in self.packages.signed_packages}
            for platform in sorted(self.packages.platforms - covered, key=by_popularity):
                yield (
                    f"cannot tell whether the OCI index's signature covers the {platform} package, because no "
                    "usable zip digest was read for that platform"
                )

    def _iter_listed_hashes(self, platform: Platform, manifest: ExaminedManifest) -> Iterator[tuple[Hash, Observation]]:
        for claim in manifest.claims:
            yield (
                claim.hash,
                ListedByMirror(
                    source=self.source.id, document=claim.document, platform=platform, refused=manifest.false_claim
                ),
            )

    def _iter_chains(self, manifests: Mapping[Platform, ExaminedManifest]) -> Iterator[OciChain]:
        shared = replace(self.chain, credentials=self.credentials())
        reached = [(platform, manifest) for platform, manifest in sorted(manifests.items()) if manifest.manifest_digest]
        for platform, manifest in reached:
            yield replace(
                shared,
                platform=platform,
                manifest_digest=manifest.manifest_digest,
                layer_digests=manifest.layer_digests,
            )
        if not reached:
            yield shared
