"""Saving a lock file is atomic and detects concurrent changes."""

import os
import resource
import stat
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.values.errors import LockFileChangedError, SaveError
from lockwarden.core.workspace.files.lock_file_saving import save_lock_file

OLD, NEW = b"# old\n", b"# new\n"


@pytest.fixture
def lock(tmp_path: Path) -> Path:
    path = tmp_path / LOCK_FILE_NAME
    path.write_bytes(OLD)
    return path


@pytest.fixture
def at_fsync(monkeypatch: pytest.MonkeyPatch) -> Callable[[Callable[[], None]], None]:
    """Register a callback that runs after the temporary file is synced and before it is renamed."""
    real_fsync = os.fsync

    def register(callback: Callable[[], None]) -> None:
        def fsync(descriptor: int) -> None:
            real_fsync(descriptor)
            monkeypatch.setattr(os, "fsync", real_fsync)
            callback()

        monkeypatch.setattr(os, "fsync", fsync)

    return register


@contextmanager
def full_disk() -> Iterator[None]:
    """Simulate a full disk by limiting files to three bytes."""
    soft, hard = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (3, hard))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, (soft, hard))


def list_names(directory: Path) -> list[str]:
    return sorted(path.name for path in directory.iterdir())


def test_save_replaces_content_without_leftover_files(lock: Path) -> None:
    save_lock_file(lock, NEW, expected=OLD)
    assert lock.read_bytes() == NEW
    assert list_names(lock.parent) == [LOCK_FILE_NAME]


@pytest.mark.parametrize("mode", [0o600, 0o644, 0o664, 0o755])
def test_mode_is_preserved_regardless_of_umask(lock: Path, mode: int) -> None:
    lock.chmod(mode)
    before = os.umask(0o077)
    try:
        save_lock_file(lock, NEW, expected=OLD)
    finally:
        os.umask(before)
    assert stat.S_IMODE(lock.stat().st_mode) == mode


@pytest.mark.skipif(os.geteuid() != 0, reason="only the superuser can give files away")
def test_owner_is_preserved(lock: Path) -> None:
    os.chown(lock, 12345, 54321)
    save_lock_file(lock, NEW, expected=OLD)
    assert (lock.stat().st_uid, lock.stat().st_gid) == (12345, 54321)


def test_save_writes_through_symlink(lock: Path, tmp_path: Path) -> None:
    links = tmp_path / "links"
    links.mkdir()
    link = links / "lock"
    link.symlink_to(Path("..") / LOCK_FILE_NAME)
    save_lock_file(link, NEW, expected=OLD)
    assert link.is_symlink()
    assert link.readlink() == Path("..") / LOCK_FILE_NAME
    assert lock.read_bytes() == NEW
    assert list_names(links) == ["lock"]


def test_unchanged_content_is_not_written(lock: Path) -> None:
    before = lock.stat()
    save_lock_file(lock, OLD, expected=OLD)
    assert lock.stat().st_ino == before.st_ino
    assert lock.stat().st_mtime_ns == before.st_mtime_ns


def test_modified_file_is_not_overwritten(lock: Path) -> None:
    lock.write_bytes(b"# theirs\n")
    with pytest.raises(LockFileChangedError, match="changed since") as caught:
        save_lock_file(lock, NEW, expected=OLD)
    assert caught.value.hint
    assert lock.read_bytes() == b"# theirs\n"
    assert list_names(lock.parent) == [LOCK_FILE_NAME]


def test_deleted_file_is_not_recreated(lock: Path) -> None:
    lock.unlink()
    with pytest.raises(LockFileChangedError, match="no longer readable"):
        save_lock_file(lock, NEW, expected=OLD)
    assert list_names(lock.parent) == []


def test_file_replaced_by_directory_is_a_change(lock: Path) -> None:
    lock.unlink()
    lock.mkdir()
    with pytest.raises(LockFileChangedError, match="not a regular file"):
        save_lock_file(lock, NEW, expected=OLD)


