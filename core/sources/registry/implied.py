"""An origin registry that the user has not asked for. It is queried only if this machine can use it."""

from collections.abc import Callable, Sequence
from functools import cached_property

from lockwarden.core.authentication.evidence.events import EventCallback
from lockwarden.core.authentication.evidence.left_out_origin import LeftOutOrigin
from lockwarden.core.authentication.evidence.source_answers import SourceRef
from lockwarden.core.sources.http.reachability import HostProbe
from lockwarden.core.sources.interface import OpenRelease, VersionedSource
from lockwarden.core.sources.missing_release import LeftOutRelease
from lockwarden.core.values import Platform, ProviderAddress, Version
from lockwarden.core.values.errors import ToolError


class ImpliedRegistry:
    def __init__(self, ref: SourceRef, create: Callable[[], VersionedSource], probe: HostProbe) -> None:
        """`create` returns the real source."""
        self.ref = ref
        self._create = create
        self._probe = probe

    @cached_property
    def _source(self) -> VersionedSource | None:
        try:
            return self._create()
        except ToolError:  # A machine that uses only mirrors needs no gpg.
            return None

    async def list_versions(self, address: ProviderAddress) -> frozenset[Version]:  # noqa: ARG002
        """Only a source that `init` uses, or that the user has added, offers versions."""
        return frozenset()

    async def open(
        self, address: ProviderAddress, version: Version, *, platforms: Sequence[Platform], report: EventCallback
    ) -> OpenRelease:
        if not await self._probe.reaches(address.hostname.ascii):
            return LeftOutRelease(self.ref, LeftOutOrigin.UNREACHABLE)
        if self._source is None:
            return LeftOutRelease(self.ref, LeftOutOrigin.NO_GPG)
        return await self._source.open(address, version, platforms=platforms, report=report)
