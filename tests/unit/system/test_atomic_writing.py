"""Temporary files for atomic writes are created exclusively and with private permissions."""

import os
import secrets
import stat
from pathlib import Path

import pytest

from lockwarden.core.system.atomic_writing import stage_file


@pytest.mark.parametrize("planted", ["a file", "a link", "a link to nowhere"])
def test_existing_temp_path_is_left_untouched(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, planted: str) -> None:
    monkeypatch.setattr(secrets, "token_hex", lambda size: "00" * size)
    target = tmp_path / "elsewhere"
    temp_path = tmp_path / "file.0000000000000000.tmp"
    if planted == "a file":
        temp_path.write_bytes(b"theirs")
    else:
        temp_path.symlink_to(target)
    if planted == "a link":
        target.write_bytes(b"theirs")
    with pytest.raises(FileExistsError), stage_file(tmp_path / "file", b"ours"):
        pass
    assert os.path.lexists(temp_path)
    assert target.exists() is (planted == "a link")
    assert b"ours" not in {path.read_bytes() for path in (temp_path, target) if path.exists()}


def test_temp_names_are_random(tmp_path: Path) -> None:
    with stage_file(tmp_path / "file", b"1") as path, stage_file(tmp_path / "file", b"2") as other:
        assert path != other
        assert len(path.name) == len("file.") + 16 + len(".tmp")


def test_temp_file_is_private_until_mode_is_copied(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    original = tmp_path / "before"
    original.write_bytes(b"")
    original.chmod(0o640)
    modes: list[int] = []
    chmod = os.fchmod

    def record_mode(file: int, mode: int) -> None:
        modes.append(stat.S_IMODE(os.fstat(file).st_mode))
        chmod(file, mode)

    monkeypatch.setattr(os, "fchmod", record_mode)
    with stage_file(tmp_path / "file", b"", like=original.stat()) as temporary:
        assert stat.S_IMODE(temporary.stat().st_mode) == 0o640
    assert modes == [0o600]
