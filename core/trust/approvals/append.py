"""Add records to the approvals file, preserving the existing lines.

A record goes beside its provider's others, so that Git can merge the approvals of different providers.
The result is parsed again to verify that the new records are the only change.
"""

from collections import Counter
from collections.abc import Iterable, Sequence
from contextlib import suppress
from datetime import UTC
from typing import Final

from msgspec.structs import replace

from lockwarden.core.terraform.hcl.writing import NamedValue, append_hcl_block, format_hcl_block
from lockwarden.core.trust.approvals.model import APPROVALS_FILE, Approval, Approvals, normalize_approval
from lockwarden.core.trust.approvals.read import APPROVAL, read_approvals
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.errors import ApprovalsError, OwnFileEditError
from lockwarden.core.values.text.encoding import split_byte_order_mark

HEADER: Final = """\
# Manually approved hashes. Each approval applies to one version of one provider.
# Removing a block does not stop `init` from installing the build. See "Revoke an approval" in Lockwarden's manual.
"""


def append_approval(approvals: Approvals, approval: Approval) -> bytes:
    return append_approvals(approvals, [approval])


def append_approvals(approvals: Approvals, records: Sequence[Approval]) -> bytes:
    """Return the file's content with the records added, ignoring their `path` and `line`.

    Timestamps are truncated to seconds. Raises OwnFileEditError if the result does not parse as expected.
    """
    records = [replace(record, at=record.at.astimezone(UTC).replace(microsecond=0)) for record in records]
    records.sort(key=lambda record: str(record.address))
    # A file with an unusual layout, such as several blocks on one line, gets the records at its end.
    if approvals.records:
        with suppress(OwnFileEditError):
            data = _insert_blocks(approvals, [(record.address, _format_record(record)) for record in records])
            _verify_edit(approvals, data, records)
            return data

    blocks = list(map(_format_record, records))
    if not approvals.data:
        blocks.insert(0, HEADER)
    data = append_hcl_block(approvals.data, "\n".join(blocks))
    _verify_edit(approvals, data, records)
    return data


def _format_record(approval: Approval) -> str:
    settings: list[NamedValue] = [
        ("version", str(approval.version)),
        ("hashes", sorted(hash_.text for hash_ in approval.hashes)),
        ("verdict", approval.verdict.text),
    ]
    if approval.signers:
        settings.append(("signed_by", approval.signers))
    timestamp = approval.at.isoformat().replace("+00:00", "Z")
    settings += [("by", approval.by), ("at", timestamp), ("reason", approval.reason)]
    if approval.until is not None:
        settings.append(("until", approval.until.isoformat()))
    if approval.platform is not None:
        settings.append(("platform", str(approval.platform)))
    return format_hcl_block(APPROVAL, str(approval.address), settings)


def _verify_edit(approvals: Approvals, data: bytes, records: Sequence[Approval]) -> None:
    path = approvals.path or APPROVALS_FILE
    try:
        before = read_approvals(approvals.data, path=path)
        after = read_approvals(data, path=path)
    except ApprovalsError as error:
        raise OwnFileEditError(
            f"cannot add the approval to {path}: {error.diagnostics[0].message}", hint=error.diagnostics[0].hint
        ) from error
    expected = Counter(map(normalize_approval, (*before.records, *records)))
    has_expected_records = Counter(map(normalize_approval, after.records)) == expected
    metadata_preserved = (after.serial, after.signer) == (before.serial, before.signer)
    if not (has_expected_records and metadata_preserved):
        raise OwnFileEditError(
            f"cannot add the approval to {path} safely: the edit would alter the new approval or the file's "
            "existing contents"
        )


def _insert_blocks(approvals: Approvals, blocks: Iterable[tuple[ProviderAddress, str]]) -> bytes:
    """Return the file's content with the blocks. The caller must verify it, because this looks only at lines."""
    mark, content = split_byte_order_mark(approvals.data)
    lines = content.splitlines(keepends=True)
    by_position: dict[int, list[str]] = {}
    for address, block in blocks:
        position = len(lines)
        if (following := _find_following_record(address, approvals.records)) is not None:
            position = _find_start(following, lines)
        by_position.setdefault(position, []).append(block)

    data, copied = b"", 0
    for position, inserted in sorted(by_position.items()):
        text = "\n".join(inserted)
        if position < len(lines):
            text += "\n"
        data = append_hcl_block(data + b"".join(lines[copied:position]), text, like=approvals.data)
        copied = position
    return mark + data + b"".join(lines[copied:])


def _find_following_record(address: ProviderAddress, records: Sequence[Approval]) -> Approval | None:
    """A record goes after its provider's last one. A provider's first record goes in alphabetical order."""
    if own := [index for index, record in enumerate(records) if record.address == address]:
        return next(iter(records[own[-1] + 1 :]), None)
    return next((record for record in records if str(record.address) > str(address)), None)


def _find_start(record: Approval, lines: Sequence[bytes]) -> int:
    """Return the index of a record's first line. The comments directly above a record belong to it."""
    start = record.line - 1
    while start > 0 and lines[start - 1].lstrip().startswith((b"#", b"//")):
        start -= 1
    return start
