"""The `direct` source. Only a provider's origin registry defines which packages belong to a release."""

import asyncio
from collections.abc import Iterable, Iterator, Mapping, Sequence
from types import MappingProxyType
from typing import Final

from lockwarden.core.authentication.evidence.events import EventCallback, LookupStarted
from lockwarden.core.authentication.evidence.source_answers import (
    DIRECT,
    Outcome,
    RegistryDate,
    SourceKind,
    SourceRef,
    SourceResult,
)
from lockwarden.core.sources.cache.packages import PackageStore
from lockwarden.core.sources.checked_packages import PackageReporter
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.sources.interface import OpenRelease, SignatureVerifierPort
from lockwarden.core.sources.missing_release import AbsentRelease
from lockwarden.core.sources.package_task import PackageEvidence
from lockwarden.core.sources.protocols.probing import ProtocolProber
from lockwarden.core.sources.protocols.registry_documents import VersionList
from lockwarden.core.sources.protocols.release_dates import ReleaseDates
from lockwarden.core.sources.registry.client import RegistryClient, RegistryListings
from lockwarden.core.sources.registry.documents import ChecksumsReader
from lockwarden.core.sources.registry.fetched_release import FetchedRelease
from lockwarden.core.sources.registry.package_response import PackageResponse
from lockwarden.core.sources.registry.signed_sums import SignedSums
from lockwarden.core.sources.single_flight import SingleFlight
from lockwarden.core.values import ClientSettings, Hash, Platform, ProblemCode, ProviderAddress, Severity, Version
from lockwarden.core.values.candidate_versions import list_candidates
from lockwarden.core.values.causes import Cause, is_outage
from lockwarden.core.values.errors import SourceError
from lockwarden.core.values.hashes import ZH
from lockwarden.core.values.platforms import POPULARITY, by_popularity
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.remedies import LockVersion

MAX_EXTRA_PLATFORMS: Final = 64
"""How many unrequested platforms may be queried to complete a release's checksums."""


