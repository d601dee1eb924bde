"""Check one provider version on a network mirror.

A listed hash is only a claim. It becomes "reported by trusted mirror" if the mirror is trusted and at least one listed
hash matches a downloaded package. This never applies to a hash that is known to be wrong.
"""

from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property, partial

from msgspec import Struct

from lockwarden.core.authentication.evidence.events import EventCallback
from lockwarden.core.authentication.evidence.observations import (
    Document,
    ListedByMirror,
    Observation,
    ReportedByTrustedMirror,
)
from lockwarden.core.authentication.evidence.source_answers import Outcome, PackageFacts, SourceRef, SourceResult
from lockwarden.core.sources.cache.hashed_packages import MirrorDownload
from lockwarden.core.sources.cache.package_metadata import InspectedPackage
from lockwarden.core.sources.checked_packages import CheckedPackages, PackageReporter
from lockwarden.core.sources.network_mirror.hash_checks import (
    ExpectedHashes,
    ServedHashes,
    find_hash_problems,
    find_listing_problems,
    find_mismatched_hashes,
)
from lockwarden.core.sources.package_content import (
    explain_missing_h1,
    find_package_problems,
    find_package_rejection,
    iter_archive_observations,
)
from lockwarden.core.sources.protocols.mirror_documents import MirrorArchive
from lockwarden.core.values import Hash, Platform, ProblemCode, ProviderAddress, Severity, Version
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.errors import SourceError
from lockwarden.core.values.hashes import PREFERRED_SCHEMES
from lockwarden.core.values.problem import Problem


class _PackageResult(Struct, frozen=True, kw_only=True):
    package: PackageFacts
    served: ServedHashes | None = None
    observations: tuple[tuple[Hash, Observation], ...] = ()
    problems: tuple[Problem, ...] = ()


