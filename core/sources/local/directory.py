"""Release lookup shared by filesystem mirrors and unpacked provider directories."""

import asyncio
from collections.abc import Awaitable, Callable

from lockwarden.core.authentication.evidence.events import EventCallback, LookupStarted
from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceRef
from lockwarden.core.sources.interface import OpenRelease
from lockwarden.core.sources.local.layout import LocalPackage, LocalProvider
from lockwarden.core.sources.local.reading import DirectoryReader
from lockwarden.core.sources.local.release import (
    LocalPackageCheck,
    LocalRelease,
    find_layout_problems,
    select_first_per_platform,
)
from lockwarden.core.sources.missing_release import AbsentRelease
from lockwarden.core.sources.single_flight import SingleFlight
from lockwarden.core.values import ProviderAddress, Severity, Version
from lockwarden.core.values.errors import NotThereError, SourceError
from lockwarden.core.values.problem import Problem


class PackageDirectory:
    """A package directory that is scanned once per provider."""

    def __init__(self, reader: DirectoryReader, source: SourceRef, *, packed: bool) -> None:
        self._reader = reader
        self._source = source
        self._packed = packed
        self._providers: SingleFlight[ProviderAddress, LocalProvider] = SingleFlight()

    async def list_versions(self, address: ProviderAddress) -> frozenset[Version]:
        provider = await asyncio.to_thread(self._search, address)
        return frozenset(package.version for package in provider.packages)

    async def open(
        self,
        address: ProviderAddress,
        version: Version,
        *,
        examine: Callable[[LocalPackage], Awaitable[LocalPackageCheck]],
        report: EventCallback,
    ) -> OpenRelease:
        """Find the packages of one version. `examine` hashes them on demand."""
        report(LookupStarted(address=address, version=version, source=self._source.id))
        try:
            provider = await self._providers.get(address, lambda: asyncio.to_thread(self._search, address))
        except SourceError as error:
            return AbsentRelease.from_error(
                self._source, error, self._warn_if_not_directory(error), address=address, version=version
            )
        problems = find_layout_problems(provider, version, self._reader.base, self._source)
        packages = provider.select_version(version)
        versions = tuple(provider.index_platforms().items())
        if not packages:
            detail = self._describe_missing(address, version, provider)
            return AbsentRelease(self._source, Outcome.NOT_THERE, detail, problems, versions=versions)
        return LocalRelease(
            source=self._source,
            address=address,
            version=version,
            packages=select_first_per_platform(packages),
            examine=examine,
            report=report,
            versions=versions,
            problems=problems,
        )

    def _search(self, address: ProviderAddress) -> LocalProvider:
        return self._reader.search(address, packed=self._packed)

    def _warn_if_not_directory(self, error: SourceError) -> tuple[Problem, ...]:
        """Warn if the path is not a directory, which a "not found" result alone would hide."""
        if not isinstance(error, NotThereError) or error.code is None:
            return ()
        problem = Problem(
            code=error.code,
            severity=Severity.WARNING,
            message=f"{self._source.id}: {error.message}",
            hint=error.hint,
            source=self._source.id,
        )
        return (problem,)

    def _describe_missing(self, address: ProviderAddress, version: Version, provider: LocalProvider) -> str:
        if not provider.packages:
            layout = self._describe_layout(address, version)
            return f"{self._source.name} has no packages for {address} (expected {layout})"
        return f"{self._source.name} has {address}, but not version {version}"

    def _describe_layout(self, address: ProviderAddress, version: Version) -> str:
        """The packages may be there in another layout, which `init` does not search either."""
        unpacked = f"{address}/{version}/OS_ARCH/"
        if not self._packed:
            return unpacked
        return f"{address}/terraform-provider-{address.type}_{version}_OS_ARCH.zip or {unpacked}"
