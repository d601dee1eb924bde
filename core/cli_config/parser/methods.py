"""Parse the methods in a `provider_installation` block."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Final, TypeAlias
from urllib.parse import urlsplit, urlunsplit

from lockwarden.core.cli_config.parser.decoding import all_texts, last_bool, last_number, last_text, unknown
from lockwarden.core.cli_config.parser.diagnostics import ConfigurationDiagnostics
from lockwarden.core.cli_config.parser.settings import Direct, FilesystemMirror, Method, NetworkMirror, OciMirror
from lockwarden.core.cli_config.parser.templates import TemplateProblem, parse_template
from lockwarden.core.hcl.syntax import HclItem
from lockwarden.core.values.clients import Client
from lockwarden.core.values.errors import InvalidAddressError
from lockwarden.core.values.go_addresses import read_url
from lockwarden.core.values.mirror_locations import why_no_client_asks
from lockwarden.core.values.provider_patterns import ProviderPattern

_METHOD: Final = "Invalid provider_installation method block"
_TEMPLATE: Final = "Invalid oci_mirror repository template"
_URL: Final = "Invalid URL for provider installation source"
_PATTERNS: Final = ("include", "exclude")
_Lists: TypeAlias = Mapping[str, tuple[str, ...]]
_Patterns: TypeAlias = tuple[ProviderPattern, ...]
_WORDS: Final = {"include": "inclusion", "exclude": "exclusion"}
_ARGUMENTS: Final = {
    "direct": (*_PATTERNS, "download_retry_count"),
    "filesystem_mirror": (*_PATTERNS, "path"),
    "network_mirror": (*_PATTERNS, "url", "download_retry_count", "trust_all_hashes"),
    "oci_mirror": (*_PATTERNS, "repository_template"),
}


class MethodProblem(Exception):  # noqa: N818
    """An installation method is invalid."""

    def __init__(self, message: str, *, summary: str = _METHOD, line: int = 0, hint: str = "") -> None:
        super().__init__(message)
        self.message = message
        self.summary = summary
        self.line = line
        """0 means the block's first line."""
        self.hint = hint


class PatternProblem(MethodProblem):
    """An installation method is well formed but has an invalid pattern or URL."""


def read_method(item: HclItem, items: Sequence[HclItem], diagnostics: ConfigurationDiagnostics) -> Method:
    """Parse one installation method. Raises MethodProblem or DecodeProblem."""
    if item.name not in _ARGUMENTS:
        raise MethodProblem(
            f"unknown provider installation method “{item.name}”",
            hint="use `direct`, `filesystem_mirror`, `network_mirror`, `oci_mirror` or `dev_overrides`",
        )
    lists = {name: all_texts(items, name) or () for name in _PATTERNS}
    method = _READERS[item.name](item, items, lists, diagnostics)
    diagnostics.ignore(unknown(items, _ARGUMENTS[item.name]), f"provider_installation.{item.name}")
    return method


def _direct(item: HclItem, items: Sequence[HclItem], lists: _Lists, diagnostics: ConfigurationDiagnostics) -> Method:
    retries = last_number(items, "download_retry_count")
    include, exclude = _patterns(items, lists, diagnostics)
    return Direct(
        origin=diagnostics.at(item.line),
        include=include,
        exclude=exclude,
        download_retry_count=retries and retries[0],
    )


def _filesystem(
    item: HclItem, items: Sequence[HclItem], lists: _Lists, diagnostics: ConfigurationDiagnostics
) -> Method:
    path, _ = _required(items, "path")
    include, exclude = _patterns(items, lists, diagnostics)
    return FilesystemMirror(origin=diagnostics.at(item.line), include=include, exclude=exclude, path=path)


def _network(item: HclItem, items: Sequence[HclItem], lists: _Lists, diagnostics: ConfigurationDiagnostics) -> Method:
    retries = last_number(items, "download_retry_count")
    trusted = last_bool(items, "trust_all_hashes")
    url, line = _required(items, "url")
    redacted_url = _shown_url(url, line)
    include, exclude = _patterns(items, lists, diagnostics)
    method = NetworkMirror(
        origin=diagnostics.at(item.line),
        include=include,
        exclude=exclude,
        url=url,
        shown=redacted_url,
        download_retry_count=retries and retries[0],
        trust_all_hashes=trusted is not None and trusted[0],
    )
    _warn_of_url(method, line, diagnostics)
    return method


