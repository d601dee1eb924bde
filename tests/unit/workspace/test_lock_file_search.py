"""Finding lock files in a directory tree."""

from pathlib import Path

import pytest

from lockwarden.core.workspace.lock_file_search import (
    FoundLockFile,
    LinkedDirectory,
    UnreadableDirectory,
    walk_lock_files,
)

NAME = ".terraform.lock.hcl"


def add_lock_files(root: Path, *directories: str) -> None:
    for directory in directories:
        (root / directory).mkdir(parents=True, exist_ok=True)
        (root / directory / NAME).write_text("")


def find_paths(root: Path) -> list[str]:
    return [str(entry.path.relative_to(root)) for entry in walk_lock_files(root)]


def test_files_are_sorted_with_parent_directory_first(tmp_path: Path) -> None:
    add_lock_files(tmp_path, "b/deep/er", ".", "a", "b")
    assert find_paths(tmp_path) == [NAME, f"a/{NAME}", f"b/{NAME}", f"b/deep/er/{NAME}"]


def test_git_directory_is_skipped_and_caches_are_marked(
    tmp_path: Path,
) -> None:
    add_lock_files(tmp_path, "a/.terraform/modules/x", "a/.git/x", "a/.terragrunt-cache/x", "a/.hidden")
    (tmp_path / "a/.terraform/modules/x/.git").mkdir()
    (tmp_path / "a/.terraform/linked").symlink_to(tmp_path)
    assert list(walk_lock_files(tmp_path)) == [
        FoundLockFile(path=tmp_path / "a/.hidden" / NAME, repository=tmp_path / "a"),
        FoundLockFile(path=tmp_path / "a/.terraform/modules/x" / NAME, repository=tmp_path / "a", cache=".terraform"),
        FoundLockFile(
            path=tmp_path / "a/.terragrunt-cache/x" / NAME, repository=tmp_path / "a", cache=".terragrunt-cache"
        ),
    ]


def test_symlinked_files_are_found_but_directories_not_followed(tmp_path: Path) -> None:
    add_lock_files(tmp_path, "real")
    (tmp_path / "round").symlink_to(tmp_path)
    (tmp_path / "linked").mkdir()
    (tmp_path / "linked" / NAME).symlink_to(tmp_path / "real" / NAME)
    (tmp_path / "circle").symlink_to("circle")
    (tmp_path / "nowhere").symlink_to("gone")
    entries = list(walk_lock_files(tmp_path))
    assert [entry.path for entry in entries if isinstance(entry, FoundLockFile)] == [
        tmp_path / "linked" / NAME,
        tmp_path / "real" / NAME,
    ]
    assert [entry for entry in entries if isinstance(entry, LinkedDirectory)] == [
        LinkedDirectory(path=tmp_path / "round")
    ]


def test_files_record_nearest_repository(tmp_path: Path) -> None:
    add_lock_files(tmp_path, "own/a", "own/inner/b", "none")
    (tmp_path / "own" / ".git").mkdir()
    (tmp_path / "own" / "inner" / ".git").write_text("gitdir: elsewhere")
    entries = {str(entry.path.parent.relative_to(tmp_path)): entry for entry in walk_lock_files(tmp_path)}
    roots = {name: entry.repository for name, entry in entries.items() if isinstance(entry, FoundLockFile)}
    assert roots == {"own/a": tmp_path / "own", "own/inner/b": tmp_path / "own" / "inner", "none": None}


@pytest.mark.usefixtures("file_permissions")
def test_unreadable_directory_does_not_stop_walk(tmp_path: Path) -> None:
    add_lock_files(tmp_path, "closed", "open")
    (tmp_path / "closed").chmod(0)
    entries = list(walk_lock_files(tmp_path))
    (tmp_path / "closed").chmod(0o700)
    assert UnreadableDirectory(path=tmp_path / "closed", reason="Permission denied") in entries
    assert [entry.path for entry in entries if isinstance(entry, FoundLockFile)] == [tmp_path / "open" / NAME]


def test_missing_directory_is_reported(tmp_path: Path) -> None:
    assert list(walk_lock_files(tmp_path / "gone")) == [
        UnreadableDirectory(path=tmp_path / "gone", reason="No such file or directory")
    ]