@dataclass(kw_only=True)
class MirrorRelease:
    """A provider version on a mirror, downloaded on demand."""

    source: SourceRef
    address: ProviderAddress
    version: Version
    document: Document
    """The list of archives."""
    archives: Sequence[MirrorArchive]
    trust_all: bool
    """Whether OpenTofu accepts a match with any platform's hash and then trusts all listed hashes."""
    fetch: Callable[[MirrorArchive, Platform, Callable[[int], None]], Awaitable[MirrorDownload]]
    """Downloads an archive, reporting the running byte count. Raises SourceError."""
    report: EventCallback
    problems: tuple[Problem, ...] = ()

    @property
    def platforms(self) -> frozenset[Platform] | None:
        return frozenset(self._targets)

    @property
    def claimed(self) -> Mapping[Platform, frozenset[Hash]]:
        return {platform: frozenset(archive.hashes) for platform, archive in self._targets.items()}

    @cached_property
    def _targets(self) -> Mapping[Platform, MirrorArchive]:
        return {archive.platform: archive for archive in self.archives if archive.platform is not None}

    @cached_property
    def _reports(self) -> PackageReporter:
        return PackageReporter(address=self.address, version=self.version, source=self.source.id, report=self.report)

    @cached_property
    def _packages(self) -> CheckedPackages[_PackageResult]:
        return CheckedPackages(self._reports, self._inspect)

    async def check(self, platform: Platform) -> None:
        """Download and evaluate a platform's package at most once."""
        await self._packages.check(platform)

    async def _inspect(self, platform: Platform) -> _PackageResult:
        archive = self._targets.get(platform)
        if archive is None:
            return _PackageResult(package=self._packages.describe_missing(platform))
        return await self._download(archive, platform)

    async def _download(self, archive: MirrorArchive, platform: Platform) -> _PackageResult:
        try:
            fetched = await self.fetch(archive, platform, partial(self._reports.report_progress, platform))
        except SourceError as error:
            return self._build_failed_result(platform, error)
        return self._evaluate(archive, platform, fetched)

    def _build_failed_result(self, platform: Platform, error: SourceError) -> _PackageResult:
        # The mirror lists the package, so even a 404 does not prove that the release lacks it.
        problem = Problem(
            code=error.code or ProblemCode.PACKAGE_FAILED,
            cause=Cause.from_error(error, source=self.source.id, subject=f"{self.address} {self.version} {platform}"),
            severity=Severity.WARNING,
            message=f"cannot download the {platform} package from {self.source.id}: {error.message}",
            hint=error.hint,
            source=self.source.id,
        )
        package = PackageFacts(
            platform=platform, outcome=Outcome.NO_ANSWER, detail=error.message, hint=error.hint, cause=problem.cause
        )
        return _PackageResult(package=package, problems=(problem,))

    def _evaluate(self, archive: MirrorArchive, platform: Platform, fetched: MirrorDownload) -> _PackageResult:
        stored, source, location = fetched.stored, self.source.id, fetched.location
        served = _get_served_hashes(stored)
        expected = ExpectedHashes.from_archives(archive, self.archives, trust_all=self.trust_all)
        rejection = expected.find_rejection(served)
        package = PackageFacts(
            platform=platform,
            outcome=Outcome.ANSWERED,
            location=location,
            size=stored.size,
            zh=stored.zh,
            h1_archive=served.h1_archive,
            h1_directory=served.h1_directory,
            unpacked=None if stored.facts is None else stored.facts.unpacked,
            promised=expected.find_matches(served),
            client_refusal=rejection or find_package_rejection(stored, self.address.type),
            detail=served.unhashable,
        )
        computed = iter_archive_observations(
            stored.zh,
            stored.facts,
            source=source,
            platform=platform,
            location=location,
            computed_on=stored.computed_on,
            refused=rejection,
        )
        content_problems = find_package_problems(stored, self.address.type, platform=platform, source=source)
        return _PackageResult(
            package=package,
            served=served,
            observations=tuple(computed),
            problems=(*find_hash_problems(archive, served, source), *content_problems),
        )

    def build_result(self) -> SourceResult:
        """Return the results so far, sorted by platform."""
        results = self._packages.sorted_results
        listing_problems = find_listing_problems(self.archives, self.source.id)
        return SourceResult(
            source=self.source,
            outcome=Outcome.ANSWERED,
            observations=(
                *self._iter_listed_hashes(),
                *(observation for checked in results for observation in checked.observations),
            ),
            packages=tuple(checked.package for checked in results),
            platforms=self.platforms,
            problems=(
                *self.problems,
                *listing_problems,
                *(problem for checked in results for problem in checked.problems),
            ),
        )

    def _iter_listed_hashes(self) -> Iterator[tuple[Hash, Observation]]:
        trusted = self._is_trusted
        for archive in self.archives:
            mismatches = self._find_mismatches(archive)
            for hash_ in archive.hashes:
                is_trusted = trusted and hash_.scheme in PREFERRED_SCHEMES
                observation_type = ReportedByTrustedMirror if is_trusted else ListedByMirror
                yield (
                    hash_,
                    observation_type(
                        source=self.source.id,
                        document=self.document,
                        platform=archive.platform,
                        refused=mismatches.get(hash_, ""),
                    ),
                )

    def _find_mismatches(self, archive: MirrorArchive) -> Mapping[Hash, str]:
        checked = None if archive.platform is None else self._packages.by_platform.get(archive.platform)
        if checked is None or checked.served is None:
            return {}
        return find_mismatched_hashes(archive, checked.served)

    @property
    def _is_trusted(self) -> bool:
        return self.trust_all and any(
            checked.package.promised and not checked.package.client_refusal for checked in self._packages.sorted_results
        )


def _get_served_hashes(stored: InspectedPackage) -> ServedHashes:
    return ServedHashes(
        zh=stored.zh,
        h1_archive=None if stored.facts is None else stored.facts.h1_archive,
        h1_directory=None if stored.facts is None else stored.facts.h1_directory,
        unhashable=explain_missing_h1(stored),
    )
