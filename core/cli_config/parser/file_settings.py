"""Decode the settings of one CLI configuration file."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from types import MappingProxyType
from typing import Final

from lockwarden.core.cli_config.parser import installation, oci_blocks
from lockwarden.core.cli_config.parser.decoding import (
    DecodeProblem,
    all_texts,
    entry_body,
    labelled,
    last_bool,
    last_number,
    last_text,
    named,
    steps_of_each,
    unknown,
)
from lockwarden.core.cli_config.parser.diagnostics import ConfigurationDiagnostics
from lockwarden.core.cli_config.parser.reading import ConfigurationDocument
from lockwarden.core.cli_config.parser.settings import (
    CredentialsHelper,
    FileSettings,
    HostServices,
    RegistryProtocols,
    ServiceCredentials,
    Setting,
    asked_below,
)
from lockwarden.core.hcl.syntax import HclBody, HclItem, Literal, LiteralKind
from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.clients import Client
from lockwarden.core.values.errors import InvalidAddressError
from lockwarden.core.values.late_patterns import LatePattern
from lockwarden.core.values.secret import Secret

_REFERENCE: Final = LatePattern(
    r"\$(?:\{(?P<braced>[^}]*)\}|(?P<broken>\{)|(?P<special>[*#$@!?0-9-])|(?P<plain>[A-Za-z0-9_]+))"
)
"""Matches the `$NAME` and `${NAME}` references that the clients expand in `plugin_cache_dir`."""

_CACHE: Final = "plugin_cache_dir"
_MAY_BREAK: Final = "plugin_cache_may_break_dependency_lock_file"
REGISTRY_PROTOCOLS: Final = "registry_protocols"
_EXACT: Final = frozenset({installation.NAME, REGISTRY_PROTOCOLS, oci_blocks.CREDENTIALS, oci_blocks.DEFAULTS})
_PROVIDERS: Final = "providers.v1"
_ANY_CASE: Final = (_CACHE, _MAY_BREAK, "host", "credentials", "credentials_helper")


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
        legacy = _older_settings(document, diagnostics, environ)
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


def _older_settings(
    document: ConfigurationDocument, diagnostics: ConfigurationDiagnostics, environ: Mapping[str, str]
) -> FileSettings:
    items = document.items
    cache = last_text(items, _CACHE)
    cache_dir = _expanded(cache[0], environ) if cache else ""
    may_break = last_bool(items, _MAY_BREAK)
    return FileSettings(
        path=document.path,
        plugin_cache_dir=Setting(cache_dir, diagnostics.at(cache[1])) if cache and cache_dir else None,
        plugin_cache_may_break_dependency_lock_file=may_break and Setting(may_break[0], diagnostics.at(may_break[1])),
        hosts=tuple(_hosts(items, diagnostics)),
        credentials=tuple(_credentials(items, diagnostics)),
        credentials_helpers=tuple(_helpers(items, diagnostics)),
    )


def _hosts(items: tuple[HclItem, ...], diagnostics: ConfigurationDiagnostics) -> Iterator[HostServices]:
    """Yield one `host` block per label, noting where Terraform and OpenTofu treat duplicates differently."""
    for label, steps in steps_of_each(items, "host"):
        per_step = [_services(step, diagnostics) for step in steps]
        merged = {name: url for services in per_step for name, url in services.items()}
        line = steps[-1][-1].line
        for url in dict.fromkeys(services.get(_PROVIDERS) or "" for services in (merged, per_step[-1])):
            _warn_of_url(url, line, diagnostics)
        block = HostServices(
            label=label,
            hostname=_hostname(label, "host", line, diagnostics),
            services=MappingProxyType(merged),
            to_terraform=MappingProxyType(per_step[-1]),
            origin=diagnostics.at(line),
        )
        if block.hostname is not None and merged != per_step[-1] and Client.TERRAFORM in diagnostics.clients:
            diagnostics.note(
                line,
                "Duplicate host blocks",
                f"OpenTofu merges this file's `host` blocks for {block.hostname.display}, but Terraform uses "
                "only the last one",
                hint="put all of the host's services in one block",
            )
        yield block


def _services(entries: tuple[HclItem, ...], diagnostics: ConfigurationDiagnostics) -> dict[str, str | None]:
    services: dict[str, str | None] = {}
    for body in (entry_body(entry, 'host "HOST"') for entry in entries):
        for item in named(body, "services"):
            if not isinstance(item.value, HclBody) and not item.labels:
                raise DecodeProblem(item.value.line, "`services` must be a map of service names to URLs")
            services.update(_members(item))
        diagnostics.ignore(unknown(body, ("services",)), "host")
    return services


def _warn_of_url(url: str, line: int, diagnostics: ConfigurationDiagnostics) -> None:
    """Warn if a provider registry URL lacks a trailing slash, which makes the clients drop its last segment."""
    base = asked_below(url)
    if not base or not url.partition("#")[0].partition("?")[0].removeprefix(base).strip():
        return
    from lockwarden.core.cli_config.parser.methods import warn_of_a_dropped_part, without_secrets

    try:
        redacted_url, redacted_base = without_secrets(url), without_secrets(base)
    except ValueError:
        return  # An invalid URL is reported when it is requested.
    warn_of_a_dropped_part(redacted_url, redacted_base, line, diagnostics)


def _credentials(items: tuple[HclItem, ...], diagnostics: ConfigurationDiagnostics) -> Iterator[ServiceCredentials]:
    """Yield `credentials` blocks, merging those with the same label. Later arguments win."""
    by_label: dict[str, dict[str, HclItem]] = {}
    lines: dict[str, int] = {}
    for label, entry in labelled(items, "credentials"):
        merged = by_label.setdefault(label, {})
        lines.setdefault(label, entry.line)
        for item in entry_body(entry, 'credentials "HOST"'):
            merged[item.name] = item
            lines[label] = entry.line if item.name == "token" else lines[label]
    for label, arguments in by_label.items():
        diagnostics.ignore((item for name, item in arguments.items() if name != "token"), "credentials")
        yield ServiceCredentials(
            label=label,
            hostname=_hostname(label, "credentials", lines[label], diagnostics),
            token=_token(arguments.get("token")),
            origin=diagnostics.at(lines[label]),
        )


def _token(item: HclItem | None) -> Secret | None:
    text = None if item is None else _text(item)
    return None if text is None else Secret(text)


def _text(item: HclItem) -> str | None:
    """Return the argument's value if it is a string literal, otherwise None."""
    value = item.value
    is_text = not item.labels and isinstance(value, Literal) and value.kind is LiteralKind.TEXT
    return value.value if is_text and isinstance(value, Literal) else None


