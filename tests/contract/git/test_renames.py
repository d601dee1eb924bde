"""Tests for detecting committed and uncommitted lock file renames."""

import shutil

import pytest
from contract.git.repositories import LOCK, Home, WorkTree, lock_text

from lockwarden.core.workspace.git.model import FileAtRevision, GitLimits
from lockwarden.core.workspace.git.renames import compute_similarity

TEN_HASHES = tuple(f"zh:{number:064x}" for number in range(10))


def read_at_revision(work: WorkTree, name: str, path: str, *, limits: GitLimits | None = None) -> FileAtRevision | None:
    repository = work.repository(limits=limits)
    file = work.folder / path
    return repository.read_file(repository.resolve(name), file, current_data=file.read_bytes())


def find_old_path(work: WorkTree, name: str, path: str) -> str | None:
    file = read_at_revision(work, name, path)
    return None if file is None else file.renamed_from


def move(work: WorkTree, old: str, new: str) -> None:
    (work.folder / new).parent.mkdir(parents=True, exist_ok=True)
    (work.folder / old).rename(work.folder / new)


@pytest.mark.parametrize("committed", [True, False])
def test_moved_file_is_found_at_old_path(work: WorkTree, committed: bool) -> None:
    work.write(f"infra/{LOCK}", lock_text())
    base = work.commit()
    move(work, f"infra/{LOCK}", f"live/eu/{LOCK}")
    if committed:
        work.commit()
    file = read_at_revision(work, base, f"live/eu/{LOCK}")
    assert file is not None
    assert (file.path, file.renamed_from, file.data) == (f"live/eu/{LOCK}", f"infra/{LOCK}", lock_text())


@pytest.mark.parametrize("committed", [True, False])
def test_modified_rename_requires_half_similarity(work: WorkTree, committed: bool) -> None:
    work.write(f"infra/{LOCK}", lock_text(*TEN_HASHES))
    base = work.commit()
    move(work, f"infra/{LOCK}", f"live/{LOCK}")
    work.write(f"live/{LOCK}", lock_text(*TEN_HASHES[:6], *(f"zh:{number:064x}" for number in range(20, 24))))
    if committed:
        work.commit()
        assert work.git("diff", "--name-status", "-M", base, "HEAD").startswith("R0")
    assert find_old_path(work, base, f"live/{LOCK}") == f"infra/{LOCK}"
    work.write(f"live/{LOCK}", lock_text(*TEN_HASHES[:2], *(f"zh:{number:064x}" for number in range(20, 28))))
    assert read_at_revision(work, base, f"live/{LOCK}") is None


def test_copy_is_not_a_rename(work: WorkTree) -> None:
    work.write(f"infra/{LOCK}", lock_text())
    base = work.commit()
    work.write(f"live/{LOCK}", lock_text())
    assert read_at_revision(work, base, f"live/{LOCK}") is None
    work.commit()
    assert read_at_revision(work, base, f"live/{LOCK}") is None


def test_rename_detection_requires_current_data(work: WorkTree) -> None:
    work.write(f"infra/{LOCK}", lock_text())
    base = work.commit()
    move(work, f"infra/{LOCK}", f"live/{LOCK}")
    assert work.read_at(base, f"live/{LOCK}") is None


def test_different_filename_requires_identical_content(work: WorkTree) -> None:
    work.write("locks/eu.hcl", lock_text(*TEN_HASHES))
    base = work.commit()
    move(work, "locks/eu.hcl", LOCK)
    assert find_old_path(work, base, LOCK) == "locks/eu.hcl"
    work.write(LOCK, lock_text(*TEN_HASHES, "h1:more"))
    assert read_at_revision(work, base, LOCK) is None


def test_empty_files_do_not_match(work: WorkTree) -> None:
    work.write("folder/.gitkeep", b"")
    base = work.commit()
    move(work, "folder/.gitkeep", LOCK)
    assert read_at_revision(work, base, LOCK) is None


def test_identical_candidates_are_ranked_by_path(work: WorkTree) -> None:
    for region in ("eu", "us", "ap"):
        work.write(f"infra/{region}/{LOCK}", lock_text())
    base = work.commit()
    move(work, "infra", "live/all")
    for region in ("eu", "us", "ap"):
        assert find_old_path(work, base, f"live/all/{region}/{LOCK}") == f"infra/{region}/{LOCK}"


