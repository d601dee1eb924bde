"""Parse the methods in a `provider_installation` block."""

from collections.abc import Callable, Mapping, Sequence
from typing import Final
from urllib.parse import urlsplit, urlunsplit

from lockwarden.core.sources.cli_config.parser.decoding import (
    decode_last_bool,
    decode_last_integer,
    decode_last_string,
    decode_merged_list,
    filter_unknown,
)
from lockwarden.core.sources.cli_config.parser.diagnostics import ConfigurationDiagnostics
from lockwarden.core.sources.cli_config.parser.settings import (
    Direct,
    FilesystemMirror,
    Method,
    NetworkMirror,
    OciMirror,
)
from lockwarden.core.sources.cli_config.parser.templates import TemplateProblem, parse_template
from lockwarden.core.terraform.hcl.syntax import HclItem
from lockwarden.core.values import Client
from lockwarden.core.values.errors import InvalidAddressError
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.values.urls.go_addresses import read_url
from lockwarden.core.values.urls.mirror_locations import check_mirror_hostname

_METHOD_SUMMARY: Final = "Invalid provider_installation method block"
_TEMPLATE_SUMMARY: Final = "Invalid oci_mirror repository template"
_URL_SUMMARY: Final = "Invalid URL for provider installation source"
_PATTERNS: Final = ("include", "exclude")
type _Lists = Mapping[str, tuple[str, ...]]
type _Patterns = tuple[ProviderPattern, ...]
_PATTERN_KINDS: Final = {"include": "inclusion", "exclude": "exclusion"}
_ARGUMENTS: Final = {
    "direct": (*_PATTERNS, "download_retry_count"),
    "filesystem_mirror": (*_PATTERNS, "path"),
    "network_mirror": (*_PATTERNS, "url", "download_retry_count", "trust_all_hashes"),
    "oci_mirror": (*_PATTERNS, "repository_template"),
}


class MethodProblem(Exception):  # noqa: N818
    """An installation method is invalid."""

    def __init__(self, message: str, *, summary: str = _METHOD_SUMMARY, line: int = 0, hint: str = "") -> None:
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
    lists = {name: decode_merged_list(items, name) or () for name in _PATTERNS}
    method = _READERS[item.name](item, items, lists, diagnostics)
    diagnostics.ignore(filter_unknown(items, _ARGUMENTS[item.name]), f"provider_installation.{item.name}")
    return method


def _read_direct(
    item: HclItem, items: Sequence[HclItem], lists: _Lists, diagnostics: ConfigurationDiagnostics
) -> Method:
    retries = decode_last_integer(items, "download_retry_count")
    include, exclude = _read_patterns(items, lists, diagnostics)
    return Direct(
        origin=diagnostics.locate(item.line),
        include=include,
        exclude=exclude,
        download_retry_count=retries and retries[0],
    )


def _read_filesystem_mirror(
    item: HclItem, items: Sequence[HclItem], lists: _Lists, diagnostics: ConfigurationDiagnostics
) -> Method:
    path, _ = _require_string(items, "path")
    include, exclude = _read_patterns(items, lists, diagnostics)
    return FilesystemMirror(origin=diagnostics.locate(item.line), include=include, exclude=exclude, path=path)


def _read_network_mirror(
    item: HclItem, items: Sequence[HclItem], lists: _Lists, diagnostics: ConfigurationDiagnostics
) -> Method:
    retries = decode_last_integer(items, "download_retry_count")
    trusted = decode_last_bool(items, "trust_all_hashes")
    url, line = _require_string(items, "url")
    redacted_url = _validate_url(url, line)
    include, exclude = _read_patterns(items, lists, diagnostics)
    method = NetworkMirror(
        origin=diagnostics.locate(item.line),
        include=include,
        exclude=exclude,
        url=url,
        redacted_url=redacted_url,
        download_retry_count=retries and retries[0],
        trust_all_hashes=trusted is not None and trusted[0],
    )
    _check_mirror_url(method, line, diagnostics)
    return method


def _check_mirror_url(method: NetworkMirror, line: int, diagnostics: ConfigurationDiagnostics) -> None:
    """Warn about an invalid host, or a path that the clients truncate."""
    base, redacted_url = redact_config_url(method.base_url), method.redacted_url
    if reason := check_mirror_hostname(method.url):
        diagnostics.warning(
            line,
            "Invalid network mirror hostname",
            f"`init` fails when it uses this network mirror: {reason}",
            hint="use a hostname that contains only letters, digits, hyphens and dots",
        )
    stripped = method.url.rstrip(" ")
    if stripped != method.url:
        intended_url = redact_config_url(stripped)
        diagnostics.warning(
            line,
            "Trailing space in URL",
            f"the mirror URL “{redacted_url}” ends with a space, so Terraform and OpenTofu use {base} instead",
            hint=f"change the URL to {intended_url}{'' if intended_url.endswith('/') else '/'}",
        )
    else:
        warn_missing_slash(redacted_url, base, line, diagnostics)


