"""Select the proxy for a URL by the rules of Go's `httpproxy` package, which Terraform and OpenTofu use."""

from collections.abc import Mapping
from contextlib import suppress
from ipaddress import IPv4Address, IPv6Address, ip_address, ip_network
from typing import Final

import httpx

from lockwarden.core.values.errors import InputError

_DEFAULT_PORTS: Final = {"http": 80, "https": 443}
_HTTP_SCHEMES: Final = frozenset(_DEFAULT_PORTS)
SOCKS_SCHEMES: Final = frozenset({"socks5", "socks5h"})


def select_proxy(proxies: Mapping[str, str], scheme: str) -> httpx.Proxy | None:
    """Return the proxy for a URL scheme, if any. Raises InputError if the scheme's own variable is invalid.

    Go does not read ALL_PROXY, so it may be meant for another program. It is a fallback here and never an error.
    """
    if "*" in _split_no_proxy(proxies):
        return None
    if not proxies.get(scheme):
        return _parse_proxy(proxies.get("all", ""), _HTTP_SCHEMES)
    proxy = _parse_proxy(proxies[scheme], _HTTP_SCHEMES | SOCKS_SCHEMES)
    if proxy is None:
        raise InputError(
            f"invalid proxy URL in `{scheme.upper()}_PROXY`",
            hint="use a URL such as http://proxy.example.test:3128 or socks5://localhost:1080",
        )
    return proxy


def bypasses_proxy(proxies: Mapping[str, str], url: httpx.URL) -> bool:
    """Return whether the URL is on loopback or matches NO_PROXY. Host names are never resolved for this."""
    host = url.raw_host.decode("ascii")
    address = _parse_address(host)
    if host == "localhost" or (address is not None and address.is_loopback):
        return True
    port = str(url.port or _DEFAULT_PORTS[url.scheme])
    for entry in _split_no_proxy(proxies):
        pattern, entry_port = _split_port(entry)
        if entry_port in {"", port} and (
            _matches_domain(pattern, host) if address is None else _matches_address(pattern, address)
        ):
            return True
    return False


def uses_proxy(proxies: Mapping[str, str], url: httpx.URL) -> bool:
    return not bypasses_proxy(proxies, url) and select_proxy(proxies, url.scheme) is not None


def _parse_proxy(value: str, schemes: frozenset[str]) -> httpx.Proxy | None:
    try:
        proxy = httpx.Proxy(value if "://" in value else f"http://{value}")
    except ValueError, httpx.InvalidURL:
        return None
    url = proxy.url
    return proxy if url.scheme in schemes and url.raw_host and (url.port or 0) in range(2**16) else None


def _split_no_proxy(proxies: Mapping[str, str]) -> list[str]:
    return [entry.strip().lower() for entry in proxies.get("no", "").split(",") if entry.strip()]


def _split_port(entry: str) -> tuple[str, str]:
    if entry.startswith("[") and "]:" in entry:
        host, _, port = entry[1:].partition("]:")
    elif entry.count(":") == 1:
        host, _, port = entry.partition(":")
    else:
        host, port = entry, ""
    return host, port


def _parse_address(host: str) -> IPv4Address | IPv6Address | None:
    try:
        address = ip_address(host)
    except ValueError:
        return None
    return (address.ipv4_mapped or address) if isinstance(address, IPv6Address) else address


def _matches_address(pattern: str, address: IPv4Address | IPv6Address) -> bool:
    try:
        return address == _parse_address(pattern) or address in ip_network(pattern, strict=False)
    except ValueError:
        return False


def _matches_domain(pattern: str, host: str) -> bool:
    subdomains_only = pattern.startswith((".", "*."))
    domain = pattern.partition(".")[2] if subdomains_only else pattern
    with suppress(UnicodeError):
        domain = domain.encode("idna").decode("ascii")
    return host.endswith(f".{domain}") or (host == domain and not subdomains_only)
