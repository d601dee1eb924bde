"""Tests for reading a file's exact bytes at a revision."""

import os
import zlib
from pathlib import Path

import pytest
from contract.git.repositories import LOCK, Home, WorkTree, lock_text

from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.git.model import GitLimits

UNUSUAL_NAMES = [
    "with space and\ttab",
    "two\nlines",
    "--output=x",
    "-",
    ":(top)x",
    ":!x",
    ":",
    "@{0}",
    "HEAD:x",
    "*?[a]",
    "back\\slash",
    '"quoted"',
    "größe-日本",
    "latin-\udce9",
    "\x1b[31m",
    "~",
    "$(touch x)",
]


def expect_error(work: WorkTree, name: str, path: str = LOCK, *, limits: GitLimits | None = None) -> GitError:
    repository = work.repository(limits=limits)
    with pytest.raises(GitError) as caught:
        repository.read_file(repository.resolve(name), work.folder / path)
    assert caught.value.message.isprintable()
    assert caught.value.hint
    return caught.value


def test_file_is_read_as_committed(work: WorkTree) -> None:
    path = work.write(f"live/{LOCK}", lock_text("h1:one"))
    work.commit()
    work.write(f"live/{LOCK}", lock_text("h1:two"))
    work.commit()
    path.write_bytes(b"not committed")
    repository = work.repository()
    file = repository.read_file(repository.resolve("HEAD~1"), path, current_data=b"not committed")
    assert file is not None
    assert (file.path, file.data) == (f"live/{LOCK}", lock_text("h1:one"))
    assert (file.renamed_from, file.linked_to) == (None, None)
    assert work.read_at("HEAD", f"live/{LOCK}") == lock_text("h1:two")


def test_missing_file_returns_none(work: WorkTree) -> None:
    work.write("other", b"x")
    work.commit()
    work.write(f"a/b/{LOCK}", lock_text())
    for path in (LOCK, f"a/b/{LOCK}", f"other/{LOCK}"):
        assert work.read_at("HEAD", path) is None


def test_special_characters_in_paths_are_literal(work: WorkTree) -> None:
    work.write("decoy", b"decoy")
    for name in UNUSUAL_NAMES:
        for path in (name, f"deep/{name}/{name}x"):
            work.write(path, path.removeprefix("deep/").encode("utf-8", "surrogateescape"))
    work.commit()
    repository = work.repository()
    head = repository.resolve("HEAD")
    for path in (path for name in UNUSUAL_NAMES for path in (name, f"deep/{name}/{name}x")):
        file = repository.read_file(head, work.folder / path)
        assert file is not None, path
        assert file.path == path
        assert file.data == path.removeprefix("deep/").encode("utf-8", "surrogateescape")
        history = repository.list_recent_revisions(work.folder / path)
        assert [(revision.revision.id, revision.path) for revision in history] == [(head.id, path)]


def test_gitattributes_conversions_are_ignored(work: WorkTree) -> None:
    work.write(".gitattributes", b"* text eol=crlf working-tree-encoding=UTF-16LE ident\n")
    raw = b'# $Id$\r\nprovider "x" {}\n'
    id_ = work.git("hash-object", "-w", "--stdin", "--no-filters", stdin=raw)
    work.git("update-index", "--add", "--cacheinfo", f"100644,{id_},{LOCK}")
    work.git("commit", "--quiet", "-m", "Raw")
    work.git("checkout", LOCK)
    assert (work.folder / LOCK).read_bytes() != raw
    assert work.read_at("HEAD") == raw


def test_sha256_repository_is_supported(home: Home) -> None:
    work = home.init("sha256", "--object-format=sha256")
    work.write(f"live/{LOCK}", lock_text())
    id_ = work.commit()
    assert len(id_) == 64
    assert work.read_at(id_, f"live/{LOCK}") == lock_text()
    (work.folder / "live").rename(work.folder / "prod")
    repository = work.repository()
    file = repository.read_file(repository.resolve("HEAD"), work.folder / "prod" / LOCK, current_data=lock_text())
    assert file is not None
    assert file.renamed_from == f"live/{LOCK}"


def test_packed_objects_are_read(work: WorkTree) -> None:
    for number in range(5):
        work.write(LOCK, lock_text(*(f"zh:{index:064x}" for index in range(50 + number))))
        work.commit()
    work.git("gc", "--quiet", "--aggressive")
    assert work.read_at("HEAD~4") == lock_text(*(f"zh:{index:064x}" for index in range(50)))


def test_shallow_clone_reads_its_only_commit(home: Home, work: WorkTree) -> None:
    work.write(LOCK, lock_text("h1:one"))
    work.commit()
    work.write(LOCK, lock_text("h1:two"))
    id_ = work.commit()
    clone = home.clone(work.folder, "clone", "--depth=1")
    assert clone.read_at("HEAD") == lock_text("h1:two")
    history = clone.repository().list_recent_revisions(clone.folder / LOCK)
    assert [revision.revision.id for revision in history] == [id_]


def test_partial_clone_error_has_working_hint(home: Home, work: WorkTree) -> None:
    work.git("config", "uploadpack.allowFilter", "true")
    work.write(LOCK, lock_text("h1:one"))
    work.commit()
    work.write(LOCK, lock_text("h1:two"))
    work.commit()
    for filter_ in ("blob:none", "tree:0"):
        clone = home.clone(work.folder, filter_.replace(":", "-"), f"--filter={filter_}")
        error = expect_error(clone, "HEAD~1")
        assert error.code == "missing-object"
        assert "git fetch --refetch --no-filter" in error.hint
        assert "fsck" not in error.hint
        assert clone.repository().git.is_partial_clone()
        clone.git("fetch", "--quiet", "--refetch", "--no-filter")
        assert clone.read_at("HEAD~1") == lock_text("h1:one")


