"""Parses and normalises mirror locations, so that policy rules can be matched to sources."""

import os
from collections.abc import Callable
from pathlib import Path
from typing import Final
from urllib.parse import SplitResult, quote, unquote, urlsplit

from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.errors import InputError, InvalidAddressError
from lockwarden.core.values.oci_templates import UriTemplate
from lockwarden.core.values.text.late_patterns import LazyPattern
from lockwarden.core.values.urls.go_addresses import read_url
from lockwarden.core.values.urls.parsing import is_host_listed, is_loopback, normalise_host
from lockwarden.core.values.urls.tokens import hide_url_tokens

MAX_LENGTH: Final = 4_096
"""Maximum length of a source specification."""

SCHEME: Final = LazyPattern(r"(?P<scheme>[A-Za-z][A-Za-z0-9+.-]*)://")

FolderOf = Callable[[str, Path], Path]
"""Resolves a directory name against a base directory."""

_LOCAL_PREFIXES: Final = ("plugin-cache:", "installed:")
_MIRROR_HINT: Final = (
    "use an `https://` URL for a network mirror, `oci://REGISTRY/{namespace}/{type}` for an OCI mirror, or a directory"
)

_PUNYCODE_PREFIX: Final = LazyPattern(r"(?i:xn--)")
_TEMPLATE_NAME: Final = LazyPattern(r"\$(\{(?:hostname|namespace|type)\})")
_HTTP_PORT: Final = LazyPattern(r"(http://(?:\[[^\]/]*\]|[^/:]*)):80(?=/|$)")
_URL_SAFE_CHARACTERS: Final = "".join(map(chr, range(0x21, 0x7F))).translate(str.maketrans("", "", '"<>`{}'))


def comparable_location(location: str) -> str:
    """Normalise a mirror location for comparison.

    This equates `{type}` with `${type}` in OCI templates, and URLs with their percent-encoded forms. Different results
    may still refer to the same mirror: for example, symlinks in directory paths are not resolved.
    """
    if location.startswith("oci://"):
        return _TEMPLATE_NAME.sub(r"\1", location)
    if location.startswith(("https://", "http://")):
        return _HTTP_PORT.sub(r"\1", quote(location, safe=_URL_SAFE_CHARACTERS))
    return location


def resolve_lexically(text: str, directory: Path) -> Path:
    """Resolve a path against `directory` without following symlinks, even before `..`."""
    return Path(os.path.normpath(directory / text))


def mirror_location(text: str, *, directory: Path, folder_of: FolderOf = resolve_lexically) -> str:
    """Parse the mirror in a policy rule into a source location, resolving relative paths against `directory`.

    Only `folder_of` may perform I/O. To compare the result with a source, pass the resolver that sources use. Raises
    InputError without quoting the URL, which may contain a password.
    """
    if not text.strip() or "\0" in text or len(text) > MAX_LENGTH:
        raise InputError(
            f"a mirror location must have 1 to {MAX_LENGTH} characters and no NUL bytes", hint=_MIRROR_HINT
        )
    if text == "direct" or text.startswith(_LOCAL_PREFIXES):
        raise InputError(f"“{text.partition(':')[0]}” is not a mirror URL or directory", hint=_MIRROR_HINT)
    if match := SCHEME.match(text):
        scheme = match["scheme"].lower()
        if scheme == "oci":
            return oci_mirror_location(comparable_location(f"oci://{text[match.end() :]}").removeprefix("oci://"))
        return network_mirror_location(text, scheme, frozenset(), forms=_MIRROR_HINT)
    first = text.partition("/")[0]
    if first.startswith("~") or "@" in first or "." in first.strip("."):
        raise InputError(
            "cannot determine whether the mirror is a URL or a directory",
            hint="start a URL with `https://` and a directory with `/` or `./` (`~` is not expanded)",
        )
    return str(folder_of(text, directory))


