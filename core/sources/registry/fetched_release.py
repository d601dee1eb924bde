"""Derive a source result from the data fetched so far for a release. It can be built at any time."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final, TypeVar

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.evidence.causes import Cause
from lockwarden.core.evidence.observations import Observation
from lockwarden.core.evidence.source_answers import (
    DocumentSignature,
    Outcome,
    PackageFacts,
    Problem,
    SourceAnswer,
    SourceRef,
)
from lockwarden.core.sources.missing_release import describe_source_error
from lockwarden.core.sources.package_task import PackageEvidence
from lockwarden.core.sources.protocols.registry_documents import MAX_PLATFORMS
from lockwarden.core.sources.registry.checks import answer_refusal
from lockwarden.core.sources.registry.package_response import PlatformAnswer
from lockwarden.core.sources.registry.packages import ReceivedPackage, answer_problems
from lockwarden.core.sources.registry.reported_hashes import RegistryReports
from lockwarden.core.sources.registry.signature_problems import signature_problems
from lockwarden.core.sources.registry.signed_sums import SignedSums
from lockwarden.core.sources.registry.sums_observations import (
    UNSIGNED_BESIDE_SIGNED,
    conflicting_files,
    decisive,
    left_out_signers,
    sums_observations,
    zh_list,
)
from lockwarden.core.sources.registry.sums_problems import sums_problems, unsigned_problems
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.errors import OWN_REFUSALS, BadAnswerError, NotThereError, SourceError, Stage
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.key_copies import select_current_copies
from lockwarden.core.values.platforms import Platform, by_popularity
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.signing_keys import KeySeen
from lockwarden.core.values.versions import Version

_T = TypeVar("_T")
_UNLISTED: Final = "its SHA256SUMS file could not be checked"


class _FromSums(Struct, frozen=True, kw_only=True):
    """Results that depend only on the checksums files, cached because these can be long."""

    conflicts: frozenset[str]
    observations: tuple[tuple[Hash, Observation], ...]
    problems: tuple[Problem, ...]


class FetchedRelease(Struct, kw_only=True):
    """The data fetched for one release. A failed request is stored as its error."""

    ref: SourceRef
    address: ProviderAddress
    version: Version
    settings: ClientSettings
    refusal: str = ""
    """Why Terraform rejects the whole provider before it considers any package."""
    announced: frozenset[Platform] | None = None
    """The platforms in the version list, if any. Terraform ignores them."""
    answers: dict[Platform, PlatformAnswer | SourceError] = msgspec.field(default_factory=dict)
    lists: dict[Platform, SignedSums | SourceError] = msgspec.field(default_factory=dict)
    downloads: dict[Platform, PackageEvidence | SourceError] = msgspec.field(default_factory=dict)
    checked: dict[Platform, None] = msgspec.field(default_factory=dict)
    """The platforms whose check has finished."""
    problems: list[Problem] = msgspec.field(default_factory=list)
    _from_sums: dict[tuple[int, ...], _FromSums] = msgspec.field(default_factory=dict)

    @property
    def first_failure(self) -> SourceError | None:
        """The first metadata or checksums error. A platform without a package is not a failure."""
        responses = (result for result in _in_order(self.answers) if not isinstance(result, NotThereError))
        return next(
            (result for result in (*responses, *_in_order(self.lists)) if isinstance(result, SourceError)), None
        )

    @property
    def good_answers(self) -> tuple[PlatformAnswer, ...]:
        """The responses that match the requested release and platform."""
        return tuple(
            response
            for response in _in_order(self.answers)
            if isinstance(response, PlatformAnswer) and not response.astray
        )

    @property
    def documents(self) -> tuple[SignedSums, ...]:
        """The unique checksums files."""
        documents = [checksums for checksums in _in_order(self.lists) if isinstance(checksums, SignedSums)]
        return tuple(
            {(checksums.document.sha256, checksums.report): checksums for checksums in reversed(documents)}.values()
        )[::-1]

    @property
    def decisive(self) -> tuple[SignedSums, ...]:
        """The checksums files that define the release. Signed files take precedence."""
        return decisive(self.documents)

    @property
    def platforms(self) -> frozenset[Platform] | None:
        """All platforms that the registry mentions for the release, or None if there is no full list.

        A checksums file with a single platform is not a full list, because each platform may have its own file.
        """
        lists = self.decisive
        claimed = frozenset(
            claim.platform for response in self.good_answers for claim in response.metadata.packages.claims
        )
        listed = frozenset[Platform]().union(*(checksums.platforms for checksums in lists))
        advertised = self.announced or claimed
        if not advertised and not any(len(checksums.platforms) > 1 for checksums in lists):
            return None
        all_platforms = advertised.union(claimed, listed)
        return all_platforms if len(all_platforms) <= MAX_PLATFORMS else advertised or None

    @property
    def uncovered(self) -> frozenset[Platform]:
        """Platforms that are in no authoritative checksums file and are not known to be absent."""
        covered: set[Platform] = set()
        for checksums in self.decisive:
            covered |= checksums.platforms
        for response in self.good_answers:
            covered |= {
                response.platform for checksums in self.decisive if response.metadata.filename in checksums.sums.by_name
            }
        return (self.platforms or frozenset()) - covered - self.absent

    @property
    def absent(self) -> frozenset[Platform]:
        """Platforms that returned "not found" and have no entry in the checksums.

        A multi-platform checksums file lists every platform. Without one, a platform that the registry mentions
        elsewhere is not absent, because "not found" may also mean that access was denied.
        """
        not_found = frozenset(
            platform for platform, response in self.answers.items() if isinstance(response, NotThereError)
        )
        lists = self.decisive
        listed = frozenset[Platform]().union(*(checksums.platforms for checksums in lists))
        if any(len(checksums.platforms) > 1 for checksums in lists):
            return not_found - listed
        return not_found - listed - (self.platforms or frozenset())

    @property
    def open(self) -> frozenset[Platform]:
        """Uncovered platforms whose metadata might still point to another checksums file.

        Once a platform's file has been read, its other claims are known to be unlisted.
        """
        return frozenset(
            platform for platform in self.uncovered if not isinstance(self.lists.get(platform), SignedSums)
        )

    @property
    def complete(self) -> bool:
        """Whether the authoritative checksums cover every package of the release.

        Unsigned claims never establish this: their platforms must be queried, and a single platform proves nothing.
        """
        has_platform_list = self.announced is not None or any(
            len(checksums.platforms) > 1 for checksums in self.decisive
        )
        return (
            has_platform_list
            and bool(self.platforms)
            and not self.open
            and not any(document.refused for document in self.documents)
        )

    @property
    def reports(self) -> RegistryReports:
        """The unsigned hashes in the registry's responses."""
        return RegistryReports(
            answers=self.good_answers,
            lists=self.decisive,
            complete=self.complete,
            refused={response.platform: self._why_unused(response.platform) for response in self.good_answers},
            source=self.ref.id,
        )

    def _why_unused(self, platform: Platform) -> str:
        checksums = self.lists.get(platform)
        if isinstance(checksums, SignedSums):
            return f"{checksums.document.name} was rejected: {checksums.refused}" if checksums.refused else ""
        return _UNLISTED

    @property
    def _sums(self) -> _FromSums:
        """The analysis of the checksums files, recomputed only when one is added."""
        documents, source = self.documents, self.ref.id
        key = tuple(id(document) for document in documents)
        if key not in self._from_sums:
            conflicts = conflicting_files(documents)
            self._from_sums.clear()
            self._from_sums[key] = _FromSums(
                conflicts=conflicts,
                observations=tuple(sums_observations(documents, source=source, conflicts=conflicts)),
                problems=(
                    *left_out_signers(documents, source=source),
                    *(
                        problem
                        for checksums in documents
                        for problem in (
                            *signature_problems(checksums, source=source),
                            *sums_problems(checksums, conflicts=conflicts, source=source),
                        )
                    ),
                    *unsigned_problems(documents, source=source),
                ),
            )
        return self._from_sums[key]

    def _received(self, platform: Platform) -> ReceivedPackage | None:
        """Combine a hashed package with its metadata and checksums."""
        response, checksums, evidence = (
            self.answers.get(platform),
            self.lists.get(platform),
            self.downloads.get(platform),
        )
        if not (
            isinstance(response, PlatformAnswer)
            and isinstance(checksums, SignedSums)
            and isinstance(evidence, PackageEvidence)
        ):
            return None
        error = evidence.package.archive_error
        return ReceivedPackage(
            answer=response,
            listed=checksums,
            conflicts=self._sums.conflicts,
            beyond="" if self._decided(evidence.package.zh) else UNSIGNED_BESIDE_SIGNED,
            settings=self.settings,
            source=self.ref.id,
            location=evidence.location,
            zh=evidence.package.zh,
            size=evidence.package.size,
            facts=evidence.package.facts,
            flaw="" if error is None else error.message,
            computed_on=evidence.package.computed_on,
        )

    def _decided(self, zh: Hash) -> bool:
        """Check that an authoritative checksums file lists `zh`, or that there is no such file."""
        lists = self.decisive
        return not lists or any(zh in checksums.hashes for checksums in lists)

    def package_facts(self, platform: Platform) -> PackageFacts:
        """Return the result for a checked platform."""
        received = self._received(platform)
        package = self._failed(platform) if received is None else received.package_facts
        return replace(package, client_refusal=self.refusal) if self.refusal else package

    def denied(self, platforms: Iterable[Platform]) -> tuple[PackageFacts, ...]:
        """Return results for those `platforms` that the registry reported as not found."""
        return tuple(
            self._failed(platform) for platform in platforms if isinstance(self.answers.get(platform), NotThereError)
        )

    def source_answer(self) -> SourceAnswer:
        checked = sorted(self.checked, key=by_popularity)
        received = [package for platform in checked if (package := self._received(platform))]
        hash_list = zh_list(self.documents, complete=self.complete)
        return SourceAnswer(
            source=self.ref,
            outcome=Outcome.ANSWERED,
            observations=tuple(self._observations(received)),
            packages=tuple(self.package_facts(platform) for platform in checked),
            platforms=self.platforms,
            absent=self.absent,
            lists=() if hash_list is None else (hash_list,),
            signatures=self._signatures(),
            keys=self._keys(),
            problems=self._unique((*self.problems, *self._problems(received))),
        )

    def _observations(self, received: Sequence[ReceivedPackage]) -> Iterator[tuple[Hash, Observation]]:
        yield from self._sums.observations
        yield from self.reports.observations()
        for package in received:
            yield from package.observations()

    def _failed(self, platform: Platform) -> PackageFacts:
        """Describe an unavailable package by the first step that failed."""
        response = self.answers[platform]
        if isinstance(response, PlatformAnswer) and (rejection := answer_refusal(response, self.settings)):
            return PackageFacts(
                platform=platform,
                outcome=Outcome.NO_ANSWER,
                client_refusal=rejection,
                detail=rejection,
                cause=self._identify_unusable(platform),
            )
        if isinstance(response, PlatformAnswer) and (other := response.other_release or response.other_file):
            detail = f"the registry returned a file of {other[:80]}"
            return PackageFacts(
                platform=platform, outcome=Outcome.NO_ANSWER, detail=detail, cause=self._identify_unusable(platform)
            )
        steps = (response, self.lists.get(platform), self.downloads.get(platform))
        error = next(step for step in steps if isinstance(step, SourceError))
        is_rejected = isinstance(error, BadAnswerError) and error.code not in OWN_REFUSALS
        absent = isinstance(response, NotThereError)
        return PackageFacts(
            platform=platform,
            outcome=Outcome.NOT_THERE if absent else Outcome.NO_ANSWER,
            client_refusal=error.message if is_rejected else "",
            detail=error.message,
            cause=self._identify(error, platform),
            hint=error.hint,
        )

    def _identify(self, error: SourceError, platform: Platform) -> Cause:
        subject = f"{self.address} {self.version}"
        if error.stage in {Stage.METADATA, Stage.PACKAGE}:
            subject += f" {platform}"
        return Cause.from_error(error, source=self.ref.id, subject=subject, default_host=self.address.hostname.ascii)

    def _identify_unusable(self, platform: Platform) -> Cause:
        """Identify package metadata that was received but rules out a download."""
        subject = f"{self.address} {self.version} {platform}"
        return Cause(code=ProblemCode.PACKAGE_FAILED, source=self.ref.id, stage=Stage.METADATA, subject=subject)

    def _signatures(self) -> tuple[DocumentSignature, ...]:
        return tuple(document.signature for document in self.documents)

    def _keys(self) -> tuple[KeySeen, ...]:
        keys = (
            key for document in self.documents for evaluation in document.report.judgements for key in evaluation.keys
        )
        return select_current_copies(keys)

    def _problems(self, received: Sequence[ReceivedPackage]) -> Iterator[Problem]:
        yield from self._sums.problems
        yield from self.reports.problems()
        for platform in sorted(self.answers, key=by_popularity):
            response = self.answers[platform]
            if isinstance(response, PlatformAnswer):
                for problem in answer_problems(response, self.settings, source=self.ref.id):
                    unusable = problem.code in {ProblemCode.PROTOCOL_UNSUPPORTED, ProblemCode.ANSWER_FOR_OTHER_RELEASE}
                    yield replace(problem, cause=self._identify_unusable(platform)) if unusable else problem
            elif isinstance(response, NotThereError) and platform in (self.platforms or frozenset()):
                yield self._named_in_vain(platform, response)
        responses = {
            platform: response for platform, response in self.answers.items() if not isinstance(response, NotThereError)
        }
        for results in (responses, self.lists, self.downloads):
            for platform in sorted(results, key=by_popularity):
                if isinstance(result := results[platform], SourceError):
                    yield problem_of(result, self._identify(result, platform), self.address.hostname.ascii)
        for package in received:
            yield from package.problems()

    def _named_in_vain(self, platform: Platform, answer: NotThereError) -> Problem:
        sums_name = next(
            (checksums.document.name for checksums in self.decisive if platform in checksums.platforms), ""
        )
        sums_message = (
            f"{sums_name} lists a {platform} package for {self.version}, but the registry reports it as not found"
        )
        versions_message = (
            f"the registry lists {platform} as a platform of {self.version}, but reports its package as not found"
        )
        return Problem(
            code=ProblemCode.PLATFORM_MISSING,
            severity=Severity.WARNING,
            message=sums_message if sums_name else versions_message,
            hint=answer.hint or "contact the registry's administrator",
            source=self.ref.id,
        )

    def _unique(self, problems: Sequence[Problem]) -> tuple[Problem, ...]:
        unique: dict[object, Problem] = {}
        for problem in problems:
            unique.setdefault((problem.code, problem.cause or problem), problem)
        return tuple(unique.values())


def _in_order(known: Mapping[Platform, _T]) -> tuple[_T, ...]:
    return tuple(known[platform] for platform in sorted(known, key=by_popularity))


def problem_of(error: SourceError, cause: Cause, host: str) -> Problem:
    """Report a failed request. It is only a warning, because it is no evidence against the lock file."""
    return Problem(
        code=error.code or ProblemCode.NO_ANSWER,
        severity=Severity.WARNING,
        message=describe_source_error(error, host),
        hint=error.hint,
        source=cause.source,
        cause=cause,
    )
