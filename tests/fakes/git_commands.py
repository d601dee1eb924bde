"""Run Git in a test directory, isolated from user and system configuration."""

import os
import subprocess
import tempfile
from functools import cache
from pathlib import Path

NO_MAINTENANCE = ("-c", "maintenance.auto=false")
"""Prevents commits from starting background maintenance."""


def git(folder: Path, *args: str) -> str:
    environment = {"PATH": os.environ["PATH"], "HOME": str(folder), "GIT_CONFIG_NOSYSTEM": "1"}
    return subprocess.run(
        ["git", *NO_MAINTENANCE, *args], cwd=folder, env=environment, check=True, capture_output=True, text=True
    ).stdout


def prepare_repository(folder: Path) -> None:
    """Make sure that the directory is a repository with a user identity."""
    config = folder / ".git/config"
    if not config.parent.exists():
        _copy_template(folder)
    elif not config.is_file() or "@example.test" not in config.read_text():
        _initialise(folder)


def name_the_user_ada(folder: Path) -> None:
    """Give a repository the identity that approvals show. The last value of a setting counts."""
    with (folder / ".git/config").open("a") as config:
        config.write("[user]\n\tname = Ada\n\temail = ada@example.test\n")


def _initialise(folder: Path) -> None:
    git(folder, "init")
    git(folder, "config", "user.name", "Test")
    git(folder, "config", "user.email", "test@example.test")


def _copy_template(folder: Path) -> None:
    """Copy an empty repository that has a user identity, which is faster than running Git three times."""
    for name, content in _build_template().items():
        if content is None:
            (folder / name).mkdir()
        else:
            (folder / name).write_bytes(content)


@cache
def _build_template() -> dict[Path, bytes | None]:
    """Return the contents by relative path, parents first. A directory has none."""
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        _initialise(folder)
        paths = sorted(path for path in folder.rglob("*") if path.suffix != ".sample")
        return {path.relative_to(folder): None if path.is_dir() else path.read_bytes() for path in paths}
