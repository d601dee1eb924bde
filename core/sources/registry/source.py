"""The `direct` source. Only a provider's origin registry defines which packages belong to a release."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Iterator, Mapping, Sequence
from types import MappingProxyType
from typing import Final

from lockwarden.core.cache.packages import PackageStore
from lockwarden.core.evidence.causes import Cause
from lockwarden.core.evidence.events import LookupStarted, Report
from lockwarden.core.evidence.source_answers import DIRECT, Outcome, Problem, SourceAnswer, SourceKind, SourceRef
from lockwarden.core.http.client import HttpClient
from lockwarden.core.sources.checked_packages import PackageReports
from lockwarden.core.sources.interface import OpenRelease, SignatureVerifierPort
from lockwarden.core.sources.missing_release import AbsentRelease
from lockwarden.core.sources.package_task import PackageEvidence
from lockwarden.core.sources.protocols.probing import Probes
from lockwarden.core.sources.protocols.registry_documents import VersionsAnswer
from lockwarden.core.sources.registry.client import RegistryClient
from lockwarden.core.sources.registry.documents import DocumentReader
from lockwarden.core.sources.registry.fetched_release import FetchedRelease
from lockwarden.core.sources.registry.package_response import PlatformAnswer
from lockwarden.core.sources.registry.signed_sums import SignedSums
from lockwarden.core.sources.single_flight import Once
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.clients import ClientSettings
from lockwarden.core.values.errors import SourceError
from lockwarden.core.values.hashes import ZH, Hash
from lockwarden.core.values.platforms import POPULARITY, Platform, by_popularity
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.severity import Severity
from lockwarden.core.values.versions import Version

MAX_MORE_DOCUMENTS: Final = 64
"""How many unrequested platforms may be queried to complete a release's checksums."""


class RegistryRelease:
    """A release on its origin registry. Call `read` before using it as an OpenRelease."""

    def __init__(
        self, known: FetchedRelease, *, client: RegistryClient, reader: DocumentReader, report: Report
    ) -> None:
        self._known = known
        self._client = client
        self._reader = reader
        self._reports = PackageReports(address=known.address, version=known.version, source=known.ref.id, report=report)
        self._documents: Once[Platform, None] = Once()
        self._packages: Once[Platform, None] = Once()

    @property
    def platforms(self) -> frozenset[Platform] | None:
        """The platforms that the registry lists, or None if unknown."""
        return self._known.platforms

    @property
    def claimed(self) -> Mapping[Platform, frozenset[Hash]]:
        """All hashes that the registry lists for each platform, including rejected ones."""
        return self._known.reports.claimed

    async def read(self, platforms: Sequence[Platform]) -> SourceError | None:
        """Fetch metadata and checksums for `platforms`, and for any others needed to cover the release.

        If no checksums file could be read, return the first error other than "not found".
        """
        first = platforms or sorted(self._known.announced or (), key=by_popularity)[:1]
        await self._read_all(first)
        if self._known.announced is None:
            await self._read_some()
        missing = sorted(self._known.uncovered - set(self._known.answers), key=by_popularity)
        await self._read_all(missing[:MAX_MORE_DOCUMENTS])
        return None if self._known.documents else self._known.first_failure

    async def _read_some(self) -> None:
        """Try platforms by popularity until one has a package. Used if the version list has no platforms."""
        for platform in map(Platform.parse, POPULARITY):
            if self._known.lists or self._known.first_failure is not None:
                return
            await self._documents_for(platform)

    async def _read_all(self, platforms: Iterable[Platform]) -> None:
        async with asyncio.TaskGroup() as group:
            for platform in platforms:
                group.create_task(self._documents_for(platform))

    async def check(self, platform: Platform) -> None:
        """Fetch and hash a platform's package at most once. Failures are recorded in the result."""
        await self._packages.get(platform, lambda: self._check(platform))

    async def _check(self, platform: Platform) -> None:
        await self._documents_for(platform)
        response, checksums = self._known.answers[platform], self._known.lists.get(platform)
        if isinstance(response, PlatformAnswer) and response.usable and isinstance(checksums, SignedSums):
            self._known.downloads[platform] = await self._download(response, checksums)
        self._known.checked[platform] = None
        self._reports.checked(self._known.package_facts(platform))

    async def _download(self, answer: PlatformAnswer, listed: SignedSums) -> PackageEvidence | SourceError:
        claim = answer.metadata.packages.claim(answer.platform)
        total = claim.size if claim is not None and claim.size > 0 else None

        def report_progress(received: int) -> None:
            self._reports.progress(answer.platform, received, total)

        promised = not listed.refused and Hash(f"{ZH}:{answer.digest}") in listed.hashes
        try:
            return await self._client.package(self._known.address, answer, promised=promised, on_bytes=report_progress)
        except SourceError as error:
            return error

    async def _documents_for(self, platform: Platform) -> None:
        await self._documents.get(platform, lambda: self._get_documents(platform))

    async def _get_documents(self, platform: Platform) -> None:
        """Fetch and record a platform's metadata and checksums."""
        fetched = self._known
        try:
            response = await self._client.metadata(fetched.address, fetched.version, platform)
        except SourceError as error:
            fetched.answers[platform] = error
            return
        if not response.astray:
            fetched.lists[platform] = await self._reader.read(response)
        fetched.answers[platform] = response

    def source_answer(self) -> SourceAnswer:
        return self._known.source_answer()


