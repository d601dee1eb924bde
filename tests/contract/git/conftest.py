"""Fixtures for an isolated home directory and a Git repository."""

from pathlib import Path

import pytest
from contract.git.repositories import Home, WorkTree


@pytest.fixture
def home(tmp_path: Path) -> Home:
    return Home(folder=tmp_path.resolve())


@pytest.fixture
def work(home: Home) -> WorkTree:
    return home.init()
