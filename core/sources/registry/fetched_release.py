"""Derive a source result from the data fetched so far for a release. It can be built at any time."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from typing import Final, TypeVar

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.evidence.causes import Cause
from lockwarden.core.evidence.observations import Observation
from lockwarden.core.evidence.source_answers import (
    DocumentSignature,
    ListedVersions,
    Outcome,
    PackageFacts,
    Problem,
    SourceRef,
    SourceResult,
)
from lockwarden.core.sources.missing_release import describe_source_error
from lockwarden.core.sources.package_task import PackageEvidence
from lockwarden.core.sources.protocols.registry_documents import MAX_PLATFORMS
from lockwarden.core.sources.registry.checks import find_metadata_rejection
from lockwarden.core.sources.registry.package_response import PackageResponse
from lockwarden.core.sources.registry.packages import ReceivedPackage, find_response_problems
from lockwarden.core.sources.registry.reported_hashes import ReportedHashes
from lockwarden.core.sources.registry.signature_problems import find_signature_problems
from lockwarden.core.sources.registry.signed_sums import SignedSums
from lockwarden.core.sources.registry.sums_observations import (
    ONLY_IN_UNSIGNED_SUMS,
    build_zh_list,
    find_conflicting_files,
    iter_sums_observations,
    report_omitted_signers,
    select_authoritative_sums,
)
from lockwarden.core.sources.registry.sums_problems import find_sums_problems, find_unsigned_sums_problems
from lockwarden.core.values import ClientSettings, Hash, Platform, ProblemCode, ProviderAddress, Severity, Version
from lockwarden.core.values.errors import LOCKWARDEN_ONLY_FAILURES, BadAnswerError, NotThereError, SourceError, Stage
from lockwarden.core.values.key_copies import select_current_copies
from lockwarden.core.values.platforms import by_popularity
from lockwarden.core.values.signing_keys import KeySeen

_T = TypeVar("_T")
_SUMS_UNCHECKED: Final = "the release's SHA256SUMS file could not be checked"
_INTERRUPTED: Final = frozenset({ProblemCode.SHORT_BODY, ProblemCode.NOT_CONTINUED})


class _SumsAnalysis(Struct, frozen=True, kw_only=True):
    """Results that depend only on the checksums files, cached because these can be long."""

    conflicts: frozenset[str]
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
    responses: dict[Platform, PackageResponse | SourceError] = msgspec.field(default_factory=dict)
    checksums: dict[Platform, SignedSums | SourceError] = msgspec.field(default_factory=dict)
    downloads: dict[Platform, PackageEvidence | SourceError] = msgspec.field(default_factory=dict)
    checked: dict[Platform, None] = msgspec.field(default_factory=dict)
    """The platforms whose check has finished."""
    problems: list[Problem] = msgspec.field(default_factory=list)
    _from_sums: dict[tuple[int, ...], _SumsAnalysis] = msgspec.field(default_factory=dict)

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
        vars(self).pop("_result", None)  # no other cached value depends on packages

    @property
    def first_failure(self) -> SourceError | None:
        """The first metadata or checksums error. A platform without a package is not a failure."""
        responses = (result for result in _sort_by_popularity(self.responses) if not isinstance(result, NotThereError))
        return next(
            (
                result
                for result in (*responses, *_sort_by_popularity(self.checksums))
                if isinstance(result, SourceError)
            ),
            None,
        )

    @cached_property
    def matching_responses(self) -> tuple[PackageResponse, ...]:
        """The responses that match the requested release and platform."""
        return tuple(
            response
            for response in _sort_by_popularity(self.responses)
            if isinstance(response, PackageResponse) and not response.is_mismatched
        )

    @cached_property
    def documents(self) -> tuple[SignedSums, ...]:
        """The unique checksums files."""
        documents = [
            checksums for checksums in _sort_by_popularity(self.checksums) if isinstance(checksums, SignedSums)
        ]
        return tuple(
            {(checksums.document.sha256, checksums.report): checksums for checksums in reversed(documents)}.values()
        )[::-1]

    @cached_property
    def authoritative_sums(self) -> tuple[SignedSums, ...]:
        """The checksums files that define the release. Signed files take precedence."""
        return select_authoritative_sums(self.documents)

    @cached_property
    def platforms(self) -> frozenset[Platform] | None:
        """All platforms that the registry mentions for the release, or None if there is no full list.

        A checksums file with a single platform is not a full list, because each platform may have its own file.
        """
        lists = self.authoritative_sums
        claimed = frozenset(
            claim.platform for response in self.matching_responses for claim in response.metadata.packages.claims
        )
        listed = frozenset[Platform]().union(*(checksums.platforms for checksums in lists))
        advertised = self.announced or claimed
        if not advertised and not any(len(checksums.platforms) > 1 for checksums in lists):
            return None
        all_platforms = advertised.union(claimed, listed)
        return all_platforms if len(all_platforms) <= MAX_PLATFORMS else advertised or None

    @cached_property
    def uncovered(self) -> frozenset[Platform]:
        """Platforms that are in no authoritative checksums file and are not known to be absent."""
        covered: set[Platform] = set()
        for checksums in self.authoritative_sums:
            covered |= checksums.platforms
        for response in self.matching_responses:
            covered |= {
                response.platform
                for checksums in self.authoritative_sums
                if response.metadata.filename in checksums.sums.by_name
            }
        return (self.platforms or frozenset()) - covered - self.absent

    @cached_property
    def absent(self) -> frozenset[Platform]:
        """Platforms that returned "not found" and have no entry in the checksums.

        A multi-platform checksums file lists every platform. Without one, a platform that the registry mentions
        elsewhere is not absent, because "not found" may also mean that access was denied.
        """
        not_found = frozenset(
            platform for platform, response in self.responses.items() if isinstance(response, NotThereError)
        )
        lists = self.authoritative_sums
        listed = frozenset[Platform]().union(*(checksums.platforms for checksums in lists))
        if any(len(checksums.platforms) > 1 for checksums in lists):
            return not_found - listed
        return not_found - listed - (self.platforms or frozenset())

    @property
    def unresolved(self) -> frozenset[Platform]:
        """Uncovered platforms whose metadata might still point to another checksums file.

        Once a platform's file has been read, its other claims are known to be unlisted.
        """
        return frozenset(
            platform for platform in self.uncovered if not isinstance(self.checksums.get(platform), SignedSums)
        )

    @cached_property
    def complete(self) -> bool:
        """Whether the authoritative checksums cover every package of the release.

        Unsigned claims never establish this: their platforms must be queried, and a single platform proves nothing.
        """
        has_platform_list = self.announced is not None or any(
            len(checksums.platforms) > 1 for checksums in self.authoritative_sums
        )
        return (
            has_platform_list
            and bool(self.platforms)
            and not self.unresolved
            and not any(document.rejection for document in self.documents)
        )

    @cached_property
    def reports(self) -> ReportedHashes:
        """The unsigned hashes in the registry's responses."""
        return ReportedHashes(
            responses=self.matching_responses,
            lists=self.authoritative_sums,
            complete=self.complete,
            refused={
                response.platform: self._get_sums_rejection(response.platform) for response in self.matching_responses
            },
            source=self.ref.id,
        )

    def _get_sums_rejection(self, platform: Platform) -> str:
        checksums = self.checksums.get(platform)
        if isinstance(checksums, SignedSums):
            return f"{checksums.document.name} was rejected: {checksums.rejection}" if checksums.rejection else ""
        return _SUMS_UNCHECKED

    @property
    def _sums(self) -> _SumsAnalysis:
        """The analysis of the checksums files, recomputed only when one is added."""
        documents, source = self.documents, self.ref.id
        key = tuple(id(document) for document in documents)
        if key not in self._from_sums:
            conflicts = find_conflicting_files(documents)
            self._from_sums.clear()
            self._from_sums[key] = _SumsAnalysis(
                conflicts=conflicts,
                observations=tuple(iter_sums_observations(documents, source=source, conflicts=conflicts)),
                problems=(
                    *report_omitted_signers(documents, source=source),
                    *(
                        problem
                        for checksums in documents
                        for problem in (
                            *find_signature_problems(checksums, source=source),
                            *find_sums_problems(checksums, conflicts=conflicts, source=source),
                        )
                    ),
                    *find_unsigned_sums_problems(documents, source=source),
                ),
            )
        return self._from_sums[key]

    def _get_received_package(self, platform: Platform) -> ReceivedPackage | None:
        """Combine a hashed package with its metadata and checksums."""
        response, checksums, evidence = (
            self.responses.get(platform),
            self.checksums.get(platform),
            self.downloads.get(platform),
        )
        if not (
            isinstance(response, PackageResponse)
            and isinstance(checksums, SignedSums)
            and isinstance(evidence, PackageEvidence)
        ):
            return None
        error = evidence.package.archive_error
        return ReceivedPackage(
            response=response,
            checksums=checksums,
            conflicts=self._sums.conflicts,
            unsigned_rejection="" if self._is_covered(evidence.package.zh) else ONLY_IN_UNSIGNED_SUMS,
            settings=self.settings,
            source=self.ref.id,
            location=evidence.location,
            zh=evidence.package.zh,
            size=evidence.package.size,
            facts=evidence.package.facts,
            archive_error="" if error is None else error.message,
            computed_on=evidence.package.computed_on,
        )

    def _is_covered(self, zh: Hash) -> bool:
        """Check that an authoritative checksums file lists `zh`, or that there is no such file."""
        lists = self.authoritative_sums
        return not lists or any(zh in checksums.hashes for checksums in lists)

    def describe_package(self, platform: Platform) -> PackageFacts:
        """Return the result for a checked platform."""
        received = self._get_received_package(platform)
        package = self._describe_failure(platform) if received is None else received.package_facts
        return replace(package, client_refusal=self.rejection) if self.rejection else package

    def describe_missing_packages(self, platforms: Iterable[Platform]) -> tuple[PackageFacts, ...]:
        """Return results for those `platforms` that the registry reported as not found."""
        return tuple(
            self._describe_failure(platform)
            for platform in platforms
            if isinstance(self.responses.get(platform), NotThereError)
        )

    def build_result(self) -> SourceResult:
        return self._result

    @cached_property
    def _result(self) -> SourceResult:
        checked = sorted(self.checked, key=by_popularity)
        received = [package for platform in checked if (package := self._get_received_package(platform))]
        hash_list = build_zh_list(self.documents, complete=self.complete)
        return SourceResult(
            source=self.ref,
            outcome=Outcome.ANSWERED,
            observations=tuple(self._iter_observations(received)),
            packages=tuple(self.describe_package(platform) for platform in checked),
            platforms=self.platforms,
            absent=self.absent,
            lists=() if hash_list is None else (hash_list,),
            signatures=self._list_signatures(),
            keys=self._list_keys(),
            sizes=self._list_sizes(),
            versions=self.versions,
            problems=self._deduplicate((*self.problems, *self._iter_problems(received))),
        )

    def _list_sizes(self) -> tuple[tuple[Platform, int], ...]:
        claims = (claim for response in self.matching_responses for claim in response.metadata.packages.claims)
        return tuple({claim.platform: claim.size for claim in claims if claim.size > 0}.items())

    def _iter_observations(self, received: Sequence[ReceivedPackage]) -> Iterator[tuple[Hash, Observation]]:
        yield from self._sums.observations
        yield from self.reports.iter_observations()
        for package in received:
            yield from package.iter_observations()

    def _describe_failure(self, platform: Platform) -> PackageFacts:
        """Describe an unavailable package by the first step that failed."""
        response = self.responses[platform]
        if isinstance(response, PackageResponse) and (rejection := find_metadata_rejection(response, self.settings)):
            return PackageFacts(
                platform=platform,
                outcome=Outcome.NO_ANSWER,
                client_refusal=rejection,
                detail=rejection,
                cause=self._identify_unusable(platform),
            )
        if isinstance(response, PackageResponse) and (other := response.other_release or response.other_file):
            detail = f"the registry returned the package for {other[:80]} instead of the requested package"
            return PackageFacts(
                platform=platform, outcome=Outcome.NO_ANSWER, detail=detail, cause=self._identify_unusable(platform)
            )
        steps = (response, self.checksums.get(platform), self.downloads.get(platform))
        error = next(step for step in steps if isinstance(step, SourceError))
        absent = isinstance(response, NotThereError)
        return PackageFacts(
            platform=platform,
            outcome=Outcome.NOT_THERE if absent else Outcome.NO_ANSWER,
            client_refusal=error.message if _is_rejected_by_client(error) else "",
            detail=error.message,
            cause=self._make_cause(error, platform),
            hint=error.hint,
        )

    def _make_cause(self, error: SourceError, platform: Platform) -> Cause:
        subject = f"{self.address} {self.version}"
        if error.stage in {Stage.METADATA, Stage.PACKAGE}:
            subject += f" {platform}"
        return Cause.from_error(error, source=self.ref.id, subject=subject, default_host=self.address.hostname.ascii)

    def _identify_unusable(self, platform: Platform) -> Cause:
        """Identify package metadata that was received but rules out a download."""
        subject = f"{self.address} {self.version} {platform}"
        return Cause(code=ProblemCode.PACKAGE_FAILED, source=self.ref.id, stage=Stage.METADATA, subject=subject)

    def _list_signatures(self) -> tuple[DocumentSignature, ...]:
        return tuple(document.signature for document in self.documents)

    def _list_keys(self) -> tuple[KeySeen, ...]:
        keys = (
            key for document in self.documents for evaluation in document.report.judgements for key in evaluation.keys
        )
        return select_current_copies(keys)

    def _iter_problems(self, received: Sequence[ReceivedPackage]) -> Iterator[Problem]:
        yield from self._sums.problems
        yield from self.reports.iter_problems()
        for platform in sorted(self.responses, key=by_popularity):
            response = self.responses[platform]
            if isinstance(response, PackageResponse):
                for problem in find_response_problems(response, self.settings, source=self.ref.id):
                    unusable = problem.code in {ProblemCode.PROTOCOL_UNSUPPORTED, ProblemCode.ANSWER_FOR_OTHER_RELEASE}
                    yield replace(problem, cause=self._identify_unusable(platform)) if unusable else problem
            elif isinstance(response, NotThereError) and platform in (self.platforms or frozenset()):
                yield self._report_missing_platform(platform, response)
        responses = {
            platform: response
            for platform, response in self.responses.items()
            if not isinstance(response, NotThereError)
        }
        for results in (responses, self.checksums, self.downloads):
            for platform in sorted(results, key=by_popularity):
                if isinstance(result := results[platform], SourceError):
                    yield report_source_error(result, self._make_cause(result, platform), self.address.hostname.ascii)
        for package in received:
            yield from package.iter_problems()

    def _report_missing_platform(self, platform: Platform, error: NotThereError) -> Problem:
        sums_name = next(
            (checksums.document.name for checksums in self.authoritative_sums if platform in checksums.platforms), ""
        )
        sums_message = (
            f"{sums_name} lists a {platform} package for {self.version}, but the registry reports it as not found"
        )
        versions_message = (
            f"the registry lists {platform} as available for version {self.version}, but reports the package "
            "as not found"
        )
        return Problem(
            code=ProblemCode.PLATFORM_MISSING,
            severity=Severity.WARNING,
            message=sums_message if sums_name else versions_message,
            hint=error.hint or "ask the registry's administrator to restore the missing package",
            source=self.ref.id,
        )

    def _deduplicate(self, problems: Sequence[Problem]) -> tuple[Problem, ...]:
        unique: dict[object, Problem] = {}
        for problem in problems:
            unique.setdefault((problem.code, problem.cause or problem), problem)
        return tuple(unique.values())


def _is_rejected_by_client(error: SourceError) -> bool:
    """Return whether `init` would fail in the same way. An interrupted transfer may succeed the next time."""
    if error.code in _INTERRUPTED or error.code in LOCKWARDEN_ONLY_FAILURES:
        return False
    return isinstance(error, BadAnswerError)


def _sort_by_popularity(by_platform: Mapping[Platform, _T]) -> tuple[_T, ...]:
    return tuple(by_platform[platform] for platform in sorted(by_platform, key=by_popularity))


def report_source_error(error: SourceError, cause: Cause, host: str) -> Problem:
    """Report a failed request. It is only a warning, because it is no evidence against the lock file."""
    return Problem(
        code=error.code or ProblemCode.NO_ANSWER,
        severity=Severity.WARNING,
        message=describe_source_error(error, host),
        hint=error.hint,
        source=cause.source,
        cause=cause,
    )
