"""Decide whether to contact a module's host. An unreachable one is tried once, and not for each of its modules."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Final, assert_never
from urllib.parse import urlsplit

from msgspec.structs import replace

from lockwarden.core.audit.network import Network
from lockwarden.core.audit.settings.options import AuditOptions
from lockwarden.core.review.modules.model.oci_sources import OciModuleSource
from lockwarden.core.review.modules.model.resolution import (
    ArchiveUrl,
    GitRepository,
    ModuleRequest,
    PageUrl,
    RegistryModule,
    Unresolved,
)
from lockwarden.core.values import Action, Client, Hint, ProblemCode
from lockwarden.core.values.causes import is_module_outage, is_temporary
from lockwarden.core.values.errors import NotThereError, SourceError

_HOST_FAILURES: Final = frozenset(
    {
        ProblemCode.CONNECTION_REFUSED,
        ProblemCode.DNS_FAILURE,
        ProblemCode.NO_CONNECTION,
        ProblemCode.PROXY_REFUSED,
        ProblemCode.TIMEOUT,
        ProblemCode.TLS_CERTIFICATE,
        ProblemCode.UNREACHABLE,
    }
)


class ModuleHosts:
    """Sends one request to a host first, and lets the others follow if the host is reachable."""

    def __init__(self, network: Network, options: AuditOptions) -> None:
        self._network = network
        self._options = options
        self._first_contact: dict[str, asyncio.Lock] = {}
        self._reachable: set[str] = set()
        self._failures: dict[str, Unresolved] = {}

    async def contact[Result](
        self, request: ModuleRequest, operation: Callable[[], Awaitable[Result]]
    ) -> Result | Unresolved:
        """Run an operation that talks to the request's host. A SourceError is returned as `Unresolved`."""
        host = route = get_request_host(request)
        if isinstance(request, GitRepository):
            # Git has its own proxy and TLS settings, and SSH can be blocked where HTTPS works.
            route = f"git+{request.url.partition(':')[0]}://{_get_authority(request.url)}"
        async with self._first_contact.setdefault(route, asyncio.Lock()):
            if route in self._failures:
                return self._failures[route]
            if route not in self._reachable:
                if self._options.modules.is_unasked and await self._is_blocked(request, host):
                    return _report_blocked(host)
                result = await _attempt(operation, host)
                if isinstance(result, Unresolved) and result.unreachable:
                    self._failures[route] = result
                else:
                    self._reachable.add(route)
                return result
        return await _attempt(operation, host)

    async def _is_blocked(self, request: ModuleRequest, host: str) -> bool:
        """A firewall that drops packets must not cost a timeout for downloads that the user did not ask for."""
        probe = self._network.host_probe
        if isinstance(request, GitRepository):
            # The port of an SSH URL serves no HTTPS. Git may also connect where the probe is refused.
            is_https = request.url.lower().startswith("https://")
            return await probe.is_silent(host if is_https else host.partition(":")[0])
        # The probe says nothing about plain HTTP, or about a registry that a `host` block redirects.
        is_redirected = any(host in self._network.get_service_overrides(client) for client in Client)
        is_http_url = isinstance(request, ArchiveUrl | PageUrl) and request.url.lower().startswith("http://")
        if is_redirected or is_http_url or host in self._options.insecure_hosts:
            return False
        return not await probe.reaches(host)


def _report_blocked(host: str) -> Unresolved:
    return Unresolved(
        reason=f"{host} cannot be reached",
        hint=Hint("to wait for the host and see the cause, pass `--fetch-modules`", Action.FETCH_MODULES),
        unreachable=True,
        host=host,
        is_outage=True,
    )


async def _attempt[Result](operation: Callable[[], Awaitable[Result]], host: str) -> Result | Unresolved:
    try:
        result = await operation()
    except SourceError as error:
        return Unresolved(
            reason=error.message,
            hint=error.hint,
            absent=isinstance(error, NotThereError),
            unreachable=error.code in _HOST_FAILURES and error.host == host,  # Not the target of a redirect.
            host=error.host or host,
            status=error.status,
            is_outage=error.is_rate_limit or is_module_outage(error.code, error.status),
            is_temporary=error.is_rate_limit or is_temporary(error.code, error.status),
        )
    return replace(result, host=host) if isinstance(result, Unresolved) else result


def get_request_host(request: ModuleRequest) -> str:
    match request:
        case RegistryModule():
            return request.backend_host or request.source.host.ascii
        case OciModuleSource():
            return request.repository.domain
        case ArchiveUrl() | PageUrl() | GitRepository():
            return _get_authority(request.url).rpartition("@")[2]
        case _:
            assert_never(request)


def _get_authority(url: str) -> str:
    try:
        return urlsplit(url).netloc.lower()
    except ValueError:  # The request itself reports the invalid URL.
        return url
