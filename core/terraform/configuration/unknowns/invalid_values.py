"""Detect a `version` or `source` that `init` rejects, and work out what its author probably meant."""

import re
from functools import lru_cache
from typing import Final, NamedTuple

from lockwarden.core.values import Client, ProviderAddress
from lockwarden.core.values.constraints import VersionConstraints
from lockwarden.core.values.errors import InvalidAddressError, InvalidVersionError
from lockwarden.core.values.text.late_patterns import LazyPattern
from lockwarden.core.values.urls.source_redaction import redact_source

_MAX_LENGTH: Final = 200
"""Longer values are shortened in messages, and no correction is attempted."""
_ANY_VERSION: Final = frozenset({"", "*", "x", "any", "latest"})
_OTHER_OPERATORS: Final = {"=>": ">=", "=<": "<=", "==": "=", "~=": "~>"}
_LOOSE_TERM: Final = LazyPattern(
    r"(?P<operator>[!=<>~^]*)\s*[vV]?(?P<numbers>[0-9]+(?:\.[0-9]+){0,2})"
    r"(?:(?P<wildcard>(?:\.[xX*])+)|(?P<suffix>[-+][0-9A-Za-z.+-]+))?(?:[\s,&]+|$)"
)
_RANGE: Final = LazyPattern(r"(\S+) - (\S+)")
_URL_PARTS: Final = LazyPattern(
    r"^https?://|(?<=/)providers/(?=[^/]+/)|(?<=/)(?:terraform|opentofu)-provider-|/latest(?:/.*)?$|[@:]v?[0-9.]+$"
)
"""The surplus parts of a `source` that was copied from a browser or another package manager."""


class Rejection(NamedTuple):
    message: str
    hint: str
    is_mistake: bool = False
    """Whether the value has a correction. Any other may be a placeholder, which a pipeline replaces before `init`."""


def check_constraint(text: str) -> Rejection | None:
    """Return why `init` rejects a provider's version constraint, or None if it is valid."""
    if _is_valid_constraint(text):
        return None
    message = f"`init` rejects the version constraint “{text[:_MAX_LENGTH]}”"
    if text.strip().lower() in _ANY_VERSION:
        return Rejection(message, "remove the `version` argument to allow any version", is_mistake=True)
    if correction := _correct_constraint(text):
        return Rejection(message, f'write "{correction}"', is_mistake=True)
    return Rejection(message, 'write a constraint such as "~> 1.2" or ">= 1.2.0, < 2.0.0"')


def reject_number(number: str) -> Rejection:
    message = f"`init` rejects the version constraint {number}, which is not a string"
    return Rejection(message, f'write "{number}"', is_mistake=True)


def check_source(text: str, client: Client) -> Rejection | None:
    """Return why the client rejects a provider's `source`, or None if it is valid."""
    if _is_valid_source(text, client):
        return None
    correction = _URL_PARTS.sub("", text[:_MAX_LENGTH].strip()).strip("/").removeprefix("github.com/")
    message = f"`init` rejects the provider source “{redact_source(text)[:_MAX_LENGTH]}”"
    if _is_valid_source(correction, client):
        return Rejection(message, f'write "{correction}"', is_mistake=True)
    return Rejection(message, 'write "NAMESPACE/TYPE" or "HOSTNAME/NAMESPACE/TYPE", such as "hashicorp/aws"')


@lru_cache(maxsize=1024)  # Most modules repeat the same few values.
def _is_valid_source(text: str, client: Client) -> bool:
    try:
        ProviderAddress.parse(text, default_registry=client.default_registry)
    except InvalidAddressError:
        return False
    return True


@lru_cache(maxsize=1024)
def _is_valid_constraint(text: str) -> bool:
    # A lock file may have an empty constraint or a trailing comma, but a configuration may not.
    if not text.rpartition(",")[2].strip():
        return False
    try:
        VersionConstraints.parse(text)
    except InvalidVersionError:
        return False
    return True


def _correct_constraint(text: str) -> str:
    """Translate the syntax of npm, Cargo and pip. Return an empty string if the meaning is unclear."""
    if len(text) > _MAX_LENGTH:
        return ""
    rest = _RANGE.sub(r">= \1, <= \2", text.strip(", \t"))
    terms = []
    while match := _LOOSE_TERM.match(rest):
        terms.append(_correct_term(match))
        rest = rest[match.end() :]
    correction = ", ".join(terms)
    if rest or not _is_valid_constraint(correction):
        return ""
    return correction


def _correct_term(match: re.Match[str]) -> str:
    operator = _OTHER_OPERATORS.get(match["operator"], match["operator"])
    numbers = match["numbers"].split(".")
    major, minor, patch = (*numbers, "0", "0")[:3]

    # `2.x` and `2.1.x` let the number after the last given one grow.
    if match["wildcard"] and operator in {"", "=", "~>", "~", "^"}:
        return f"~> {match['numbers']}.0"

    # `~2.1` allows patch releases. So does `^0.2`, because a minor release before 1.0 may break compatibility.
    allows_only_patches = operator == "~" or (operator == "^" and major == "0")
    if allows_only_patches and len(numbers) > 1:
        return f"~> {major}.{minor}.{patch}"

    # Otherwise both operators allow everything below the next major version.
    if operator in {"~", "^"} and patch == "0":
        return f"~> {major}.{minor}"
    if operator == "^":
        return f">= {match['numbers']}, < {int(major) + 1}.0.0"
    return f"{operator} {match['numbers']}{match['suffix'] or ''}".strip()
