"""Describe each CLI configuration value and its origin, with secrets redacted."""

from collections.abc import Iterator, Mapping
from typing import assert_never
from urllib.parse import urlsplit

from msgspec import Struct

from lockwarden.core.sources.cli_config.credentials.netrc import Netrc
from lockwarden.core.sources.cli_config.credentials.oci_credentials import ContainerFiles
from lockwarden.core.sources.cli_config.credentials.service_helpers import HelperProgram
from lockwarden.core.sources.cli_config.credentials.tokens import HostToken
from lockwarden.core.sources.cli_config.describe_methods import describe_method, describe_selection
from lockwarden.core.sources.cli_config.method_selection import serves_provider
from lockwarden.core.sources.cli_config.parser.settings import (
    BasicCredential,
    CliConfig,
    ConfiguredCredential,
    HelperCredential,
    InvalidCredential,
    Method,
    ProviderInstallation,
    Setting,
    TokenCredential,
)
from lockwarden.core.values import Client, ProviderAddress
from lockwarden.core.values.clients import CLIENT_NAMES
from lockwarden.core.values.origins import BY_DEFAULT, Origin
from lockwarden.core.values.secret import SECRET_PLACEHOLDER, Secret
from lockwarden.core.values.text.labels import LabelledEnum
from lockwarden.core.values.urls.path_secrets import hide_path_secrets

_RETRIES: Setting[int] = Setting(1, BY_DEFAULT)
_SECONDS: Setting[int] = Setting(10, BY_DEFAULT)
_DEFAULT_RECIPIENTS = ", sent to this host and to any host that its service discovery points to"
_EMPTY_TOKEN = "empty token"


class Section(LabelledEnum):
    """Sections of the description, in display order."""

    FILES = "files", "files"
    INSTALLATION = "provider installation", "provider installation"
    CACHE = "plugin cache", "plugin cache"
    REGISTRIES = "registries", "registries"
    HOSTS = "hosts", "hosts"
    TOKENS = "tokens", "tokens"
    OCI = "OCI credentials", "OCI credentials"
    IGNORED = "no effect", "ignored settings"
    PROBLEMS = "problems", "problems"


class DescribedLine(Struct, frozen=True, kw_only=True):
    section: Section
    name: str
    value: str
    origin: Origin | None = None
    """None if the value is itself a location."""
    hint: str = ""


class MethodMatch(Struct, frozen=True, kw_only=True):
    """Whether an installation method applies to a provider."""

    method: Method
    serves: bool
    description: str


class ResolvedConfig(Struct, frozen=True, kw_only=True):
    """A CLI configuration with the methods and credentials discovered on this machine."""

    config: CliConfig
    installation: ProviderInstallation
    variables: Mapping[str, HostToken]
    """Tokens from `TF_TOKEN_*` variables, by host."""
    helper: HelperProgram | None
    """The credentials helper, if configured and installed."""
    containers: ContainerFiles
    netrc: Netrc | None = None


def describe_config(resolved: ResolvedConfig) -> tuple[DescribedLine, ...]:
    config = resolved.config
    return (
        *_describe_files(config, resolved.netrc),
        *_describe_installation(resolved.installation),
        *_describe_cache(config),
        *_describe_registries(config),
        *_describe_hosts(config),
        *_describe_tokens(resolved),
        *_describe_oci(resolved),
        *_describe_ignored(config),
        *_describe_problems(config),
    )


def match_methods(installation: ProviderInstallation, address: ProviderAddress) -> tuple[MethodMatch, ...]:
    """Return each installation method, in order, with whether it applies to the provider. May block."""
    return tuple(
        MethodMatch(
            method=method,
            serves=serves_provider(method, address),
            description=f"{describe_method(method)} ({method.origin})",
        )
        for method in installation.methods
    )


def _describe_files(config: CliConfig, netrc: Netrc | None) -> Iterator[DescribedLine]:
    for path in config.files:
        yield DescribedLine(section=Section.FILES, name="read", value=path)
    if not config.files:
        yield DescribedLine(section=Section.FILES, name="read", value="no configuration file")
    if netrc is not None and netrc.path:
        yield DescribedLine(section=Section.FILES, name="netrc", value=netrc.path)


