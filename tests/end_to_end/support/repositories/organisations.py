"""Helpers for building a directory of regular and bare Git clones."""

import subprocess
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

LOCK = ".terraform.lock.hcl"
_GIT_CONFIG = (
    *("-c", "user.name=Ada Example", "-c", "user.email=ada@example.test"),
    *("-c", "init.defaultBranch=main", "-c", "commit.gpgSign=false"),
)


@dataclass(frozen=True, kw_only=True)
class Clones:
    """A directory of Git repositories."""

    folder: Path
    environment: Mapping[str, str]

    def git(self, *args: str, folder: Path | None = None) -> str:
        result = subprocess.run(
            ["git", *_GIT_CONFIG, *args],
            cwd=folder or self.folder,
            env=dict(self.environment),
            capture_output=True,
            text=True,
        )
        assert result.returncode == 0, result.stderr
        return result.stdout.strip()

    def make(self, name: str, files: Mapping[str, str]) -> Path:
        """Create a repository with a working tree and one commit."""
        directory = self.folder / name
        directory.mkdir(parents=True)
        self.git("init", "--quiet", "--template=", folder=directory)
        self.commit(name, files)
        return directory

    def commit(self, name: str, files: Mapping[str, str]) -> str:
        """Commit the files and return the full commit ID."""
        directory = self.folder / name
        for path, text in files.items():
            file = directory / path
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text)
        self.git("add", "--all", folder=directory)
        self.git("commit", "--quiet", "--allow-empty", "--message", "change", folder=directory)
        return self.git("rev-parse", "HEAD", folder=directory)

    def bare(self, name: str, source: str) -> Path:
        """Create a bare clone of the repository `source`."""
        self.git("clone", "--quiet", "--bare", source, name)
        return self.folder / name
