"""Store what was fetched for a release from its origin registry, and build the source result from it.

Each platform takes up to three steps: its metadata, the signed checksums that the metadata points to, and its package.
The result can be built after any step, and describes only what has arrived. This module does no I/O.

- `checksum_coverage.py` decides which platforms exist, and whether the checksums cover them all.
- `packages.py` checks a package that was hashed.
- `release_failures.py` describes the steps that failed.
"""

from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.evidence.observations import Observation
from lockwarden.core.authentication.evidence.source_answers import (
    ListedVersions,
    Outcome,
    PackageFacts,
    SourceRef,
    SourceResult,
)
from lockwarden.core.authentication.keys.copies import select_current_copies
from lockwarden.core.authentication.keys.signing_keys import KeySeen
from lockwarden.core.sources.package_task import PackageEvidence
from lockwarden.core.sources.registry.checks import has_rejected_claim
from lockwarden.core.sources.registry.checksum_coverage import ChecksumCoverage, sort_by_popularity
from lockwarden.core.sources.registry.keyless_sums import find_keyless_sums
from lockwarden.core.sources.registry.package_response import PackageResponse
from lockwarden.core.sources.registry.packages import ReceivedPackage
from lockwarden.core.sources.registry.release_failures import ReleaseFailures
from lockwarden.core.sources.registry.reported_hashes import ReportedHashes
from lockwarden.core.sources.registry.signature_problems import find_signature_problems
from lockwarden.core.sources.registry.signed_sums import SignedSums
from lockwarden.core.sources.registry.sums_observations import (
    ONLY_IN_UNSIGNED_SUMS,
    build_zh_list,
    find_conflicting_files,
    iter_sums_observations,
    report_omitted_signers,
)
from lockwarden.core.sources.registry.sums_problems import find_sums_problems, find_unsigned_sums_problems
from lockwarden.core.values import ClientSettings, Hash, Platform, ProviderAddress, Version
from lockwarden.core.values.errors import NotThereError, SourceError
from lockwarden.core.values.platforms import by_popularity
from lockwarden.core.values.problem import Problem


class _SumsAnalysis(Struct, frozen=True, kw_only=True):
    """The results that depend only on the checksums files."""

    documents: tuple[SignedSums, ...]
    conflicts: frozenset[str]
    """The file names that have more than one checksum."""
    observations: tuple[tuple[Hash, Observation], ...]
    problems: tuple[Problem, ...]


