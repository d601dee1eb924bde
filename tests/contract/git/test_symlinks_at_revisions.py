"""Tests for resolving symlinks within a commit's tree."""

import os

import pytest
from contract.git.repositories import LOCK, WorkTree, lock_text

from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.git.model import GitLimits


def link(work: WorkTree, target: str, path: str = LOCK) -> None:
    link_path = work.folder / path
    link_path.parent.mkdir(parents=True, exist_ok=True)
    os.symlink(target, link_path)  # noqa: PTH211


def get_error_code(work: WorkTree, path: str = LOCK) -> str:
    repository = work.repository()
    with pytest.raises(GitError) as caught:
        repository.read_file(repository.resolve("HEAD"), work.folder / path)
    assert caught.value.message.isprintable()
    return caught.value.code


@pytest.mark.parametrize(
    "text", [f"common/{LOCK}", f"./common//.//{LOCK}", f"common/../common/{LOCK}", "one", f"folder/{LOCK}"]
)
def test_symlink_is_resolved_at_same_revision(work: WorkTree, text: str) -> None:
    work.write(f"common/{LOCK}", lock_text("h1:before"))
    link(work, "two", "one")
    link(work, f"common/{LOCK}", "two")
    link(work, "common", "folder")
    link(work, text)
    work.commit()
    work.write(f"common/{LOCK}", lock_text("h1:after"))
    repository = work.repository()
    file = repository.read_file(repository.resolve("HEAD"), work.folder / LOCK)
    assert file is not None
    assert (file.path, file.linked_to, file.data) == (LOCK, f"common/{LOCK}", lock_text("h1:before"))


def test_symlink_target_text_is_not_read_as_content(work: WorkTree) -> None:
    link(work, lock_text("h1:planted").decode())
    work.commit()
    assert get_error_code(work) == "broken-symlink"


@pytest.mark.parametrize("text", ["/etc/passwd", "../outside", "common/../../outside", "..", "common/..", "common"])
def test_symlink_to_outside_or_directory_is_rejected(work: WorkTree, text: str) -> None:
    work.write("common/file", b"x")
    link(work, text)
    work.commit()
    expected = "folder" if text in {"common", "common/.."} else "symlink-outside"
    assert get_error_code(work) == expected


@pytest.mark.parametrize("text", ["nowhere", "file/", "file/x", LOCK, "circle", "x/" * 600 + "x"])
def test_dangling_symlink_is_an_error(work: WorkTree, text: str) -> None:
    work.write("file", b"x")
    link(work, "circle2", "circle")
    link(work, "circle", "circle2")
    link(work, text)
    work.commit()
    assert get_error_code(work) == "broken-symlink"


@pytest.mark.parametrize("text", [b"", b"common\0x"])
def test_empty_or_nul_symlink_target_is_rejected(work: WorkTree, text: bytes) -> None:
    id_ = work.git("hash-object", "-w", "--stdin", stdin=text)
    work.git("update-index", "--add", "--cacheinfo", f"120000,{id_},{LOCK}")
    work.git("commit", "--quiet", "-m", "Odd")
    assert get_error_code(work) == "broken-symlink"


def test_symlink_into_git_directory_is_broken(work: WorkTree) -> None:
    link(work, ".git/config")
    work.commit()
    assert get_error_code(work) == "broken-symlink"


def test_recursively_expanding_symlinks_are_rejected(work: WorkTree) -> None:
    work.write("d/file", b"x")
    link(work, "/".join(["d/.."] * 60) + "/l0", "l1")
    link(work, "/".join(["l1/.."] * 2), "l0")
    link(work, "l1")
    work.commit()
    assert get_error_code(work) == "broken-symlink"


def test_symlink_depth_limit(work: WorkTree) -> None:
    work.write("file", b"x")
    link(work, "file", "l1")
    link(work, "l1", "l2")
    link(work, "l2", "l3")
    work.commit()
    repository = work.repository(limits=GitLimits(links=2))
    head = repository.resolve("HEAD")
    assert repository.read_file(head, work.folder / "l2") is not None
    with pytest.raises(GitError, match="too many levels"):
        repository.read_file(head, work.folder / "l3")


def test_symlink_target_length_limit(work: WorkTree) -> None:
    work.write("d/file", b"x")
    link(work, "d/../" * 200 + "d/file", "far")
    link(work, "d/../" * 300 + "d/file", "farther")
    work.commit()
    repository = work.repository()
    head = repository.resolve("HEAD")
    assert repository.read_file(head, work.folder / "far") is not None
    with pytest.raises(GitError, match="too long"):
        repository.read_file(head, work.folder / "farther")


def test_file_replaced_by_symlink_reads_original_content(work: WorkTree) -> None:
    work.write(f"common/{LOCK}", lock_text("h1:common"))
    path = work.write(LOCK, lock_text("h1:own"))
    work.commit()
    path.unlink()
    link(work, f"common/{LOCK}")
    assert work.read_at("HEAD") == lock_text("h1:own")


def test_new_symlink_resolves_to_committed_target(work: WorkTree) -> None:
    work.write(f"common/{LOCK}", lock_text("h1:common"))
    work.commit()
    link(work, f"../common/{LOCK}", f"live/{LOCK}")
    repository = work.repository()
    file = repository.read_file(repository.resolve("HEAD"), work.folder / "live" / LOCK)
    assert file is not None
    assert (file.path, file.linked_to) == (f"live/{LOCK}", f"common/{LOCK}")
    history = repository.list_recent_revisions(work.folder / "live" / LOCK)
    assert [revision.revision.id for revision in history] == [repository.resolve("HEAD").id]


def test_directory_symlink_at_revision_is_followed(work: WorkTree) -> None:
    work.write(f"common/{LOCK}", lock_text("h1:common"))
    link(work, "common", "live")
    work.commit()
    (work.folder / "live").unlink()
    work.write(f"live/{LOCK}", lock_text("h1:now"))
    assert work.read_at("HEAD", f"live/{LOCK}") == lock_text("h1:common")
