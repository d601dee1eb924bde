"""Recognize a merge conflict in one of Lockwarden's own files."""

import re
from typing import Final

from lockwarden.core.values.diagnostics import Diagnostic

_MARKER: Final = re.compile(rb"^(?:<{7}|>{7})", re.MULTILINE)


def find_conflict_marker(data: bytes, hint: str) -> Diagnostic | None:
    marker = _MARKER.search(data)
    if marker is None:
        return None
    return Diagnostic(line=data.count(b"\n", 0, marker.start()) + 1, message="unresolved merge conflict", hint=hint)
