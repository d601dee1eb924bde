"""Parse the policy's `deny` blocks. A ban must not miss by accident, so a block that could do so is an error."""

import re
from typing import Final

from lockwarden.core.authentication.keys.fingerprints import read_fingerprint
from lockwarden.core.terraform.hcl.blocks import BlockReader
from lockwarden.core.trust.policy.model import DenyRule, Rule
from lockwarden.core.values.clients import Client
from lockwarden.core.values.constraints import VersionConstraints
from lockwarden.core.values.errors import InvalidVersionError
from lockwarden.core.values.provider_patterns import ProviderPattern

DENY_SETTINGS: Final = ("providers", "except", "versions", "signing_key", "reason")
MAX_REASON_LENGTH: Final = 500
_SHORT_EXACT_VERSION: Final = re.compile(r"=? ?(?P<numbers>[0-9]+(?:\.[0-9]+)?)")


def read_deny_block(block: BlockReader, path: str) -> DenyRule | None:
    """Return the block's rule, or None after adding diagnostics."""
    diagnostics = block.diagnostics
    error_count = len(diagnostics.diagnostics)

    # A leaked key is unsafe for every provider, so only a rule without a key has to name providers.
    providers = read_patterns(block, "providers", required=not block.has("signing_key"))
    exceptions = read_patterns(block, "except")
    versions = block.parse(block.read_string("versions"), _parse_versions)
    signing_key = block.parse(block.read_string("signing_key"), read_fingerprint)
    reason = read_reason(block)
    if len(diagnostics.diagnostics) > error_count:
        return None

    rule = DenyRule(
        rule=Rule(path, block.line),
        reason=reason,
        providers=providers,
        exceptions=exceptions,
        versions=versions,
        signing_key=signing_key or "",
    )
    if _is_fully_excepted(rule):
        diagnostics.add(
            block.get_line("except"),
            "this `deny` block has no effect, because `except` covers all of its providers",
            hint="narrow `except`, or remove the block",
        )
        return None
    return rule


def parse_for_both_registries(text: str) -> tuple[ProviderPattern, ...]:
    """Parse a pattern. One without a host gives a pattern for each default registry."""
    return ProviderPattern.parse_for(text, Client)


def read_patterns(block: BlockReader, name: str, *, required: bool = False) -> tuple[ProviderPattern, ...]:
    groups = block.parse_each(block.read_strings(name, required=required), parse_for_both_registries)
    return tuple(pattern for group in groups for pattern in group)


def read_reason(block: BlockReader) -> str:
    """Return the required `reason`, after adding a diagnostic if it is missing or too long."""
    reason = block.read_string("reason", required=True)
    if reason is None:
        return ""
    if len(reason.value) > MAX_REASON_LENGTH:
        block.diagnostics.add(
            reason.line,
            f"`reason` is longer than the limit of {MAX_REASON_LENGTH} characters",
            hint="shorten the reason, or replace it with a link",
        )
    return reason.value


def _parse_versions(text: str) -> VersionConstraints:
    constraints = VersionConstraints.parse(text)

    # The clients read `2.1` as 2.1.0, but the author may mean every 2.1.x.
    for term in text.split(","):
        if match := _SHORT_EXACT_VERSION.fullmatch(term.strip()):
            numbers = match["numbers"]
            raise InvalidVersionError(
                f"“{numbers}” could mean one version or a series of versions",
                hint=f"use all three numbers for one version, or `~> {numbers}.0` for every {numbers}.x",
            )

    # A comma means "and", so a list of versions matches none of them.
    if not any(map(constraints.covers, constraints.list_boundary_versions())):
        raise InvalidVersionError(
            f"no version can match “{text}”, because a version must satisfy every part of the constraint",
            hint="add one `deny` block for each version or range",
        )
    return constraints


def _is_fully_excepted(rule: DenyRule) -> bool:
    if not rule.providers:
        return any(exception.includes(ProviderPattern.parse("*/*/*")) for exception in rule.exceptions)
    return all(any(exception.includes(pattern) for exception in rule.exceptions) for pattern in rule.providers)
