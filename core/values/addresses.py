"""Parsing, normalisation and ordering of provider addresses (`hostname/namespace/type`).

Each part is mapped like a DNS name (UTS #46, non-transitional, STD3 rules), so case and equivalent Unicode forms
compare equal. Homoglyphs remain distinct and are visible in the ASCII form.
"""

from functools import lru_cache
from typing import Final, Self

from msgspec import Struct

from lockwarden.core.values.clients import OPENTOFU_REGISTRY
from lockwarden.core.values.domain_names import DomainNameError, normalise_domain_name
from lockwarden.core.values.errors import InvalidAddressError

DEFAULT_NAMESPACE: Final = "hashicorp"
LEGACY_NAMESPACE: Final = "-"
BUILTIN_NAMESPACE: Final = "builtin"
BUILTIN_HOSTS: Final = frozenset({"terraform.io", "opentofu.org"})
MAX_LENGTH: Final = 1024
"""Maximum length of an address or hostname, well above the DNS limit of 253 characters."""

_HTTPS_PORT: Final = 443
_MAX_PORT: Final = 65535
_FORMAT_HINT: Final = "use HOSTNAME/NAMESPACE/TYPE, for example registry.opentofu.org/hashicorp/aws"


class Hostname(Struct, frozen=True, eq=False):
    """A registry hostname with an optional port, compared by its ASCII form."""

    ascii: str
    """Lower-case punycode with an optional `:port`, used for comparison, URLs and credentials."""
    display: str
    """The Unicode form, used in lock files, messages and directory names."""

    @classmethod
    def parse(cls, text: str) -> Self:
        """Parse a hostname with an optional port, dropping the default `:443`.

        Raises InvalidAddressError if it is invalid. Punycode is rejected so that hostnames stay readable.
        """
        if len(text) > MAX_LENGTH:
            raise InvalidAddressError(
                f"the hostname is too long ({len(text)} characters, the limit is {MAX_LENGTH})", hint=_FORMAT_HINT
            )
        name, colon, port = text.partition(":")
        suffix = _normalise_port(text, name, port) if colon else ""
        try:
            ascii_name, display_name = _normalise_host(name)
        except DomainNameError as error:
            raise InvalidAddressError(f"invalid hostname “{text}”: {error}", hint=_FORMAT_HINT) from error
        return cls(ascii_name + suffix, display_name + suffix)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Hostname) and self.ascii == other.ascii

    def __hash__(self) -> int:
        return hash(self.ascii)

    @property
    def international(self) -> bool:
        """Whether the Unicode form differs, so that both forms should be shown."""
        return self.ascii != self.display

    def __str__(self) -> str:
        return self.display


def _normalise_port(text: str, name: str, port: str) -> str:
    digits = port.lstrip("0")
    if not (port.isascii() and port.isdigit()):
        if name.lower() in ("http", "https"):
            raise InvalidAddressError(
                f"expected a hostname with an optional port, but “{text}” is a URL", hint=_FORMAT_HINT
            )
        raise InvalidAddressError(f"invalid hostname “{text}”: the port must be a number", hint=_FORMAT_HINT)
    if len(digits) > len(str(_MAX_PORT)) or int(port or "0") > _MAX_PORT:
        raise InvalidAddressError(f"invalid hostname “{text}”: the port must not exceed {_MAX_PORT}", hint=_FORMAT_HINT)
    return "" if int(port) == _HTTPS_PORT else f":{int(port)}"


def _normalise_host(name: str) -> tuple[str, str]:
    labels = name.split(".")
    if name.endswith(".") and len(labels) > 1:
        labels.pop()
    for label in labels:
        if not label:
            raise DomainNameError("the name is empty, starts with a dot or has consecutive dots")
        if label.startswith("xn--"):
            raise DomainNameError(f"“{label}” must be written in Unicode, not punycode")
    return normalise_domain_name(name)


