"""Locate a host's provider registry through `https://HOST/.well-known/terraform.json` (terraform-svchost).

Service URLs may be relative to the document's final URL. The URL rules are enforced when they are requested.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Final

from lockwarden.core.http.server_messages import quoted
from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.clients import DEFAULT_REGISTRIES
from lockwarden.core.values.errors import BadAnswerError, NotThereError, SourceError, Stage
from lockwarden.core.values.problem_codes import ProblemCode
from lockwarden.core.values.urls import resolved

PROVIDERS: Final = "providers.v1"
"""The only supported version of the provider registry protocol."""
WELL_KNOWN: Final = "/.well-known/terraform.json"
_OTHERS_ANSWER: Final = (
    "this host is a public registry, so a proxy, firewall or DNS override may be intercepting the request. "
    "Open it in a browser, or try another network"
)


def discovery_url(host: Hostname) -> str:
    return f"https://{host.ascii}{WELL_KNOWN}"


def providers_service(services: Mapping[str, Any], *, base: str, host: Hostname, said: str = "") -> str:
    """Return the provider registry's URL, resolved against the discovery document's URL `base`.

    Raises NotThereError if the host has no registry, and BadAnswerError for an invalid URL or another protocol version.
    """
    if PROVIDERS not in services:
        raise _not_offered(services, host, said)
    value = services[PROVIDERS]
    if not isinstance(value, str) or not value:
        raise _unusable(host, "it is null" if value is None else "expected a non-empty string")
    return resolved(base, value, stage=Stage.DISCOVERY)


def configured_service(services: Mapping[str, str | None], host: Hostname) -> str:
    """Return the registry URL from a `host` block, which replaces discovery.

    The user's URL may point anywhere, but URLs that this registry returns are untrusted. A missing URL raises
    BadAnswerError rather than NotThereError, because no server was queried.
    """
    value = services.get(PROVIDERS)
    if not value:
        raise _block_unusable(host, f"no URL for `{PROVIDERS}`", "add the provider registry's URL")
    try:
        return resolved(discovery_url(host), value, stage=Stage.DISCOVERY, by_operator=True)
    except BadAnswerError as error:
        raise _block_unusable(host, "an invalid URL", "correct the URL") from error


def _block_unusable(host: Hostname, what: str, remedy: str) -> BadAnswerError:
    return BadAnswerError(
        f"the `host` block for {host.display} in the CLI configuration has {what}",
        stage=Stage.DISCOVERY,
        code=ProblemCode.HOST_BLOCK_UNUSABLE,
        hint=f"{remedy}, or remove the `host` block to use service discovery",
    )


def mirror_instead(error: NotThereError, mirror: str) -> NotThereError:
    """Extend a discovery error to explain that the host appears to be a network mirror."""
    return NotThereError(
        f"{error.message}, but it appears to be a network mirror. To query it, use `--source {mirror}`",
        stage=error.stage,
        code=error.code,
        hint="use the origin registry's hostname in the provider address, not the mirror's",
    )


def _not_offered(services: Mapping[str, Any], host: Hostname, said: str) -> SourceError:
    other_versions = sorted(name for name in services if name.startswith("providers."))
    if other_versions:
        return BadAnswerError(
            f"{host.display} offers only unsupported registry protocol versions: {', '.join(other_versions[:4])}",
            stage=Stage.DISCOVERY,
            code=ProblemCode.REGISTRY_PROTOCOL_UNKNOWN,
            hint="ask the registry's administrator to enable `providers.v1`, which Terraform and OpenTofu require",
        )
    return NotThereError(
        f"{host.display} does not offer a provider registry{quoted(said)}",
        stage=Stage.DISCOVERY,
        code=ProblemCode.NO_PROVIDER_REGISTRY,
        hint=_OTHERS_ANSWER
        if host.ascii in DEFAULT_REGISTRIES
        else "check the hostname in the provider address, and whether the host requires credentials. If it is a "
        "mirror, pass its URL with `--source`",
    )


def _unusable(host: Hostname, why: str) -> BadAnswerError:
    return BadAnswerError(
        f"invalid provider registry URL in the discovery document of {host.display}: {why}",
        stage=Stage.DISCOVERY,
        code=ProblemCode.URL_REFUSED,
        hint="ask the registry's administrator to fix `/.well-known/terraform.json`",
    )
