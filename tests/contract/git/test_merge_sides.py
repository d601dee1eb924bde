"""Tests for finding the sides of a merge, rebase or cherry-pick in progress."""

import os

import pytest
from contract.git.repositories import LOCK, Home, WorkTree, lock_text


def make_conflict(work: WorkTree) -> tuple[str, str]:
    """Create conflicting `main` and `feature` branches, check out `main`, and return both commit IDs."""
    work.write(LOCK, lock_text("h1:base"))
    work.commit("Base")
    work.git("checkout", "--quiet", "-b", "feature")
    work.write(LOCK, lock_text("h1:theirs"))
    theirs = work.commit("Theirs")
    work.git("checkout", "--quiet", "main")
    work.write(LOCK, lock_text("h1:ours"))
    return work.commit("Ours"), theirs


def list_sides(work: WorkTree) -> list[tuple[str, str]]:
    return [(side.revision.id, side.label) for side in work.repository().find_merge_sides()]


def test_no_sides_without_operation_in_progress(work: WorkTree) -> None:
    assert list_sides(work) == []
    make_conflict(work)
    assert list_sides(work) == []


def test_merge_sides(work: WorkTree) -> None:
    ours, theirs = make_conflict(work)
    work.git("merge", "feature", expected=1)
    assert list_sides(work) == [(ours, "main, this branch"), (theirs, "feature, being merged")]
    repository = work.repository()
    contents = [repository.read_file(side.revision, work.folder / LOCK) for side in repository.find_merge_sides()]
    assert [content.data for content in contents if content] == [lock_text("h1:ours"), lock_text("h1:theirs")]
    work.git("merge", "--abort")
    assert list_sides(work) == []


def test_commit_without_branch_is_labelled_by_id(work: WorkTree) -> None:
    ours, theirs = make_conflict(work)
    work.git("checkout", "--quiet", "--detach")
    work.git("branch", "--quiet", "-D", "feature")
    work.git("merge", theirs, expected=1)
    assert [label for _, label in list_sides(work)] == [f"{ours[:7]}, this branch", f"{theirs[:7]}, being merged"]


def test_octopus_merge_has_one_side_per_branch(work: WorkTree) -> None:
    base = work.commit("Base")
    ids = []
    for name in ("one", "two"):
        work.git("checkout", "--quiet", "-b", name, base)
        work.write(name, b"x")
        ids.append(work.commit(name))
    work.git("checkout", "--quiet", "main")
    work.write("main", b"x")
    work.commit("Main")
    work.git("merge", "--quiet", "--no-commit", "one", "two")
    assert [id_ for id_, _ in list_sides(work)[1:]] == ids


@pytest.mark.parametrize("backend", ["--merge", "--apply"])
def test_rebase_sides(work: WorkTree, backend: str) -> None:
    ours, theirs = make_conflict(work)
    work.git("checkout", "--quiet", "feature")
    work.git("rebase", backend, "main", expected=1)
    assert list_sides(work) == [
        (ours, f"{ours[:7]}, the rebase target"),
        (theirs, "feature, being rebased"),
    ]


def test_cherry_pick_sides(work: WorkTree) -> None:
    ours, theirs = make_conflict(work)
    work.git("cherry-pick", "feature", expected=1)
    assert list_sides(work) == [(ours, "main, this branch"), (theirs, "feature, being cherry-picked")]


def test_each_worktree_has_its_own_merge(home: Home, work: WorkTree) -> None:
    make_conflict(work)
    work.git("merge", "feature", expected=1)
    work.git("worktree", "add", "--quiet", "-b", "other", str(home.folder / "other"))
    side = home.at(home.folder / "other")
    assert list_sides(side) == []
    side.git("cherry-pick", "feature", expected=1)
    assert [label for _, label in list_sides(side)] == ["other, this branch", "feature, being cherry-picked"]
    assert len(list_sides(work)) == 2


def test_refs_named_like_pseudorefs_are_ignored(work: WorkTree) -> None:
    make_conflict(work)
    for name in ("MERGE_HEAD", "CHERRY_PICK_HEAD"):
        work.git("tag", name)
        work.git("update-ref", f"refs/heads/{name}", "HEAD")
    assert list_sides(work) == []


@pytest.mark.parametrize("content", [b"", b"nonsense\n", b"\0" * 100, b"f" * 40 + b"\n", b"--all\n"])
def test_invalid_merge_head_is_ignored(work: WorkTree, content: bytes) -> None:
    make_conflict(work)
    (work.folder / ".git" / "MERGE_HEAD").write_bytes(content)
    assert list_sides(work) == []


def test_symlinked_merge_head_is_ignored(home: Home, work: WorkTree) -> None:
    _, theirs = make_conflict(work)
    (home.folder / "elsewhere").write_text(theirs, encoding="utf-8")
    (work.folder / ".git" / "MERGE_HEAD").symlink_to(home.folder / "elsewhere")
    assert list_sides(work) == []


def test_fifo_merge_head_does_not_block(work: WorkTree) -> None:
    make_conflict(work)
    os.mkfifo(work.folder / ".git" / "MERGE_HEAD")
    assert list_sides(work) == []
