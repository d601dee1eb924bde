"""Project files are saved atomically, without following symlinks or losing concurrent edits."""

import errno
import os
import stat
from collections.abc import Callable
from pathlib import Path

import pytest

from lockwarden.core.system.project_files import read_project_file, save_project_file
from lockwarden.core.values.errors import ApprovalsError, FileChangedError, SaveError

OLD, NEW = b"# old\n", b"# new\n"


@pytest.fixture
def file(tmp_path: Path) -> Path:
    path = tmp_path / "file.hcl"
    path.write_bytes(OLD)
    return path


@pytest.fixture
def at_fsync(monkeypatch: pytest.MonkeyPatch) -> Callable[[Callable[[], object]], None]:
    """Run a callback between the fsync of the temporary file and its rename."""
    real = os.fsync

    def arrange(callback: Callable[[], object]) -> None:
        def fsync(descriptor: int) -> None:
            real(descriptor)
            monkeypatch.setattr(os, "fsync", real)
            callback()

        monkeypatch.setattr(os, "fsync", fsync)

    return arrange


def names(directory: Path) -> list[str]:
    return sorted(path.name for path in directory.iterdir())


def test_save_preserves_mode(file: Path) -> None:
    file.chmod(0o640)
    save_project_file(file, NEW, expected=OLD)
    assert file.read_bytes() == NEW
    assert stat.S_IMODE(file.stat().st_mode) == 0o640
    assert names(file.parent) == ["file.hcl"]


def test_new_file_respects_umask(tmp_path: Path) -> None:
    before = os.umask(0o027)
    try:
        save_project_file(tmp_path / "new.hcl", NEW, expected=None)
    finally:
        os.umask(before)
    assert (tmp_path / "new.hcl").read_bytes() == NEW
    assert stat.S_IMODE((tmp_path / "new.hcl").stat().st_mode) == 0o640
    assert names(tmp_path) == ["new.hcl"]


def test_modified_file_is_not_overwritten(file: Path) -> None:
    file.write_bytes(b"# somebody else's\n")
    with pytest.raises(FileChangedError, match="changed since") as caught:
        save_project_file(file, NEW, expected=OLD)
    assert caught.value.hint
    assert file.read_bytes() == b"# somebody else's\n"


def test_appended_content_is_detected(file: Path) -> None:
    file.write_bytes(OLD + b"# more\n")
    with pytest.raises(FileChangedError):
        save_project_file(file, NEW, expected=OLD)


def test_deleted_file_is_not_recreated(file: Path) -> None:
    file.unlink()
    with pytest.raises(FileChangedError, match="was deleted"):
        save_project_file(file, NEW, expected=OLD)
    assert names(file.parent) == []


@pytest.mark.parametrize("content", [OLD, b""], ids=["something", "nothing"])
def test_concurrently_created_file_is_preserved(file: Path, content: bytes) -> None:
    file.write_bytes(content)
    with pytest.raises(FileChangedError, match="was created"):
        save_project_file(file, NEW, expected=None)
    assert file.read_bytes() == content


def test_symlink_is_rejected(file: Path, tmp_path: Path) -> None:
    link = tmp_path / "link.hcl"
    link.symlink_to(file)
    with pytest.raises(FileChangedError, match="is a symlink"):
        save_project_file(link, NEW, expected=OLD)
    link.unlink()
    link.symlink_to(tmp_path / "nowhere")
    with pytest.raises(FileChangedError, match="is a symlink"):
        save_project_file(link, NEW, expected=None)
    assert (file.read_bytes(), names(tmp_path)) == (OLD, ["file.hcl", "link.hcl"])


def test_change_during_save_is_detected(file: Path, at_fsync: Callable[[Callable[[], object]], None]) -> None:
    at_fsync(lambda: file.write_bytes(b"# theirs\n"))
    with pytest.raises(FileChangedError, match="changed since"):
        save_project_file(file, NEW, expected=OLD)
    assert (file.read_bytes(), names(file.parent)) == (b"# theirs\n", ["file.hcl"])


def test_file_created_during_save_is_preserved(
    tmp_path: Path, at_fsync: Callable[[Callable[[], object]], None]
) -> None:
    path = tmp_path / "new.hcl"
    at_fsync(lambda: path.write_bytes(b"# theirs\n"))
    with pytest.raises(FileChangedError, match="was created"):
        save_project_file(path, NEW, expected=None)
    assert (path.read_bytes(), names(tmp_path)) == (b"# theirs\n", ["new.hcl"])


class TestWithoutHardLinks:
    """File systems without hard links, such as FAT."""

    @pytest.fixture(autouse=True)
    def no_links(self, monkeypatch: pytest.MonkeyPatch) -> None:
        def link(source: Path, target: Path) -> None:
            raise PermissionError(errno.EPERM, os.strerror(errno.EPERM))

        monkeypatch.setattr(os, "link", link)

    def test_new_file_is_written(self, tmp_path: Path) -> None:
        save_project_file(tmp_path / "new.hcl", NEW, expected=None)
        assert (tmp_path / "new.hcl").read_bytes() == NEW
        assert names(tmp_path) == ["new.hcl"]

    def test_file_created_during_save_is_preserved(
        self, tmp_path: Path, at_fsync: Callable[[Callable[[], object]], None]
    ) -> None:
        path = tmp_path / "new.hcl"
        at_fsync(lambda: path.write_bytes(b"# theirs\n"))
        with pytest.raises(FileChangedError, match="was created"):
            save_project_file(path, NEW, expected=None)
        assert path.read_bytes() == b"# theirs\n"


def test_missing_directory_fails_with_hint(tmp_path: Path) -> None:
    with pytest.raises(SaveError, match="No such file or directory") as caught:
        save_project_file(tmp_path / "none" / "new.hcl", NEW, expected=None)
    assert caught.value.hint


def test_interrupt_keeps_old_file_and_cleans_up(file: Path, at_fsync: Callable[[Callable[[], object]], None]) -> None:
    def interrupt() -> None:
        raise KeyboardInterrupt

    at_fsync(interrupt)
    with pytest.raises(KeyboardInterrupt):
        save_project_file(file, NEW, expected=OLD)
    assert (file.read_bytes(), names(file.parent)) == (OLD, ["file.hcl"])


def test_invalid_path_is_rejected(tmp_path: Path) -> None:
    with pytest.raises(ApprovalsError, match="invalid path"):
        read_project_file(tmp_path / "a\0b", name="a", limit=10, error=ApprovalsError)


def test_failed_read_does_not_leak_descriptors(tmp_path: Path) -> None:
    before = len(list(Path("/dev/fd").iterdir()))
    for _ in range(10):
        with pytest.raises(ApprovalsError):
            read_project_file(tmp_path, name="folder", limit=10, error=ApprovalsError)
    assert len(list(Path("/dev/fd").iterdir())) == before


def test_unreadable_file_is_not_treated_as_missing(tmp_path: Path) -> None:
    with pytest.raises(ApprovalsError, match="File name too long") as caught:
        read_project_file(tmp_path / ("x" * 300), name="x", limit=10, error=ApprovalsError)
    assert caught.value.hint


def test_symlinked_parent_is_rejected(tmp_path: Path) -> None:
    (tmp_path / "tree" / ".git").mkdir(parents=True)
    (tmp_path / "outside").mkdir()
    (tmp_path / "tree" / "conf").symlink_to(tmp_path / "outside")
    with pytest.raises(SaveError, match=r"symlink .*/conf") as caught:
        save_project_file(tmp_path / "tree" / "conf" / "new.hcl", NEW, expected=None)
    assert caught.value.hint
    assert names(tmp_path / "outside") == []
