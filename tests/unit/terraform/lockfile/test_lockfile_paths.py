"""Reading lock files from disk."""

import contextlib
import os
import socket
from pathlib import Path

import pytest
from builders.memory import MIB, assert_peak_memory
from builders.reading import read

from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.terraform.lockfile.read import MAX_BYTES
from lockwarden.core.values.errors import LockFileError, LockFileInvalidError

CONTENT = b'provider "registry.opentofu.org/acme/widget" {\n  version = "1.0.0"\n}\n'


def get_read_error(path: Path) -> LockFileError:
    with pytest.raises(LockFileError) as caught:
        read(path)
    assert caught.value.hint
    assert str(path) in caught.value.path
    return caught.value


def test_file_with_any_name_is_read(tmp_path: Path) -> None:
    file = tmp_path / "other.hcl"
    file.write_bytes(CONTENT)
    lock_file = read(file)
    assert (lock_file.data, lock_file.path, len(lock_file.providers)) == (CONTENT, str(file), 1)


def test_directory_resolves_to_its_lock_file(tmp_path: Path) -> None:
    (tmp_path / LOCK_FILE_NAME).write_bytes(CONTENT)
    assert read(tmp_path).path == str(tmp_path / LOCK_FILE_NAME)


def test_symlinks_are_followed(tmp_path: Path) -> None:
    real = tmp_path / "real"
    real.mkdir()
    (real / "locks").write_bytes(CONTENT)
    (real / LOCK_FILE_NAME).symlink_to("locks")
    (tmp_path / "link").symlink_to("real")
    assert read(tmp_path / "link").data == CONTENT


def test_missing_lock_file_is_reported(tmp_path: Path) -> None:
    assert "not found" in str(get_read_error(tmp_path / "absent"))
    assert LOCK_FILE_NAME in str(get_read_error(tmp_path))


def test_path_below_a_file_is_not_found(tmp_path: Path) -> None:
    (tmp_path / "file").write_bytes(CONTENT)
    assert "not found" in str(get_read_error(tmp_path / "file" / "x"))


def test_broken_and_looping_symlinks_are_reported(tmp_path: Path) -> None:
    (tmp_path / "nothing").symlink_to("absent")
    (tmp_path / "circle").symlink_to("circle")
    assert "broken symlink" in str(get_read_error(tmp_path / "nothing"))
    assert "levels of symlinks" in str(get_read_error(tmp_path / "circle"))


@pytest.mark.skipif(not Path("/proc/self/fd").is_dir(), reason="nothing tells which files are open")
def test_rejected_path_does_not_leak_descriptors(tmp_path: Path) -> None:
    (tmp_path / LOCK_FILE_NAME).mkdir()
    before = len(list(Path("/proc/self/fd").iterdir()))
    get_read_error(tmp_path)
    get_read_error(Path("/dev/null"))
    assert len(list(Path("/proc/self/fd").iterdir())) == before


def test_special_files_are_rejected_without_blocking(tmp_path: Path) -> None:
    os.mkfifo(tmp_path / "pipe")
    assert "not a regular file" in str(get_read_error(tmp_path / "pipe"))
    (tmp_path / LOCK_FILE_NAME).mkdir()
    assert "not a regular file" in str(get_read_error(tmp_path))
    assert "not a regular file" in str(get_read_error(Path("/dev/null")))
    with socket.socket(socket.AF_UNIX) as server, contextlib.chdir(tmp_path):
        server.bind("s")  # The full path is too long for a socket on macOS.
        assert "cannot read" in str(get_read_error(tmp_path / "s"))


def test_invalid_path_is_rejected() -> None:
    with pytest.raises(LockFileError, match="invalid path"):
        read(Path("a\0b"))
    assert "cannot read" in str(get_read_error(Path("x" * 300)))


@pytest.mark.usefixtures("file_permissions")
def test_unreadable_file_is_rejected(tmp_path: Path) -> None:
    (tmp_path / LOCK_FILE_NAME).write_bytes(CONTENT)
    (tmp_path / LOCK_FILE_NAME).chmod(0)
    assert "cannot read" in str(get_read_error(tmp_path))


def test_oversized_file_is_not_fully_read(tmp_path: Path) -> None:
    with (tmp_path / LOCK_FILE_NAME).open("wb") as file:
        file.truncate(MAX_BYTES * 1000)
    with assert_peak_memory(MAX_BYTES + MIB):
        assert str(MAX_BYTES) in str(get_read_error(tmp_path))


def test_problems_name_the_path(tmp_path: Path) -> None:
    (tmp_path / LOCK_FILE_NAME).write_bytes(b"oops\n")
    with pytest.raises(LockFileInvalidError, match=f"^{tmp_path / LOCK_FILE_NAME}:1: "):
        read(tmp_path)
