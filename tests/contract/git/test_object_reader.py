"""Tests for the persistent `git cat-file` process."""

import gc
import os
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from contract.git.repositories import LOCK, Home, WorkTree, lock_text

from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.git.object_reader import MAX_RUNNING_READERS
from lockwarden.core.workspace.git.objects import read_object, read_object_sizes, resolve_commit_id, resolve_object_id
from lockwarden.core.workspace.git.repository import Repository, find_repository


def open_repository(work: WorkTree) -> Repository:
    work.write(LOCK, lock_text())
    work.commit()
    repository = find_repository(work.folder, work.environ)
    assert repository is not None
    return repository


def list_child_pids() -> set[str]:
    return set(Path(f"/proc/self/task/{os.getpid()}/children").read_text().split())


def test_batch_lookup_preserves_order(work: WorkTree) -> None:
    git = open_repository(work).git
    blob = resolve_object_id(git, f"HEAD:{LOCK}", operation="look")
    sizes = read_object_sizes(git, [blob, "0" * 40] * 500, operation="look")
    assert sizes == [("blob", len(lock_text())), None] * 500
    assert resolve_commit_id(git, "HEAD", operation="look") == work.git("rev-parse", "HEAD")
    assert resolve_commit_id(git, f"HEAD:{LOCK}", operation="look") == ""


def test_content_resembling_batch_output_is_read_intact(work: WorkTree) -> None:
    git = open_repository(work).git
    data = b"x missing\n..0 missing\n" * 3
    work.write("odd", data)
    work.commit()
    blob = resolve_object_id(git, "HEAD:odd", operation="look")
    assert read_object(git, blob, "blob", limit=1000, operation="look") == data


def test_cat_file_restarts_after_exit(work: WorkTree) -> None:
    git = open_repository(work).git
    with pytest.raises(GitError):
        resolve_object_id(git, "@{upstream}", operation="look")  # makes Git exit
    assert resolve_object_id(git, "HEAD", operation="look") == work.git("rev-parse", "HEAD")


@pytest.mark.skipif(not Path("/proc/self/task").is_dir(), reason="only Linux tells which processes there are")
def test_processes_exit_when_repository_is_collected(work: WorkTree) -> None:
    before = list_child_pids()
    repository = open_repository(work)
    blob = resolve_object_id(repository.git, f"HEAD:{LOCK}", operation="look")
    read_object(repository.git, blob, "blob", limit=100_000, operation="look")
    assert len(list_child_pids() - before) == 2
    del repository
    gc.collect()
    assert list_child_pids() <= before


@pytest.mark.skipif(not Path("/proc/self/task").is_dir(), reason="only Linux tells which processes there are")
def test_least_recently_used_readers_are_stopped(work: WorkTree) -> None:
    before = list_child_pids()
    busy = open_repository(work).git
    head = resolve_object_id(busy, "HEAD", operation="look")
    (busy_pid,) = list_child_pids() - before
    others = [work.repository().git for _ in range(2 * MAX_RUNNING_READERS)]
    for git in (*others, others[0]):
        assert resolve_object_id(git, "HEAD", operation="look") == head
        assert resolve_object_id(busy, "HEAD", operation="look") == head
    running = list_child_pids() - before
    assert len(running) == MAX_RUNNING_READERS
    assert busy_pid in running


def test_reader_is_not_stopped_while_another_thread_uses_it(home: Home) -> None:
    work = home.init()
    head = work.commit()
    readers = [work.repository().git for _ in range(2 * MAX_RUNNING_READERS)]

    def read_repeatedly(git) -> set[str]:
        return {resolve_object_id(git, "HEAD", operation="look") for _ in range(5)}

    with ThreadPoolExecutor(len(readers)) as pool:
        assert list(pool.map(read_repeatedly, readers)) == [{head}] * len(readers)
