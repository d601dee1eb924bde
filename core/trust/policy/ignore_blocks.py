"""Parse the policy's `ignore` blocks."""

from pathlib import Path
from typing import Final

from lockwarden.core.terraform.hcl.blocks import BlockReader
from lockwarden.core.terraform.hcl.dates import parse_last_day
from lockwarden.core.terraform.hcl.diagnostics import quote_name, suggest_name
from lockwarden.core.trust.policy.deny_blocks import read_patterns, read_reason
from lockwarden.core.trust.policy.model import IgnoreRule, Rule
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.path_patterns import PathPattern

IGNORE_SETTINGS: Final = ("codes", "providers", "paths", "until", "reason")


def read_ignore_block(block: BlockReader, path: str, directory: Path) -> IgnoreRule | None:
    """Return the block's rule, or None after adding diagnostics. `directory` contains the policy."""
    error_count = len(block.diagnostics.diagnostics)
    codes = block.parse_each(block.read_strings("codes", required=True), _parse_code)
    providers = read_patterns(block, "providers")
    paths = block.parse_each(block.read_strings("paths"), PathPattern.parse)
    until = block.parse(block.read_string("until"), parse_last_day)
    reason = read_reason(block)
    if len(block.diagnostics.diagnostics) > error_count:
        return None
    return IgnoreRule(
        rule=Rule(path, block.line),
        codes=frozenset(codes),
        providers=providers,
        paths=paths,
        directory=directory,
        until=until,
        reason=reason,
    )


def _parse_code(text: str) -> ProblemCode:
    try:
        return ProblemCode(text)
    except ValueError:
        hint = "use the code that the report shows in brackets, as in `warning[h1-missing]`"
        if similar := suggest_name(text, ProblemCode):
            hint = f"did you mean {similar}?"
        raise InputError(f"unknown problem code {quote_name(text)}", hint=hint) from None