def check_mirror_hostname(url: str) -> str:
    """Explain why `init` would reject a network mirror's hostname, or return an empty string.

    To look up credentials, `init` validates it like a provider hostname, except that punycode and trailing dots are
    allowed. The message quotes only the host.
    """
    host = urlsplit(url).netloc.rpartition("@")[2]
    if host.startswith("["):
        return f"{host} is an IPv6 address, but a hostname is required"
    name, colon, port = unquote(host).partition(":")
    try:
        Hostname.parse(_PUNYCODE_PREFIX.sub("xn", f"{name.rstrip('.')}{colon}{port}"))
    except InvalidAddressError as error:
        return error.message
    return ""


def network_mirror_location(text: str, scheme: str, insecure_hosts: frozenset[str], *, forms: str) -> str:
    """Validate and normalise a network mirror URL. `forms` is a hint that lists the accepted formats.

    Raises InputError without quoting the URL, which may contain a password.
    """
    if scheme not in {"https", "http"}:
        raise InputError(f"unsupported source scheme “{scheme}://”", hint=forms)
    parts, host = _validate_url(text, forms)
    if scheme == "http" and not (is_loopback(parts.hostname or "") or is_host_listed(host, insecure_hosts)):
        raise InputError(
            f"the network mirror at {host} uses plain HTTP, which can be tampered with in transit",
            hint="use an `https://` URL, as Terraform and OpenTofu require",
        )
    return f"{scheme}://{host}{parts.path or '/'}"


def oci_mirror_location(template: str) -> str:
    """Validate and normalise an OCI mirror template. Errors never quote credentials."""
    authority = template.partition("/")[0]
    # A password can contain a slash. The text before that slash then looks like a host with an invalid port.
    has_invalid_port = ":" in authority and not authority.rpartition(":")[2].isdigit()
    if "@" in authority or (has_invalid_port and "@" in template):
        registry = template.rpartition("@")[2].partition("/")[0]
        raise InputError(
            f"the OCI mirror template for {registry} contains a username or password",
            hint="move the credentials to an `oci_credentials` block in the CLI configuration",
        )
    return f"oci://{UriTemplate.parse(f'oci://{template}').text}"


def _validate_url(text: str, format_hint: str) -> tuple[SplitResult, str]:
    """Return a mirror URL's parts and normalised host. Errors never quote credentials or the query."""
    try:
        parts = urlsplit(text)
        host = normalise_host(parts.netloc.rpartition("@")[2])
    except ValueError, InvalidAddressError:
        # The cause quotes the supposed host, which is part of the password if that has a `#`, `?` or `/`.
        raise InputError("the network mirror URL has no valid hostname", hint=format_hint) from None
    if parts.username is not None or parts.password is not None:
        raise InputError(
            f"the network mirror URL for {host} contains a username or password",
            hint="remove the login from this URL. Put it in the `network_mirror` URL in your CLI configuration, or "
            f'put a token in a `credentials "{host}"` block there',
        )
    if parts.query or parts.fragment or text.endswith(("?", "#")):
        raise InputError(
            f"the network mirror URL for {host} must not have a query string or fragment",
            hint="remove the `?` or `#` and everything after it from the URL",
        )
    # Check the original text, because urlsplit strips tabs and newlines.
    if any(char.isspace() or not char.isprintable() for char in text):
        raise InputError(
            f"the network mirror URL for {host} contains a space or control character",
            hint="remove spaces and control characters from the URL, or encode a space in the path as `%20`",
        )
    if parts.path and not parts.path.endswith("/"):
        raise InputError(
            f"the network mirror URL for {host} must end with a slash, or `init` will drop its last path segment",
            hint=f"change the URL to {hide_url_tokens(f'https://{host}{parts.path}')}/",
        )
    if read_url(text) is None:
        raise InputError(
            f"Terraform and OpenTofu cannot parse the network mirror URL for {host}",
            hint="in the URL, follow each `%` with two hexadecimal digits, and encode a literal `%` as `%25`",
        )
    return parts, host


def map_source_directory(source: str, change: Callable[[str], str]) -> str:
    """Respell the directory in a `--source` value. Any other value is returned unchanged."""
    if source == "direct" or SCHEME.match(source):
        return source
    prefix = next((prefix for prefix in _LOCAL_PREFIXES if source.startswith(prefix)), "")
    changed = prefix + change(source.removeprefix(prefix))
    if changed == "direct":  # That would select the origin registry.
        return "./direct"
    return changed
