"""Reading the checked-out commit of an installed module."""

import os
from pathlib import Path

import pytest
from fakes.git_commands import git, prepare_repository

from lockwarden.core.audit.modules.compare import read_installed_commit

COMMIT = "a" * 40


@pytest.mark.parametrize(
    ("files", "commit"),
    [
        ({"HEAD": f"{COMMIT}\n"}, COMMIT),
        ({"HEAD": f"{'b' * 64}\n"}, "b" * 64),
        ({"HEAD": "ref: refs/heads/main\n", "refs/heads/main": f"{COMMIT}\n"}, COMMIT),
        ({"HEAD": "ref: refs/heads/main\n", "packed-refs": f"# x\n{COMMIT} refs/heads/main\n"}, COMMIT),
        ({"HEAD": "ref: refs/heads/main\n", "packed-refs": f"{COMMIT} refs/heads/other\n"}, ""),
        ({"HEAD": "ref: refs/heads/main\n", "refs/heads/main": "x\n"}, ""),
        ({"HEAD": "ref: refs/heads/../../../main\n", "main": COMMIT}, ""),
        ({"HEAD": "ref: ../main\n"}, ""),
        ({"HEAD": "v1\n"}, ""),
        ({"other": ""}, ""),
        ({}, ""),
    ],
)
def test_commit_is_read_only_from_git_directory(tmp_path: Path, files: dict[str, str], commit: str) -> None:
    for name, text in files.items():
        path = tmp_path / ".git" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    assert read_installed_commit(tmp_path, {}) == commit


def test_symlinks_and_special_files_are_ignored(tmp_path: Path) -> None:
    target = tmp_path / "elsewhere"
    target.mkdir()
    (target / "HEAD").write_text(COMMIT)
    linked, special = tmp_path / "linked", tmp_path / "waiting"
    for path in (linked, special):
        path.mkdir()
    (linked / ".git").symlink_to(target)
    assert read_installed_commit(linked, {}) == ""
    (special / ".git" / "HEAD").mkdir(parents=True)
    assert read_installed_commit(special, {}) == ""
    (special / ".git" / "HEAD").rmdir()
    (special / ".git" / "HEAD").symlink_to(target / "HEAD")
    assert read_installed_commit(special, {}) == ""
    (special / ".git" / "HEAD").unlink()
    os.mkfifo(special / ".git" / "HEAD")
    assert read_installed_commit(special, {}) == ""


def test_broken_reftable_does_not_get_the_commit_of_the_repository_around_it(tmp_path: Path) -> None:
    prepare_repository(tmp_path)
    git(tmp_path, "commit", "--allow-empty", "--message=First")
    package = tmp_path / "package"
    (package / ".git").mkdir(parents=True)
    (package / ".git" / "HEAD").write_text("ref: refs/heads/.invalid\n")
    assert read_installed_commit(package, os.environ) == ""
    assert read_installed_commit(package, {"PATH": str(package)}) == ""
