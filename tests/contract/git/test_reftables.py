"""Reading an installed module's commit from a real reftable, which needs a newer Git than most systems have."""

import os
from pathlib import Path

import pytest
from fakes.git_commands import git

from lockwarden.core.audit.modules.compare import read_installed_commit

NEWER_GIT = Path(__file__).parents[3] / "build/git/conda/bin/git"


@pytest.mark.needs(NEWER_GIT)
def test_commit_is_read_from_a_reftable(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", str(NEWER_GIT.parent), prepend=os.pathsep)
    git(tmp_path, "init", "--ref-format=reftable")
    assert read_installed_commit(tmp_path, os.environ) == ""

    identity = ("-c", "user.name=Ada", "-c", "user.email=ada@example.test")
    git(tmp_path, *identity, "commit", "--allow-empty", "--message=First")
    assert read_installed_commit(tmp_path, os.environ) == git(tmp_path, "rev-parse", "HEAD").strip()
