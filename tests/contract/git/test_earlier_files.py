"""Tests for reading earlier versions of lock files from recent commits."""

import pytest
from contract.git.repositories import LOCK, Home, WorkTree, lock_text

from lockwarden.core.workspace.git import mainline
from lockwarden.core.workspace.git.model import GitLimits


def contents(work: WorkTree, start: str = "HEAD", limits: GitLimits | None = None) -> list[bytes]:
    repository = work.repository(limits=limits)
    return list(repository.iter_earlier_files(repository.resolve_commit(start), LOCK))


@pytest.fixture
def history(work: WorkTree) -> WorkTree:
    """Three commits that alternate between two lock files and also change an unrelated file."""
    for number in range(3):
        work.write(f"{'ab'[number % 2]}/{LOCK}", lock_text(f"h1:{number}"))
        work.write(f"{LOCK}.orig", b"%d" % number)
        work.commit(f"Lock {number}")
    return work


def test_versions_are_unique_and_newest_first(history: WorkTree) -> None:
    latest, first, second = (lock_text(f"h1:{number}") for number in (2, 0, 1))
    assert contents(history) == [latest, first, second]
    assert contents(history, "HEAD~1") == [second, first]
    history.git("rm", "--quiet", f"a/{LOCK}")
    history.commit("Gone")
    assert contents(history)[0] == lock_text("h1:2")


def test_branch_without_lock_files_yields_nothing(work: WorkTree) -> None:
    work.write("main.tf", b"# nothing")
    work.commit("One")
    assert contents(work) == []


def test_symlinks_and_oversized_files_are_skipped(history: WorkTree) -> None:
    (history.folder / f"a/{LOCK}").unlink()
    (history.folder / f"a/{LOCK}").symlink_to("elsewhere")
    history.write(f"b/{LOCK}", lock_text("h1:large", *(f"h1:{n:040}" for n in range(10))))
    history.commit("Other")
    assert contents(history, limits=GitLimits(file_bytes=400)) == [lock_text(f"h1:{number}") for number in (2, 1, 0)]


def test_byte_file_and_commit_limits_apply(history: WorkTree, monkeypatch: pytest.MonkeyPatch) -> None:
    versions = contents(history)
    monkeypatch.setattr(mainline, "MAX_BYTES", len(versions[0]) + 1)
    assert contents(history) == versions[:1]
    monkeypatch.setattr(mainline, "MAX_FILES", 2)
    monkeypatch.setattr(mainline, "MAX_BYTES", 10_000)
    assert contents(history) == versions[:2]
    monkeypatch.setattr(mainline, "MAX_FILES", 1000)
    monkeypatch.setattr(mainline, "MAX_COMMITS", 1)
    assert lock_text("h1:1") not in contents(history)


def test_shallow_clone_yields_available_versions(home: Home) -> None:
    work = home.init("deep")
    work.write(LOCK, lock_text())
    work.commit("One")
    shallow = home.clone(work.folder, "shallow", "--depth=1")
    assert contents(shallow) == [lock_text()]
