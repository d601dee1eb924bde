"""Fixtures for the adversarial tests."""

import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest
from adversarial.attack import Attack
from adversarial.committed import Commit
from adversarial.injection import inject_payload
from adversarial.parties import Parties
from adversarial.scene import Scene
from fakes.git_commands import NO_MAINTENANCE
from servers.https import HttpsServer

from lockwarden.demo.keys import KeyMaker


@pytest.fixture(scope="session")
def parties(key_maker: KeyMaker) -> Parties:
    return Parties.make(key_maker)


@pytest.fixture
def scene(https_server: HttpsServer, program_environment: Callable[..., dict[str, str]], tmp_path: Path) -> Scene:
    folder, temporary = tmp_path / "configuration", tmp_path / "temporary"
    folder.mkdir()
    temporary.mkdir()
    environment = program_environment(TMPDIR=str(temporary))
    return Scene(server=https_server, environment=environment, folder=folder)


@pytest.fixture
def hostile(scene: Scene, parties: Parties) -> Scene:
    """A scene with escape sequences and markup in every untrusted text field."""
    inject_payload(scene, parties)
    return scene


@pytest.fixture
def attack(scene: Scene, parties: Parties) -> Attack:
    return Attack(scene, parties)


@pytest.fixture
def commit(scene: Scene) -> Commit:
    """Initialise a repository in the scene's directory and return a function that commits all files."""

    def git(*arguments: str) -> None:
        config = (
            "-c",
            "user.name=Ada",
            "-c",
            "user.email=ada@example.test",
            "-c",
            "commit.gpgsign=false",
            *NO_MAINTENANCE,
        )
        subprocess.run(["git", *config, *arguments], cwd=scene.folder, check=True, capture_output=True)

    git("init", "-q", "-b", "main")

    def commit() -> None:
        git("add", "-A")
        git("commit", "-q", "-m", "one")

    return commit
