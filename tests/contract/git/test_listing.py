"""Tests for listing the files in the index and in a commit."""

from contract.git.repositories import LOCK, Home, lock_text

from lockwarden.core.workspace.git.listing import ListedFile, list_commit_files, list_tracked_files
from lockwarden.core.workspace.git.model import ObjectKind
from lockwarden.core.workspace.git.repository import find_repository
from lockwarden.core.workspace.git.trees import list_tree_directory


def is_lock_file(path: bytes) -> bool:
    return path.endswith(LOCK.encode())


def test_lists_lock_files_symlinks_and_submodules(home: Home) -> None:
    work = home.init()
    unusual = "a\nb\t\udcff"
    for directory in (unusual, "-x", "plain"):
        (work.folder / directory).mkdir()
        (work.folder / directory / LOCK).write_bytes(lock_text())
    (work.folder / "plain" / "main.tf").write_text("")
    (work.folder / "link").symlink_to("plain")
    work.git("add", "--all")
    work.git("update-index", "--add", "--cacheinfo", f"160000,{'5' * 40},sub")
    work.git("commit", "--quiet", "--message", "one")
    work.git("update-index", "--skip-worktree", f"-x/{LOCK}".replace("-x", "./-x"))
    repository = find_repository(work.folder, home.environ)
    assert repository is not None
    commit = repository.resolve("HEAD").id
    tracked = list_tracked_files(repository.git, is_lock_file)
    kinds = {file.path: file.kind for file in tracked}
    assert kinds == {
        f"-x/{LOCK}".encode(): ObjectKind.FILE,
        f"{unusual}/{LOCK}".encode("utf-8", "surrogateescape"): ObjectKind.FILE,
        f"plain/{LOCK}".encode(): ObjectKind.FILE,
        b"link": ObjectKind.SYMLINK,
        b"sub": ObjectKind.SUBMODULE,
    }
    assert [file.path for file in tracked if not file.checked_out] == [f"-x/{LOCK}".encode()]
    committed = list_commit_files(repository.git, commit, is_lock_file)
    assert {file.path: file.kind for file in committed} == kinds
    assert ListedFile(path=b"sub", kind=ObjectKind.SUBMODULE, id="5" * 40) in committed
    assert list_tree_directory(repository.git, commit, b"plain") == (LOCK.encode(), b"main.tf")
    assert list_tree_directory(repository.git, commit, unusual.encode("utf-8", "surrogateescape")) == (LOCK.encode(),)
    assert list_tree_directory(repository.git, commit, b"gone") == ()
    assert b"link" in list_tree_directory(repository.git, commit, b"")
