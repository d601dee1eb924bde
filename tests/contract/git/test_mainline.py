"""Tests for listing earlier versions of a lock file in the base's first-parent history."""

import pytest
from contract.git.repositories import LOCK, WorkTree, lock_text

from lockwarden.core.workspace.git.repository import Repository

TEN_HASHES = tuple(f"zh:{number:064x}" for number in range(10))


def list_versions(
    work: WorkTree, path: str = LOCK, *, limit: int = 20, current: bytes = b"", repository: Repository | None = None
) -> list[tuple[str, str]]:
    repo = repository or work.repository()
    start = repo.resolve_commit("HEAD")
    history = repo.list_earlier_versions(work.folder / path, limit=limit, current_data=current, start=start)
    return [(revision.revision.subject, revision.path) for revision in history]


def commit_lock_file(work: WorkTree, path: str, *hashes: str, subject: str) -> None:
    (work.folder / path).parent.mkdir(parents=True, exist_ok=True)
    work.write(path, lock_text(*hashes))
    work.commit(subject)


def test_distinct_versions_are_newest_first_up_to_limit(work: WorkTree) -> None:
    other = f"other/{LOCK}"
    for number in range(3):
        commit_lock_file(work, LOCK, f"h1:{number}", subject=f"Lock {number}")
        commit_lock_file(work, other, f"h1:other{number}", subject=f"Other {number}")
    commit_lock_file(work, LOCK, "h1:0", subject="Lock 0 again")
    assert [subject for subject, _ in list_versions(work)] == ["Lock 0 again", "Other 2", "Other 1"]
    assert len(list_versions(work, limit=2)) == 2
    assert [path for _, path in list_versions(work, other)] == [other] * 3


def test_versions_only_on_merged_branch_are_excluded(work: WorkTree) -> None:
    commit_lock_file(work, LOCK, "h1:right", subject="Right")
    work.git("checkout", "--quiet", "-b", "theirs")
    commit_lock_file(work, LOCK, "h1:planted", subject="Planted")
    commit_lock_file(work, LOCK, "h1:right", subject="Taken back")
    commit_lock_file(work, f"other/{LOCK}", "h1:other", subject="And a real change")
    work.git("checkout", "--quiet", "-")
    work.git("merge", "--quiet", "--no-ff", "-m", "Merge theirs", "theirs")
    assert [subject for subject, _ in list_versions(work)] == ["Merge theirs"]


def test_only_renames_since_base_are_followed(work: WorkTree) -> None:
    paths = [f"{name}/{LOCK}" for name in ("one", "two", "three")]
    commit_lock_file(work, paths[0], *TEN_HASHES, subject="One")
    (work.folder / "two").mkdir()
    work.git("mv", paths[0], paths[1])
    commit_lock_file(work, paths[1], *TEN_HASHES, "h1:more", subject="Two")
    assert list_versions(work, paths[1]) == [("Two", paths[1])]
    (work.folder / "two").rename(work.folder / "three")
    current = lock_text(*TEN_HASHES, "h1:more", "h1:most")
    assert list_versions(work, paths[2], current=current) == [("Two", paths[1])]
    assert list_versions(work, "nowhere/else") == []


@pytest.mark.parametrize("name", ["[ab]*?.hcl", "back\\slash.hcl", ":(top)x", "!x"])
def test_path_is_not_treated_as_pattern(work: WorkTree, name: str) -> None:
    commit_lock_file(work, name, "h1:1", subject="Named oddly")
    commit_lock_file(work, "a.hcl", "h1:2", subject="Another")
    assert list_versions(work, name) == [("Named oddly", name)]


def test_path_with_newline_has_no_history(work: WorkTree) -> None:
    commit_lock_file(work, f"two\nlines/{LOCK}", "h1:1", subject="One")
    assert list_versions(work, f"two\nlines/{LOCK}") == []


def test_commit_list_is_shared_by_files_with_same_name(work: WorkTree) -> None:
    paths = [f"{number}/{LOCK}" for number in range(5)]
    for path in paths:
        commit_lock_file(work, path, "h1:1", path, subject=path)
    repository = work.repository()
    assert [list_versions(work, path, repository=repository)[0][1] for path in paths] == paths
    assert len(repository.git.mainlines) == 1


def test_each_file_is_looked_up_once(work: WorkTree, monkeypatch: pytest.MonkeyPatch) -> None:
    paths = [f"{number}/{LOCK}" for number in range(2)]
    for version in ("h1:1", "h1:2"):
        for path in paths:
            commit_lock_file(work, path, version, subject=f"{path} {version}")
    repository = work.repository()
    names: list[str] = []
    look_up = repository.git.reader.look_up

    def record(git, batch, **options):
        names.extend(name for name in batch if name.endswith(LOCK))
        return look_up(git, batch, **options)

    monkeypatch.setattr(repository.git.reader, "look_up", record)
    for path in paths * 3:
        assert [found for _, found in list_versions(work, path, repository=repository)] == [path, path]
    assert len(names) == len(set(names)) == 8
    assert len(list_versions(work, paths[0], limit=1, repository=repository)) == 1


def test_commit_limit_applies(work: WorkTree, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("lockwarden.core.workspace.git.mainline.MAX_MAINLINE_COMMITS", 2)
    for number in range(4):
        commit_lock_file(work, LOCK, f"h1:{number}", subject=f"Lock {number}")
    assert [subject for subject, _ in list_versions(work)] == ["Lock 3", "Lock 2"]