def _describe_installation(installation: ProviderInstallation) -> Iterator[DescribedLine]:
    for address, override in installation.dev_overrides.items():
        name, value = "dev_overrides", f"{address} is loaded from {override.value}, ignoring the lock file"
        yield DescribedLine(section=Section.INSTALLATION, name=name, value=value, origin=override.origin)
    for number, method in enumerate(installation.methods, start=1):
        value = f"{describe_method(method)}, {describe_selection(method)}"
        yield DescribedLine(section=Section.INSTALLATION, name=str(number), value=value, origin=method.origin)
    if not installation.methods:
        value = "no installation methods are configured, so providers cannot be installed"
        yield DescribedLine(section=Section.INSTALLATION, name="none", value=value, origin=installation.origin)


def _describe_cache(config: CliConfig) -> Iterator[DescribedLine]:
    cache, may_break = config.plugin_cache_dir, config.plugin_cache_may_break_dependency_lock_file
    if cache is not None:
        yield DescribedLine(section=Section.CACHE, name="plugin_cache_dir", value=cache.value, origin=cache.origin)
    if may_break is not None:
        name = "plugin_cache_may_break_dependency_lock_file"
        value = str(may_break.value).lower()
        yield DescribedLine(section=Section.CACHE, name=name, value=value, origin=may_break.origin)


def _describe_registries(config: CliConfig) -> Iterator[DescribedLine]:
    protocols = config.registry_protocols
    settings = {
        "retry_count": protocols.retry_count or _RETRIES,
        "request_timeout_seconds": protocols.request_timeout_seconds or _SECONDS,
    }
    for name, setting in settings.items():
        yield DescribedLine(section=Section.REGISTRIES, name=name, value=str(setting.value), origin=setting.origin)


def _describe_hosts(config: CliConfig) -> Iterator[DescribedLine]:
    for block in config.hosts:
        clients_agree = block.services == block.terraform_services
        for client in Client:
            if clients_agree and client is not Client.OPENTOFU:
                continue
            suffix = "" if clients_agree else f" (for {CLIENT_NAMES[client]})"
            for value in _describe_services(block.get_services(client)):
                yield DescribedLine(
                    section=Section.HOSTS, name=_redact_location(block.label), value=value + suffix, origin=block.origin
                )


def _describe_services(services: Mapping[str, str | None]) -> Iterator[str]:
    for service, url in services.items():
        yield f"{service} at {_redact_location(url)}" if url else f"no {service}"
    if not services:
        yield "no services"


def _describe_tokens(resolved: ResolvedConfig) -> Iterator[DescribedLine]:
    for host, entry in resolved.variables.items():
        value = _describe_token(entry.token, host, resolved.config)
        yield DescribedLine(section=Section.TOKENS, name=host, value=value, origin=entry.origin)
    for block in resolved.config.credentials:
        unused = block.hostname is not None and block.hostname.ascii in resolved.variables
        host = "" if block.hostname is None else block.hostname.ascii
        description = _describe_token(block.token, host, resolved.config)
        value = "overridden by a TF_TOKEN_* environment variable" if unused else description
        yield DescribedLine(
            section=Section.TOKENS, name=_redact_location(block.label), value=value, origin=block.origin
        )
    helper = resolved.config.credentials_helper
    if helper is not None:
        count = len(helper.arguments)
        arguments = f" with {count} argument{'s'[: count != 1]} (not shown)" if count else ""
        value = (
            f"credentials helper “{helper.name}”: {resolved.helper.path}{arguments}{_DEFAULT_RECIPIENTS}"
            if resolved.helper
            else f"credentials helper “{helper.name}”: skipped because it is not installed"
        )
        yield DescribedLine(section=Section.TOKENS, name="any other host", value=value, origin=helper.origin)


