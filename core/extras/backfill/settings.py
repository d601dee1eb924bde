"""Serialisable backfill settings and the per-process runtime."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Final

import msgspec
from msgspec import Struct

from lockwarden.core import __version__
from lockwarden.core.authentication.archives.facts import ArchiveLimits
from lockwarden.core.sources.cache.local_packages import StoreLimits
from lockwarden.core.sources.http.rate_limits import HostLimits
from lockwarden.core.sources.http.transport.settings import HttpSettings

if TYPE_CHECKING:
    import httpx

GIB: Final = 1024 * 1024 * 1024


class WorkSettings(Struct, frozen=True, kw_only=True):
    """Settings shared by all workers in a run. Contains no secrets."""

    run_id: str
    hosts: HostLimits = msgspec.field(default_factory=HostLimits)
    allowed_hosts: frozenset[str] = frozenset()
    """Normalised hosts that may be contacted, including through redirects. Empty allows all hosts."""
    jobs: int = 16
    """Concurrent downloads across all hosts."""
    retries: int = 3
    """Retries after a transient error."""
    max_package: int = 4 * GIB
    """Maximum archive size in bytes."""
    max_unpacked: int = ArchiveLimits().unpacked_size
    """Maximum extracted size in bytes."""

    def share(self, parts: int) -> WorkSettings:
        """Return the settings for one of `parts` workers that share the per-host limits equally."""
        return msgspec.structs.replace(self, hosts=self.hosts.share(parts))

    @property
    def store_limits(self) -> StoreLimits:
        return StoreLimits(package=self.max_package, archive=ArchiveLimits(unpacked_size=self.max_unpacked))


class WorkRuntime(Struct, frozen=True, kw_only=True):
    """The environment of the process that downloads packages."""

    environ: Mapping[str, str]
    now: Callable[[], float]
    """Unix time."""
    worker: str
    """The worker name recorded in the journal."""
    scratch: Path | None = None
    """The download directory. None uses a temporary directory."""
    proxies: Callable[[], Mapping[str, str]] = dict
    transport: httpx.AsyncBaseTransport | None = None
    """Replaces the network if set."""

    def build_http_settings(self, settings: WorkSettings) -> HttpSettings:
        """Build the HTTP settings. Credentials from the CLI configuration are never used."""
        defaults = HttpSettings.from_environment(
            self.environ, user_agent=f"lockwarden/{__version__} (registry backfill)", proxies=self.proxies()
        )
        return msgspec.structs.replace(defaults, package_retries=settings.retries, jitter=0.5)
