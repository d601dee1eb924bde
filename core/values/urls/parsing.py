"""Parsing, validation, resolution and redaction of untrusted URLs."""

from __future__ import annotations

import ipaddress
import re
import socket
from functools import lru_cache
from typing import TYPE_CHECKING, Final

from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.errors import BadAnswerError, InvalidAddressError, Stage
from lockwarden.core.values.hints import Action, Hint
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.text.late_patterns import LazyPattern
from lockwarden.core.values.urls.go_addresses import read_url
from lockwarden.core.values.urls.path_secrets import hide_path_secrets
from lockwarden.core.values.urls.tokens import hide_url_tokens

if TYPE_CHECKING:
    import httpx  # imported lazily, since offline commands do not need it

RELEASE_DATES_QUERY: Final = "?include=provider-versions"
"""Makes the Terraform Registry's v2 API list a provider's versions with their dates."""
LONGEST_URL: Final = 16 * 1024
"""Maximum URL length. Signed download URLs reach about 4,000 characters."""
_HOST: Final = re.compile(rb"[A-Za-z0-9._-]+\Z")
_IPV6_LITERAL: Final = LazyPattern(r"\[(?P<host>[0-9A-Fa-f:.]+)\](?::(?P<port>[0-9]{1,5}))?")
_PUNYCODE: Final = LazyPattern(r"(?P<host>(?=.*\bxn--)[a-z0-9.-]+)(?::(?P<port>[0-9]{1,5}))?")
"""Punycode is allowed in a URL's host, unlike in a provider address."""
_SIMPLE_PATH: Final = LazyPattern(r"/(?!/)(?!.*/\.)[A-Za-z0-9._~!$&'()*+,=:@%/-]*")
_ORIGIN: Final = LazyPattern(r"https?://[^/?#]+(?=/)")
_SIMPLE_URL: Final = LazyPattern(r"https?://[^?#;\[]+(?:\?[^?#;]+)?")
"""With the two patterns above, identifies references that need no full resolution."""
_REDACTION_MARKERS: Final = ("@", "?", "#", ":443", ":80")
"""A URL without these needs no redaction. Default ports are included because httpx drops them when copying."""
_CACHE_SIZE: Final = 128
"""Parsed URLs are cached, because parsing one can take as long as the request."""
_HTTPS_PORT: Final = 443
_MAX_PORT: Final = 65_535
_MAX_DISPLAY_LENGTH: Final = 300
_USER_INFORMATION: Final = "the URL contains a username or password"
_PLAIN_HTTP: Final = "plain HTTP is not allowed"
_REPORT_HINT: Final = "report the invalid URL to the server's administrator"
_ESCAPED_BY_GO: Final = {b"\\": b"%5C", b"^": b"%5E", b"|": b"%7C"}
_IPAddress = ipaddress.IPv4Address | ipaddress.IPv6Address


@lru_cache(_CACHE_SIZE)
def _parse_cached(text: str) -> httpx.URL:
    """Parse a URL. Raises httpx.InvalidURL."""
    import httpx

    return httpx.URL(text)


@lru_cache(_CACHE_SIZE)
def redact_url(url: str | httpx.URL) -> str:
    """Format a URL for display without credentials, query, fragment or possible tokens, truncating it if necessary."""
    return _truncate(hide_url_tokens(_remove_credentials(url)))


def format_mirror_url(url: str | httpx.URL) -> str:
    """Like `redact_url`, but keep the path, by which policies and approvals identify a mirror."""
    return _truncate(hide_path_secrets(_remove_credentials(url)))


def _remove_credentials(url: str | httpx.URL) -> str:
    import httpx

    try:
        parsed = _parse_cached(url) if isinstance(url, str) else url
        text = str(parsed)
        if any(mark in text for mark in _REDACTION_MARKERS):
            text = str(parsed.copy_with(username=None, password=None, query=None, fragment=None))
    except httpx.InvalidURL, UnicodeError:
        return "(invalid URL)"
    return text


def _truncate(text: str) -> str:
    return text if len(text) <= _MAX_DISPLAY_LENGTH else f"{text[:_MAX_DISPLAY_LENGTH]}…"