def _describe_token(token: Secret | None, host: str, config: CliConfig) -> str:
    if token is None:
        return "no usable token, so requests to this host are anonymous"
    return f"{_EMPTY_TOKEN if token.empty else f'token {SECRET_PLACEHOLDER}'}{_describe_recipients(host, config)}"


def _describe_recipients(host: str, config: CliConfig) -> str:
    """Describe the hosts that receive a token, according to service discovery or a `host` block."""
    block = next(
        (override for override in reversed(config.hosts) if override.hostname and override.hostname.ascii == host), None
    )
    if block is None:
        return _DEFAULT_RECIPIENTS
    service_hosts = {
        _parse_authority(url) for url in (*block.services.values(), *block.terraform_services.values()) if url
    }
    others = sorted(service_hosts - {"", host})
    return f", sent to this host{''.join(f' and to {other}' for other in others)}, as set in the `host` block"


def _parse_authority(url: str) -> str:
    """Return a URL's host and port, or an empty string if it has none."""
    try:
        return urlsplit(url).netloc.rpartition("@")[2].lower()
    except ValueError:
        return ""


def _describe_oci(resolved: ResolvedConfig) -> Iterator[DescribedLine]:
    defaults = resolved.config.oci_defaults
    for block in resolved.config.oci_credentials:
        value = _describe_credential(block.credential)
        yield DescribedLine(section=Section.OCI, name=block.label, value=value, origin=block.origin)
    if defaults is not None and defaults.docker_credentials_helper:
        value = f"Docker credential helper “{defaults.docker_credentials_helper}”"
        yield DescribedLine(section=Section.OCI, name="any registry", value=value, origin=defaults.origin)
    if defaults is not None and not defaults.discover_ambient_credentials:
        value = "Docker and Podman credentials are ignored because `discover_ambient_credentials` is false"
        yield DescribedLine(section=Section.OCI, name="container tools", value=value, origin=defaults.origin)
    for file in resolved.containers.files:
        origin = Origin.of_file(file.path)
        for entry in file.auths:
            value = _describe_credential(entry.credential)
            yield DescribedLine(section=Section.OCI, name=entry.key, value=value, origin=origin)
        for domain, helper in file.helpers:
            value = f"Docker credential helper “{helper}”"
            yield DescribedLine(section=Section.OCI, name=domain, value=value, origin=origin)
        if file.store:
            value = f"Docker credential helper “{file.store}”"
            yield DescribedLine(section=Section.OCI, name="any registry", value=value, origin=origin)
    if failure := resolved.containers.warning or resolved.containers.error:
        value = (
            f"all discovered credential files are ignored: {failure}"
            if resolved.containers.warning
            else f"OCI registries cannot be queried: {failure}"
        )
        yield DescribedLine(section=Section.OCI, name="container tools", value=value)


def _describe_credential(credential: ConfiguredCredential) -> str:
    match credential:
        case BasicCredential():
            return f"user “{credential.username}” with password {SECRET_PLACEHOLDER}"
        case TokenCredential():
            return f"access token {SECRET_PLACEHOLDER}"
        case HelperCredential():
            return f"Docker credential helper “{credential.name}”"
        case InvalidCredential():
            return credential.message
        case _:
            assert_never(credential)


def _describe_ignored(config: CliConfig) -> Iterator[DescribedLine]:
    for setting in config.ignored:
        yield DescribedLine(section=Section.IGNORED, name=setting.name, value=setting.reason, origin=setting.origin)


def _describe_problems(config: CliConfig) -> Iterator[DescribedLine]:
    for diagnostic in config.diagnostics:
        yield DescribedLine(
            section=Section.PROBLEMS,
            name=diagnostic.severity.value,
            value=f"{diagnostic.summary}: {diagnostic.message}",
            origin=diagnostic.origin,
            hint=diagnostic.hint,
        )


def _redact_location(location: str) -> str:
    """Remove the userinfo and query, which may contain secrets, from a URL or host."""
    scheme, separator, rest = location.partition("//") if "//" in location else ("", "", location)
    authority, slash, path = rest.partition("/")
    return scheme + separator + authority.rpartition("@")[2] + hide_path_secrets(slash + path.partition("?")[0])