class ProviderAddress(Struct, frozen=True, cache_hash=True):
    """A normalised provider source address."""

    hostname: Hostname
    namespace: str
    type: str

    @classmethod
    def parse(cls, text: str, *, default_registry: str = OPENTOFU_REGISTRY) -> ProviderAddress:
        """Parse `type`, `namespace/type` or `hostname/namespace/type`. Raises InvalidAddressError.

        The namespace defaults to `hashicorp` and the hostname to `default_registry`.
        """
        return _parse_address(text, default_registry)

    @property
    def short(self) -> str:
        """The address for display, without the hostname if that is `registry.opentofu.org`."""
        rest = f"{self.namespace}/{self.type}"
        return rest if self.hostname.ascii == OPENTOFU_REGISTRY else f"{self.hostname.display}/{rest}"

    @property
    def sort_key(self) -> tuple[str, str, str]:
        """The key by which blocks are sorted in a lock file."""
        return (self.hostname.ascii, self.namespace, self.type)

    @property
    def builtin(self) -> bool:
        """Whether OpenTofu treats this as a built-in provider."""
        return self.namespace == BUILTIN_NAMESPACE and self.hostname.ascii in BUILTIN_HOSTS

    @property
    def legacy(self) -> bool:
        return self.namespace == LEGACY_NAMESPACE

    def __str__(self) -> str:
        return f"{self.hostname.display}/{self.namespace}/{self.type}"


@lru_cache(maxsize=1024)  # Every root of a repository names the same few providers.
def _parse_address(text: str, default_registry: str) -> ProviderAddress:
    if len(text) > MAX_LENGTH:
        raise InvalidAddressError(
            f"the provider address is too long ({len(text)} characters, the limit is {MAX_LENGTH})",
            hint=_FORMAT_HINT,
        )
    parts = text.split("/")
    if len(parts) > 3 or "" in parts:
        raise InvalidAddressError(
            f"invalid provider address “{text}”: expected one to three non-empty parts separated by slashes",
            hint=_FORMAT_HINT,
        )
    type_name = _parse_part(text, "type", parts[-1])
    if len(parts) == 1:
        return ProviderAddress(Hostname.parse(default_registry), DEFAULT_NAMESPACE, type_name)
    legacy = parts[-2] == LEGACY_NAMESPACE
    namespace = LEGACY_NAMESPACE if legacy else _parse_part(text, "namespace", parts[-2], allow_underscores=True)
    hostname = Hostname.parse(parts[0] if len(parts) == 3 else default_registry)
    if legacy and hostname.ascii != Hostname.parse(default_registry).ascii:
        raise InvalidAddressError(
            f"invalid provider address “{text}”: the legacy namespace “-” is allowed only on {default_registry}",
            hint=_FORMAT_HINT,
        )
    _reject_reserved_prefix(text, type_name, hostname)
    return ProviderAddress(hostname, namespace, type_name)


def _parse_part(text: str, part_name: str, part: str, *, allow_underscores: bool = False) -> str:
    if "." in part or "--" in part:
        raise InvalidAddressError(
            f"invalid provider address “{text}”: the {part_name} must not contain dots or consecutive dashes",
            hint=_FORMAT_HINT,
        )
    try:
        display = normalise_domain_name(part, allow_underscores=allow_underscores)[1]
    except DomainNameError as error:
        raise InvalidAddressError(
            f"invalid {part_name} in provider address “{text}”: {error}", hint=_FORMAT_HINT
        ) from error
    if "." in display or "--" in display:
        raise InvalidAddressError(
            f"invalid provider address “{text}”: the {part_name} must not contain dots or consecutive dashes",
            hint=_FORMAT_HINT,
        )
    return display


def _reject_reserved_prefix(text: str, type_name: str, hostname: Hostname) -> None:
    # Terraform does not reserve "opentofu-", so other registries may have such a provider.
    prefixes = ("terraform-", "opentofu-") if hostname.ascii == OPENTOFU_REGISTRY else ("terraform-",)
    for prefix in prefixes:
        if not type_name.startswith(prefix):
            continue
        unprefixed = type_name.removeprefix(f"{prefix}provider-")
        hint = (
            f"remove the `{prefix}provider-` prefix and use `{unprefixed}`"
            if unprefixed != type_name
            else "ask the publisher to rename the provider"
        )
        raise InvalidAddressError(
            f"invalid provider address “{text}”: the type must not start with “{prefix}”", hint=hint
        )
