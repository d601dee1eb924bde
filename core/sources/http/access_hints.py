"""Hints for registry responses that deny access or may hide a private provider."""

from collections.abc import Container
from typing import Final

from lockwarden.core.sources.http.documents import HttpDocument
from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.clients import DEFAULT_REGISTRIES
from lockwarden.core.values.urls.parsing import get_url_host, parse_http_url

PUBLIC_REGISTRY_DENIED_HINT: Final = (
    "open the registry in a browser, or try another network. This public registry needs no credentials, so "
    "a proxy, a firewall or the registry itself may be blocking you"
)


def may_be_hidden(document: HttpDocument, host: Hostname) -> bool:
    """Check whether a "not found" response could be due to missing credentials."""
    return not document.credentials_sent and host.ascii not in DEFAULT_REGISTRIES


def get_not_found_hint(document: HttpDocument, host: Hostname, default: str) -> str:
    """Return a hint for "not found", which private registries also send to unauthorised users."""
    if host.ascii in DEFAULT_REGISTRIES:
        return default
    if document.credentials_sent:
        return f"if the provider or module is private, check that your token for {host.display} has read access"
    return f"no credentials were sent. If the provider or module is private, {get_credentials_hint(host)}"


def find_responding_proxy(document: HttpDocument, host: Hostname, host_blocks: Container[str]) -> str:
    """Return the server that responded in place of `host` because of a `host` block, or an empty string."""
    if host.ascii not in host_blocks:
        return ""
    responder = get_url_host(parse_http_url(document.url))
    if responder == host.ascii:
        return ""
    return responder


def get_access_denied_hint(document: HttpDocument, host: Hostname, proxy: str = "") -> str:
    """Return a hint for a 401 or 403 response."""
    # A proxy receives the token that is configured for the registry's name, not for its own.
    if proxy and document.credentials_sent:
        return f"get a new token from {proxy}, or check its permissions. The token is configured for {host.display}"
    if proxy:
        return (
            f"if the URL in the `host` block for {host.display} contains a token, get a new one from {proxy}. "
            f"Otherwise, {get_credentials_hint(host)}"
        )
    if document.credentials_sent:
        return f"renew the token for {host.display}, or check its permissions"
    return PUBLIC_REGISTRY_DENIED_HINT if host.ascii in DEFAULT_REGISTRIES else get_credentials_hint(host)


def get_credentials_hint(host: Hostname | str) -> str:
    """Explain how to configure a token. A string `host` must be normalised."""
    name = host if isinstance(host, str) else host.ascii
    hint = f"add a `credentials` block for {name} to the CLI configuration"
    if ":" in name:  # shells cannot export a variable whose name includes a port
        return hint
    return f"{hint}, or set `TF_TOKEN_{name.replace('-', '__').replace('.', '_')}`"
