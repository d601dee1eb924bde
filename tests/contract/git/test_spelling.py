"""Paths get the spelling of the disk or of Git. The case-insensitive disk is simulated."""

import os
import unicodedata

import pytest
from contract.git.repositories import LOCK, WorkTree, lock_text

from lockwarden.core.system import spelling as disk_spelling
from lockwarden.core.system.spelling import fold_name, spell_as_on_disk
from lockwarden.core.workspace.git import spelling as git_spelling

DECOMPOSED = unicodedata.normalize("NFD", "zürich")


@pytest.fixture
def committed(work: WorkTree) -> WorkTree:
    for root in ("envs/prod", "envs/zürich"):
        work.write(f"{root}/{LOCK}", lock_text(name=root))
    work.commit()
    return work


@pytest.fixture
def _ignore_case(monkeypatch: pytest.MonkeyPatch) -> None:
    for module in (git_spelling, disk_spelling):
        monkeypatch.setattr(module, "is_same_entry", lambda first, second: fold_name(first) == fold_name(second))


@pytest.mark.usefixtures("_ignore_case")
@pytest.mark.parametrize(
    ("typed", "expected"),
    [
        ("envs/prod", "envs/prod"),
        ("Envs/PROD", "envs/prod"),
        (f"envs/Prod/{LOCK}", f"envs/prod/{LOCK}"),
        ("ENVS/Prod/New/File", "envs/prod/New/File"),
        (f"envs/{DECOMPOSED}", "envs/zürich"),
        ("Other", "Other"),
    ],
)
def test_known_names_are_respelled(committed: WorkTree, typed: str, expected: str) -> None:
    assert committed.repository().to_git_path(committed.folder / typed) == os.fsencode(expected)
    assert spell_as_on_disk(f"{committed.folder}/./{typed}/") == f"{committed.folder}/./{expected}/"


@pytest.mark.usefixtures("_ignore_case")
def test_relative_path_is_respelled(committed: WorkTree, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(committed.folder)
    assert spell_as_on_disk("ENVS/../Envs/Prod") == "envs/../envs/prod"


@pytest.mark.usefixtures("_ignore_case")
def test_base_version_and_policy_paths_use_the_spelling_of_git(committed: WorkTree) -> None:
    (committed.folder / "envs/prod").rename(committed.folder / "envs/Prod")
    assert committed.read_at("HEAD", f"envs/Prod/{LOCK}") == lock_text(name="envs/prod")
    aliases = committed.repository().get_path_aliases(committed.folder / "envs/Prod" / LOCK)
    assert aliases == (f"envs/prod/{LOCK}".encode(),)


@pytest.mark.usefixtures("_ignore_case")
def test_path_that_git_renamed_to_another_case_is_deleted(committed: WorkTree) -> None:
    blob = committed.git("rev-parse", f"HEAD:envs/prod/{LOCK}")
    committed.git("rm", "--cached", f"envs/prod/{LOCK}")
    committed.git(
        "-c", "core.ignoreCase=false", "update-index", "--add", "--cacheinfo", f"100644,{blob},envs/Prod/{LOCK}"
    )
    repository = committed.repository()
    assert repository.list_deleted_files(repository.resolve("HEAD"), LOCK) == (f"envs/prod/{LOCK}".encode(),)


@pytest.mark.usefixtures("_ignore_case")
def test_exact_spelling_wins_if_git_tracks_several(committed: WorkTree) -> None:
    blob = committed.git("rev-parse", f"HEAD:envs/prod/{LOCK}")
    committed.git(
        "-c", "core.ignoreCase=false", "update-index", "--add", "--cacheinfo", f"100644,{blob},envs/Prod/{LOCK}"
    )
    for name in ("envs/prod", "envs/Prod"):
        assert committed.repository().to_git_path(committed.folder / name) == name.encode()


def test_similar_names_stay_apart_on_a_case_sensitive_disk(committed: WorkTree) -> None:
    if (committed.folder / "ENVS").exists():
        pytest.skip("the temporary directory is case-insensitive")
    committed.write(f"envs/{DECOMPOSED}/{LOCK}", lock_text())
    for name in ("envs/Prod", "envs/Zürich", f"envs/{DECOMPOSED}"):
        assert committed.repository().to_git_path(committed.folder / name) == name.encode()
        assert spell_as_on_disk(f"{committed.folder}/{name}") == f"{committed.folder}/{name}"
