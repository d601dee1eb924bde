"""Detecting changes to a lock file on disk."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from lockwarden.core.workspace.files import lock_file_reading
from lockwarden.core.workspace.files.lock_file_reading import FileChangeDetector


def test_detects_modified_restored_and_deleted_file(tmp_path: Path) -> None:
    file, original = tmp_path / ".terraform.lock.hcl", b"before"
    file.write_bytes(original)
    detector = FileChangeDetector()
    assert not detector.differs(file, original)
    file.write_bytes(b"after, and longer")
    assert detector.differs(file, original)
    assert detector.differs(file, original)
    file.write_bytes(original)
    assert not detector.differs(file, original)
    file.unlink()
    assert detector.differs(file, original)
    os.mkfifo(file)
    assert detector.differs(file, original), "nobody waits for a pipe"


def test_file_with_same_mtime_and_size_is_not_reread(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    file, original = tmp_path / "x", b"before"
    file.write_bytes(original)
    detector, reads = FileChangeDetector(), list[Path]()

    def read(path: Path) -> bytes:
        reads.append(path)
        return path.read_bytes()

    monkeypatch.setattr(lock_file_reading, "read_lock_file_bytes", read)
    for _ in range(5):
        assert not detector.differs(file, original)
    assert reads == [file]
    other = b"another one is known by now"
    assert detector.differs(file, other)
    assert len(reads) == 2