_SHOWN: Final = 5
_CORRECT_LIST: Final = "ask the registry's administrator to fix the provider's version list"
_NO_SERVICES: Final[Mapping[str, Mapping[str, str | None]]] = MappingProxyType({})


class RegistrySource:
    """Collects evidence from each provider's origin registry.

    The results show what the registry publishes and which keys signed it. They do not prove that a package is safe or
    who owns a key.
    """

    def __init__(
        self,
        http: HttpClient,
        store: PackageStore,
        verifier: SignatureVerifierPort,
        settings: ClientSettings,
        *,
        id: str = DIRECT,  # noqa: A002 - matches SourceRef.id
        services: Mapping[str, Mapping[str, str | None]] = _NO_SERVICES,
        probes: Probes | None = None,
    ) -> None:
        """`services` overrides discovery for normalised hosts. Share `probes` so that each host is probed only once."""
        self.ref = SourceRef(id=id, kind=SourceKind.DIRECT, location="origin registries")
        self._verifier = verifier
        self._settings = settings
        self._client = RegistryClient(http, store, client=settings.client, services=services, probes=probes)

    async def open(
        self, address: ProviderAddress, version: Version, *, platforms: Sequence[Platform], report: Report
    ) -> OpenRelease:
        """Read the list of versions, and the metadata and signed documents for `platforms`."""
        report(LookupStarted(address=address, version=version, source=self.ref.id))
        try:
            versions = await self._client.versions(address)
        except SourceError as error:
            return AbsentRelease.of_error(self.ref, error, address=address, version=version)
        problems = tuple(self._problems(versions, address))
        if version not in versions.versions:
            if rejection := _invalid_versions(versions):
                return AbsentRelease(
                    self.ref,
                    Outcome.NO_ANSWER,
                    rejection,
                    problems,
                    hint=_CORRECT_LIST,
                    cause=self._identify_invalid_list(address),
                )
            withdrawn = _withdrawn(versions, address, version, source=self.ref.id)
            return AbsentRelease(
                self.ref, Outcome.NOT_THERE, withdrawn.message, (*problems, withdrawn), hint=withdrawn.hint
            )
        fetched = FetchedRelease(
            ref=self.ref,
            address=address,
            version=version,
            settings=self._settings,
            refusal=_invalid_versions(versions),
            announced=versions.platforms.get(version),
            problems=list(problems),
        )
        reader = DocumentReader(address, version, settings=self._settings, client=self._client, verifier=self._verifier)
        release = RegistryRelease(fetched, client=self._client, reader=reader, report=report)
        failure = await release.read(platforms)
        if failure is None:
            return release
        return AbsentRelease.of_error(
            self.ref, failure, problems, packages=fetched.denied(platforms), address=address, version=version
        )

    def _identify_invalid_list(self, address: ProviderAddress) -> Cause:
        return Cause(code=ProblemCode.VERSIONS_INVALID, source=self.ref.id, subject=str(address))

    def _problems(self, versions: VersionsAnswer, address: ProviderAddress) -> Iterator[Problem]:
        host = address.hostname.display
        if rejection := _invalid_versions(versions):
            yield Problem(
                code=ProblemCode.VERSIONS_INVALID,
                cause=self._identify_invalid_list(address),
                severity=Severity.WARNING,
                message=f"`init` will reject {address}: {rejection}",
                hint=_CORRECT_LIST,
                source=self.ref.id,
            )
        for warning in versions.warnings[:_SHOWN]:
            yield Problem(
                code=ProblemCode.REGISTRY_WARNING,
                severity=Severity.NOTE,
                message=f"warning from {host}: {warning[:500]}",
                source=self.ref.id,
            )


def _invalid_versions(versions: VersionsAnswer) -> str:
    """Return why Terraform rejects the whole version list, or an empty string."""
    if not versions.invalid:
        return ""
    return f"the registry lists an invalid version “{versions.invalid[0][:80]}”"


def _withdrawn(versions: VersionsAnswer, address: ProviderAddress, version: Version, *, source: str) -> Problem:
    newest = ", ".join(str(candidate) for candidate in sorted(set(versions.versions), reverse=True)[:_SHOWN])
    available = f"Latest versions: {newest}" if newest else "No versions are available"
    return Problem(
        code=ProblemCode.VERSION_WITHDRAWN,
        severity=Severity.ERROR,
        message=f"{address.hostname.display} does not list version {version} of {address}. {available}",
        hint="check whether the release was withdrawn or comes from another registry"
        + (", or choose an available version" if newest else ""),
        source=source,
    )
