"""The source “direct”: every provider's own origin registry, which alone can say what belongs to a release."""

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
"""Platforms beyond those asked for whose documents are read so that the lists of checksums cover the release."""


class RegistryRelease:
    """A release that the registry lists. `read` gets its documents; after that it is an open release of the port."""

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
        """Every platform of the release that the registry names; None when it names none."""
        return self._known.platforms

    @property
    def claimed(self) -> Mapping[Platform, frozenset[Hash]]:
        """Every hash that the registry claims for each platform, believed or not."""
        return self._known.reports.claimed

    async def read(self, platforms: Sequence[Platform]) -> SourceError | None:
        """Get the documents for `platforms`, and what else it takes to cover the release.

        Returns why there is not one list of checksums to be had although some package is there; None otherwise.
        """
        first = platforms or sorted(self._known.announced or (), key=by_popularity)[:1]
        await self._read_all(first)
        if self._known.announced is None:
            await self._read_some()
        missing = sorted(self._known.uncovered - set(self._known.answers), key=by_popularity)
        await self._read_all(missing[:MAX_MORE_DOCUMENTS])
        return None if self._known.documents else self._known.first_failure

    async def _read_some(self) -> None:
        """Where nothing says which platforms there are: the documents of the likeliest one that has a package."""
        for platform in map(Platform.parse, POPULARITY):
            if self._known.lists or self._known.first_failure is not None:
                return
            await self._documents_for(platform)

    async def _read_all(self, platforms: Iterable[Platform]) -> None:
        async with asyncio.TaskGroup() as group:
            for platform in platforms:
                group.create_task(self._documents_for(platform))

    async def check(self, platform: Platform) -> None:
        """Get and hash the package of one platform; asking twice does it once. Failures become facts."""
        await self._packages.get(platform, lambda: self._check(platform))

    async def _check(self, platform: Platform) -> None:
        await self._documents_for(platform)
        answer, listed = self._known.answers[platform], self._known.lists.get(platform)
        if isinstance(answer, PlatformAnswer) and answer.usable and isinstance(listed, SignedSums):
            self._known.downloads[platform] = await self._download(answer, listed)
        self._known.checked[platform] = None
        self._reports.checked(self._known.package_facts(platform))

    async def _download(self, answer: PlatformAnswer, listed: SignedSums) -> PackageEvidence | SourceError:
        claim = answer.metadata.packages.claim(answer.platform)
        total = claim.size if claim is not None and claim.size > 0 else None

        def progress(received: int) -> None:
            self._reports.progress(answer.platform, received, total)

        promised = not listed.refused and Hash(f"{ZH}:{answer.digest}") in listed.hashes
        try:
            return await self._client.package(self._known.address, answer, promised=promised, on_bytes=progress)
        except SourceError as error:
            return error

    async def _documents_for(self, platform: Platform) -> None:
        await self._documents.get(platform, lambda: self._get_documents(platform))

    async def _get_documents(self, platform: Platform) -> None:
        """Put the answer for a platform, and the list of checksums that it names, where the answer sees them."""
        known = self._known
        try:
            answer = await self._client.metadata(known.address, known.version, platform)
        except SourceError as error:
            known.answers[platform] = error
            return
        if not answer.astray:
            known.lists[platform] = await self._reader.read(answer)
        known.answers[platform] = answer

    def source_answer(self) -> SourceAnswer:
        """All that is known so far."""
        return self._known.source_answer()


_SHOWN: Final = 5
_CORRECT_LIST: Final = "ask who runs the registry to correct its list of versions"
_NO_SERVICES: Final[Mapping[str, Mapping[str, str | None]]] = MappingProxyType({})


class RegistrySource:
    """Asks each provider's origin registry, finds out what a client would make of the answers, and keeps the evidence.

    What it reports is what the registry says and which keys stand behind it: not that a package is harmless, and not
    who holds a key.
    """

    def __init__(
        self,
        http: HttpClient,
        store: PackageStore,
        verifier: SignatureVerifierPort,
        settings: ClientSettings,
        *,
        id: str = DIRECT,  # noqa: A002 - the port's word
        services: Mapping[str, Mapping[str, str | None]] = _NO_SERVICES,
        probes: Probes | None = None,
    ) -> None:
        """`services` gives what hosts (in comparison form) offer, service to URL, instead of discovery.

        The sources of one audit share `probes`, so that no host is probed twice.
        """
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
            if unread := _invalid_versions(versions):
                return AbsentRelease(
                    self.ref,
                    Outcome.NO_ANSWER,
                    unread,
                    problems,
                    hint=_CORRECT_LIST,
                    cause=self._identify_invalid_list(address),
                )
            withdrawn = _withdrawn(versions, address, version, source=self.ref.id)
            return AbsentRelease(
                self.ref, Outcome.NOT_THERE, withdrawn.message, (*problems, withdrawn), hint=withdrawn.hint
            )
        known = FetchedRelease(
            ref=self.ref,
            address=address,
            version=version,
            settings=self._settings,
            refusal=_invalid_versions(versions),
            announced=versions.platforms.get(version),
            problems=list(problems),
        )
        reader = DocumentReader(address, version, settings=self._settings, client=self._client, verifier=self._verifier)
        release = RegistryRelease(known, client=self._client, reader=reader, report=report)
        failure = await release.read(platforms)
        if failure is None:
            return release
        return AbsentRelease.of_error(
            self.ref, failure, problems, packages=known.denied(platforms), address=address, version=version
        )

    def _identify_invalid_list(self, address: ProviderAddress) -> Cause:
        return Cause(code=ProblemCode.VERSIONS_INVALID, source=self.ref.id, subject=str(address))

    def _problems(self, versions: VersionsAnswer, address: ProviderAddress) -> Iterator[Problem]:
        host = address.hostname.display
        if refusal := _invalid_versions(versions):
            yield Problem(
                code=ProblemCode.VERSIONS_INVALID,
                cause=self._identify_invalid_list(address),
                severity=Severity.WARNING,
                message=f"the clients refuse {address}: {refusal}",
                hint=_CORRECT_LIST,
                source=self.ref.id,
            )
        for warning in versions.warnings[:_SHOWN]:
            yield Problem(
                code=ProblemCode.REGISTRY_WARNING,
                severity=Severity.NOTE,
                message=f"{host} says: {warning[:500]}",
                source=self.ref.id,
            )


def _invalid_versions(versions: VersionsAnswer) -> str:
    """Why the clients refuse the whole list of versions; a sentence, empty when they do not."""
    if not versions.invalid:
        return ""
    return f"the registry's list of versions has an invalid version “{versions.invalid[0][:80]}”"


def _withdrawn(versions: VersionsAnswer, address: ProviderAddress, version: Version, *, source: str) -> Problem:
    newest = ", ".join(str(each) for each in sorted(set(versions.versions), reverse=True)[:_SHOWN])
    others = f"the newest that it lists are {newest}" if newest else "it lists no version at all"
    return Problem(
        code=ProblemCode.VERSION_WITHDRAWN,
        severity=Severity.ERROR,
        message=f"{address.hostname.display} does not list version {version} of {address}; {others}",
        hint="the release was withdrawn, or the lock file names another registry's"
        + ("; choose a listed version" if newest else ""),
        source=source,
    )
