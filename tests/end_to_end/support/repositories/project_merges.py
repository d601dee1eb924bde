"""Leave a project in the middle of a merge that has a conflict."""

import subprocess

import pytest
from end_to_end.support.repositories.fix_project import Project
from fakes.git_commands import git


def start_merge(project: Project, *, base: dict[str, str], ours: dict[str, str], theirs: dict[str, str]) -> None:
    project.write(base)
    project.commit()
    git(project.directory, "branch", "ours")
    for checkout, files in ((["-b", "theirs"], theirs), (["ours"], ours)):
        git(project.directory, "checkout", *checkout)
        project.write(files)
        project.commit()
    with pytest.raises(subprocess.CalledProcessError):
        git(project.directory, "merge", "theirs")
