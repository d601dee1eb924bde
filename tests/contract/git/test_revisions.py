"""Tests for resolving revisions and reporting invalid ones."""

import hashlib
import shlex
import zlib
from datetime import UTC, datetime

import pytest
from contract.git.repositories import LOCK, Home, WorkTree, lock_text

from lockwarden.core.values.errors import GitError, UnknownRevisionError


def expect_error(work: WorkTree, name: str) -> UnknownRevisionError:
    with pytest.raises(UnknownRevisionError) as caught:
        work.repository().resolve(name)
    return caught.value


def test_revision_metadata_matches_git(home: Home, work: WorkTree) -> None:
    dated = home.at(work.folder)
    dated.environ["GIT_AUTHOR_DATE"] = "2024-02-29T12:30:00+02:00"
    dated.git("commit", "--quiet", "--allow-empty", "-m", "Ändere\tdie Sperrdatei\nzweite Zeile\n\nMore")
    first = work.git("rev-parse", "HEAD")
    second = work.commit("Second")
    work.git("tag", "-a", "-m", "annotated", "v1", first)
    repository = work.repository()
    revision = repository.resolve("v1")
    assert (revision.id, revision.name, revision.parents) == (first, "v1", ())
    assert revision.short == work.git("rev-parse", "--short", first)
    assert revision.subject == work.git("log", "-1", "--format=%s", first)
    assert revision.authored == datetime(2024, 2, 29, 10, 30, tzinfo=UTC)
    for name in ("HEAD", "main", "@", second, second[:10], "HEAD^0", "heads/main", "refs/heads/main"):
        assert repository.resolve(name).id == second
    for name in ("HEAD~1", "main^", "v1^{commit}", "v1"):
        assert repository.resolve(name).id == first
    assert repository.resolve("HEAD").parents == (first,)


@pytest.mark.parametrize(
    "name", ["", "-n", "--all", "--output=/tmp/x", "HEAD\n", "a\0b", "\x1b[2J", "\x9b1m", "x" * 2000]
)
def test_malformed_revision_is_rejected(work: WorkTree, name: str) -> None:
    work.commit()
    error = expect_error(work, name)
    assert error.code == "bad-revision"
    assert error.hint
    assert error.message.isprintable()
    assert len(error.message) < 1200


@pytest.mark.parametrize(
    "name", ["nope", "HEAD~5", "HEAD..main", "^main", "main^@", "main^!", "@{upstream}", "a b", "f" * 40]
)
def test_range_or_missing_revision_is_unknown(work: WorkTree, name: str) -> None:
    work.commit()
    work.commit()
    error = expect_error(work, name)
    assert error.code == "unknown-revision"
    assert name in error.message
    assert error.hint


def test_head_is_unknown_in_empty_repository(work: WorkTree) -> None:
    assert expect_error(work, "HEAD").code == "unknown-revision"


def test_non_commit_object_is_rejected(work: WorkTree) -> None:
    work.write(LOCK, lock_text())
    work.commit()
    work.git("tag", "-a", "-m", "a file", "odd", f"HEAD:{LOCK}")
    for name, kind in ((f"HEAD:{LOCK}", "blob"), ("HEAD^{tree}", "tree"), ("odd", "tag"), (f":{LOCK}", "blob")):
        error = expect_error(work, name)
        assert error.code == "not-a-commit"
        assert f"is a Git {kind}" in error.message


def test_ambiguous_short_id_lists_candidates(work: WorkTree) -> None:
    work.commit("first")
    tree = work.git("rev-parse", "HEAD^{tree}")
    seen: dict[str, bytes] = {}
    for number in range(100_000):
        raw = f"tree {tree}\nauthor A <a@x> 1 +0000\ncommitter A <a@x> 1 +0000\n\nCommit {number}\n".encode()
        prefix = hashlib.sha1(b"commit %d\0" % len(raw) + raw).hexdigest()[:6]
        if prefix in seen:
            break
        seen[prefix] = raw
    for content in (raw, seen[prefix]):
        assert work.git("hash-object", "-w", "-t", "commit", "--stdin", stdin=content).startswith(prefix)
    error = expect_error(work, prefix)
    assert error.code == "ambiguous-revision"
    for content in (raw, seen[prefix]):
        assert hashlib.sha1(b"commit %d\0" % len(content) + content).hexdigest() in error.message
    blob = work.git("hash-object", "-w", "--stdin", stdin=b"a blob")
    assert work.repository().resolve(work.git("rev-parse", "HEAD")[:12]).subject == "first"
    assert expect_error(work, blob[:12]).code == "not-a-commit"


def test_non_ascii_and_non_utf8_names_resolve(work: WorkTree) -> None:
    id_ = work.commit()
    for name in ("größe/日本", "caf\udce9"):
        work.git("branch", name)
        assert work.repository().resolve(name).id == id_


