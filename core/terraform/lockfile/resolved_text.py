"""Renders the resolution of a conflicted lock file."""

from collections.abc import Iterable, Mapping
from typing import Final

from lockwarden.core.terraform.lockfile.conflict_sides import ConflictedLockFile
from lockwarden.core.terraform.lockfile.edit import append_provider_blocks, normalise_entries, normalise_entry
from lockwarden.core.terraform.lockfile.layout import Layout, Replacement
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.terraform.lockfile.positions import encode
from lockwarden.core.terraform.lockfile.read import detect_lock_file_client, parse_lock_file, parse_repeated
from lockwarden.core.terraform.lockfile.render import render_lock_file, render_lock_file_header
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.terraform.lockfile.syntax import BlockNode
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.errors import LockFileEditError, LockFileInvalidError

_HINT: Final = "reformat both sides of the conflict the way `terraform init` or `tofu init` writes them, then try again"


def render_resolved_lock_file(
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
    client = detect_lock_file_client(text)
    if render_lock_file((*lock_file.providers, *repeated), client=client) == encode(text):
        data = render_lock_file(resolved.values(), client=client)
    else:
        existing = {entry.address: entry for entry in lock_file.providers}
        changed = _update_blocks(text, existing, resolved)
        added = [entry for address, entry in resolved.items() if address not in existing]
        data = encode(append_provider_blocks(changed, added, client=client) if added else changed)
    _verify(conflict, resolved, data, second_reader)
    return data


def _update_blocks(
    text: str, existing: Mapping[ProviderAddress, LockedProvider], resolved: Mapping[ProviderAddress, LockedProvider]
) -> str:
    """Replace each provider's first block with its resolved entry, and remove its other blocks."""
    layout = Layout.of(text)
    by_label = {str(address): entry for address, entry in resolved.items()}
    unchanged = {str(address) for address, entry in existing.items() if _is_unchanged(entry, resolved.get(address))}
    changes: list[Replacement] = []
    seen: set[str] = set()
    for block in layout.tree.body.blocks:
        label = block.labels[0].value
        if block.type != "provider" or (label in unchanged and label not in seen):
            seen.add(label)
            continue
        entry = None if label in seen else by_label.get(label)
        seen.add(label)
        changes.append(plan_block_removal(layout, block) if entry is None else _replace_block(layout, block, entry))
    return layout.apply(changes)


def _is_unchanged(entry: LockedProvider, resolved: LockedProvider | None) -> bool:
    return resolved is not None and normalise_entry(entry) == normalise_entry(resolved)


def _replace_block(layout: Layout, block: BlockNode, entry: LockedProvider) -> Replacement:
    rendered = (
        render_lock_file([entry], client=detect_lock_file_client(layout.text))
        .decode()
        .removeprefix(render_lock_file_header(detect_lock_file_client(layout.text)))
    )
    return Replacement(block.start, block.close + 1, rendered.strip("\n").replace("\n", layout.line_end))


def plan_block_removal(layout: Layout, block: BlockNode) -> Replacement:
    """Remove a block, its line ending and one preceding blank line."""
    line = layout.next_line(block.close + 1)
    if line is None or not layout.starts_line(block.start):
        return Replacement(block.start, block.close + 1, "")
    start = layout.line_start(block.start)
    above = layout.line_start(start - 1) if start else start
    return Replacement(above if not layout.text[above:start].strip() else start, line, "")


def _verify(
    conflict: ConflictedLockFile,
    resolved: Mapping[ProviderAddress, LockedProvider],
    data: bytes,
    second_reader: SecondReader,
) -> None:
    try:
        after = parse_lock_file(data, path=conflict.path, second_reader=second_reader, client=conflict.client)
    except LockFileInvalidError as error:
        raise LockFileEditError(f"{conflict.path} cannot be resolved safely: {error}", hint=_HINT) from error
    if normalise_entries(after.providers) != normalise_entries(resolved.values()):
        raise LockFileEditError(
            f"{conflict.path} cannot be resolved safely: the automatic edit did not produce the selected "
            "versions and hashes",
            hint=_HINT,
        )
