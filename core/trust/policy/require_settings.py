"""The settings of a `require` block: how each is parsed and described.

The block's schema, the duplicate check and `--explain` all follow `REQUIRE_SETTINGS`. A new setting needs an entry here
and a field of the same name in `PolicyRequirement`.
"""

from collections.abc import Callable, Hashable, Iterator
from typing import Any, Final

from msgspec import Struct

from lockwarden.core.terraform.hcl.blocks import BlockReader
from lockwarden.core.terraform.hcl.diagnostics import BlockDiagnostics, quote_name
from lockwarden.core.trust.policy.model import AgeExemption, PolicyRequirement
from lockwarden.core.trust.policy.other_signers import parse_required_scheme
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.domain_names import DomainNameError, normalise_domain_name
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.hashes import PREFERRED_SCHEMES
from lockwarden.core.values.platforms import read_platform
from lockwarden.core.values.provider_patterns import WILDCARD
from lockwarden.core.values.text.amounts import format_count

_MAX_AGE_DAYS: Final = 3650
_NAMESPACE_HINT: Final = "use a name such as hashicorp, without a hostname or wildcard"


class _Setting(Struct, frozen=True):
    name: str
    label: str
    """Completes the sentence "the block requires …"."""


class _Flag(_Setting, frozen=True):
    def read(self, block: BlockReader, _: BlockDiagnostics) -> bool:
        return block.read_bool(self.name) or False

    def describe(self, value: bool) -> str:
        return self.label if value else ""


class _Days(_Setting, frozen=True):
    def read(self, block: BlockReader, diagnostics: BlockDiagnostics) -> int:
        days = block.read_integer(self.name) or 0
        if days > _MAX_AGE_DAYS:
            message = f"`{self.name}` must be at most {_MAX_AGE_DAYS}"
            diagnostics.add(block.get_line(self.name), message, hint="give the age in days, such as 7")
        return days

    def describe(self, value: int) -> str:
        return f"{self.label} {format_count(value, 'day')}" if value else ""


class _List(_Setting, frozen=True):
    parse: Callable[[str], Hashable]
    """Parses one item. Raises InputError."""
    is_allowlist: bool = False
    """Whether the omitted setting has the value None, which allows everything."""

    def read(self, block: BlockReader, diagnostics: BlockDiagnostics) -> frozenset[Hashable] | None:
        texts = block.read_strings(self.name)
        if texts is None:
            return None if self.is_allowlist else frozenset()
        values = set()
        for text in texts:
            try:
                values.add(self.parse(text.value))
            except InputError as error:
                diagnostics.add(text.line, error.message, hint=error.hint)
        return frozenset(values)

    def describe(self, value: frozenset[Hashable] | None) -> str:
        return f"{self.label} {', '.join(sorted(map(str, value)))}" if value else ""


def _parse_exemption(text: str) -> AgeExemption:
    name, has_version, version = text.partition("=")
    # An exemption that covered future releases would turn the rule off unnoticed. So would one for the wrong registry.
    if not has_version or WILDCARD in name or name.count("/") != 2:
        raise InputError(
            f"{quote_name(text)} does not name exactly one release",
            hint='use HOST/NAMESPACE/TYPE=VERSION, such as "registry.terraform.io/hashicorp/aws=6.48.0"',
        )
    return AgeExemption(ProviderAddress.parse(name.strip()), Version.parse(version.strip()))


def _parse_hash_scheme(text: str) -> str:
    if text not in PREFERRED_SCHEMES:
        bare = text.rstrip(":").lower()
        hint = f"did you mean {bare}?" if bare in PREFERRED_SCHEMES else "use h1 or zh"
        raise InputError(f"unsupported hash scheme {quote_name(text)}", hint=hint)
    return text


def _parse_host(text: str) -> str:
    if text == "*":
        raise InputError("“*” is not a valid hostname", hint="omit `hosts` to allow all hosts")
    return Hostname.parse(text).ascii


def _parse_namespace(text: str) -> str:
    try:
        name = normalise_domain_name(text, allow_underscores=True)[1]
    except DomainNameError as error:
        raise InputError(f"{quote_name(text)} is not a valid namespace: {error}", hint=_NAMESPACE_HINT) from error
    if any(forbidden in variant for forbidden in (".", "--") for variant in (text, name)):
        raise InputError(
            f"{quote_name(text)} is not a valid namespace: dots and consecutive dashes are not allowed",
            hint=_NAMESPACE_HINT,
        )
    return name


REQUIRE_SETTINGS: Final[tuple[_Flag | _Days | _List, ...]] = (
    _Flag("signed", "signatures"),
    _Flag("unexpired_keys", "unexpired signing keys"),
    _Flag("origin", "confirmation by the origin registry or a trusted mirror"),
    _Flag("lock_file", "a lock file"),
    _List("platforms", "platforms", read_platform),
    _List("schemes", "hash types", _parse_hash_scheme),
    _List("signatures", "signature types", parse_required_scheme),
    _List("hosts", "one of the registry hosts", _parse_host, is_allowlist=True),
    _List("namespaces", "one of the namespaces", _parse_namespace, is_allowlist=True),
    _Days("min_age_days", "a release age of at least"),
    _List("min_age_exemptions", "no minimum age for", _parse_exemption),
)


def read_settings(block: BlockReader, diagnostics: BlockDiagnostics) -> dict[str, Any]:
    """Return the value of every setting by name, and add a diagnostic for each invalid one."""
    return {setting.name: setting.read(block, diagnostics) for setting in REQUIRE_SETTINGS}


def list_values(requirement: PolicyRequirement) -> tuple[Hashable, ...]:
    return tuple(getattr(requirement, setting.name) for setting in REQUIRE_SETTINGS)


def describe_settings(requirement: PolicyRequirement) -> Iterator[str]:
    """Yield a phrase for each setting that has an effect."""
    for setting in REQUIRE_SETTINGS:
        if description := setting.describe(getattr(requirement, setting.name)):
            yield description
