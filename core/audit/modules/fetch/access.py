"""Decide whether `--fetch-known-modules` may send a request, and whether the request may log in.

Access to a host that the base does not use is granted to one request. It never makes that host a known host.
Without the option, `known` is None and every request has the default access.
"""

import asyncio
from collections.abc import Iterable
from typing import Final

from msgspec.structs import replace

from lockwarden.core.audit.modules.fetch.hosts import get_request_host
from lockwarden.core.audit.network import Network
from lockwarden.core.audit.settings.known_hosts import KnownHosts, get_contacted_host
from lockwarden.core.review.modules.model.resolution import (
    DEFAULT_ACCESS,
    Access,
    ArchiveUrl,
    GitRepository,
    ModuleRequest,
    PageUrl,
    RegistryModule,
    Unresolved,
)
from lockwarden.core.sources.http.client import HttpClient
from lockwarden.core.values import Action, Hint
from lockwarden.core.values.clients import DEFAULT_REGISTRIES

TRUST_HINT: Final = Hint("if you trust that host, check this change with `--fetch-modules`", Action.FETCH_MODULES)
_PUBLIC_PACKAGE_HOST: Final = "github.com"
"""Both public registries list only modules that are on GitHub."""
_DENIALS: Final = frozenset({401, 403, 404})
"""A server can hide a private module with HTTP 404."""


async def decide_call_access(
    known: KnownHosts | None, request: ModuleRequest, callers: Iterable[ModuleRequest]
) -> Access | Unresolved:
    """Decide on a module call. `callers` are the sources of the downloaded packages that contain the call."""
    if known is None or await _is_known(known, request):
        return DEFAULT_ACCESS
    if _shares_host(request, map(_get_url, callers)):
        return _allow_without_login(request)
    return _refuse(request)


async def refuse_unknown_host(
    known: KnownHosts | None, request: ModuleRequest, *, is_locked_at_base: bool = False
) -> Unresolved | None:
    """Decide on a call for the check of the module lock, which also lists the base's nested calls."""
    if known is None:
        return None
    if is_locked_at_base:
        known.add(_get_url(request))
    return None if await _is_known(known, request) else _refuse(request)


async def decide_package_access(
    known: KnownHosts | None, request: ModuleRequest, module: RegistryModule
) -> Access | Unresolved:
    """Decide on the location that a known registry has returned for a module."""
    if known is None:
        return DEFAULT_ACCESS
    is_known = await _is_known(known, request)
    # Anyone can publish on a public registry, so its locations are trusted less.
    is_public = get_contacted_host(_get_url(module)) in DEFAULT_REGISTRIES
    is_on_github = get_contacted_host(_get_url(request)) == _PUBLIC_PACKAGE_HOST
    if is_public and not is_known and not is_on_github:
        return _refuse(request)
    if isinstance(request, ArchiveUrl | PageUrl):
        return Access(is_anonymous=not is_known, follows_any_redirect=not is_public)
    # A repository has no signed URL, so it needs the login that the user has configured for its host.
    return DEFAULT_ACCESS


async def decide_page_access(
    known: KnownHosts | None, request: ModuleRequest, page_urls: Iterable[str], page_access: Access
) -> Access | Unresolved:
    """Decide on the location that a `terraform-get` page has returned. `page_urls` are its first and final URL."""
    if known is None:
        return DEFAULT_ACCESS
    is_known = await _is_known(known, request)
    # A page can be an uploaded file, so it passes on its access only to its own host.
    if not _shares_host(request, page_urls):
        if is_known:
            return DEFAULT_ACCESS
        return _refuse(request)
    if is_known or isinstance(request, ArchiveUrl | PageUrl):
        return replace(page_access, is_anonymous=not is_known)
    return _allow_without_login(request)


def select_http_client(network: Network, access: Access) -> HttpClient:
    http = network.http_with_netrc
    if access.is_anonymous:
        http = http.with_logins(lambda _: None)
    if access.follows_any_redirect:
        http = http.with_any_redirect_host()
    return http


def explain_withheld_login[Result](result: Result, access: Access) -> Result | Unresolved:
    """Replace the usual advice to configure a login, which would not be sent."""
    if access.is_anonymous and isinstance(result, Unresolved) and result.status in _DENIALS:
        reason = f"{result.reason}. No login was sent, because the base uses no module from that host"
        return replace(result, reason=reason, hint=TRUST_HINT)
    return result


def _allow_without_login(request: ModuleRequest) -> Access | Unresolved:
    # SSH always logs in, and a registry could name further hosts.
    if isinstance(request, ArchiveUrl | PageUrl | GitRepository) and request.url.lower().startswith("https://"):
        return Access(is_anonymous=True)
    host = get_request_host(request)
    reason = f"the base uses no module from {host}, so only HTTPS URLs that need no login are read from that host"
    return Unresolved(reason=reason, hint=TRUST_HINT, host=host)


def _refuse(request: ModuleRequest) -> Unresolved:
    host = get_request_host(request)
    reason = f"the module was not requested from {host}, because the base uses no module from that host"
    return Unresolved(reason=reason, hint=TRUST_HINT, host=host)


async def _is_known(known: KnownHosts, request: ModuleRequest) -> bool:
    return await asyncio.to_thread(known.allows, _get_url(request))


def _shares_host(request: ModuleRequest, urls: Iterable[str]) -> bool:
    host = get_contacted_host(_get_url(request))
    return bool(host) and host in map(get_contacted_host, urls)


def _get_url(request: ModuleRequest) -> str:
    if isinstance(request, ArchiveUrl | PageUrl | GitRepository):
        return request.url
    return f"https://{get_request_host(request)}"
