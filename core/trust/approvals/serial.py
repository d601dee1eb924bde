"""Set the serial number of the approvals file before signing, preserving its records byte for byte."""

import re
from typing import Final

from msgspec.structs import replace

from lockwarden.core.terraform.hcl.writing import NamedValue, format_hcl_block
from lockwarden.core.trust.approvals.model import APPROVALS_FILE, Approval, Approvals
from lockwarden.core.trust.approvals.read import DOCUMENT, read_approvals
from lockwarden.core.values.errors import ApprovalsError, OwnFileEditError
from lockwarden.core.values.text.encoding import split_byte_order_mark
from lockwarden.core.values.text.line_ends import choose_line_end

_BLOCK: Final = re.compile(rb"^document[ \t]*\{[^{}#]*\}[ \t]*(?:\r?\n|\Z)", re.MULTILINE)
_LEADING_COMMENTS: Final = re.compile(rb"(?:[ \t]*(?:(?:#|//)[^\n]*)?\r?\n)*")


def set_serial(approvals: Approvals, serial: int, signer: str) -> bytes:
    """Return the file's content with `serial` and `signer` set. An empty signer is omitted.

    Raises OwnFileEditError if the edit would change anything else.
    """
    path = approvals.path or APPROVALS_FILE
    settings: list[NamedValue] = [("serial", serial), *([("signer", signer)] if signer else [])]
    line_end = choose_line_end(approvals.data).encode()
    block = format_hcl_block(DOCUMENT, "", settings).encode().replace(b"\n", line_end)
    mark, content = split_byte_order_mark(approvals.data)
    data = mark + _write_document_block(content, block, line_end, has_block=bool(approvals.serial))
    try:
        before, after = (read_approvals(version, path=path) for version in (approvals.data, data))
    except ApprovalsError as error:
        raise OwnFileEditError(
            f"cannot update `serial` in the approvals file {path}: {error.diagnostics[0].message}",
            hint=error.diagnostics[0].hint,
        ) from error
    records_preserved = [*map(_clear_line_number, before.records)] == [*map(_clear_line_number, after.records)]
    if not records_preserved or (after.serial, after.signer) != (serial, signer):
        raise OwnFileEditError(
            f"cannot set `serial = {serial}` in {path}, because the file's layout makes an automatic edit unsafe",
            hint=f"set `serial = {serial}` in the `{DOCUMENT}` block by hand. Keep that block on its own lines, "
            "without comments",
        )
    return data


def _write_document_block(data: bytes, block: bytes, line_end: bytes, *, has_block: bool) -> bytes:
    """Replace the existing `document` block, or insert `block` before the first record."""
    if has_block:
        match = _BLOCK.search(data)
        return data if match is None else data[: match.start()] + block + data[match.end() :]
    leading = _LEADING_COMMENTS.match(data)
    offset = 0 if leading is None else leading.end()
    return data[:offset] + block + line_end + data[offset:]


def _clear_line_number(record: Approval) -> Approval:
    return replace(record, line=0)
