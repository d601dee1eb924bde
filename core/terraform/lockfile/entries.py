"""Reads the values of one provider block: version, constraints and hashes."""

from typing import Final

from lockwarden.core.terraform.lockfile.model import LockedHash
from lockwarden.core.terraform.lockfile.summaries import LockFileDiagnostics, LockFileSummary
from lockwarden.core.terraform.lockfile.syntax import ComputedNode, Expression, Group, ListNode, Null, Scalar, TextNode
from lockwarden.core.values import Hash, ProviderAddress, Version
from lockwarden.core.values.constraints import VersionConstraints
from lockwarden.core.values.errors import InvalidHashError, InvalidVersionError
from lockwarden.core.values.hints import suggest_fix

_BLANK_VERSION: Final = Version(0, 0, 0)
_VERSION: Final = LockFileSummary.INVALID_PROVIDER_VERSION_NUMBER
_CONSTRAINTS: Final = LockFileSummary.INVALID_PROVIDER_VERSION_CONSTRAINTS


def read_version(address: ProviderAddress, value: Expression, diagnostics: LockFileDiagnostics) -> Version:
    """Read a provider's version, which must be normalised."""
    if isinstance(_strip_parentheses(value), Null):
        diagnostics.error(
            value.start,
            LockFileSummary.MISSING_REQUIRED_ARGUMENT,
            f"the provider block for {address} has no `version`",
            hint="set `version` to a quoted version number",
        )
        return _BLANK_VERSION
    text = _read_string(value, diagnostics)
    if text is None:
        return _BLANK_VERSION
    try:
        version = Version.parse(text)
    except InvalidVersionError as error:
        message = f"the version of {address} is invalid: {error.message}"
        diagnostics.error(value.start, _VERSION, message, hint=error.hint)
        return _BLANK_VERSION
    if str(version) != text:
        message = f"the version “{text}” of {address} is not in the normalised form that `init` requires"
        diagnostics.error(value.start, _VERSION, message, hint=f'change the version to "{version}"')
    return version


def read_constraints(address: ProviderAddress, value: Expression, diagnostics: LockFileDiagnostics) -> str:
    """Read a provider's version constraints, which must be normalised."""
    text = _read_string(value, diagnostics)
    if text is None:
        return ""
    try:
        canonical = str(VersionConstraints.parse(text))
    except InvalidVersionError as error:
        message = f"the version constraints of {address} are invalid: {error.message}"
        diagnostics.error(value.start, _CONSTRAINTS, message, hint=error.hint)
        return ""
    if canonical != text:
        message = f"the version constraints “{text}” of {address} are not in the normalised form that `init` requires"
        hint = suggest_fix(f'change the constraints to "{canonical}"')
        diagnostics.error(value.start, _CONSTRAINTS, message, hint=hint)
    return canonical


def read_hashes(value: Expression, diagnostics: LockFileDiagnostics) -> tuple[LockedHash, ...]:
    """Read a provider's hashes, including unknown schemes and malformed digests."""
    if not isinstance(value, ListNode):
        diagnostics.error(
            value.start,
            LockFileSummary.INVALID_EXPRESSION,
            "`hashes` must be a list",
            hint='use the syntax `hashes = ["h1:…", "zh:…"]`',
        )
        return ()
    if not value.items:
        diagnostics.error(
            value.start,
            LockFileSummary.INVALID_PROVIDER_HASH_SET,
            "the `hashes` list is empty",
            hint="remove the empty `hashes` list, or add a hash to it",
        )
    hashes = (_read_hash(item.value, value.start, diagnostics) for item in value.items)
    return tuple(locked for locked in hashes if locked is not None)


def _read_hash(value: Expression, list_start: int, diagnostics: LockFileDiagnostics) -> LockedHash | None:
    """Read a list element. Like Terraform, report an invalid hash at the start of the list."""
    text = _read_string(value, diagnostics)
    if text is None:
        return None
    line = diagnostics.lines.get_line(value.start)
    try:
        return LockedHash(hash=Hash.parse(text), line=line)
    except InvalidHashError as error:
        same_line = line == diagnostics.lines.get_line(list_start)
        message = error.message if same_line else f"{error.message} (see line {line})"
        diagnostics.error(list_start, LockFileSummary.INVALID_PROVIDER_HASH_STRING, message, hint=error.hint)
        return None


def _read_string(value: Expression, diagnostics: LockFileDiagnostics) -> str | None:
    """Read a string. As in Terraform, numbers and booleans are converted."""
    inner = _strip_parentheses(value)
    match inner:
        case TextNode() | Scalar():
            return inner.value
        case ComputedNode():
            diagnostics.error(
                inner.at, inner.summary, inner.message, hint="replace the expression with a quoted string"
            )
        case _:
            diagnostics.error(value.start, LockFileSummary.UNSUITABLE_VALUE_TYPE, "this value must be a quoted string")
    return None


def _strip_parentheses(value: Expression) -> Expression:
    while isinstance(value, Group):
        value = value.inner
    return value
