"""Fuzz targets for policy and approvals files: no block is skipped, and appending preserves existing blocks."""

import re
from pathlib import Path

from fuzzing.oracle import ensure
from lockwarden.core.trust.approvals.append import append_approval
from lockwarden.core.trust.approvals.read import read_approvals
from lockwarden.core.trust.policy.edit import with_signing_key
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values.errors import ApprovalsError, OwnFileEditError, PolicyError
from lockwarden.core.values.provider_patterns import ProviderPattern

_FOLDER = Path("/repository")
_KEY = "0123456789ABCDEF0123456789ABCDEF01234567"
_PATTERNS = (ProviderPattern.parse("example.test/*/*"),)
_BLOCK = re.compile(rb"^(?:signing_key|mirror|require|deny|ignore|approval)\b[^\n={}#/]*\{", re.MULTILINE)
_NOT_PLAIN = re.compile(rb"/\*|<<")
"""Syntax in which a line that looks like a block may be part of a comment or heredoc."""


def policy(data: bytes) -> None:
    """Read a policy, and add a key to it."""
    try:
        parsed = read_policy(data, path="policy", folder=_FOLDER)
    except PolicyError as error:
        _check_line_numbers(data, [diagnostic.line for diagnostic in error.diagnostics])
        return
    rules = sum(map(len, (parsed.keys, parsed.mirrors, parsed.requirements, parsed.denials, parsed.ignores)))
    _check_no_block_skipped(data, rules)
    try:
        added = with_signing_key(parsed, _KEY, "An owner", _PATTERNS)
    except OwnFileEditError:
        return
    reparsed = read_policy(added, path="policy", folder=_FOLDER)
    ensure(added.startswith(data) and len(reparsed.keys) == len(parsed.keys) + 1, "one key more, and no byte less")


def approvals(data: bytes) -> None:
    """Parse approvals and append a copy of the first record."""
    try:
        parsed = read_approvals(data, path="approvals")
    except ApprovalsError as error:
        _check_line_numbers(data, [diagnostic.line for diagnostic in error.diagnostics])
        return
    _check_no_block_skipped(data, len(parsed.records))
    for record in parsed.records[:1]:
        try:
            added = append_approval(parsed, record)
        except OwnFileEditError:
            return
        reparsed = read_approvals(added, path="approvals")
        ensure(reparsed.records[: len(parsed.records)] == parsed.records, "the records before stay as they are")
        ensure(len(reparsed.records) == len(parsed.records) + 1, "one record more")


def _check_no_block_skipped(data: bytes, rules: int) -> None:
    if not _NOT_PLAIN.search(data):
        ensure(rules >= len(_BLOCK.findall(data)), "every block is a rule or a mistake that is named")


def _check_line_numbers(data: bytes, lines: list[int]) -> None:
    ensure(lines and all(0 <= line <= data.count(b"\n") + 1 for line in lines), "a mistake names a line of the file")
