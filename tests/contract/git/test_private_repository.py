"""A killed review leaves its private repository behind, so that must have no login."""

import os

import pytest
from fakes.git_commands import git, prepare_repository

from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.private.git_directory import write_git_directory


@pytest.mark.parametrize(
    ("url", "copied"),
    [
        ("https://job:sec@ret@git.example.test:8443/infra.git", "https://git.example.test:8443/infra.git"),
        ("https://secret@git.example.test/a@b.git?token=secret", "https://git.example.test/a@b.git"),
        ("git@git.example.test:infra.git", "git@git.example.test:infra.git"),
    ],
)
def test_a_remote_keeps_its_host_but_not_its_login(tmp_path, url, copied):
    own, private = tmp_path / "own", tmp_path / "private"
    own.mkdir()
    prepare_repository(own)
    git(own, "commit", "--allow-empty", "-m", "Start")
    git(own, "remote", "add", "origin", url)

    write_git_directory(Git.create(own, os.environ), private, git(own, "rev-parse", "HEAD").strip())

    assert git(private, "config", "remote.origin.url").strip() == copied
