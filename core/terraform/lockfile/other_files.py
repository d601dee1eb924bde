"""Read the entries of the lock files that are only evidence, such as those of other roots or of earlier commits.

There can be thousands, but they repeat the same few blocks. The parser therefore runs once for each distinct block.
A lock file that is checked or written needs `parse_lock_file`, which also has line numbers and a cross-check.
"""

from collections.abc import Mapping
from functools import lru_cache
from typing import Final

from lockwarden.core.terraform.lockfile.checks import validate_providers
from lockwarden.core.terraform.lockfile.grammar import read_tree
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.terraform.lockfile.positions import Lines, decode
from lockwarden.core.terraform.lockfile.read import MAX_BYTES, MAX_LINES
from lockwarden.core.terraform.lockfile.summaries import LockFileDiagnostics
from lockwarden.core.values import Client, ProviderAddress, Severity

type Entries = Mapping[ProviderAddress, LockedProvider]

_BLOCK_TYPE: Final = b"provider "
_MAX_CACHED_BYTES: Final = 8 * 1024
"""Enough for a block with 100 hashes."""


def read_entries(data: bytes) -> Entries | None:
    """Return the entries, or None if the lock file is invalid. Their line numbers have no meaning."""
    if len(data) > MAX_BYTES or data.count(b"\n") > MAX_LINES:
        return None

    entries: dict[ProviderAddress, LockedProvider] = {}
    for part in _split_before_blocks(data):
        parsed = _parse_cached(part) if len(part) <= _MAX_CACHED_BYTES else _parse(part)
        # The cut may be inside a comment or a heredoc. Parts that are valid alone mean the same when they are joined.
        if parsed is None:
            return _parse(data)
        is_locked_twice = any(address in entries for address in parsed)
        if is_locked_twice:
            return None
        entries.update(parsed)
    return entries


def _split_before_blocks(data: bytes) -> list[bytes]:
    header, *blocks = data.split(b"\n" + _BLOCK_TYPE)
    parts = (header, *(_BLOCK_TYPE + block for block in blocks))
    # Only the last block of a file has no blank line after it.
    return [part.rstrip(b"\n") + b"\n" for part in parts]


def _parse(data: bytes) -> Entries | None:
    text = decode(data)
    tree = read_tree(text)
    if tree.problems:
        return None
    collector = LockFileDiagnostics(Lines.of(text))
    # A valid address names its host, so the clients differ only in a built-in provider that OpenTofu alone rejects.
    checked = validate_providers(tree.body, collector, client=Client.TERRAFORM)
    if any(diagnostic.severity is Severity.ERROR for diagnostic in collector.diagnostics):
        return None
    return {entry.address: entry for entry in checked.first}


_parse_cached: Final = lru_cache(maxsize=4096)(_parse)
