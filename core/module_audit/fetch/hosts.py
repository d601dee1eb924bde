"""Decide whether to contact a module's host. An unreachable one is tried once, and not for each of its modules."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Final, TypeVar, assert_never
from urllib.parse import urlsplit

from msgspec.structs import replace

from lockwarden.core.evidence.causes import is_module_outage
from lockwarden.core.modules.model.oci_sources import OciModuleSource
from lockwarden.core.modules.model.resolution import (
    ArchiveUrl,
    GitRepository,
    ModuleRequest,
    PageUrl,
    RegistryModule,
    Unresolved,
)
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import NotThereError, SourceError

_Result = TypeVar("_Result")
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

    def __init__(self) -> None:
        self._first_contact: dict[str, asyncio.Lock] = {}
        self._reachable: set[str] = set()
        self._failures: dict[str, Unresolved] = {}

    async def contact(
        self, request: ModuleRequest, operation: Callable[[], Awaitable[_Result]]
    ) -> _Result | Unresolved:
        """Run an operation that talks to the request's host. A SourceError is returned as `Unresolved`."""
        host = route = get_request_host(request)
        if isinstance(request, GitRepository):
            # Git has its own proxy and TLS settings, and SSH can be blocked where HTTPS works.
            route = f"git+{request.url.partition(':')[0]}://{_get_authority(request.url)}"
        async with self._first_contact.setdefault(route, asyncio.Lock()):
            if route in self._failures:
                return self._failures[route]
            if route not in self._reachable:
                result = await _attempt(operation, host)
                if isinstance(result, Unresolved) and result.unreachable:
                    self._failures[route] = result
                else:
                    self._reachable.add(route)
                return result
        return await _attempt(operation, host)


async def _attempt(operation: Callable[[], Awaitable[_Result]], host: str) -> _Result | Unresolved:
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
