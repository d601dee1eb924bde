"""Append a record to the approvals file, preserving the existing bytes.

The result is parsed again to verify that the new record is the only change.
"""

from datetime import UTC
from typing import Final

from msgspec.structs import replace

from lockwarden.core.approvals.model import APPROVALS_FILE, Approval, Approvals
from lockwarden.core.approvals.read import APPROVAL, read_approvals
from lockwarden.core.hcl.writing import NamedValue, append_hcl_block, format_hcl_block
from lockwarden.core.values.errors import ApprovalsError, OwnFileEditError

HEADER: Final = """\
# Manually approved hashes. Each approval applies to one version of one provider.
# Lockwarden adds a block when you record an approval. To revoke an approval, remove its block.
"""


def append_approval(approvals: Approvals, approval: Approval) -> bytes:
    """Return the file's content with `approval` appended, ignoring its `path` and `line`.

    The timestamp is truncated to seconds. Raises OwnFileEditError if the result does not parse as expected.
    """
    path = approvals.path or APPROVALS_FILE
    timestamp = approval.at.astimezone(UTC).replace(microsecond=0)
    settings: list[NamedValue] = [
        ("version", str(approval.version)),
        ("hashes", sorted(hash_.text for hash_ in approval.hashes)),
        ("verdict", approval.verdict),
        *([("signed_by", approval.signers)] if approval.signers else []),
        ("by", approval.by),
        ("at", timestamp.isoformat().replace("+00:00", "Z")),
        ("reason", approval.reason),
        *([] if approval.until is None else [("until", approval.until.isoformat())]),
        *([] if approval.platform is None else [("platform", str(approval.platform))]),
    ]
    block = format_hcl_block(APPROVAL, str(approval.address), settings)
    data = append_hcl_block(approvals.data, block if approvals.data else f"{HEADER}\n{block}")
    try:
        before = read_approvals(approvals.data, path=path)
        after = read_approvals(data, path=path)
    except ApprovalsError as error:
        raise OwnFileEditError(
            f"cannot add the approval to {path}: {error.diagnostics[0].message}", hint=error.diagnostics[0].hint
        ) from error
    added = [replace(record, path="", line=0) for record in after.records[len(before.records) :]]
    records_preserved = after.records[: len(before.records)] == before.records and data.startswith(approvals.data)
    metadata_preserved = (after.serial, after.signer) == (before.serial, before.signer)
    if (
        not records_preserved
        or not metadata_preserved
        or added != [replace(approval, path="", line=0, at=timestamp, signature=None)]
    ):
        raise OwnFileEditError(
            f"cannot add the approval to {path} safely: the edit would alter the new approval or the file's "
            "existing contents"
        )
    return data
