"""Insert hashes and sizes into a metadata file, preserving existing values and all other bytes."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import msgspec
from msgspec import Struct

from lockwarden.core.extras.backfill.metadata.canonical import is_canonical
from lockwarden.core.extras.backfill.metadata.model import EMPTY_H1
from lockwarden.core.extras.backfill.metadata.spans import Member, TargetSpans, locate_metadata_spans
from lockwarden.core.values import Hash
from lockwarden.core.values.errors import MetadataEditError

_UNFILLED_H1 = frozenset({b'""', b"null"})
_UNFILLED_SIZE = frozenset({b"0", b"null"})


class Fill(Struct, frozen=True, kw_only=True):
    """The values to write into one target."""

    version: int
    """Index into `versions`."""
    target: int
    """Index into the version's `targets`."""
    h1: str
    size: int


class _Edit(Struct, frozen=True):
    start: int
    end: int
    text: bytes


def fill_metadata(data: bytes, fills: Sequence[Fill], *, path: str, every_target: bool = False) -> bytes:
    """Return the file with `fills` applied.

    `every_target` also adds empty `h1` and `size` keys to the other targets, as the registry's tools do.

    Raises MetadataError if the file is ambiguous, and MetadataEditError if an edit would overwrite a value or change
    anything else.
    """
    canonical = is_canonical(data)
    if every_target and not canonical:
        raise MetadataEditError(
            f"cannot use `--mode canonical`: {path} is not in the registry's canonical format",
            hint="omit `--mode canonical` to preserve the file's formatting",
        )
    pending = {(fill.version, fill.target): fill for fill in fills}
    edits: list[_Edit] = []
    for version_index, version in enumerate(locate_metadata_spans(data, path)):
        for target_index, target in enumerate(version.targets):
            fill = pending.pop((version_index, target_index), None)
            if fill is not None or every_target:
                edits += _plan_edits(data, target, fill, path)
    if pending:
        raise MetadataEditError(
            f"cannot add {len(pending)} of the computed h1 hashes to {path} because the file does not list "
            "their packages under `targets`"
        )
    updated = _apply_edits(data, edits)
    _verify_edits(data, updated, fills, path, canonical=canonical)
    return updated


def _plan_edits(data: bytes, target: TargetSpans, fill: Fill | None, path: str) -> Iterator[_Edit]:
    members = target.members
    if fill is not None and (fill.h1 == EMPTY_H1 or not Hash(fill.h1).usable or fill.size <= 0):
        raise MetadataEditError(f"{path}:{target.line}: refusing to write an invalid h1 hash or size")
    h1 = b'""' if fill is None else msgspec.json.encode(fill.h1)
    size = b"0" if fill is None else b"%d" % fill.size
    shasum = members.get("shasum")
    if shasum is None:
        raise MetadataEditError(
            f"{path}:{target.line}: cannot add an h1 hash because this `targets` entry has no `shasum`"
        )
    after = shasum
    missing: list[tuple[bytes, bytes]] = []
    if (member := members.get("h1")) is not None:
        after = member
        if fill is not None:
            yield from _replace_placeholder(data, member, h1, _UNFILLED_H1, f"{path}:{target.line}: `h1`")
    else:
        missing.append((b'"h1"', h1))
    if (member := members.get("size")) is not None:
        if fill is not None:
            yield from _replace_placeholder(data, member, size, _UNFILLED_SIZE, f"{path}:{target.line}: `size`")
    else:
        missing.append((b'"size"', size))
    if missing:
        yield _Edit(
            after.end, after.end, b"".join(_format_member(data, shasum, name, value) for name, value in missing)
        )


def _replace_placeholder(
    data: bytes, member: Member, value: bytes, unfilled: frozenset[bytes], label: str
) -> Iterator[_Edit]:
    existing = data[member.value : member.end]
    if existing == value:
        return
    if existing not in unfilled:
        raise MetadataEditError(
            f"{label} already has a value that differs from the computed one, so it was not overwritten"
        )
    yield _Edit(member.value, member.end, value)


def _format_member(data: bytes, template: Member, name: bytes, value: bytes) -> bytes:
    """Format a new member with the same whitespace as `template`."""
    return b"," + data[template.before : template.start] + name + data[template.after_name : template.value] + value


def _apply_edits(data: bytes, edits: Sequence[_Edit]) -> bytes:
    parts = []
    offset = 0
    for edit in sorted(edits, key=lambda edit: edit.start):
        parts += [data[offset : edit.start], edit.text]
        offset = edit.end
    return b"".join((*parts, data[offset:]))


def _verify_edits(old: bytes, new: bytes, fills: Sequence[Fill], path: str, *, canonical: bool) -> None:
    """Raise MetadataEditError unless `fills` are the only change."""
    before, after = msgspec.json.decode(old), msgspec.json.decode(new)
    expected = {(fill.version, fill.target): fill for fill in fills}
    for position, target in _iter_targets(after):
        fill = expected.get(position)
        if fill is not None and (target.get("h1"), target.get("size")) != (fill.h1, fill.size):
            raise MetadataEditError(
                f"cannot edit {path} safely: a trial edit did not produce the expected h1 hashes and sizes"
            )
    if _strip_fills(before, expected) != _strip_fills(after, expected) or (canonical and not is_canonical(new)):
        raise MetadataEditError(f"cannot edit {path} safely: the edit would change more than the h1 hashes and sizes")


def _iter_targets(document: Any) -> Iterator[tuple[tuple[int, int], dict[str, Any]]]:
    for version_index, version in enumerate(document.get("versions") or ()):
        for target_index, target in enumerate(version.get("targets") or ()):
            yield (version_index, target_index), target


def _strip_fills(document: Any, fills: Mapping[tuple[int, int], Fill]) -> Any:
    """Remove newly filled and empty `h1` and `size` values in place."""
    for position, target in _iter_targets(document):
        for name in ("h1", "size"):
            if position in fills or not target.get(name):
                target.pop(name, None)
    return document
