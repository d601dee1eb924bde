"""Hints for registry responses that deny access or may hide a private provider."""

from __future__ import annotations

from typing import Final

from lockwarden.core.http.documents import HttpDocument
from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.clients import DEFAULT_REGISTRIES

REFUSED_BY_A_PUBLIC_REGISTRY: Final = (
    "this registry needs no credentials, so a proxy, a firewall or the registry may be blocking your "
    "network. Open it in a browser, or try another network"
)


def may_be_hidden(document: HttpDocument, host: Hostname) -> bool:
    """Check whether a "not found" response could be due to missing credentials."""
    return not document.credentials_sent and host.ascii not in DEFAULT_REGISTRIES


def if_hidden(document: HttpDocument, host: Hostname, otherwise: str) -> str:
    """Return a hint for "not found", which private registries also send to unauthorised users."""
    if host.ascii in DEFAULT_REGISTRIES:
        return otherwise
    if document.credentials_sent:
        return f"if it is private, check that your token for {host.display} has read access"
    return f"no credentials were sent. If it is private, {how_to_give_credentials(host)}"


def if_refused(document: HttpDocument, host: Hostname) -> str:
    """Return a hint for a 401 or 403 response."""
    if document.credentials_sent:
        return f"renew the token for {host.display}, or check its permissions"
    return REFUSED_BY_A_PUBLIC_REGISTRY if host.ascii in DEFAULT_REGISTRIES else how_to_give_credentials(host)


def how_to_give_credentials(host: Hostname | str) -> str:
    """Explain how to configure a token. A string `host` must be normalised."""
    name = host if isinstance(host, str) else host.ascii
    hint = f"add a `credentials` block for {name} to the CLI configuration"
    if ":" in name:  # shells cannot export a variable whose name includes a port
        return hint
    return f"{hint}, or set `TF_TOKEN_{name.replace('-', '__').replace('.', '_')}`"
