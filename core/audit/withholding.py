"""Limit a background check to the metadata and signatures of the providers that are already in use.

A release can be gigabytes, and a stranger's branch chooses the hosts. A withheld request fails as it does under
`--offline`, so every rule treats it as an outage. If nothing was withheld, the result is that of the whole check.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Final, NoReturn

from lockwarden.core.authentication.evidence.events import EventCallback
from lockwarden.core.sources.interface import OpenRelease, VersionedSource
from lockwarden.core.sources.offline import OfflineSource
from lockwarden.core.terraform.configuration.blocks.hosts import GENERIC_HOST
from lockwarden.core.values import Platform, ProblemCode, ProviderAddress, Version
from lockwarden.core.values.errors import NoAnswerError, Stage

_HINT: Final = "verify the branch fully, or run `lockwarden check --branch` for it"


@dataclass(kw_only=True)
class Withholding:
    """Decides which requests one check may send, and records the withheld ones."""

    known_providers: frozenset[ProviderAddress]
    """The providers that the target of the change locks."""
    providers: set[ProviderAddress] = field(default_factory=set)
    package_hosts: set[str] = field(default_factory=set)
    has_modules: bool = False

    @property
    def is_empty(self) -> bool:
        return not (self.providers or self.package_hosts or self.has_modules)

    def refuse_package(self, host: str) -> NoReturn:
        self.package_hosts.add(host)
        raise NoAnswerError(
            "the list of branches downloads no package", stage=Stage.PACKAGE, code=ProblemCode.OFFLINE, hint=_HINT
        )

    def limit_source(self, source: VersionedSource) -> VersionedSource:
        return _KnownProvidersSource(source, self)


class _KnownProvidersSource:
    def __init__(self, source: VersionedSource, withholding: Withholding) -> None:
        self.ref = source.ref
        self._source = source
        self._withholding = withholding

    def _select(self, address: ProviderAddress) -> VersionedSource:
        # The generic host stands for that of the root's backend, which the change can replace.
        if address in self._withholding.known_providers and address.hostname.ascii != GENERIC_HOST:
            return self._source
        self._withholding.providers.add(address)
        return OfflineSource(self.ref, reason="the list of branches queries no new provider", hint=_HINT)

    async def list_versions(self, address: ProviderAddress) -> frozenset[Version]:
        return await self._select(address).list_versions(address)

    async def open(
        self, address: ProviderAddress, version: Version, *, platforms: Sequence[Platform], report: EventCallback
    ) -> OpenRelease:
        return await self._select(address).open(address, version, platforms=platforms, report=report)
