"""Decode the settings of one CLI configuration file."""

import re
from collections.abc import Iterator, Mapping, Sequence
from types import MappingProxyType
from typing import Final

from lockwarden.core.sources.cli_config.parser import installation, oci_blocks
from lockwarden.core.sources.cli_config.parser.decoding import (
    DecodeProblem,
    decode_entry_body,
    decode_last_bool,
    decode_last_integer,
    decode_last_string,
    decode_merged_list,
    filter_by_name,
    filter_unknown,
    iter_decode_steps,
    iter_labelled,
)
from lockwarden.core.sources.cli_config.parser.diagnostics import ConfigurationDiagnostics
from lockwarden.core.sources.cli_config.parser.reading import ConfigurationDocument
from lockwarden.core.sources.cli_config.parser.settings import (
    CredentialsHelper,
    FileSettings,
    HostServices,
    RegistryProtocols,
    ServiceCredentials,
    Setting,
    get_effective_base_url,
)
from lockwarden.core.terraform.hcl.syntax import HclBody, HclItem, Literal, LiteralKind
from lockwarden.core.values import Client
from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.errors import InvalidAddressError
from lockwarden.core.values.secret import Secret
from lockwarden.core.values.text.late_patterns import LazyPattern
from lockwarden.core.values.urls.path_secrets import register_path_secrets

_REFERENCE: Final = LazyPattern(
    r"\$(?:\{(?P<braced>[^}]*)\}|(?P<broken>\{)|(?P<special>[*#$@!?0-9-])|(?P<plain>[A-Za-z0-9_]+))"
)
"""Matches the `$NAME` and `${NAME}` references that the clients expand in `plugin_cache_dir`."""

_CACHE: Final = "plugin_cache_dir"
_MAY_BREAK: Final = "plugin_cache_may_break_dependency_lock_file"
REGISTRY_PROTOCOLS: Final = "registry_protocols"
_CASE_SENSITIVE_NAMES: Final = frozenset(
    {installation.NAME, REGISTRY_PROTOCOLS, oci_blocks.CREDENTIALS, oci_blocks.DEFAULTS}
)
_PROVIDERS: Final = "providers.v1"
_CASE_INSENSITIVE_NAMES: Final = (_CACHE, _MAY_BREAK, "host", "credentials", "credentials_helper")


_ARGUMENTS: Final = ("retry_count", "request_timeout_seconds")
_SUMMARY: Final = "Invalid registry_protocols block"


def read_settings(
    document: ConfigurationDocument,
    diagnostics: ConfigurationDiagnostics,
    *,
    environ: Mapping[str, str],
    windows: bool = False,
) -> FileSettings:
    """Decode a file's settings, adding problems and ignored settings to `diagnostics`.

    As in the clients, a type error in a legacy setting invalidates the whole file.
    """
    try:
        legacy = _read_legacy_settings(document, diagnostics, environ)
    except DecodeProblem as problem:
        diagnostics.error(problem.line, f"Error parsing {document.path}", problem.message, unreadable=True)
        return FileSettings(path=document.path)
    _ignore_unknown(document, diagnostics)
    return FileSettings(
        path=document.path,
        plugin_cache_dir=legacy.plugin_cache_dir,
        plugin_cache_may_break_dependency_lock_file=legacy.plugin_cache_may_break_dependency_lock_file,
        hosts=legacy.hosts,
        credentials=legacy.credentials,
        credentials_helpers=legacy.credentials_helpers,
        registry_protocols=read_registry_protocols(document, diagnostics),
        provider_installations=installation.read_installations(document, diagnostics),
        oci_defaults=oci_blocks.read_oci_defaults(document, diagnostics, windows=windows),
        oci_credentials=oci_blocks.read_oci_credentials(document, diagnostics),
    )


