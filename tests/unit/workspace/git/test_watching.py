"""A watch notices every change to what was read, and nothing else."""

import os
from pathlib import Path

import pytest
from fakes.git_commands import git

from lockwarden.core.system.watching import InputWatch, note_directory, note_file
from lockwarden.core.workspace.git.watching import note_git_state


def watch(directory: Path) -> InputWatch:
    (directory / "main.tf").write_text("a")
    (directory / ".gitignore").write_text("a")
    result = InputWatch()
    with result.recording():
        note_directory(directory)
        note_file(directory / "main.tf")
        note_file(directory / "absent.yaml")
    return result


def edit_and_restore_time(path: Path) -> None:
    status = path.stat()
    while path.stat().st_ctime_ns == status.st_ctime_ns:
        path.write_text("b")
    os.utime(path, ns=(status.st_atime_ns, status.st_mtime_ns))


def create(path: Path) -> None:
    """Wait for the clock of the file system, so that the directory's status differs."""
    before = path.parent.stat().st_ctime_ns
    while path.parent.stat().st_ctime_ns == before:
        path.unlink(missing_ok=True)
        path.touch()


@pytest.mark.parametrize(
    ("edit", "name", "is_noticed"),
    [
        (edit_and_restore_time, "main.tf", True),
        (Path.unlink, "main.tf", True),
        (edit_and_restore_time, ".gitignore", True),
        (create, "absent.yaml", True),
        (create, "other.tf", True),
        (Path.mkdir, "new-root", True),
        (create, ".main.tf.swp", False),
    ],
)
def test_change_is_noticed(tmp_path, edit, name, is_noticed):
    watched = watch(tmp_path)
    assert not watched.has_changed()
    edit(tmp_path / name)
    assert watched.has_changed() is is_noticed


def test_paths_are_recorded_only_on_request(tmp_path):
    watched = watch(tmp_path)
    note_file(tmp_path / "later")
    (tmp_path / "later").touch()
    assert not watched.has_changed()


@pytest.mark.parametrize(
    "command", [("commit", "--allow-empty", "-m", "More"), ("checkout", "--detach"), ("branch", "-f", "team/base")]
)
@pytest.mark.parametrize("name", ["repository", "worktree"])
def test_git_state_is_watched(tmp_path, command, name):
    repository = tmp_path / "repository"
    git(tmp_path, "init", "repository")
    git(repository, "config", "user.name", "Test")
    git(repository, "config", "user.email", "test@example.test")
    git(repository, "commit", "--allow-empty", "-m", "First")
    git(repository, "branch", "team/base")
    git(repository, "commit", "--allow-empty", "-m", "Second")
    git(repository, "worktree", "add", "../worktree")
    watched = InputWatch()
    with watched.recording():
        note_git_state(tmp_path / name)

    git(tmp_path / name, "log")
    assert not watched.has_changed()
    git(tmp_path / name, *command)
    assert watched.has_changed()
