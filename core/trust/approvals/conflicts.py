"""Explain a merge conflict in the approvals file or its signature.

A person must resolve it. Keeping the records of both sides could revive an approval that one side has withdrawn.
"""

from typing import Final

from lockwarden.core.terraform.hcl.conflict_markers import find_conflict_marker
from lockwarden.core.values import Action, Hint
from lockwarden.core.values.diagnostics import Diagnostic

_EDIT: Final = (
    "resolve it in an editor. Keep each whole `approval` block that either side added, and none that either side "
    "removed"
)
_COMMAND: Final = Hint("`lockwarden approve-sign`", Action.SIGN_APPROVALS)
_SIGN: Final = f"sign the merged approvals with {_COMMAND}, or with minisign or signify if you use those"


def find_records_conflict(data: bytes, *, is_signed: bool) -> Diagnostic | None:
    """Call this only for a file that does not parse, because a marker in a comment is harmless."""
    if is_signed:
        return find_conflict_marker(data, f"{_EDIT}. Keep the higher `serial`. Then {_SIGN}")
    return find_conflict_marker(data, _EDIT)


def find_signature_conflict(signature: bytes) -> Diagnostic | None:
    return find_conflict_marker(signature, f"neither side's signature covers the merge. Review it, and {_SIGN}")
