"""Adds and removes hashes in a lock file, preserving every other byte."""

from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from collections.abc import Set as AbstractSet
from itertools import groupby

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.terraform.lockfile.insertions import get_hash_text, item_end, plan_insertions
from lockwarden.core.terraform.lockfile.layout import Layout, Replacement, find_hashes_argument
from lockwarden.core.terraform.lockfile.model import LockedHash, LockedProvider, LockFile
from lockwarden.core.terraform.lockfile.positions import decode, encode
from lockwarden.core.terraform.lockfile.read import detect_lock_file_client, parse_lock_file
from lockwarden.core.terraform.lockfile.render import render_lock_file, render_lock_file_header
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.terraform.lockfile.syntax import AttributeNode, BlockNode, ListElement
from lockwarden.core.values import Client, Hash, ProviderAddress
from lockwarden.core.values.errors import LockFileEditError, LockFileInvalidError
from lockwarden.core.values.text.line_ends import choose_line_end


class HashChange(Struct, frozen=True, kw_only=True):
    """The hashes to add to and remove from one provider."""

    add: frozenset[Hash] = frozenset()
    drop: frozenset[Hash] = frozenset()


def apply_hash_changes(
    lock_file: LockFile, changes: Mapping[ProviderAddress, HashChange], second_reader: SecondReader
) -> bytes:
    """Return the lock file's bytes with the changes applied.

    Comments, order, line endings, a byte order mark, and unknown schemes and blocks are preserved. A canonical file
    stays byte-identical to what `init` would write. An entry that OpenTofu migrates implicitly gets its own block when
    it gains a hash. Adding an existing hash or removing a missing one has no effect.

    Raises LockFileEditError if the result does not parse to exactly the requested content, and ValueError if a provider
    is not locked or a hash is both added and removed.
    """
    effective = _drop_noop_changes(lock_file, changes)
    text = decode(lock_file.data)
    text = _edit_blocks(text, {str(address): change.add for address, change in effective.items()}, plan_insertions)
    text = _edit_blocks(text, {str(address): change.drop for address, change in effective.items()}, plan_removals)
    data = _add_migrated_blocks(lock_file, effective, encode(text), second_reader)
    if effective:
        _verify(lock_file, effective, data, second_reader)
    return data


def _drop_noop_changes(
    lock_file: LockFile, changes: Mapping[ProviderAddress, HashChange]
) -> dict[ProviderAddress, HashChange]:
    locked = {provider.address: provider.hash_set for provider in lock_file.entries}
    effective = {}
    for address, change in changes.items():
        if address not in locked:
            raise ValueError(f"{address} is not locked in {lock_file.path}")
        if change.add & change.drop:
            raise ValueError(f"cannot both add and remove the same hash of {address}")
        add, drop = change.add - locked[address], change.drop & locked[address]
        if add or drop:
            effective[address] = HashChange(add=add, drop=drop)
    return effective


def _edit_blocks(
    text: str,
    hashes: Mapping[str, frozenset[Hash]],
    planner: Callable[[Layout, BlockNode, frozenset[str]], list[Replacement]],
) -> str:
    if not any(hashes.values()):
        return text
    layout = Layout.of(text)
    replacements: list[Replacement] = []
    for block in layout.tree.body.blocks:
        block_hashes = hashes.get(block.labels[0].value) if block.type == "provider" else None
        if block_hashes:
            replacements += planner(layout, block, frozenset(hash_.text for hash_ in block_hashes))
    return layout.apply(replacements)


def _add_migrated_blocks(
    lock_file: LockFile, changes: Mapping[ProviderAddress, HashChange], data: bytes, second_reader: SecondReader
) -> bytes:
    """Add blocks for migrated entries: in sorted order in a canonical file, otherwise at the end."""
    new_providers = [
        _apply_change(entry, changes[entry.address]) for entry in lock_file.moved if entry.address in changes
    ]
    if not new_providers:
        return data
    text = decode(data)
    client = detect_lock_file_client(text)
    existing = parse_lock_file(
        data, path=lock_file.path, second_reader=second_reader, client=lock_file.client
    ).providers
    if render_lock_file(existing, client=client) == data:
        return render_lock_file((*existing, *new_providers), client=client)
    return encode(append_provider_blocks(text, new_providers, client=client))


def append_provider_blocks(text: str, new: Iterable[LockedProvider], *, client: Client) -> str:
    """Append provider blocks, using the text's line endings."""
    blocks = render_lock_file(new, client=client).decode().removeprefix(render_lock_file_header(client))
    newline = choose_line_end(encode(text))
    return text + ("" if text.endswith("\n") else newline) + blocks.replace("\n", newline)