def test_content_similarity_outranks_path_similarity(work: WorkTree) -> None:
    work.write(f"live/a/{LOCK}", lock_text(*TEN_HASHES[:8]))
    work.write(f"far/away/{LOCK}", lock_text(*TEN_HASHES))
    work.write(f"live/b/{LOCK}", lock_text(*TEN_HASHES[:6]))
    base = work.commit()
    for directory in ("live/a", "far", "live/b"):
        shutil.rmtree(work.folder / directory)
    work.write(f"live/c/{LOCK}", lock_text(*TEN_HASHES))
    assert find_old_path(work, base, f"live/c/{LOCK}") == f"far/away/{LOCK}"
    work.write(f"live/c/{LOCK}", lock_text(*TEN_HASHES, "h1:more"))
    assert find_old_path(work, base, f"live/c/{LOCK}") == f"far/away/{LOCK}"
    work.write(f"live/c/{LOCK}", lock_text(*TEN_HASHES[:7]))
    assert find_old_path(work, base, f"live/c/{LOCK}") == f"live/a/{LOCK}"


def test_rename_detection_ignores_line_endings(work: WorkTree) -> None:
    work.write(f"infra/{LOCK}", lock_text())
    base = work.commit()
    shutil.rmtree(work.folder / "infra")
    work.write(f"live/{LOCK}", lock_text().replace(b"\n", b"\r\n"))
    assert find_old_path(work, base, f"live/{LOCK}") == f"infra/{LOCK}"
    work.write(f"live/{LOCK}", lock_text(*TEN_HASHES, "h1:more").replace(b"\n", b"\r\n"))
    assert find_old_path(work, base, f"live/{LOCK}") == f"infra/{LOCK}"


def test_sparse_checkout_omission_is_not_a_rename(work: WorkTree) -> None:
    work.write(f"infra/{LOCK}", lock_text())
    base = work.commit()
    work.git("sparse-checkout", "set", "live")
    assert not (work.folder / "infra").exists()
    work.write(f"live/{LOCK}", lock_text())
    assert read_at_revision(work, base, f"live/{LOCK}") is None


def test_symlink_is_not_a_rename_candidate(work: WorkTree) -> None:
    (work.folder / "a").mkdir()
    (work.folder / "a" / LOCK).symlink_to("x")
    base = work.commit()
    shutil.rmtree(work.folder / "a")
    work.write(f"b/{LOCK}", b"x")
    assert read_at_revision(work, base, f"b/{LOCK}") is None


def test_much_larger_file_is_not_a_rename_candidate(work: WorkTree) -> None:
    work.write(f"infra/{LOCK}", lock_text() * 20)
    base = work.commit()
    shutil.rmtree(work.folder / "infra")
    work.write(f"live/{LOCK}", lock_text())
    assert read_at_revision(work, base, f"live/{LOCK}") is None


def test_object_id_in_filename_is_ignored(work: WorkTree) -> None:
    id_ = work.git("hash-object", "--stdin", stdin=lock_text())
    work.write(f"x {id_}\ty", lock_text(*TEN_HASHES, "h1:more"))
    base = work.commit()
    (work.folder / f"x {id_}\ty").unlink()
    work.write(LOCK, lock_text())
    assert read_at_revision(work, base, LOCK) is None


def test_candidate_limit_applies(work: WorkTree) -> None:
    work.write(f"a/{LOCK}", lock_text(*TEN_HASHES[:5], name="other"))
    work.write(f"b/{LOCK}", lock_text(*TEN_HASHES))
    base = work.commit()
    for directory in ("a", "b"):
        shutil.rmtree(work.folder / directory)
    work.write(f"c/{LOCK}", lock_text(*TEN_HASHES, "h1:more"))
    assert find_old_path(work, base, f"c/{LOCK}") == f"b/{LOCK}"
    file = read_at_revision(work, base, f"c/{LOCK}", limits=GitLimits(candidates=1))
    assert file is None


def test_rename_is_detected_in_sha256_repository(home: Home) -> None:
    work = home.init("sha256", "--object-format=sha256")
    work.write("locks/one.hcl", lock_text())
    base = work.commit()
    move(work, "locks/one.hcl", LOCK)
    assert find_old_path(work, base, LOCK) == "locks/one.hcl"


def test_similarity_is_the_share_of_common_lines() -> None:
    assert compute_similarity(b"", b"") == 1.0
    assert compute_similarity(b"", b"x\n") == 0.0
    assert compute_similarity(b"aaa\nbbb\n", b"bbb\r\naaa") == 1.0
    assert compute_similarity(b"aaa\nbbb\n", b"aaa\nccc\n") == 0.5
    assert compute_similarity(b"aaa\n", b"aaa\naaa\naaa\naaa\n") == 0.25
