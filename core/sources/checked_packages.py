"""Check each package of a release once and report progress."""

from collections.abc import Awaitable, Callable, Mapping
from types import MappingProxyType
from typing import Protocol

from msgspec import Struct

from lockwarden.core.authentication.evidence.events import EventCallback, PackageChecked, PackageProgress
from lockwarden.core.authentication.evidence.source_answers import Outcome, PackageFacts, format_source
from lockwarden.core.sources.single_flight import SingleFlight
from lockwarden.core.values import Platform, ProviderAddress, Version


class PackageCheck(Protocol):
    """The result of checking one package, including failures."""

    @property
    def package(self) -> PackageFacts:
        """The package's hashes and outcome."""


class CheckedPackages[Checked: PackageCheck]:
    """The packages of one release that have been checked so far."""

    def __init__(self, reports: PackageReporter, inspect: Callable[[Platform], Awaitable[Checked]]) -> None:
        self._reports = reports
        self._inspect = inspect
        self._results: dict[Platform, Checked] = {}
        self._once: SingleFlight[Platform, Checked] = SingleFlight()

    async def check(self, platform: Platform) -> None:
        """Check a platform's package, unless it has already been checked."""
        await self._once.get(platform, lambda: self._check(platform))

    async def _check(self, platform: Platform) -> Checked:
        checked = await self._inspect(platform)
        self._results[platform] = checked
        self._reports.report_checked(checked.package)
        return checked

    @property
    def by_platform(self) -> Mapping[Platform, Checked]:
        """The results in completion order."""
        return MappingProxyType(self._results)

    @property
    def sorted_results(self) -> tuple[Checked, ...]:
        """The results sorted by platform, for deterministic output."""
        return tuple(self._results[platform] for platform in sorted(self._results))

    def describe_missing(self, platform: Platform) -> PackageFacts:
        """Build the result for a platform that the source does not provide."""
        release = f"{self._reports.address} {self._reports.version}"
        source = format_source(self._reports.source, self._reports.address)
        detail = f"{source} does not have a package of {release} available for {platform}"
        return PackageFacts(platform=platform, outcome=Outcome.NOT_THERE, detail=detail)


class PackageReporter(Struct, frozen=True, kw_only=True):
    """Emits progress events for one release at one source."""

    address: ProviderAddress
    version: Version
    source: str
    report: EventCallback

    def report_progress(self, platform: Platform, received: int, total: int | None = None) -> None:
        self.report(
            PackageProgress(
                address=self.address,
                version=self.version,
                source=self.source,
                platform=platform,
                received=received,
                total=total,
            )
        )

    def report_checked(self, package: PackageFacts) -> None:
        self.report(
            PackageChecked(
                address=self.address,
                version=self.version,
                source=self.source,
                platform=package.platform,
                outcome=_get_status_label(package),
            )
        )


def _get_status_label(package: PackageFacts) -> str:
    if package.outcome is not Outcome.ANSWERED:
        return package.outcome.label
    return "refused" if package.client_refusal else "hashed" if package.h1s else "not hashed"