def _verify(
    before: LockFile, changes: Mapping[ProviderAddress, HashChange], data: bytes, second_reader: SecondReader
) -> None:
    """Raise LockFileEditError unless `data` differs from `before` by exactly these changes."""
    try:
        after = parse_lock_file(data, path=before.path, second_reader=second_reader, client=before.client)
    except LockFileInvalidError as error:
        raise _build_edit_error(before, str(error)) from error
    expected = [_apply_change(provider, changes.get(provider.address)) for provider in before.providers]
    expected += [_apply_change(entry, changes[entry.address]) for entry in before.moved if entry.address in changes]
    if normalise_entries(after.providers) != normalise_entries(expected):
        raise _build_edit_error(before, "the edit would leave the wrong providers or hashes in the file")
    client = before.client
    if (
        render_lock_file(before.providers, client=client) == before.data
        and render_lock_file(expected, client=client) != data
    ):
        raise _build_edit_error(before, "the edited file would no longer be in the format that `init` writes")


def _build_edit_error(lock_file: LockFile, reason: str) -> LockFileEditError:
    return LockFileEditError(
        f"{lock_file.path} cannot be edited safely: {reason}",
        hint="reformat the lock file the way `terraform init` or `tofu init` writes it, then try again",
    )


def _apply_change(provider: LockedProvider, change: HashChange | None) -> LockedProvider:
    if change is None:
        return provider
    remaining = tuple(locked for locked in provider.hashes if locked.hash not in change.drop)
    added = tuple(LockedHash(hash=hash_, line=provider.line) for hash_ in sorted(change.add))
    return replace(provider, hashes=(*remaining, *added))


def normalise_entries(providers: Iterable[LockedProvider]) -> list[tuple[object, ...]]:
    """Normalise entries and sort them by address for comparison."""
    return [normalise_entry(provider) for provider in sorted(providers, key=lambda provider: provider.address.sort_key)]


def normalise_entry(provider: LockedProvider) -> tuple[object, ...]:
    """Return a comparable form of an entry that ignores line numbers and hash order."""
    return (
        provider.address,
        provider.version,
        provider.constraints,
        Counter(locked.hash for locked in provider.hashes),
    )


def plan_removals(layout: Layout, block: BlockNode, gone: AbstractSet[str]) -> list[Replacement]:
    """Plan the removal of every occurrence of the hashes from a block.

    Removing the last hash also removes the `hashes` argument. A comment on the same line as a hash is removed with it,
    but a comment on its own line is preserved.
    """
    argument = find_hashes_argument(block)
    if argument is None:
        return []
    attribute, hash_list = argument
    remaining = [item for item in hash_list.items if get_hash_text(item.value) not in gone]
    if not remaining:
        return [_remove_attribute(layout, attribute)]
    changes: list[Replacement] = []
    for _, group in groupby(hash_list.items, key=lambda item: layout.line_start(item.value.start)):
        on_line = list(group)
        dropped = [item for item in on_line if get_hash_text(item.value) in gone]
        line_removal = _remove_line(layout, on_line) if len(dropped) == len(on_line) else None
        if line_removal is not None:
            changes.append(line_removal)
        else:
            changes += _remove_inline(layout, on_line, gone)
    if hash_list.items[-1].comma is None and remaining[-1].comma is not None:
        changes.append(Replacement(remaining[-1].comma, remaining[-1].comma + 1, ""))
    return changes


def _remove_attribute(layout: Layout, attribute: AttributeNode) -> Replacement:
    comments = layout.comments_on_own_lines(attribute.value.start, attribute.value.end)
    line = layout.next_line(attribute.value.end)
    if line is not None and layout.follows_only_comments(attribute.start):
        return Replacement(layout.line_start(attribute.start), line, comments)
    return Replacement(attribute.start, attribute.value.end, comments and "\n" + comments.rstrip("\r\n"))


def _remove_line(layout: Layout, items: list[ListElement]) -> Replacement | None:
    """Remove the elements' line, unless it contains other code or they continue on the next line."""
    first, last = items[0], items[-1]
    line = layout.next_line(item_end(last))
    start = layout.line_start(first.value.start)
    if line is None or not layout.follows_only_comments(first.value.start):
        return None
    return None if "\n" in layout.text[start : item_end(last)] else Replacement(start, line, "")


def _remove_inline(layout: Layout, on_line: list[ListElement], removed: AbstractSet[str]) -> list[Replacement]:
    """Remove elements from a shared line, along with their commas and surplus whitespace."""
    text, changes, has_successor = layout.text, [], False
    for item in reversed(on_line):
        start, end = item.value.start, item.value.end
        if get_hash_text(item.value) not in removed:
            has_successor = True
        elif item.comma is not None and "\n" in text[end : item.comma]:
            changes += [Replacement(start, end, ""), Replacement(item.comma, item.comma + 1, "")]
        elif has_successor:
            changes.append(Replacement(start, layout.skip_blanks(item_end(item)), ""))
        else:
            changes.append(Replacement(layout.before_blanks(start), item_end(item), ""))
    return changes
