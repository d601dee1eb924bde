"""Describe installation methods, with secrets redacted."""

from collections import defaultdict
from collections.abc import Iterable
from typing import Final, assert_never

from lockwarden.core.sources.cli_config.parser.settings import (
    Direct,
    FilesystemMirror,
    Method,
    NetworkMirror,
    OciMirror,
)
from lockwarden.core.values import Client
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.values.urls.tokens import hide_url_tokens

_CLIENTS: Final = {Client.OPENTOFU.default_registry: "OpenTofu", Client.TERRAFORM.default_registry: "Terraform"}


def describe_method(method: Method) -> str:
    match method:
        case Direct():
            return "origin registries (direct)"
        case FilesystemMirror():
            return f"filesystem mirror {method.path}"
        case NetworkMirror():
            trusted = " (all hashes trusted)" if method.trust_all_hashes else ""
            return f"network mirror {hide_url_tokens(method.redacted_url)}{trusted}"
        case OciMirror():
            return f"OCI mirror {method.template.text.removesuffix(':')}"
        case _:
            assert_never(method)


def describe_selection(method: Method) -> str:
    included = _format_patterns(method.include) or "all providers"
    excluded = f" except {_format_patterns(method.exclude)}" if method.exclude else ""
    fallback = ""
    if isinstance(method, Direct) and method.unless_in:
        fallback = " not found in the implied local mirror directories"
    return f"for {included}{excluded}{fallback}"


def _format_patterns(patterns: Iterable[ProviderPattern]) -> str:
    """Join the patterns, listing both registries if Terraform and OpenTofu resolve one differently."""
    hosts: defaultdict[str, dict[str, None]] = defaultdict(dict)
    for pattern in patterns:
        hosts[pattern.text][pattern.hostname] = None
    return ", ".join(
        text
        if len(registries) == 1
        else f"{text} ({' or '.join(f'{host} with {_CLIENTS[host]}' for host in registries)})"
        for text, registries in hosts.items()
    )