def _helpers(items: tuple[HclItem, ...], diagnostics: ConfigurationDiagnostics) -> Iterator[CredentialsHelper]:
    helpers: dict[str, CredentialsHelper] = {}
    for label, entry in labelled(items, "credentials_helper"):
        body = entry_body(entry, 'credentials_helper "NAME"')
        arguments = tuple(map(Secret, all_texts(body, "args") or ()))
        diagnostics.ignore(unknown(body, ("args",)), "credentials_helper")
        helpers[label] = CredentialsHelper(name=label, arguments=arguments, origin=diagnostics.at(entry.line))
    yield from helpers.values()


def _members(item: HclItem) -> dict[str, str | None]:
    if item.labels:
        return {item.labels[0]: None}
    inner = item.value.items if isinstance(item.value, HclBody) else ()
    return {member.name: _text(member) for member in inner}


def _hostname(label: str, name: str, line: int, diagnostics: ConfigurationDiagnostics) -> Hostname | None:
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
    remaining = (item for item in document.items if item.name not in _EXACT)
    diagnostics.ignore(unknown(remaining, _ANY_CASE))


def _expanded(text: str, environ: Mapping[str, str]) -> str:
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
            protocols, line = _read(item.value.items, diagnostics), item.line
    return protocols


def _read(items: Sequence[HclItem], diagnostics: ConfigurationDiagnostics) -> RegistryProtocols:
    try:
        values = {name: last_number(items, name) for name in _ARGUMENTS}
    except DecodeProblem as problem:
        diagnostics.error(problem.line, _SUMMARY, problem.message)
        return RegistryProtocols()
    diagnostics.ignore(unknown(items, _ARGUMENTS), REGISTRY_PROTOCOLS)
    settings = {name: Setting(decoded[0], diagnostics.at(decoded[1])) for name, decoded in values.items() if decoded}
    return RegistryProtocols(
        retry_count=settings.get("retry_count"), request_timeout_seconds=settings.get("request_timeout_seconds")
    )