def _read_legacy_settings(
    document: ConfigurationDocument, diagnostics: ConfigurationDiagnostics, environ: Mapping[str, str]
) -> FileSettings:
    items = document.items
    cache = decode_last_string(items, _CACHE)
    cache_dir = _expand_variables(cache[0], environ) if cache else ""
    may_break = decode_last_bool(items, _MAY_BREAK)
    return FileSettings(
        path=document.path,
        plugin_cache_dir=Setting(cache_dir, diagnostics.locate(cache[1])) if cache and cache_dir else None,
        plugin_cache_may_break_dependency_lock_file=may_break
        and Setting(may_break[0], diagnostics.locate(may_break[1])),
        hosts=tuple(_read_hosts(items, diagnostics)),
        credentials=tuple(_read_credentials(items, diagnostics)),
        credentials_helpers=tuple(_read_helpers(items, diagnostics)),
    )


def _read_hosts(items: tuple[HclItem, ...], diagnostics: ConfigurationDiagnostics) -> Iterator[HostServices]:
    """Yield one `host` block per label, noting where Terraform and OpenTofu treat duplicates differently."""
    for label, steps in iter_decode_steps(items, "host"):
        per_step = [_read_services(step, diagnostics) for step in steps]
        merged = {name: url for services in per_step for name, url in services.items()}
        line = steps[-1][-1].line
        for services in per_step:
            for value in services.values():
                register_path_secrets(value or "")
        for url in dict.fromkeys(services.get(_PROVIDERS) or "" for services in (merged, per_step[-1])):
            _check_trailing_slash(url, line, diagnostics)
        block = HostServices(
            label=label,
            hostname=_parse_hostname(label, "host", line, diagnostics),
            services=MappingProxyType(merged),
            terraform_services=MappingProxyType(per_step[-1]),
            origin=diagnostics.locate(line),
        )
        if block.hostname is not None and merged != per_step[-1] and Client.TERRAFORM in diagnostics.clients:
            diagnostics.note(
                line,
                "Duplicate host blocks",
                f"OpenTofu merges this file's `host` blocks for {block.hostname.display}, but Terraform uses "
                "only the last one",
                hint="put all of the host's services in one `host` block",
            )
        yield block


def _read_services(entries: tuple[HclItem, ...], diagnostics: ConfigurationDiagnostics) -> dict[str, str | None]:
    services: dict[str, str | None] = {}
    for body in (decode_entry_body(entry, 'host "HOST"') for entry in entries):
        for item in filter_by_name(body, "services"):
            if not isinstance(item.value, HclBody) and not item.labels:
                raise DecodeProblem(item.value.line, "`services` must be a map of service names to URLs")
            services.update(_read_members(item))
        diagnostics.ignore(filter_unknown(body, ("services",)), "host")
    return services


def _check_trailing_slash(url: str, line: int, diagnostics: ConfigurationDiagnostics) -> None:
    """Warn if a provider registry URL lacks a trailing slash, which makes the clients drop its last segment."""
    base = get_effective_base_url(url)
    if not base or not url.partition("#")[0].partition("?")[0].removeprefix(base).strip():
        return
    from lockwarden.core.sources.cli_config.parser.methods import redact_config_url, warn_missing_slash

    try:
        redacted_url, redacted_base = redact_config_url(url), redact_config_url(base)
    except ValueError:
        return  # An invalid URL is reported when it is requested.
    warn_missing_slash(redacted_url, redacted_base, line, diagnostics)


def _read_credentials(
    items: tuple[HclItem, ...], diagnostics: ConfigurationDiagnostics
) -> Iterator[ServiceCredentials]:
    """Yield `credentials` blocks, merging those with the same label. Later arguments win."""
    by_label: dict[str, dict[str, HclItem]] = {}
    lines: dict[str, int] = {}
    for label, entry in iter_labelled(items, "credentials"):
        merged = by_label.setdefault(label, {})
        lines.setdefault(label, entry.line)
        for item in decode_entry_body(entry, 'credentials "HOST"'):
            merged[item.name] = item
            lines[label] = entry.line if item.name == "token" else lines[label]
    for label, arguments in by_label.items():
        diagnostics.ignore((item for name, item in arguments.items() if name != "token"), "credentials")
        yield ServiceCredentials(
            label=label,
            hostname=_parse_hostname(label, "credentials", lines[label], diagnostics),
            token=_read_token(arguments.get("token")),
            origin=diagnostics.locate(lines[label]),
        )