class RegistryRelease:
    """A release on its origin registry. Call `read` before using it as an OpenRelease."""

    def __init__(
        self, fetched: FetchedRelease, *, client: RegistryClient, reader: ChecksumsReader, report: EventCallback
    ) -> None:
        self._fetched = fetched
        self._client = client
        self._reader = reader
        self._reports = PackageReporter(
            address=fetched.address, version=fetched.version, source=fetched.ref.id, report=report
        )
        self._documents: SingleFlight[Platform, None] = SingleFlight()
        self._packages: SingleFlight[Platform, None] = SingleFlight()

    @property
    def platforms(self) -> frozenset[Platform] | None:
        """The platforms that the registry lists, or None if unknown."""
        return self._fetched.coverage.platforms

    @property
    def claimed(self) -> Mapping[Platform, frozenset[Hash]]:
        """All hashes that the registry lists for each platform, including rejected ones."""
        return self._fetched.reports.claimed

    async def read(self, platforms: Sequence[Platform]) -> SourceError | None:
        """Fetch metadata and checksums for `platforms`, and for any others needed to cover the release.

        If no checksums file could be read, return the first error other than "not found".
        """
        first = platforms or sorted(self._fetched.announced or (), key=by_popularity)[:1]
        await self._read_all(first)
        if self._fetched.announced is None:
            await self._probe_platforms()
        missing = sorted(self._fetched.coverage.uncovered - set(self._fetched.responses), key=by_popularity)
        await self._read_all(missing[:MAX_EXTRA_PLATFORMS])
        return None if self._fetched.coverage.documents else self._fetched.first_failure

    async def _probe_platforms(self) -> None:
        """Try platforms by popularity until one has a package. Used if the version list has no platforms."""
        for platform in map(Platform.parse, POPULARITY):
            if self._fetched.checksums or self._fetched.first_failure is not None:
                return
            await self._ensure_documents(platform)

    async def _read_all(self, platforms: Iterable[Platform]) -> None:
        async with asyncio.TaskGroup() as group:
            for platform in platforms:
                group.create_task(self._ensure_documents(platform))

    async def check(self, platform: Platform) -> None:
        """Fetch and hash a platform's package at most once. Failures are recorded in the result."""
        await self._packages.get(platform, lambda: self._check(platform))

    async def find_faulty_metadata(self) -> frozenset[Platform]:
        platforms = sorted(self.platforms or (), key=by_popularity)
        await self._read_all(platforms)
        return frozenset(platform for platform in platforms if not self._has_sound_metadata(platform))

    def _has_sound_metadata(self, platform: Platform) -> bool:
        response = self._fetched.responses[platform]
        has_allowed_url = isinstance(response, PackageResponse) and self._client.may_request_package(response)
        return has_allowed_url and self._fetched.has_usable_metadata(platform)

    async def probe(self, platform: Platform) -> Outcome:
        await self._ensure_documents(platform)
        response = self._fetched.responses[platform]
        if not isinstance(response, PackageResponse):
            return Outcome.NO_ANSWER
        try:
            return await self._client.probe_package(response)
        except SourceError:
            return Outcome.NO_ANSWER

    async def _check(self, platform: Platform) -> None:
        await self._ensure_documents(platform)
        response, checksums = self._fetched.responses[platform], self._fetched.checksums.get(platform)
        download = None
        if isinstance(response, PackageResponse) and response.usable and isinstance(checksums, SignedSums):
            download = await self._download(response, checksums)
        self._fetched.add_check(platform, download)
        self._reports.report_checked(self._fetched.describe_package(platform))

    async def _download(self, response: PackageResponse, checksums: SignedSums) -> PackageEvidence | SourceError:
        claim = response.metadata.packages.get_claim(response.platform)
        total = claim.size if claim is not None and claim.size > 0 else None

        def report_progress(received: int) -> None:
            self._reports.report_progress(response.platform, received, total)

        promised = not checksums.rejection and Hash(f"{ZH}:{response.digest}") in checksums.hashes
        try:
            return await self._client.fetch_package(
                self._fetched.address, response, promised=promised, on_bytes=report_progress
            )
        except SourceError as error:
            return error

    async def _ensure_documents(self, platform: Platform) -> None:
        await self._documents.get(platform, lambda: self._fetch_documents(platform))

    async def _fetch_documents(self, platform: Platform) -> None:
        """Fetch and record a platform's metadata and checksums."""
        fetched = self._fetched
        try:
            response = await self._client.fetch_metadata(fetched.address, fetched.version, platform)
        except SourceError as error:
            fetched.add_response(platform, error, checksums=None)
            return
        checksums = None if response.is_mismatched else await self._reader.read(response)
        fetched.add_response(platform, response, checksums)

    def build_result(self) -> SourceResult:
        return self._fetched.build_result()


