"""Place a record beside its provider's others, so that Git can merge the approvals of different providers."""

from collections.abc import Iterable, Sequence

from lockwarden.core.terraform.hcl.writing import append_hcl_block
from lockwarden.core.trust.approvals.model import Approval, Approvals
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.text.encoding import split_byte_order_mark


def insert_blocks(approvals: Approvals, blocks: Iterable[tuple[ProviderAddress, str]]) -> bytes:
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