class FetchedRelease(Struct, kw_only=True, dict=True):
    """The data fetched for one release. A failed request is stored as its error.

    Derived values are cached. Add data only with the `add_…` methods, which discard the cached values.
    """

    ref: SourceRef
    address: ProviderAddress
    version: Version
    settings: ClientSettings
    rejection: str = ""
    """Why Terraform rejects the whole provider before it considers any package."""
    announced: frozenset[Platform] | None = None
    """The platforms in the version list, if any. Terraform ignores them."""
    versions: ListedVersions | None = None
    problems: list[Problem] = msgspec.field(default_factory=list)
    """The problems of the version list."""
    responses: dict[Platform, PackageResponse | SourceError] = msgspec.field(default_factory=dict)
    checksums: dict[Platform, SignedSums | SourceError] = msgspec.field(default_factory=dict)
    downloads: dict[Platform, PackageEvidence | SourceError] = msgspec.field(default_factory=dict)
    checked: dict[Platform, None] = msgspec.field(default_factory=dict)
    """The platforms whose check has finished."""
    _last_analysis: _SumsAnalysis | None = None

    def add_response(
        self, platform: Platform, response: PackageResponse | SourceError, checksums: SignedSums | SourceError | None
    ) -> None:
        """Record a platform's metadata, and its checksums if they were requested."""
        self.responses[platform] = response
        if checksums is not None:
            self.checksums[platform] = checksums
        vars(self).clear()

    def add_check(self, platform: Platform, download: PackageEvidence | SourceError | None) -> None:
        """Record that a platform's check has finished, and its package if that was requested."""
        self.checked[platform] = None
        if download is not None:
            self.downloads[platform] = download
        vars(self).pop("_result", None)  # No other cached value depends on packages.

    # What the metadata and checksums establish.

    @cached_property
    def coverage(self) -> ChecksumCoverage:
        return ChecksumCoverage(
            announced=self.announced, responses=dict(self.responses), checksums=dict(self.checksums)
        )

    @cached_property
    def reports(self) -> ReportedHashes:
        """The unsigned hashes in the registry's responses."""
        responses = self.coverage.matching_responses
        return ReportedHashes(
            responses=responses,
            lists=self.coverage.authoritative_sums,
            complete=self.coverage.is_complete,
            refused={response.platform: self._explain_sums_rejection(response.platform) for response in responses},
            source=self.ref.id,
        )

    @property
    def first_failure(self) -> SourceError | None:
        """The first error of a request for metadata or checksums."""
        return next((error for _, error in self._iter_document_errors()), None)

    def has_usable_metadata(self, platform: Platform) -> bool:
        """Return whether the platform's metadata and checksums have arrived, and allow its package."""
        response = self.responses.get(platform)
        if not isinstance(response, PackageResponse) or not isinstance(self.checksums.get(platform), SignedSums):
            return False
        is_ruled_out = self._failures.describe_unusable_response(response) is not None
        return not is_ruled_out and not has_rejected_claim(response, self.settings)

    def _iter_document_errors(self) -> Iterator[tuple[Platform, SourceError]]:
        for platform, response in sort_by_popularity(self.responses):
            # "Not found" is a valid response. It means that the platform has no package.
            if isinstance(response, SourceError) and not isinstance(response, NotThereError):
                yield platform, response
        for platform, checksums in sort_by_popularity(self.checksums):
            if isinstance(checksums, SourceError):
                yield platform, checksums

    def _explain_sums_rejection(self, platform: Platform) -> str:
        """Return why the platform's checksums file is not accepted, or an empty string."""
        checksums = self.checksums.get(platform)
        if not isinstance(checksums, SignedSums):
            return "the release's SHA256SUMS file could not be checked"
        if checksums.rejection:
            return f"{checksums.document.name} was rejected: {checksums.rejection}"
        return ""

    @cached_property
    def _sums_analysis(self) -> _SumsAnalysis:
        # The files can be long, and most responses point to a file that has been analysed already.
        documents = self.coverage.documents
        if self._last_analysis is None or self._last_analysis.documents != documents:
            self._last_analysis = _analyse_sums(documents, source=self.ref.id)
        return self._last_analysis

    # The packages.

    def describe_package(self, platform: Platform) -> PackageFacts:
        """Return the result for a checked platform."""
        received = self._find_received_package(platform)
        if received is None:
            return self._add_provider_rejection(self._describe_unavailable_package(platform))
        return self._add_provider_rejection(received.package_facts)

    def _add_provider_rejection(self, package: PackageFacts) -> PackageFacts:
        # `init` stops at an invalid version list, so that is its reason for every package.
        if self.rejection:
            return replace(package, client_refusal=self.rejection)
        return package

    def describe_missing_packages(self, platforms: Iterable[Platform]) -> tuple[PackageFacts, ...]:
        """Return results for those `platforms` that the registry reported as not found."""
        missing = (platform for platform in platforms if isinstance(self.responses.get(platform), NotThereError))
        return tuple(map(self._describe_unavailable_package, missing))

    def _find_received_package(self, platform: Platform) -> ReceivedPackage | None:
        """Combine a hashed package with its metadata and checksums. Return None unless all three steps succeeded."""
        response = self.responses.get(platform)
        checksums = self.checksums.get(platform)
        download = self.downloads.get(platform)
        if not isinstance(response, PackageResponse) or not isinstance(checksums, SignedSums):
            return None
        if not isinstance(download, PackageEvidence):
            return None

        package = download.package
        archive_error = ""
        if package.archive_error is not None:
            archive_error = package.archive_error.message
        return ReceivedPackage(
            response=response,
            checksums=checksums,
            conflicts=self._sums_analysis.conflicts,
            unsigned_rejection=self._explain_unlisted_package(package.zh),
            settings=self.settings,
            source=self.ref.id,
            location=download.location,
            zh=package.zh,
            size=package.size,
            facts=package.facts,
            archive_error=archive_error,
            computed_on=package.computed_on,
        )

    def _explain_unlisted_package(self, zh: Hash) -> str:
        """Return a rejection if the authoritative checksums lack `zh`. An unsigned file cannot add to signed ones."""
        authoritative = self.coverage.authoritative_sums
        is_listed = any(zh in checksums.hashes for checksums in authoritative)
        if authoritative and not is_listed:
            return ONLY_IN_UNSIGNED_SUMS
        return ""

    def _describe_unavailable_package(self, platform: Platform) -> PackageFacts:
        """Describe a package by the first step that failed."""
        response = self.responses[platform]
        if isinstance(response, SourceError):
            # Only the metadata can show that a package does not exist. A missing file is a failure.
            is_absent = isinstance(response, NotThereError)
            return self._failures.describe_failed_request(platform, response, is_absent=is_absent)

        if unusable := self._failures.describe_unusable_response(response):
            return unusable

        later_steps = (self.checksums.get(platform), self.downloads.get(platform))
        error = next(step for step in later_steps if isinstance(step, SourceError))
        return self._failures.describe_failed_request(platform, error, is_absent=False)

    @property
    def _failures(self) -> ReleaseFailures:
        return ReleaseFailures(source=self.ref.id, address=self.address, version=self.version, settings=self.settings)

    # The result.

    def build_result(self) -> SourceResult:
        return self._result

    @cached_property
    def _result(self) -> SourceResult:
        coverage = self.coverage
        checked = sorted(self.checked, key=by_popularity)
        received = [package for package in map(self._find_received_package, checked) if package is not None]
        result = SourceResult(
            source=self.ref,
            outcome=Outcome.ANSWERED,
            observations=tuple(self._iter_observations(received)),
            packages=tuple(map(self.describe_package, checked)),
            platforms=coverage.platforms,
            absent=coverage.absent,
            signatures=tuple(document.signature for document in coverage.documents),
            keys=_list_keys(coverage.documents),
            keyless=find_keyless_sums(coverage.documents),
            sizes=_list_sizes(coverage.matching_responses),
            has_unlisted_archive=any(map(self._names_unlisted_archive, self.responses)),
            versions=self.versions,
            problems=_deduplicate(self._iter_problems(received)),
        )
        zh_list = build_zh_list(coverage.documents, complete=coverage.is_complete)
        if zh_list is None:
            return result
        return replace(result, lists=(zh_list,))

    def _names_unlisted_archive(self, platform: Platform) -> bool:
        """The problem itself is reported only once the package is hashed, because that shows which side is wrong."""
        response, checksums = self.responses[platform], self.checksums.get(platform)
        if not isinstance(response, PackageResponse) or not isinstance(checksums, SignedSums):
            return False
        listed = checksums.sums.by_name.get(response.metadata.filename, ())
        return response.digest not in {hash_.value for hash_ in listed}

    def _iter_observations(self, received: Sequence[ReceivedPackage]) -> Iterator[tuple[Hash, Observation]]:
        yield from self._sums_analysis.observations
        yield from self.reports.iter_observations()
        for package in received:
            yield from package.iter_observations()

    def _iter_problems(self, received: Sequence[ReceivedPackage]) -> Iterator[Problem]:
        # 1. The version list, the checksums with their signatures, and the unsigned hashes.
        yield from self.problems
        yield from self._sums_analysis.problems
        yield from self.reports.iter_problems()

        # 2. Each platform's metadata. "Not found" is a problem only if the registry mentions the platform elsewhere.
        mentioned = self.coverage.platforms or frozenset()
        for platform, response in sort_by_popularity(self.responses):
            if isinstance(response, PackageResponse):
                yield from self._failures.report_response(response)
            elif isinstance(response, NotThereError) and platform in mentioned:
                yield self._failures.report_missing_package(platform, response, self.coverage)

        # 3. The requests that failed.
        for platform, error in self._iter_document_errors():
            yield self._failures.report_failed_request(platform, error)
        for platform, download in sort_by_popularity(self.downloads):
            if isinstance(download, SourceError):
                yield self._failures.report_failed_request(platform, download)

        # 4. The packages that were hashed.
        for package in received:
            yield from package.iter_problems()


