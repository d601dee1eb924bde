"""Explain a merge conflict in the approvals file or its signature.

A person must resolve it. Keeping the records of both sides could revive an approval that one side has withdrawn.
"""

import re
from typing import Final

from lockwarden.core.values import Action, Hint
from lockwarden.core.values.diagnostics import Diagnostic

_MARKER: Final = re.compile(rb"^(?:<{7}|>{7})", re.MULTILINE)
_EDIT: Final = (
    "resolve it in an editor. Keep each whole `approval` block that either side added, and none that either side "
    "removed"
)
_COMMAND: Final = Hint("`lockwarden approve-sign`", Action.SIGN_APPROVALS)
_SIGN: Final = f"sign the merged approvals with {_COMMAND}, or with minisign or signify if you use those"


def find_records_conflict(data: bytes, *, is_signed: bool) -> Diagnostic | None:
    """Call this only for a file that does not parse, because a marker in a comment is harmless."""
    if is_signed:
        return _find_conflict(data, f"{_EDIT}. Keep the higher `serial`. Then {_SIGN}")
    return _find_conflict(data, _EDIT)


def find_signature_conflict(signature: bytes) -> Diagnostic | None:
    return _find_conflict(signature, f"neither side's signature covers the merge. Review it, and {_SIGN}")


def _find_conflict(data: bytes, hint: str) -> Diagnostic | None:
    marker = _MARKER.search(data)
    if marker is None:
        return None
    return Diagnostic(line=data.count(b"\n", 0, marker.start()) + 1, message="unresolved merge conflict", hint=hint)