def _warn_of_url(method: NetworkMirror, line: int, diagnostics: ConfigurationDiagnostics) -> None:
    """Warn about an invalid host, embedded credentials, or a path that the clients truncate."""
    base, redacted_url = without_secrets(method.base_url), method.shown
    host = urlsplit(redacted_url).netloc
    if reason := why_no_client_asks(method.url):
        diagnostics.warning(
            line,
            "Invalid network mirror hostname",
            f"`init` fails when it uses this network mirror: {reason}",
            hint="use a hostname that contains only letters, digits, hyphens and dots",
        )
    if urlsplit(method.url).netloc.rpartition("@")[0]:
        diagnostics.warning(
            line,
            "Credentials in URL",
            f"Lockwarden will not query the network mirror at {host} because its URL contains a username or password",
            hint="remove the credentials from the URL. If the mirror accepts a token, add a `credentials` block "
            f"for {host} or set its TF_TOKEN_* variable",
        )
    stripped = method.url.rstrip(" ")
    if stripped != method.url:
        intended_url = without_secrets(stripped)
        diagnostics.warning(
            line,
            "Trailing space in URL",
            f"Terraform and OpenTofu drop the last path segment of {redacted_url} and use {base} instead",
            hint=f"use {intended_url}{'' if intended_url.endswith('/') else '/'}",
        )
    else:
        warn_of_a_dropped_part(redacted_url, base, line, diagnostics)


def warn_of_a_dropped_part(shown: str, base: str, line: int, diagnostics: ConfigurationDiagnostics) -> None:
    """Warn if a missing trailing slash changes the base URL that the clients use."""
    if base.rstrip("/") != shown.rstrip("/"):
        diagnostics.warning(
            line,
            "Missing trailing slash in URL",
            f"Terraform and OpenTofu drop the last path segment of {shown} and use {base} instead",
            hint=f"use {shown}/",
        )


def _oci(item: HclItem, items: Sequence[HclItem], lists: _Lists, diagnostics: ConfigurationDiagnostics) -> Method:
    text, line = _required(items, "repository_template")
    try:
        template = parse_template(text, include=_readable(lists["include"]))
    except TemplateProblem as problem:
        raise MethodProblem(f"invalid repository template: {problem}", summary=_TEMPLATE, line=line) from problem
    include, exclude = _patterns(items, lists, diagnostics)
    if Client.TERRAFORM in diagnostics.clients:
        diagnostics.note(
            item.line,
            _METHOD,
            "only OpenTofu supports `oci_mirror`. Terraform reports an error for this file and ignores the block",
            hint="if you also use Terraform, move the block to .tofurc, which only OpenTofu reads",
        )
    if template.unsupported:
        diagnostics.warning(line, _TEMPLATE, f"cannot expand the repository template: {template.unsupported}")
    elif template.text.endswith(":"):
        diagnostics.warning(
            line,
            "Trailing colon in repository template",
            "OpenTofu ignores the colon at the end of the repository template",
            hint=f"use {template.text.removesuffix(':')} (OpenTofu appends the version tag)",
        )
    return OciMirror(origin=diagnostics.at(item.line), include=include, exclude=exclude, template=template)


_READERS: Final[Mapping[str, Callable[[HclItem, Sequence[HclItem], _Lists, ConfigurationDiagnostics], Method]]] = {
    "direct": _direct,
    "filesystem_mirror": _filesystem,
    "network_mirror": _network,
    "oci_mirror": _oci,
}


def _required(items: Sequence[HclItem], name: str) -> tuple[str, int]:
    argument = last_text(items, name)
    if argument is None or not argument[0]:
        raise MethodProblem(f"the argument `{name}` is required")
    return argument


def _patterns(
    items: Sequence[HclItem], lists: _Lists, diagnostics: ConfigurationDiagnostics
) -> tuple[_Patterns, _Patterns]:
    """Parse `include` and `exclude` for each client that reads the file. Raises PatternProblem."""
    include, exclude = (_parsed(items, name, lists[name], diagnostics.clients) for name in _PATTERNS)
    return include, exclude


def _parsed(items: Sequence[HclItem], name: str, texts: Sequence[str], clients: tuple[Client, ...]) -> _Patterns:
    try:
        return tuple(pattern for text in texts for pattern in ProviderPattern.parse_for(text, clients))
    except InvalidAddressError as error:
        raise PatternProblem(
            error.message,
            summary=f"Invalid provider source {_WORDS[name]} patterns",
            line=next(item.line for item in items if item.name.casefold() == name),
            hint=error.hint,
        ) from error


def _readable(texts: Sequence[str]) -> _Patterns | None:
    """Return None for invalid patterns, which `_read_patterns` reports."""
    try:
        return tuple(map(ProviderPattern.parse, texts))
    except InvalidAddressError:
        return None


def _shown_url(url: str, line: int) -> str:
    """Return the redacted URL. Raises PatternProblem if the clients would reject it.

    Spaces in the path are allowed. The port is not validated, so the URL may still be unusable.
    """
    parsed = read_url(url)
    try:
        usable = parsed is not None and parsed.scheme == "https" and bool(parsed.host) and bool(urlsplit(url).netloc)
    except ValueError:
        usable = False
    if not usable:
        raise PatternProblem(
            "a network mirror URL must use https:// and include a hostname", summary=_URL, line=line
        ) from None
    return without_secrets(url)


def without_secrets(url: str) -> str:
    """Remove the userinfo, query and fragment, and percent-encode spaces in the path."""
    parts = urlsplit(url)
    path = parts.path.replace(" ", "%20")
    return urlunsplit((parts.scheme, parts.netloc.rpartition("@")[2], path, "", ""))
