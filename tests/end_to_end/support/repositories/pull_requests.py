"""A Git repository helper that simulates pull requests against a lock file."""

import subprocess
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path

from servers.installed import CommandResult, Lockwarden

from lockwarden.demo.releases import Release

PLATFORM_ARGS = ("--platform", "linux_amd64", "--platform", "darwin_arm64", "--platform", "windows_amd64")


def lock_text(releases: Iterable[Release], *, without: frozenset[str] = frozenset()) -> str:
    """Return a sorted lock file with every hash of the releases except those in `without`."""
    blocks = []
    for release in sorted(releases, key=lambda release: release.address):
        hashes = sorted(
            {hash_ for package in release.packages.values() for hash_ in (package.h1, package.zh)} - without
        )
        rows = "".join(f'    "{hash_}",\n' for hash_ in hashes)
        blocks.append(
            f'provider "{release.address}" {{\n  version = "{release.version}"\n  hashes = [\n{rows}  ]\n}}\n'
        )
    return "\n".join(["# made for a test", "", *blocks])


@dataclass(frozen=True, kw_only=True)
class PullRequest:
    """A working tree whose last commit is the base."""

    folder: Path
    lockwarden: Lockwarden

    @classmethod
    def on(cls, folder: Path, lockwarden: Lockwarden, files: Mapping[str, str]) -> PullRequest:
        """Create a repository with the files committed on `main`."""
        folder.mkdir()
        repo = cls(folder=folder, lockwarden=lockwarden)
        repo.git("init", "--quiet", "--template=", "--initial-branch=main")
        with (folder / ".git" / "config").open("a") as config:
            config.write("[user]\n\tname = Ada Example\n\temail = ada@example.test\n[maintenance]\n\tauto = false\n")
        repo.write(files)
        repo.commit("the lock file as it was")
        return repo

    @property
    def lock_file(self) -> Path:
        return self.folder / ".terraform.lock.hcl"

    def write(self, files: Mapping[str, str]) -> None:
        for name, text in files.items():
            path = self.folder / name
            path.parent.mkdir(exist_ok=True)
            path.write_text(text)

    def swap(self, old: str, new: str) -> None:
        text = self.lock_file.read_text()
        assert old in text
        self.lock_file.write_text(text.replace(old, new, 1))

    def commit(self, message: str) -> None:
        self.git("add", "--all")
        self.git("commit", "--quiet", "--message", message)

    def clone(self, folder: Path) -> PullRequest:
        self.git("clone", "--quiet", str(self.folder), str(folder))
        return PullRequest(folder=folder, lockwarden=self.lockwarden)

    def git(self, *args: str) -> str:
        result = subprocess.run(
            ["git", *args], cwd=self.folder, env=dict(self.lockwarden.environment), capture_output=True, text=True
        )
        assert result.returncode == 0, result.stderr
        return result.stdout

    def check(self, *args: str, expected: int, base: str = "HEAD") -> CommandResult:
        base_args = ("--base", base) if base else ()
        return self.lockwarden.run("check", *base_args, *PLATFORM_ARGS, *args, folder=self.folder, expected=expected)