@lru_cache(_CACHE_SIZE)
def parse_http_url(url: str | httpx.URL) -> httpx.URL:
    """Parse a URL. Raises httpx.InvalidURL, including for hosts that httpx would reject only on first access."""
    import httpx

    try:
        parsed = _parse_cached(url) if isinstance(url, str) else url
        _ = parsed.host, parsed.raw_host
    except UnicodeError as error:
        raise httpx.InvalidURL("invalid hostname") from error
    return _escape_like_go(parsed)


def _escape_like_go(url: httpx.URL) -> httpx.URL:
    """Escape the path characters that Go escapes and httpx does not."""
    path, mark, query = url.raw_path.partition(b"?")
    if not any(char in path for char in _ESCAPED_BY_GO):
        return url
    for char, escaped in _ESCAPED_BY_GO.items():
        path = path.replace(char, escaped)
    return url.copy_with(raw_path=path + mark + query)


def get_url_host(url: httpx.URL) -> str:
    """Return the host in comparison form: lower-case punycode, with `:port` unless the port is 443."""
    port = url.port or (_HTTPS_PORT if url.scheme == "https" else 80)
    host = url.raw_host.decode("ascii").lower()
    return _format_host(f"[{ipaddress.ip_address(host)}]" if ":" in host else host, port)


def normalise_host(text: str) -> str:
    """Convert a user-supplied host and port to comparison form.

    IPv6 addresses must be in square brackets. Raises InvalidAddressError.
    """
    literal = _IPV6_LITERAL.fullmatch(text)
    match = literal or _PUNYCODE.fullmatch(text.lower())
    if match is None:
        return Hostname.parse(text).ascii
    port = int(match["port"] or _HTTPS_PORT)
    try:
        host = f"[{ipaddress.IPv6Address(match['host'])}]" if literal else match["host"]
    except ValueError as error:
        raise InvalidAddressError(
            f"invalid hostname “{text}”: “{match['host']}” is not a valid IPv6 address"
        ) from error
    if port > _MAX_PORT:
        raise InvalidAddressError(f"invalid hostname “{text}”: the port must not exceed {_MAX_PORT}")
    return _format_host(host, port)


def _format_host(host: str, port: int) -> str:
    return host if port == _HTTPS_PORT else f"{host}:{port}"


def is_host_listed(host: str, named: frozenset[str]) -> bool:
    """Check whether a normalised host is in the set. An entry without a port matches any port."""
    return not named.isdisjoint({host, host.rpartition(":")[0]})


def join_url(base: httpx.URL, reference: str) -> httpx.URL:
    """Resolve a reference against `base` as Go does, preserving empty path segments.

    Raises httpx.InvalidURL or ValueError.
    """
    if _SIMPLE_PATH.fullmatch(reference) and (origin := _ORIGIN.match(str(base))):
        return _parse_cached(f"{origin[0]}{reference}")
    target = _parse_cached(reference)
    if target.scheme and target.host and _SIMPLE_URL.fullmatch(text := str(target)):
        return _parse_cached(text)
    path = target.raw_path
    if target.scheme or target.host or not path or path.startswith((b"/", b"?")):
        return base.join(reference)
    directory = base.raw_path.partition(b"?")[0].rpartition(b"/")[0]
    return base.copy_with(raw_path=directory + b"/" + path, fragment=target.fragment or None)


