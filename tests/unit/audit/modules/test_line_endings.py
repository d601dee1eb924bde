"""Only the conversion that Git performs is undone."""

import hashlib
from pathlib import Path

import pytest

from lockwarden.core.audit.modules.line_endings import undo_autocrlf


@pytest.mark.parametrize(("upstream", "matches"), [(b"text\n", True), (b"binary\0\n", False), (b"crlf\r\n", False)])
def test_git_converts_only_text_with_lf(tmp_path: Path, upstream: bytes, matches: bool) -> None:
    converted = upstream.replace(b"\n", b"\r\n")
    (tmp_path / "file").write_bytes(converted)
    installed, expected = ({"file": hashlib.sha256(content).hexdigest()} for content in (converted, upstream))
    assert (undo_autocrlf(str(tmp_path), installed, expected, "a" * 40) == expected) is matches
