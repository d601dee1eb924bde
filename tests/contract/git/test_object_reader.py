"""Tests for the persistent `git cat-file` process."""

from __future__ import annotations

import gc
import os
from pathlib import Path

import pytest
from contract.git.repositories import LOCK, Work, lock_text

from lockwarden.core.git.objects import read_object, read_object_sizes, resolve_commit_id, resolve_object_id
from lockwarden.core.git.repository import Repository, find_repository
from lockwarden.core.values.errors import GitError


def opened(work: Work) -> Repository:
    work.write(LOCK, lock_text())
    work.commit()
    repository = find_repository(work.folder, work.environ)
    assert repository is not None
    return repository


def children() -> set[str]:
    return set(Path(f"/proc/self/task/{os.getpid()}/children").read_text().split())


def test_many_names_are_looked_up_at_once_and_in_their_order(work: Work) -> None:
    git = opened(work).git
    blob = resolve_object_id(git, f"HEAD:{LOCK}", operation="look")
    sizes = read_object_sizes(git, [blob, "0" * 40] * 500, operation="look")
    assert sizes == [("blob", len(lock_text())), None] * 500
    assert resolve_commit_id(git, "HEAD", operation="look") == work.git("rev-parse", "HEAD")
    assert resolve_commit_id(git, f"HEAD:{LOCK}", operation="look") == ""


def test_an_object_that_ends_like_an_answer_is_read_whole(work: Work) -> None:
    git = opened(work).git
    data = b"x missing\n..0 missing\n" * 3
    work.write("odd", data)
    work.commit()
    blob = resolve_object_id(git, "HEAD:odd", operation="look")
    assert read_object(git, blob, "blob", limit=1000, operation="look") == data


def test_a_git_that_ended_is_started_again(work: Work) -> None:
    git = opened(work).git
    with pytest.raises(GitError):
        resolve_object_id(git, "@{upstream}", operation="look")  # makes Git exit
    assert resolve_object_id(git, "HEAD", operation="look") == work.git("rev-parse", "HEAD")


@pytest.mark.skipif(not Path("/proc/self/task").is_dir(), reason="only Linux tells which processes there are")
def test_no_process_outlives_the_repository_that_it_was_started_for(work: Work) -> None:
    before = children()
    repository = opened(work)
    blob = resolve_object_id(repository.git, f"HEAD:{LOCK}", operation="look")
    read_object(repository.git, blob, "blob", limit=100_000, operation="look")
    assert len(children() - before) == 2
    del repository
    gc.collect()
    assert children() <= before
