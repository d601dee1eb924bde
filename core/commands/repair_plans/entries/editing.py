"""Rewrite lock file entries, preserving comments and layout."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import suppress

from lockwarden.core.terraform.lockfile.edit import (
    HashChange,
    append_provider_blocks,
    apply_hash_changes,
    normalise_entries,
)
from lockwarden.core.terraform.lockfile.layout import Layout, Replacement
from lockwarden.core.terraform.lockfile.literals import quote_literal
from lockwarden.core.terraform.lockfile.model import LockedProvider, LockFile
from lockwarden.core.terraform.lockfile.positions import decode, encode
from lockwarden.core.terraform.lockfile.read import detect_lock_file_client, parse_lock_file
from lockwarden.core.terraform.lockfile.render import render_lock_file
from lockwarden.core.terraform.lockfile.resolved_text import plan_block_removal
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.terraform.lockfile.syntax import BlockNode, TextNode
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.constraints import VersionConstraints
from lockwarden.core.values.errors import InvalidVersionError, LockFileEditError


def normalise_constraints(data: bytes) -> bytes:
    """Put each valid `constraints` argument in canonical form. The clients reject any other form."""
    layout = Layout.of(decode(data))
    changes = []
    for attribute in (attribute for block in layout.tree.body.blocks for attribute in block.body.attributes):
        if attribute.name == "constraints" and isinstance(value := attribute.value, TextNode):
            with suppress(InvalidVersionError):
                canonical = quote_literal(str(VersionConstraints.parse(value.value)))
                changes.append(Replacement(value.start, value.end, canonical))
    return encode(layout.apply(changes))


def write_entries(
    lock_file: LockFile, entries: Sequence[LockedProvider], removed: Collection[ProviderAddress], reader: SecondReader
) -> LockFile:
    """Return the file with `entries` added or replaced, and without `removed`. Raises LockwardenError."""
    expected = {
        entry.address: entry for entry in (*lock_file.providers, *entries) if entry.address not in removed
    }.values()
    canonical = render_lock_file(lock_file.providers, client=detect_lock_file_client(decode(lock_file.data)))
    if not lock_file.data.strip() or lock_file.data == canonical:
        data = render_lock_file(expected, client=lock_file.client)
    else:
        data = _edit_in_place(lock_file, entries, set(map(str, removed)), reader)
    after = parse_lock_file(data, path=lock_file.path, second_reader=reader, client=lock_file.client)
    if normalise_entries(after.providers) != normalise_entries(expected):
        raise LockFileEditError(
            f"{lock_file.path} cannot be edited safely: a trial edit did not produce the expected `provider` blocks",
            hint="rewrite the lock file in the format that `terraform init` or `tofu init` produces, then try again",
        )
    return after


def _edit_in_place(
    lock_file: LockFile, entries: Iterable[LockedProvider], removed: Collection[str], reader: SecondReader
) -> bytes:
    pending = {str(entry.address): entry for entry in entries}
    hash_changes = {
        old.address: HashChange(add=new.hash_set - old.hash_set, drop=old.hash_set - new.hash_set)
        for old in lock_file.providers
        if (new := pending.get(str(old.address)))
    }
    layout = Layout.of(decode(apply_hash_changes(lock_file, hash_changes, reader)))
    changes: list[Replacement] = []
    for block in layout.tree.body.blocks:
        if block.type == "provider" and (entry := pending.pop(block.labels[0].value, None)):
            changes += _plan_arguments(layout, block, entry)
        elif block.type == "provider" and block.labels[0].value in removed:
            changes.append(plan_block_removal(layout, block))
    text = layout.apply(changes).replace(
        f'"{lock_file.client.other.command} init".', f'"{lock_file.client.command} init".', 1
    )
    return encode(append_provider_blocks(text, pending.values(), client=lock_file.client) if pending else text)


def _plan_arguments(layout: Layout, block: BlockNode, entry: LockedProvider) -> Iterator[Replacement]:
    arguments = {attribute.name: attribute for attribute in block.body.attributes}
    version, constraints = arguments["version"], arguments.get("constraints")
    yield Replacement(version.value.start, version.value.end, quote_literal(str(entry.version)))
    literal = quote_literal(entry.constraints)
    if constraints and entry.constraints:
        yield Replacement(constraints.value.start, constraints.value.end, literal)
    elif constraints:
        start, end = constraints.start, constraints.value.end
        line_start, line_end = layout.line_start(start), layout.next_line(end) or end
        has_comment = (layout.text[line_start:start] + layout.text[end:line_end]).strip()
        yield Replacement(start, end, "") if has_comment else Replacement(line_start, line_end, "")
    elif entry.constraints and (line := layout.next_line(version.value.end, across_lines=True)):
        text = f"{layout.indentation(version.start)}constraints = {literal}{layout.line_end}"
        yield Replacement(line, line, text)
