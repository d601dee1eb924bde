"""A run does not ask Git the same question twice."""

import subprocess
from collections import Counter

import pytest
from end_to_end.support.repositories.fix_project import Project
from fakes.git_commands import git


@pytest.mark.parametrize("arguments", [("--names-follow", "--", "README.md"), ("--recursive",)])
def test_no_git_command_is_repeated(project: Project, monkeypatch: pytest.MonkeyPatch, arguments: tuple[str]) -> None:
    project.commit()
    project.write({"README.md": ""})
    git(project.directory, "add", ".")
    started: Counter[str] = Counter()

    class CountedProcess(subprocess.Popen):
        def __init__(self, command: list[str], **options) -> None:
            if command[0].endswith("/git"):
                started[" ".join(command)] += 1
            super().__init__(command, **options)

    monkeypatch.setattr(subprocess, "Popen", CountedProcess)
    project.check("--base=HEAD", *arguments)
    assert set(started.values()) == {1}, started