def test_missing_and_corrupt_objects_have_distinct_codes(work: WorkTree) -> None:
    work.write(LOCK, lock_text())
    work.commit()
    blob = work.git("rev-parse", f"HEAD:{LOCK}")
    file = work.folder / ".git" / "objects" / blob[:2] / blob[2:]
    original = file.read_bytes()
    file.chmod(0o644)
    for broken in (b"nonsense", original[: len(original) // 2], zlib.compress(b"blob 999\0short")):
        file.write_bytes(broken)
        assert expect_error(work, "HEAD").code == "damaged"
    file.unlink()
    error = expect_error(work, "HEAD")
    assert error.code == "missing-object"
    assert "git fsck" in error.hint


def test_object_id_mismatch_is_reported_as_damaged(work: WorkTree) -> None:
    work.write(LOCK, lock_text("h1:right"))
    work.commit()
    blob = work.git("rev-parse", f"HEAD:{LOCK}")
    forged = lock_text("h1:wrong")
    file = work.folder / ".git" / "objects" / blob[:2] / blob[2:]
    file.chmod(0o644)
    file.write_bytes(zlib.compress(b"blob %d\0" % len(forged) + forged))
    assert work.git("cat-file", "blob", blob).encode() + b"\n" == forged
    assert expect_error(work, "HEAD").code == "damaged"


def test_replace_refs_are_ignored(work: WorkTree) -> None:
    work.write(LOCK, lock_text("h1:right"))
    work.commit()
    other = work.git("hash-object", "-w", "--stdin", stdin=lock_text("h1:wrong"))
    work.git("replace", work.git("rev-parse", f"HEAD:{LOCK}"), other)
    assert "h1:wrong" in work.git("show", f"HEAD:{LOCK}")
    assert work.read_at("HEAD") == lock_text("h1:right")


def test_oversized_file_is_rejected(work: WorkTree) -> None:
    path = work.folder / LOCK
    with path.open("wb") as file:
        file.truncate(GitLimits().file_bytes + 1)
    work.commit()
    error = expect_error(work, "HEAD")
    assert error.code == "too-large"
    assert str(GitLimits().file_bytes) in error.message
    small = GitLimits(file_bytes=len(lock_text()))
    work.write(LOCK, lock_text())
    work.commit()
    repository = work.repository(limits=small)
    assert repository.read_file(repository.resolve("HEAD"), path) is not None
    work.write(LOCK, lock_text() + b"\n")
    work.commit()
    assert expect_error(work, "HEAD", limits=small).code == "too-large"


def test_directories_and_submodules_have_distinct_codes(home: Home, work: WorkTree) -> None:
    inner = home.init("inner")
    inner.write(LOCK, lock_text())
    inner.commit()
    work.write(f"{LOCK}/file", b"x")
    work.git("-c", "protocol.file.allow=always", "submodule", "--quiet", "add", str(inner.folder), "module")
    work.commit()
    assert expect_error(work, "HEAD").code == "folder"
    work.git("rm", "--quiet", "-r", "--cached", "module")
    for path in ("module", f"module/{LOCK}"):
        error = expect_error(work, "HEAD", path)
        assert error.code == "submodule"
        assert "module is a submodule" in error.message


def test_lfs_pointer_is_rejected(work: WorkTree) -> None:
    work.write(LOCK, b"version https://git-lfs.github.com/spec/v1\noid sha256:00\nsize 12\n")
    work.commit()
    error = expect_error(work, "HEAD")
    assert error.code == "lfs-pointer"
    assert "Git LFS" in error.message


def test_malformed_tree_is_reported_as_damaged(work: WorkTree) -> None:
    one, two = (work.git("hash-object", "-w", "--stdin", stdin=data) for data in (b"one", b"two"))
    entries = b"".join(b"100644 %s\0%s" % (LOCK.encode(), bytes.fromhex(blob)) for blob in (one, two))
    for raw in (entries, entries[:-3], b"100644 x", b"170000 x\0" + bytes(20), b"\xff" * 30):
        tree = work.git("hash-object", "-w", "-t", "tree", "--stdin", "--literally", stdin=raw)
        commit = work.git("hash-object", "-w", "-t", "commit", "--stdin", "--literally", stdin=make_commit_object(tree))
        assert expect_error(work, commit).code == "damaged"


def make_commit_object(tree: str) -> bytes:
    return f"tree {tree}\nauthor A <a@x> 1 +0000\ncommitter A <a@x> 1 +0000\n\nOdd\n".encode()


def test_path_traversal_is_not_followed(work: WorkTree, tmp_path: Path) -> None:
    (tmp_path / "secret").write_bytes(b"secret")
    blob = work.git("hash-object", "-w", "--stdin", stdin=b"planted")
    inner = work.git(
        "hash-object", "-w", "-t", "tree", "--stdin", "--literally", stdin=b"100644 secret\0" + bytes.fromhex(blob)
    )
    raw = b"40000 ..\0" + bytes.fromhex(inner)
    tree = work.git("hash-object", "-w", "-t", "tree", "--stdin", "--literally", stdin=raw)
    commit = work.git("hash-object", "-w", "-t", "commit", "--stdin", "--literally", stdin=make_commit_object(tree))
    repository = work.repository()
    with pytest.raises(GitError) as caught:
        repository.read_file(repository.resolve(commit), work.folder / ".." / "secret")
    assert caught.value.code == "outside"
    os.symlink("../secret", work.folder / LOCK)  # noqa: PTH211
    assert repository.read_file(repository.resolve(commit), work.folder / LOCK, current_data=b"secret") is None