def _analyse_sums(documents: tuple[SignedSums, ...], *, source: str) -> _SumsAnalysis:
    conflicts = find_conflicting_files(documents)
    problems = list(report_omitted_signers(documents, source=source))
    for checksums in documents:
        problems += find_signature_problems(checksums, source=source)
        problems += find_sums_problems(checksums, conflicts=conflicts, source=source)
    problems += find_unsigned_sums_problems(documents, source=source)
    return _SumsAnalysis(
        documents=documents,
        conflicts=conflicts,
        observations=tuple(iter_sums_observations(documents, source=source, conflicts=conflicts)),
        problems=tuple(problems),
    )


def _list_keys(documents: Iterable[SignedSums]) -> tuple[KeySeen, ...]:
    evaluations = (evaluation for document in documents for evaluation in document.report.judgements)
    return select_current_copies(key for evaluation in evaluations for key in evaluation.keys)


def _list_sizes(responses: Iterable[PackageResponse]) -> tuple[tuple[Platform, int], ...]:
    """Return the package sizes that the registry reports."""
    claims = (claim for response in responses for claim in response.metadata.packages.claims)
    sizes = {claim.platform: claim.size for claim in claims if claim.size > 0}
    return tuple(sizes.items())


def _deduplicate(problems: Iterable[Problem]) -> tuple[Problem, ...]:
    """Keep the first problem of each code and cause. Several platforms often fail for one reason."""
    distinct: dict[object, Problem] = {}
    for problem in problems:
        identity = problem.cause or problem
        distinct.setdefault((problem.code, identity), problem)
    return tuple(distinct.values())
