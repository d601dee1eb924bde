"""Real Git repositories with an isolated home directory."""

import os
import subprocess
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

from lockwarden.core.workspace.git.model import GitLimits
from lockwarden.core.workspace.git.repository import Repository, find_repository

LOCK = ".terraform.lock.hcl"
PATH = "/usr/local/bin:/usr/bin:/bin"


def lock_text(*hashes: str, name: str = "widget", version: str = "1.0.0") -> bytes:
    """Build a lock file with one provider. The default is ten dummy hashes."""
    locked = hashes or tuple(f"zh:{number:064x}" for number in range(10))
    lines = [f'provider "registry.opentofu.org/acme/{name}" {{', f'  version = "{version}"', "  hashes = ["]
    return "\n".join([*lines, *(f'    "{hash_}",' for hash_ in locked), "  ]", "}", ""]).encode()


@dataclass(frozen=True, kw_only=True)
class Home:
    """Creates repositories next to an isolated home directory."""

    folder: Path
    extra: Mapping[str, str] = field(default_factory=dict)

    @property
    def environ(self) -> dict[str, str]:
        home = self.folder / "home"
        home.mkdir(exist_ok=True)
        settings = {"HOME": str(home), "PATH": PATH, "GIT_CONFIG_NOSYSTEM": "1"}
        return settings | dict(self.extra)

    def init(self, name: str = "repo", *options: str) -> WorkTree:
        """Create a repository with a `main` branch and a user identity."""
        directory = self.folder / name
        directory.mkdir(parents=True, exist_ok=True)
        work = self.at(directory)
        work.git("init", "--quiet", "--template=", "--initial-branch=main", *options)
        with (directory / ".git" / "config").open("a", encoding="utf-8") as file:
            file.write("[user]\n\tname = Ada Example\n\temail = ada@example.test\n")
        return work

    def at(self, directory: Path) -> WorkTree:
        return WorkTree(folder=directory, environ=self.environ)

    def clone(self, source: Path, name: str, *options: str) -> WorkTree:
        """Clone over file:// so that `--depth` and `--filter` take effect."""
        self.at(self.folder).git("clone", "--quiet", *options, f"file://{source}", name)
        return self.at(self.folder / name)


@dataclass(frozen=True, kw_only=True)
class WorkTree:
    folder: Path
    environ: dict[str, str]

    def git(self, *arguments: str | bytes, stdin: bytes = b"", expected: int | None = 0) -> str:
        """Run Git, assert its exit code, and return stdout without the final newline."""
        result = subprocess.run(
            ["git", *arguments], cwd=self.folder, env=self.environ, input=stdin, capture_output=True, timeout=60
        )
        assert expected is None or result.returncode == expected, result.stderr.decode(errors="replace")
        return os.fsdecode(result.stdout).removesuffix("\n")

    def write(self, name: str, data: bytes) -> Path:
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(data)
        return path

    def commit(self, subject: str = "Change") -> str:
        """Commit all changes and return the commit ID."""
        self.git("add", "--all")
        self.git("commit", "--quiet", "--allow-empty", "-m", subject)
        return self.git("rev-parse", "HEAD")

    def repository(self, path: Path | None = None, *, limits: GitLimits | None = None) -> Repository:
        repository = find_repository(path or self.folder, self.environ, limits=limits)
        assert repository is not None
        return repository

    def read_at(self, name: str, path: str = LOCK) -> bytes | None:
        """Read a file at a revision through Lockwarden's `Repository`."""
        repository = self.repository()
        file = repository.read_file(repository.resolve(name), self.folder / path)
        return None if file is None else file.data
