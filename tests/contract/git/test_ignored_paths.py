"""The ignored paths that are derived from a survey are those that Git itself reports."""

import errno
import os
import random
import shutil
from pathlib import Path

import pytest
from contract.git.repositories import Home, WorkTree

from lockwarden.core.system.spelling import fold_name
from lockwarden.core.values.errors import GitError
from lockwarden.core.workspace.git import spelling as git_spelling
from lockwarden.core.workspace.git.changes import ChangedPaths
from lockwarden.core.workspace.git.sharing import share_git_results
from lockwarden.core.workspace.git.survey import DirectoryListing, survey_directory

DIRECTORIES = ("a", "A", "é", "two words", ":(top)", "[a]*", ".hidden", "build", "node_modules")
FILES = ("main.tf", "generated.tf", "debug.log", "keep.log", "line\nbreak", ".DS_Store")
RULES = b"build/\nnode_modules\ngenerated.tf\n*.log\n!keep.log\n.DS_Store\n"


@pytest.fixture
def list_ignored(work: WorkTree):
    work.write(".gitignore", RULES)

    def list_ignored() -> set[str]:
        with share_git_results():
            survey_directory(work.folder)
            repository = work.repository()
            return {path.removeprefix(repository.root_prefix) for path in ChangedPaths(repository, []).ignored}

    return list_ignored


def add_files(work: WorkTree, chance: random.Random, count: int) -> list[Path]:
    paths = []
    for _ in range(count):
        path = work.folder.joinpath(*chance.choices(DIRECTORIES, k=chance.randrange(4)), chance.choice(FILES))
        if not os.path.lexists(path):
            path.parent.mkdir(parents=True, exist_ok=True)
            if chance.random() < 0.2:
                path.symlink_to(chance.choice(("missing", "..")))
            else:
                path.touch()
            paths.append(path)
    return paths


def select_outermost(paths: set[str]) -> set[str]:
    return {path for path in paths if paths.isdisjoint(map(str, Path(path).parents))}


@pytest.mark.parametrize("seed", range(20))
def test_generated_layout_has_the_files_that_git_ignores(work: WorkTree, list_ignored, seed: int) -> None:
    chance = random.Random(seed)
    tracked = add_files(work, chance, 15)
    work.git("add", "--force", ".")
    for path in tracked[:4]:
        path.unlink()
    add_files(work, chance, 80)

    for _ in range(30):
        work.folder.joinpath(*chance.choices(DIRECTORIES, k=chance.randint(1, 4))).mkdir(parents=True, exist_ok=True)

    listed = work.git("ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory")
    expected = select_outermost({path.removesuffix("/") for path in listed.split("\0")[:-1]})
    assert expected
    assert select_outermost(list_ignored()) == expected


def test_directory_stands_for_everything_in_it(work: WorkTree, list_ignored) -> None:
    for name in ("prod/main.tf", "prod/build/deep/a.tf", "prod/build/b.tf", "logs/deep/debug.log"):
        work.write(name, b"")
    assert list_ignored() == {"prod/build", "logs", "logs/deep", "logs/deep/debug.log"}


def test_failure_of_git_is_an_error(work: WorkTree) -> None:
    (work.folder / "build").mkdir()
    with share_git_results():
        survey_directory(work.folder)
        paths = ChangedPaths(work.repository(), [])
        assert not paths.names
        work.write(".git/config", b"damaged [")
        with pytest.raises(GitError):
            assert paths.ignored


def test_ignored_path_can_replace_a_tracked_one_of_the_other_kind(work: WorkTree, list_ignored) -> None:
    work.write("code", b"")
    work.write("debug.log/main.tf", b"")
    work.git("add", "--force", ".")
    (work.folder / "code").unlink()
    work.write("code/generated.tf", b"")
    shutil.rmtree(work.folder / "debug.log")
    work.write("debug.log", b"")
    assert select_outermost(list_ignored()) == {"code", "debug.log"}


def test_empty_directory_is_ignored_only_by_a_rule(work: WorkTree, list_ignored) -> None:
    """Otherwise every change would affect a root in which an empty `tests` is left."""
    work.write("prod/main.tf", b"")
    work.commit()
    (work.folder / "prod/tests/fixtures").mkdir(parents=True)
    (work.folder / "prod/build").mkdir()
    assert list_ignored() == {"prod/build"}

    work.write("prod/tests/.DS_Store", b"")
    assert list_ignored() == {"prod/build", "prod/tests/.DS_Store"}


def test_symlink_counts_as_a_file_wherever_it_leads(work: WorkTree, list_ignored) -> None:
    (work.folder / "empty").mkdir()
    (work.folder / "build").mkdir()
    (work.folder / "build/link").symlink_to("../empty")
    assert list_ignored() == {"build"}


def test_listing_notes_a_symlink_in_any_position(tmp_path: Path) -> None:
    (tmp_path / "file").touch()
    (tmp_path / "link").symlink_to("file")
    with os.scandir(tmp_path) as listing:
        entries = list(listing)
    assert DirectoryListing.from_entries(entries).has_symlink
    assert DirectoryListing.from_entries(reversed(entries)).has_symlink


def test_unreadable_directory_is_ignored_by_its_rule(work: WorkTree, list_ignored, monkeypatch) -> None:
    (work.folder / "build").mkdir()
    (work.folder / "other-build").mkdir()
    scandir = os.scandir

    def refuse_build(path):
        if os.fsdecode(path).endswith("build"):
            raise PermissionError(errno.EACCES, "Permission denied")
        return scandir(path)

    with monkeypatch.context() as patches:
        patches.setattr("os.scandir", refuse_build)  # Root ignores modes.
        assert list_ignored() == {"build"}


def test_deleted_directory_and_nested_clone_are_not_ignored(work: WorkTree, home: Home, list_ignored) -> None:
    work.write("old/main.tf", b"")
    work.commit()
    shutil.rmtree(work.folder / "old")
    home.init(f"{work.folder.name}/clone").write("debug.log", b"")
    assert list_ignored() == set()


@pytest.mark.parametrize("name", ["prod", "prod/main.tf", "library"])
def test_tracked_path_with_another_spelling_on_disk_is_not_ignored(
    work: WorkTree, list_ignored, monkeypatch, name: str
) -> None:
    """The case-insensitive disk is simulated, so a rule must keep Git from listing the new spelling."""
    work.write("prod/main.tf", b"")
    work.write(".gitignore", b"PROD\nMAIN.TF\nLIBRARY\n")
    work.git("-c", "core.ignoreCase=false", "add", ".")
    work.git("update-index", "--add", "--cacheinfo", f"160000,{'1' * 40},library")
    (work.folder / "library").mkdir()
    path = work.folder / name
    path.rename(path.with_name(path.name.upper()))
    monkeypatch.setattr(git_spelling, "is_same_entry", lambda first, second: fold_name(first) == fold_name(second))
    assert list_ignored() == set()