def resolve_url(base: str, reference: str, *, stage: Stage, by_operator: bool = False) -> str:
    """Resolve a URL from a response and drop its fragment. `validate_request_url` checks it before use.

    Raises BadAnswerError if it is invalid or too long, or if a remote server points to a local address. `by_operator`
    marks a user-supplied reference, which may be local.
    """
    if len(reference) > LONGEST_URL:
        raise BadAnswerError(
            f"a URL in the server's response is too long ({len(reference)} characters, the limit is {LONGEST_URL})",
            stage=stage,
            code=ProblemCode.URL_REFUSED,
            hint=_REPORT_HINT,
        )
    import httpx

    try:
        if reference and read_url(reference) is None:
            raise httpx.InvalidURL("Terraform and OpenTofu cannot parse this URL")
        origin = parse_http_url(base)
        target = parse_http_url(join_url(origin, reference))
        target = target.copy_with(fragment=None) if "#" in str(target) else target
    except (httpx.InvalidURL, ValueError) as error:
        raise BadAnswerError(
            "the server's response contains an invalid URL",
            stage=stage,
            code=ProblemCode.URL_REFUSED,
            hint=_REPORT_HINT,
        ) from error
    if not by_operator and is_local_address(target.host) and not is_local_address(origin.host):
        raise BadAnswerError(
            f"refusing to follow a link from {get_url_host(origin)} to a local or "
            f"link-local address: {redact_url(target)}",
            stage=stage,
            code=ProblemCode.URL_REFUSED,
            hint="if you trust this local address, configure it as a mirror or in a `host` block in the CLI "
            "configuration",
        )
    return str(target)


def validate_request_url(text: str, *, stage: Stage, insecure_hosts: frozenset[str]) -> httpx.URL:
    """Parse the URL of an initial request. Raises BadAnswerError if it must not be requested."""
    import httpx

    hint = "use an absolute `https://` URL with a hostname"
    if len(text) > LONGEST_URL:
        reason = f"the URL is too long ({len(text)} characters, the limit is {LONGEST_URL})"
    else:
        try:
            if read_url(text) is None:
                raise httpx.InvalidURL("Terraform and OpenTofu cannot parse this URL")
            url = parse_http_url(text)
            url = url.copy_with(fragment=None) if "#" in text else url
        except httpx.InvalidURL:
            reason = "the URL is malformed"
        else:
            reason = find_url_violation(url, insecure_hosts)
            if not reason:
                return url
            if reason == _USER_INFORMATION:
                hint = "move the token from the URL to a `credentials` block in the CLI configuration"
            elif reason == _PLAIN_HTTP:
                host = url.netloc.decode("ascii")
                hint = Hint(f"use HTTPS, or allow plain HTTP with `--insecure-http {host}`", Action.ALLOW_HTTP)
    raise BadAnswerError(
        f"refusing to request “{redact_url(text[:LONGEST_URL])}”: {reason}",
        stage=stage,
        code=ProblemCode.URL_REFUSED,
        hint=hint,
    )


def find_url_violation(url: httpx.URL, insecure_hosts: frozenset[str]) -> str:
    """Explain why a URL must not be requested, or return an empty string."""
    if url.scheme not in ("http", "https"):
        return f"the URL must use https, not “{url.scheme}”" if url.scheme else "the URL is not absolute"
    if not url.host:
        return "the URL has no host"
    if not (_HOST.match(url.raw_host) or _is_ipv6(url.host)):
        return "invalid hostname"
    if (url.port or 0) > _MAX_PORT:
        return f"the port must not exceed {_MAX_PORT}"
    if url.userinfo:
        return _USER_INFORMATION
    if url.scheme == "https" or is_loopback(url.host):
        return ""
    return "" if is_host_listed(get_url_host(url), insecure_hosts) else _PLAIN_HTTP


def parse_ip_address(host: str) -> _IPAddress | None:
    """Parse an IP address in any notation that a resolver accepts. Returns None for a hostname."""
    try:
        address: _IPAddress = ipaddress.ip_address(host)
    except ValueError:
        try:
            return ipaddress.IPv4Address(socket.inet_aton(host))
        except OSError, ValueError:
            return None
    return getattr(address, "ipv4_mapped", None) or address


def _is_ipv6(host: str) -> bool:
    try:
        return "%" not in host and ipaddress.ip_address(host).version == 6
    except ValueError:
        return False


def is_loopback(host: str) -> bool:
    """Check for `localhost` or a loopback address in standard notation."""
    if host.lower().rstrip(".") == "localhost":
        return True
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return False


def is_local_address(host: str) -> bool:
    """Check for a loopback, link-local, unspecified or multicast host, which remote servers must not link to."""
    name = host.lower().rstrip(".")
    if name == "localhost" or name.endswith(".localhost"):
        return True
    address = parse_ip_address(host)
    return address is not None and (
        address.is_loopback or address.is_link_local or address.is_unspecified or address.is_multicast
    )