_MAX_EXAMPLES: Final = 5
_VERSION_LIST_HINT: Final = "ask the registry's administrator to fix the provider's version list"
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
        probes: ProtocolProber | None = None,
        listings: RegistryListings | None = None,
        backend_host: str = "",
    ) -> None:
        """`services` overrides discovery for normalised hosts. Share `probes` and `listings` to repeat no request."""
        self.ref = SourceRef(id=id, kind=SourceKind.DIRECT, location="origin registries")
        self._verifier = verifier
        self._settings = settings
        self._client = RegistryClient(
            http,
            store,
            client=settings.client,
            services=services,
            probes=probes,
            listings=listings,
            backend_host=backend_host,
        )

    async def list_versions(self, address: ProviderAddress) -> frozenset[Version]:
        return frozenset((await self._client.fetch_versions(address)).versions)

    async def fetch_release_dates(self, address: ProviderAddress) -> ReleaseDates:
        """Return when the registry added each version. A failure is part of the result."""
        try:
            return await self._client.fetch_release_dates(address)
        except SourceError as error:
            cause = Cause.from_error(error, source=self.ref.id, subject=str(address))
            failure = RegistryDate(error=error.message, is_outage=is_outage(error.code, error.status), cause=cause)
            return ReleaseDates({}, default=failure)

    async def open(
        self, address: ProviderAddress, version: Version, *, platforms: Sequence[Platform], report: EventCallback
    ) -> OpenRelease:
        """Read the list of versions, and the metadata and signed documents for `platforms`."""
        report(LookupStarted(address=address, version=version, source=self.ref.id))
        try:
            versions = await self._client.fetch_versions(address)
        except SourceError as error:
            return AbsentRelease.from_error(self.ref, error, address=address, version=version)
        problems = tuple(self._iter_problems(versions, address))
        listed = tuple((other, versions.platforms.get(other, frozenset())) for other in versions.versions)
        if version not in versions.versions:
            if rejection := _describe_invalid_versions(versions):
                return AbsentRelease(
                    self.ref,
                    Outcome.NO_ANSWER,
                    rejection,
                    problems,
                    hint=_VERSION_LIST_HINT,
                    cause=self._identify_invalid_list(address),
                )
            withdrawn = _report_missing_version(
                versions, address, version, source=self.ref.id, server=self._client.name_server(address.hostname)
            )
            return AbsentRelease(
                self.ref,
                Outcome.NOT_THERE,
                withdrawn.message,
                (*problems, withdrawn),
                hint=withdrawn.hint,
                versions=listed,
            )
        fetched = FetchedRelease(
            ref=self.ref,
            address=address,
            version=version,
            settings=self._settings,
            rejection=_describe_invalid_versions(versions),
            announced=versions.platforms.get(version),
            versions=listed,
            problems=list(problems),
        )
        reader = ChecksumsReader(
            address, version, settings=self._settings, client=self._client, verifier=self._verifier
        )
        release = RegistryRelease(fetched, client=self._client, reader=reader, report=report)
        failure = await release.read(platforms)
        if failure is None:
            return release
        return AbsentRelease.from_error(
            self.ref,
            failure,
            problems,
            packages=fetched.describe_missing_packages(platforms),
            address=address,
            version=version,
            versions=listed,
        )

    def _identify_invalid_list(self, address: ProviderAddress) -> Cause:
        return Cause(code=ProblemCode.VERSIONS_INVALID, source=self.ref.id, subject=str(address))

    def _iter_problems(self, versions: VersionList, address: ProviderAddress) -> Iterator[Problem]:
        host = address.hostname.display
        if rejection := _describe_invalid_versions(versions):
            yield Problem(
                code=ProblemCode.VERSIONS_INVALID,
                cause=self._identify_invalid_list(address),
                severity=Severity.WARNING,
                message=f"`init` will reject {address}: {rejection}",
                hint=_VERSION_LIST_HINT,
                source=self.ref.id,
            )
        for warning in versions.warnings[:_MAX_EXAMPLES]:
            yield Problem(
                code=ProblemCode.REGISTRY_WARNING,
                severity=Severity.NOTE,
                message=f"warning from {host}: {warning[:500]}",
                source=self.ref.id,
            )


def _describe_invalid_versions(versions: VersionList) -> str:
    """Return why Terraform rejects the whole version list, or an empty string."""
    if not versions.invalid:
        return ""
    return f"the registry lists an invalid version “{versions.invalid[0][:80]}”"


def _report_missing_version(
    versions: VersionList, address: ProviderAddress, version: Version, *, source: str, server: str
) -> Problem:
    newest = ", ".join(str(candidate) for candidate in sorted(set(versions.versions), reverse=True)[:_MAX_EXAMPLES])
    available = f"Latest versions: {newest}" if newest else "No versions are available"
    hint = "check whether the release was withdrawn or comes from another registry"
    # These hints edit no constraint, so they cannot lead to another pre-release.
    latest = max(list_candidates(versions.versions, locked=None), default=None)
    if latest is not None and latest < version:
        # `--upgrade` lowers a version only if it is given one.
        hint += ". If it was withdrawn and you accept a downgrade, " + LockVersion(address, latest).offer()
    elif latest is not None:
        hint += ". If it was withdrawn, " + LockVersion(address).offer_to("lock", "an available version")
    return Problem(
        code=ProblemCode.VERSION_WITHDRAWN,
        severity=Severity.ERROR,
        message=f"{server} does not list version {version} of {address}. {available}",
        hint=hint,
        source=source,
    )