def test_retargeted_symlink_is_a_change(lock: Path, tmp_path: Path) -> None:
    other = tmp_path / "other"
    other.write_bytes(b"# other\n")
    link = tmp_path / "link"
    link.symlink_to(lock)
    link.unlink()
    link.symlink_to(other)
    with pytest.raises(LockFileChangedError):
        save_lock_file(link, NEW, expected=OLD)
    assert (lock.read_bytes(), other.read_bytes()) == (OLD, b"# other\n")


def test_symlink_loop_is_a_change(tmp_path: Path) -> None:
    (tmp_path / "circle").symlink_to("circle")
    with pytest.raises(LockFileChangedError, match="no longer readable"):
        save_lock_file(tmp_path / "circle", NEW, expected=OLD)


def test_change_during_save_is_detected(lock: Path, at_fsync: Callable[[Callable[[], None]], None]) -> None:
    def change() -> None:
        lock.write_bytes(b"# theirs\n")

    at_fsync(change)
    with pytest.raises(LockFileChangedError, match="changed since"):
        save_lock_file(lock, NEW, expected=OLD)
    assert lock.read_bytes() == b"# theirs\n"
    assert list_names(lock.parent) == [LOCK_FILE_NAME]


def test_symlink_retargeted_during_save_is_detected(
    lock: Path, tmp_path: Path, at_fsync: Callable[[Callable[[], None]], None]
) -> None:
    twin = tmp_path / "twin"
    twin.write_bytes(OLD)
    link = tmp_path / "link"
    link.symlink_to(lock)

    def move() -> None:
        link.unlink()
        link.symlink_to(twin)

    at_fsync(move)
    with pytest.raises(LockFileChangedError, match="different file"):
        save_lock_file(link, NEW, expected=OLD)
    assert (lock.read_bytes(), twin.read_bytes()) == (OLD, OLD)
    assert list_names(tmp_path) == [LOCK_FILE_NAME, "link", "twin"]


def test_interrupt_preserves_original_and_cleans_up(lock: Path, at_fsync: Callable[[Callable[[], None]], None]) -> None:
    def interrupt() -> None:
        raise KeyboardInterrupt

    at_fsync(interrupt)
    with pytest.raises(KeyboardInterrupt):
        save_lock_file(lock, NEW, expected=OLD)
    assert lock.read_bytes() == OLD
    assert list_names(lock.parent) == [LOCK_FILE_NAME]


def test_full_disk_preserves_original(lock: Path) -> None:
    with full_disk(), pytest.raises(SaveError, match="File too large") as caught:
        save_lock_file(lock, NEW, expected=OLD)
    assert caught.value.hint
    assert lock.read_bytes() == OLD
    assert list_names(lock.parent) == [LOCK_FILE_NAME]


def test_temporary_file_failure_preserves_original(tmp_path: Path) -> None:
    longest = tmp_path / ("x" * 250)
    longest.write_bytes(OLD)
    with pytest.raises(SaveError, match="File name too long"):
        save_lock_file(longest, NEW, expected=OLD)
    assert longest.read_bytes() == OLD


@pytest.mark.usefixtures("file_permissions")
def test_read_only_directory_raises_save_error(lock: Path) -> None:
    lock.parent.chmod(0o555)
    try:
        with pytest.raises(SaveError, match="Permission denied"):
            save_lock_file(lock, NEW, expected=OLD)
    finally:
        lock.parent.chmod(0o755)


def test_symlink_out_of_working_tree_is_rejected(lock: Path, tmp_path: Path) -> None:
    tree = tmp_path / "tree"
    (tree / ".git").mkdir(parents=True)
    (tree / "a").mkdir()
    link = tree / "a" / LOCK_FILE_NAME
    link.symlink_to(lock)
    with pytest.raises(SaveError, match="working tree") as caught:
        save_lock_file(link, NEW, expected=OLD)
    assert str(lock) in caught.value.hint
    assert lock.read_bytes() == OLD
    link.unlink()
    (tree / "common").write_bytes(OLD)
    link.symlink_to("../common")
    save_lock_file(link, NEW, expected=OLD)
    assert (tree / "common").read_bytes() == NEW
    assert link.is_symlink()
