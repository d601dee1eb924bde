"""Commands can read more repositories than they may have open files."""

import shutil
import subprocess

import pytest
from end_to_end.support.repositories.fix_project import Project
from fakes.git_commands import git
from servers.installed import COMMAND_TIMEOUT, PROGRAM

OPEN_FILES = 128
"""Half of the default limit on macOS."""
REPOSITORIES = 150


@pytest.mark.parametrize(
    "command",
    [
        ("organisation", "."),
        ("check", "-r", "--base=HEAD"),
        ("fix", "-r"),
    ],
    ids=" ".join,
)
def test_more_repositories_than_open_files(project: Project, tmp_path, command: tuple[str, ...]) -> None:
    git(project.directory, "init", "--template=")
    git(project.directory, "add", ".")
    git(project.directory, "-c", "user.name=Test", "-c", "user.email=test@example.test", "commit", "-m", "Start")
    clones = tmp_path / "clones"
    for number in range(REPOSITORIES):
        shutil.copytree(project.directory, clones / f"repository-{number}")

    with_limit = ("sh", "-c", f'ulimit -n {OPEN_FILES} && exec "$@"', "sh")
    result = subprocess.run(
        [*with_limit, PROGRAM, *command],
        cwd=clones,
        env=project.lockwarden.environment,
        capture_output=True,
        text=True,
        timeout=COMMAND_TIMEOUT,
    )
    assert result.returncode == 0, result.stderr
    assert f"{REPOSITORIES} " in result.stdout
