"""Locate a host's provider registry through `https://HOST/.well-known/terraform.json` (terraform-svchost).

Service URLs may be relative to the document's final URL. The URL rules are enforced when they are requested.
"""

from collections.abc import Mapping
from typing import Any, Final

from lockwarden.core.sources.http.access_hints import PUBLIC_REGISTRY_DENIED_HINT
from lockwarden.core.sources.http.server_messages import quote_server_message
from lockwarden.core.values import Action, Hint, ProblemCode
from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.clients import DEFAULT_REGISTRIES
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, NotThereError, SourceError, Stage
from lockwarden.core.values.urls.parsing import resolve_url

PROVIDERS_SERVICE: Final = "providers.v1"
"""The only supported version of the provider registry protocol."""
DISCOVERY_PATH: Final = "/.well-known/terraform.json"


def build_discovery_url(host: Hostname) -> str:
    return f"https://{host.ascii}{DISCOVERY_PATH}"


def find_providers_service(services: Mapping[str, Any], *, base: str, host: Hostname, server_message: str = "") -> str:
    """Return the provider registry's URL, resolved against the discovery document's URL `base`.

    Raises NotThereError if the host has no registry, NoAnswerError if a public registry is blocked, and BadAnswerError
    for an invalid URL or another protocol version.
    """
    if PROVIDERS_SERVICE not in services:
        raise _make_missing_service_error(services, host, server_message)
    value = services[PROVIDERS_SERVICE]
    if not isinstance(value, str) or not value:
        raise _make_url_error(
            host,
            f"`{PROVIDERS_SERVICE}` is null" if value is None else f"`{PROVIDERS_SERVICE}` must be a non-empty string",
        )
    return resolve_url(base, value, stage=Stage.DISCOVERY)


def resolve_configured_service(services: Mapping[str, str | None], host: Hostname) -> str:
    """Return the registry URL from a `host` block, which replaces discovery.

    The user's URL may point anywhere, but URLs that this registry returns are untrusted. A missing URL raises
    BadAnswerError rather than NotThereError, because no server was queried.
    """
    value = services.get(PROVIDERS_SERVICE)
    if not value:
        raise _make_host_block_error(
            host,
            f"no URL for `{PROVIDERS_SERVICE}`",
            f"set `{PROVIDERS_SERVICE}` in `services` to the provider registry's URL",
        )
    try:
        return resolve_url(build_discovery_url(host), value, stage=Stage.DISCOVERY, by_operator=True)
    except BadAnswerError as error:
        raise _make_host_block_error(host, "an invalid URL", f"correct the `{PROVIDERS_SERVICE}` URL") from error


def _make_host_block_error(host: Hostname, detail: str, hint: str) -> BadAnswerError:
    return BadAnswerError(
        f"the `host` block for {host.display} in the CLI configuration has {detail}",
        stage=Stage.DISCOVERY,
        code=ProblemCode.HOST_BLOCK_UNUSABLE,
        hint=f"{hint}, or remove the `host` block to use service discovery",
    )


def add_mirror_hint(error: NotThereError, mirror: str) -> NotThereError:
    """Extend a discovery error to explain that the host appears to be a network mirror."""
    return NotThereError(
        f"{error.message}. The host appears to be a network mirror at {mirror}",
        stage=error.stage,
        code=error.code,
        hint="use the origin registry's hostname in the provider address, not the mirror's. To query the mirror, "
        + Hint(f"use `--source {mirror}`", Action.ADD_MIRROR_SOURCE, url=mirror),
    )


def _make_missing_service_error(services: Mapping[str, Any], host: Hostname, server_message: str) -> SourceError:
    other_versions = sorted(name for name in services if name.startswith("providers."))
    if other_versions:
        return BadAnswerError(
            f"{host.display} offers only unsupported registry protocol versions: {', '.join(other_versions[:4])}",
            stage=Stage.DISCOVERY,
            code=ProblemCode.REGISTRY_PROTOCOL_UNKNOWN,
            hint="ask the registry's administrator to enable `providers.v1`, which Terraform and OpenTofu require",
        )
    if host.ascii in DEFAULT_REGISTRIES:
        # These registries exist, so the response says nothing about any provider. A regional block returns 404.
        return NoAnswerError(
            f"{host.display} appears to be blocked, because it offers no provider registry"
            + quote_server_message(server_message),
            stage=Stage.DISCOVERY,
            code=ProblemCode.ACCESS_REFUSED,
            hint=PUBLIC_REGISTRY_DENIED_HINT,
        ).with_response(status=None, host=host.ascii)
    return NotThereError(
        f"{host.display} does not offer a provider registry{quote_server_message(server_message)}",
        stage=Stage.DISCOVERY,
        code=ProblemCode.NO_PROVIDER_REGISTRY,
        hint="check the hostname in the provider address, and whether the host requires credentials. If the host "
        "is a mirror, " + Hint("pass its URL with `--source`", Action.ADD_MIRROR_SOURCE, url="its URL"),
    )


def _make_url_error(host: Hostname, reason: str) -> BadAnswerError:
    return BadAnswerError(
        f"invalid provider registry URL in the service discovery response from {host.display}: {reason}",
        stage=Stage.DISCOVERY,
        code=ProblemCode.URL_REFUSED,
        hint="ask the registry's administrator to fix `/.well-known/terraform.json`",
    )
