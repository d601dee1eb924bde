"""Opens the connections that HTTP goes over: trusted certificates, proxies, no cookies, a limit on their number."""

from __future__ import annotations

from http.cookiejar import CookieJar, DefaultCookiePolicy
from typing import Final

import httpx

from lockwarden.core.http.transport.client_certificates import load_client_certificate
from lockwarden.core.http.transport.proxies import select_proxy
from lockwarden.core.http.transport.settings import HttpSettings
from lockwarden.core.http.transport.tls import tls_context
from lockwarden.core.http.transport.transports import PooledTransport, ProxyRouter

_CONNECTIONS: Final = 100
"""Open at the same time, to all hosts together."""
_IDLE: Final = 50


def open_client(settings: HttpSettings, transport: httpx.AsyncBaseTransport | None) -> httpx.AsyncClient:
    """A client for one audit; whoever opens it closes it. With `transport` nothing leaves the process.

    Without one, the settings' proxies count, but never for this machine itself, as for the clients. Raises
    InputError when a proxy variable, the trusted certificates or the client certificate cannot be used.
    """
    headers = {"User-Agent": settings.user_agent, "Accept-Encoding": "gzip"}
    cookies = CookieJar(DefaultCookiePolicy(allowed_domains=[]))  # keeps none
    if transport is not None:
        return httpx.AsyncClient(transport=transport, headers=headers, cookies=cookies, trust_env=False)
    verify = tls_context(ca_file=settings.ca_file, ca_folders=settings.ca_folders)
    load_client_certificate(verify, certificate=settings.client_certificate, key=settings.client_key)
    # HTTP_PROXY is irrelevant, even if invalid, unless plain HTTP is allowed for some host.
    schemes = ("https", "http") if settings.insecure_http_hosts else ("https",)
    proxied = {
        scheme: PooledTransport(verify, connections=_CONNECTIONS, idle=_IDLE, proxy=proxy)
        for scheme in schemes
        if (proxy := select_proxy(settings.proxies, scheme)) is not None
    }
    direct = PooledTransport(verify, connections=_CONNECTIONS, idle=_IDLE)
    transport = ProxyRouter(direct, proxied, settings.proxies) if proxied else direct
    return httpx.AsyncClient(transport=transport, headers=headers, cookies=cookies, trust_env=False)
