"""Parse `WWW-Authenticate` challenges (RFC 9110, section 11.6.1) and validate token server URLs.

The registry chooses its token server, so an attacker who controls its responses could specify any URL.
"""

import re
from collections.abc import Mapping
from types import MappingProxyType
from typing import Final

import httpx
from msgspec import Struct

from lockwarden.core.values.urls.parsing import (
    LONGEST_URL,
    get_url_host,
    is_local_address,
    is_loopback,
    parse_http_url,
    parse_ip_address,
)

KNOWN_TOKEN_HOSTS: Final[Mapping[str, frozenset[str]]] = MappingProxyType(
    {"registry-1.docker.io": frozenset({"auth.docker.io"}), "registry.gitlab.com": frozenset({"gitlab.com"})}
)
"""Public registries with a documented token server on a different host."""


MAX_LENGTH: Final = 16 * 1024
"""The header is truncated to this length."""
MAX_CHALLENGES: Final = 20
_TOKEN: Final = r"[!#$%&'*+.^_`|~0-9A-Za-z-]+"
_BLANK_OR_COMMA: Final = re.compile(r"[\s,]*")
_SCHEME: Final = re.compile(rf"({_TOKEN})(?=\s|,|$)")
_PARAMETER: Final = re.compile(rf'\s*({_TOKEN})\s*=\s*(?:"((?:[^"\\]|\\.)*)"|({_TOKEN}))\s*(?=,|$)')
_TOKEN68: Final = re.compile(r"\s+[A-Za-z0-9._~+/-]+=*\s*(?=,|$)")
_ESCAPED: Final = re.compile(r"\\(.)")


def parse_realm(text: str) -> httpx.URL | None:
    """Return the realm's URL, or None if it is invalid."""
    if len(text) > LONGEST_URL:
        return None
    try:
        return parse_http_url(text).copy_with(fragment=None)
    except httpx.InvalidURL:
        return None


def find_realm_violation(realm: httpx.URL, registry: httpx.URL) -> str:
    """Return the reason to reject a token server, or an empty string.

    Plain HTTP requires a plain HTTP registry on loopback. A public registry must not direct requests to this machine or
    a private network.
    """
    if not realm.scheme:
        return "the token server's URL is not absolute"
    if realm.scheme not in ("https", "http"):
        return f"the token server's URL scheme “{realm.scheme[:20]}” is not https"
    if not realm.host:
        return "the token server's URL has no host"
    if realm.userinfo:
        return "the token server's URL contains a username or password"
    if realm.scheme == "http" and not (registry.scheme == "http" and is_loopback(realm.host)):
        return "the token server uses plain HTTP, which is not encrypted"
    if is_local_address(realm.host) and not is_local_address(registry.host):
        return "a remote registry must not use a token server at a loopback or link-local address"
    if _is_private(realm.host) and not (_is_private(registry.host) or is_local_address(registry.host)):
        return "a public registry must not use a token server at a private network address"
    return ""


def can_receive_credentials(realm: httpx.URL, registry: httpx.URL, allowed: frozenset[str]) -> bool:
    """Check that the token server is the registry itself, a well-known one, or among the user's `allowed` hosts."""
    host, registry_host = get_url_host(realm), get_url_host(registry)
    return host == registry_host or host in allowed or host in KNOWN_TOKEN_HOSTS.get(registry_host, frozenset())


def _is_private(host: str) -> bool:
    address = parse_ip_address(host)
    return address is not None and not address.is_global


class Challenge(Struct, frozen=True, kw_only=True):
    """An authentication scheme offered by a server."""

    scheme: str
    """In lower case, such as `basic` or `bearer`."""
    parameters: Mapping[str, str]
    """Keyed by lower-case name. The first occurrence of a duplicate wins."""


def parse_challenges(header: str) -> tuple[Challenge, ...]:
    """Parse the challenges of one or more comma-joined headers, stopping at the first syntax error."""
    text = header[:MAX_LENGTH]
    challenges: list[Challenge] = []
    offset = _skip_separators(text, 0)
    while offset < len(text) and len(challenges) < MAX_CHALLENGES:
        match = _SCHEME.match(text, offset)
        if match is None:
            break
        parameters, offset = _parse_parameters(text, match.end())
        challenges.append(Challenge(scheme=match[1].lower(), parameters=MappingProxyType(parameters)))
    return tuple(challenges)


def _parse_parameters(text: str, offset: int) -> tuple[dict[str, str], int]:
    """Return a scheme's parameters and the offset of the next challenge."""
    parameters: dict[str, str] = {}
    if match := _TOKEN68.match(text, offset):
        return parameters, _skip_separators(text, match.end())
    while match := _PARAMETER.match(text, offset):
        value = match[3] if match[2] is None else _ESCAPED.sub(r"\1", match[2])
        parameters.setdefault(match[1].lower(), value)
        offset = _skip_separators(text, match.end())
    return parameters, _skip_separators(text, offset)


def _skip_separators(text: str, offset: int) -> int:
    match = _BLANK_OR_COMMA.match(text, offset)
    return offset if match is None else match.end()