def _read_token(item: HclItem | None) -> Secret | None:
    text = None if item is None else _read_string(item)
    return None if text is None else Secret(text)


def _read_string(item: HclItem) -> str | None:
    """Return the argument's value if it is a string literal, otherwise None."""
    value = item.value
    is_text = not item.labels and isinstance(value, Literal) and value.kind is LiteralKind.TEXT
    return value.value if is_text and isinstance(value, Literal) else None


def _read_helpers(items: tuple[HclItem, ...], diagnostics: ConfigurationDiagnostics) -> Iterator[CredentialsHelper]:
    helpers: dict[str, CredentialsHelper] = {}
    for label, entry in iter_labelled(items, "credentials_helper"):
        body = decode_entry_body(entry, 'credentials_helper "NAME"')
        arguments = tuple(map(Secret, decode_merged_list(body, "args") or ()))
        diagnostics.ignore(filter_unknown(body, ("args",)), "credentials_helper")
        helpers[label] = CredentialsHelper(name=label, arguments=arguments, origin=diagnostics.locate(entry.line))
    yield from helpers.values()


def _read_members(item: HclItem) -> dict[str, str | None]:
    if item.labels:
        return {item.labels[0]: None}
    inner = item.value.items if isinstance(item.value, HclBody) else ()
    return {member.name: _read_string(member) for member in inner}


def _parse_hostname(label: str, name: str, line: int, diagnostics: ConfigurationDiagnostics) -> Hostname | None:
    """Parse a block label as a hostname. Record an error and return None if it is invalid."""
    try:
        return Hostname.parse(label)
    except InvalidAddressError as error:
        reason = "it contains “@”" if "@" in label else error.message
        summary = f"The {name} block has an invalid hostname"
        diagnostics.error(
            line, summary, f"the label of this `{name}` block is not a hostname: {reason}", hint=error.hint
        )
        return None


def _ignore_unknown(document: ConfigurationDocument, diagnostics: ConfigurationDiagnostics) -> None:
    remaining = (item for item in document.items if item.name not in _CASE_SENSITIVE_NAMES)
    diagnostics.ignore(filter_unknown(remaining, _CASE_INSENSITIVE_NAMES))


def _expand_variables(text: str, environ: Mapping[str, str]) -> str:
    """Expand environment variables, treating unset ones as empty. `~` is not expanded."""

    def look_up(match: re.Match[str]) -> str:
        name = match["braced"] or match["special"] or match["plain"] or ""
        return environ.get(name, "")

    return _REFERENCE.sub(look_up, text)


def read_registry_protocols(
    document: ConfigurationDocument, diagnostics: ConfigurationDiagnostics
) -> RegistryProtocols | None:
    """Return the first usable `registry_protocols` block and report any duplicates."""
    protocols: RegistryProtocols | None = None
    line = 0
    for item in document.items:
        if item.name != REGISTRY_PROTOCOLS:
            continue
        if protocols is not None:
            diagnostics.error(
                item.line,
                "Duplicate registry_protocols block",
                f"`{REGISTRY_PROTOCOLS}` is already defined on line {line}",
            )
        elif not isinstance(item.value, HclBody):
            diagnostics.error(item.line, _SUMMARY, f"`{REGISTRY_PROTOCOLS}` must be a block")
        else:
            protocols, line = _read_protocol_arguments(item.value.items, diagnostics), item.line
    return protocols


def _read_protocol_arguments(items: Sequence[HclItem], diagnostics: ConfigurationDiagnostics) -> RegistryProtocols:
    try:
        values = {name: decode_last_integer(items, name) for name in _ARGUMENTS}
    except DecodeProblem as problem:
        diagnostics.error(problem.line, _SUMMARY, problem.message)
        return RegistryProtocols()
    diagnostics.ignore(filter_unknown(items, _ARGUMENTS), REGISTRY_PROTOCOLS)
    settings = {
        name: Setting(decoded[0], diagnostics.locate(decoded[1])) for name, decoded in values.items() if decoded
    }
    return RegistryProtocols(
        retry_count=settings.get("retry_count"), request_timeout_seconds=settings.get("request_timeout_seconds")
    )
