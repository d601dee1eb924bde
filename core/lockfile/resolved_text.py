"""Renders the resolution of a conflicted lock file."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Final

from lockwarden.core.lockfile.conflict_sides import ConflictedLockFile
from lockwarden.core.lockfile.edit import content, contents, with_blocks_behind
from lockwarden.core.lockfile.layout import Layout, Replacement
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.lockfile.positions import encode
from lockwarden.core.lockfile.read import client_of, parse, parse_repeated
from lockwarden.core.lockfile.render import canonical, header
from lockwarden.core.lockfile.second_reader import SecondReader
from lockwarden.core.lockfile.syntax import BlockNode
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.errors import LockFileEditError, LockFileInvalidError

_HINT: Final = "rewrite both sides in the format that `terraform init` or `tofu init` produces, then try again"


def resolved_text(
    conflict: ConflictedLockFile, entries: Iterable[LockedProvider], second_reader: SecondReader
) -> bytes:
    """Return a lock file that contains exactly `entries`.

    If our side is canonical, so is the result. Otherwise its comments, order and line endings are preserved: changed
    blocks are rewritten, duplicates removed and new blocks appended. Raises LockFileEditError if the result does not
    parse to exactly the requested entries.
    """
    resolved = {entry.address: entry for entry in entries}
    text = conflict.main
    lock_file, repeated = parse_repeated(
        encode(text), path=conflict.path, second_reader=second_reader, client=conflict.client
    )
    client = client_of(text)
    if canonical((*lock_file.providers, *repeated), client=client) == encode(text):
        data = canonical(resolved.values(), client=client)
    else:
        existing = {entry.address: entry for entry in lock_file.providers}
        changed = _with_blocks(text, existing, resolved)
        added = [entry for address, entry in resolved.items() if address not in existing]
        data = encode(with_blocks_behind(changed, added, client=client) if added else changed)
    _verify(conflict, resolved, data, second_reader)
    return data


def _with_blocks(
    text: str, there: Mapping[ProviderAddress, LockedProvider], wanted: Mapping[ProviderAddress, LockedProvider]
) -> str:
    """Replace each provider's first block with its resolved entry, and remove its other blocks."""
    layout = Layout.of(text)
    by_label = {str(address): entry for address, entry in wanted.items()}
    unchanged = {str(address) for address, entry in there.items() if _same(entry, wanted.get(address))}
    changes: list[Replacement] = []
    seen: set[str] = set()
    for block in layout.tree.body.blocks:
        label = block.labels[0].value
        if block.type != "provider" or (label in unchanged and label not in seen):
            seen.add(label)
            continue
        entry = None if label in seen else by_label.get(label)
        seen.add(label)
        changes.append(_removed(layout, block) if entry is None else _replaced(layout, block, entry))
    return layout.apply(changes)


def _same(entry: LockedProvider, wanted: LockedProvider | None) -> bool:
    return wanted is not None and content(entry) == content(wanted)


def _replaced(layout: Layout, block: BlockNode, entry: LockedProvider) -> Replacement:
    newline = "\r\n" if "\r\n" in layout.text[block.start : block.close] else "\n"
    rendered = canonical([entry], client=client_of(layout.text)).decode().removeprefix(header(client_of(layout.text)))
    return Replacement(block.start, block.close + 1, rendered.strip("\n").replace("\n", newline))


def _removed(layout: Layout, block: BlockNode) -> Replacement:
    """Remove a block, its line ending and one preceding blank line."""
    line = layout.next_line(block.close + 1)
    if line is None or not layout.starts_line(block.start):
        return Replacement(block.start, block.close + 1, "")
    start = layout.line_start(block.start)
    above = layout.line_start(start - 1) if start else start
    return Replacement(above if not layout.text[above:start].strip() else start, line, "")


def _verify(
    conflict: ConflictedLockFile,
    wanted: Mapping[ProviderAddress, LockedProvider],
    data: bytes,
    second_reader: SecondReader,
) -> None:
    try:
        after = parse(data, path=conflict.path, second_reader=second_reader, client=conflict.client)
    except LockFileInvalidError as error:
        raise LockFileEditError(f"{conflict.path} cannot be resolved safely: {error}", hint=_HINT) from error
    if contents(after.providers) != contents(wanted.values()):
        raise LockFileEditError(
            f"{conflict.path} cannot be resolved safely: the result would not match the selected entries", hint=_HINT
        )