def warn_missing_slash(redacted_url: str, base: str, line: int, diagnostics: ConfigurationDiagnostics) -> None:
    """Warn if a missing trailing slash changes the base URL that the clients use."""
    if base.rstrip("/") != redacted_url.rstrip("/"):
        diagnostics.warning(
            line,
            "Missing trailing slash in URL",
            f"the URL {redacted_url} has no trailing slash, so Terraform and OpenTofu drop its last path "
            f"segment and use {base} instead",
            hint=f"change the URL to {redacted_url}/",
        )


def _read_oci_mirror(
    item: HclItem, items: Sequence[HclItem], lists: _Lists, diagnostics: ConfigurationDiagnostics
) -> Method:
    text, line = _require_string(items, "repository_template")
    try:
        template = parse_template(text, include=_try_parse_patterns(lists["include"]))
    except TemplateProblem as problem:
        raise MethodProblem(
            f"invalid `repository_template`: {problem}", summary=_TEMPLATE_SUMMARY, line=line
        ) from problem
    include, exclude = _read_patterns(items, lists, diagnostics)
    if Client.TERRAFORM in diagnostics.clients:
        diagnostics.note(
            item.line,
            _METHOD_SUMMARY,
            "only OpenTofu supports `oci_mirror`. Terraform reports an error for this file and ignores the block",
            hint="if you also use Terraform, move the `oci_mirror` block to .tofurc, which only OpenTofu reads",
        )
    if template.unsupported:
        diagnostics.warning(line, _TEMPLATE_SUMMARY, f"cannot expand the repository template: {template.unsupported}")
    elif template.text.endswith(":"):
        diagnostics.warning(
            line,
            "Trailing colon in repository template",
            "OpenTofu ignores the colon at the end of the repository template",
            hint=f"change the template to {template.text.removesuffix(':')} (OpenTofu appends the version tag)",
        )
    return OciMirror(origin=diagnostics.locate(item.line), include=include, exclude=exclude, template=template)


_READERS: Final[Mapping[str, Callable[[HclItem, Sequence[HclItem], _Lists, ConfigurationDiagnostics], Method]]] = {
    "direct": _read_direct,
    "filesystem_mirror": _read_filesystem_mirror,
    "network_mirror": _read_network_mirror,
    "oci_mirror": _read_oci_mirror,
}


def _require_string(items: Sequence[HclItem], name: str) -> tuple[str, int]:
    argument = decode_last_string(items, name)
    if argument is None or not argument[0]:
        raise MethodProblem(f"this mirror block requires a non-empty `{name}` argument")
    return argument


def _read_patterns(
    items: Sequence[HclItem], lists: _Lists, diagnostics: ConfigurationDiagnostics
) -> tuple[_Patterns, _Patterns]:
    """Parse `include` and `exclude` for each client that reads the file. Raises PatternProblem."""
    include, exclude = (_parse_patterns(items, name, lists[name], diagnostics.clients) for name in _PATTERNS)
    return include, exclude


def _parse_patterns(
    items: Sequence[HclItem], name: str, texts: Sequence[str], clients: tuple[Client, ...]
) -> _Patterns:
    try:
        return tuple(pattern for text in texts for pattern in ProviderPattern.parse_for(text, clients))
    except InvalidAddressError as error:
        raise PatternProblem(
            error.message,
            summary=f"Invalid provider source {_PATTERN_KINDS[name]} patterns",
            line=next(item.line for item in items if item.name.casefold() == name),
            hint=error.hint,
        ) from error


def _try_parse_patterns(texts: Sequence[str]) -> _Patterns | None:
    """Return None for invalid patterns, which `_read_patterns` reports."""
    try:
        return tuple(map(ProviderPattern.parse, texts))
    except InvalidAddressError:
        return None


def _validate_url(url: str, line: int) -> str:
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
            "a network mirror URL must use https:// and include a hostname", summary=_URL_SUMMARY, line=line
        ) from None
    return redact_config_url(url)


def redact_config_url(url: str) -> str:
    """Remove the userinfo, query and fragment, and percent-encode spaces in the path."""
    parts = urlsplit(url)
    path = parts.path.replace(" ", "%20")
    return urlunsplit((parts.scheme, parts.netloc.rpartition("@")[2], path, "", ""))