def test_shallow_clone_hint_has_working_fetch_command(home: Home, work: WorkTree) -> None:
    first = work.commit("first")
    work.git("branch", "base", work.commit("second"))
    work.commit("third")
    clone = home.clone(work.folder, "clone", "--depth=1")
    assert clone.repository().resolve("HEAD").parents == ()
    assert "--deepen=" in expect_error(clone, "HEAD~1").hint
    for name, subject in (("origin/base", "second"), (first, "first")):
        clone = home.clone(work.folder, subject, "--depth=1")
        error = expect_error(clone, name)
        assert error.code == "unknown-revision"
        assert "shallow clone" in error.message
        command = error.hint.split("`")[1]
        assert command.startswith("git fetch --depth=2147483647 origin ")
        clone.git(*shlex.split(command)[1:])
        assert clone.repository().resolve(name).subject == subject


def test_hint_for_unfetched_branch_has_a_working_fetch_command(home: Home, work: WorkTree) -> None:
    work.commit("first")
    clone = home.clone(work.folder, "clone", "--single-branch")
    work.git("branch", "later")
    error = expect_error(clone, "origin/later")
    assert "shallow" not in error.message
    clone.git(*shlex.split(error.hint.split("`")[1])[1:])
    assert clone.repository().resolve("origin/later").subject == "first"


def test_commit_missing_from_partial_clone_is_not_fetched(home: Home, work: WorkTree) -> None:
    work.git("config", "uploadpack.allowFilter", "true")
    work.commit()
    clone = home.clone(work.folder, "clone", "--filter=blob:none")
    later = work.commit("later")
    assert expect_error(clone, later).code == "unknown-revision"


def test_malformed_commit_metadata_is_tolerated(work: WorkTree) -> None:
    tree = work.git("hash-object", "-w", "-t", "tree", "/dev/null")
    raw = (
        f"tree {tree}\nauthor \x1b[31mEve <e@x> 99999999999999999999 +9999\ncommitter E <e@x> 1 +0000\n"
        f"encoding ISO-8859-1\n\n\x1b]0;caf\xe9\x07 {'x' * 3000}\r\n"
    ).encode("latin-1")
    id_ = work.git("hash-object", "-w", "-t", "commit", "--stdin", "--literally", stdin=raw)
    revision = work.repository().resolve(id_)
    assert revision.subject.startswith("\x1b]0;café\x07 xxx")
    assert len(revision.subject) == 500
    assert revision.authored is None or revision.authored > datetime(2100, 1, 1, tzinfo=UTC)


@pytest.mark.parametrize("content", [b"nonsense", b"", zlib.compress(b"commit 5\0hello")])
def test_corrupt_commit_is_reported_as_damaged(work: WorkTree, content: bytes) -> None:
    id_ = work.commit()
    object_file = work.folder / ".git" / "objects" / id_[:2] / id_[2:]
    object_file.chmod(0o644)
    repository = work.repository()
    object_file.write_bytes(content)
    with pytest.raises(GitError) as caught:
        repository.resolve(id_)
    assert caught.value.code == "damaged"
    assert "git fsck" in caught.value.hint


def test_deleted_head_is_reported_as_not_a_repository(work: WorkTree) -> None:
    work.commit()
    repository = work.repository()
    (work.folder / ".git" / "HEAD").unlink()
    with pytest.raises(GitError) as caught:
        repository.resolve("main")
    assert caught.value.code == "not-a-repository"


def test_unsupported_repository_format_is_reported(work: WorkTree) -> None:
    work.git("config", "core.repositoryFormatVersion", "99")
    with pytest.raises(GitError, match="99"):
        work.repository()


class TestMergeBase:
    def test_excludes_later_commits_on_base(self, work: WorkTree) -> None:
        shared = work.commit("shared")
        work.git("switch", "--quiet", "--create", "topic")
        work.commit("of the topic")
        work.git("switch", "--quiet", "main")
        work.commit("of main, later")
        work.git("switch", "--quiet", "topic")
        repository = work.repository()
        merge_base = repository.find_merge_base(repository.resolve("main"))
        assert (merge_base.id, merge_base.name) == (shared, "main")

    def test_ancestor_is_returned_unchanged(self, work: WorkTree) -> None:
        work.commit()
        work.commit()
        repository = work.repository()
        earlier = repository.resolve("HEAD~1")
        assert repository.find_merge_base(earlier) == earlier

    def test_unrelated_revision_is_returned_unchanged(self, work: WorkTree) -> None:
        work.commit()
        work.git("switch", "--quiet", "--orphan", "other")
        work.commit("another beginning")
        repository = work.repository()
        main = repository.resolve("main")
        assert repository.find_merge_base(main) == main
