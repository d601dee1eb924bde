"""Helpers for checking a branch against the policy and approvals on `main`."""

import os
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from adversarial.parties import Parties
from adversarial.scene import BOTH, Scene, SceneResult, entry, packages, unsigned
from builders.three_providers import HOST
from fakes.git_commands import NO_MAINTENANCE

from lockwarden.demo.lockfile import render_demo_lock_file
from lockwarden.demo.releases import Release

LOCK: Final = ".terraform.lock.hcl"
POLICY: Final = ".lockwarden.hcl"
APPROVALS: Final = ".lockwarden/approvals.hcl"
SIGNED: Final = f'require {{\n  providers = ["{HOST}/acme/*"]\n  signed    = true\n}}\n'
FROM_CHANGE: Final = "approvals {\n  from_change = true\n}\n"
PLANTED: Final = packages("widget", build="theirs")["linux_amd64"].h1
GIT_CONFIG: Final = (
    "-c",
    "user.name=Ada",
    "-c",
    "user.email=ada@example.test",
    "-c",
    "commit.gpgsign=false",
    *NO_MAINTENANCE,
)


def pin_policy(fingerprint: str) -> str:
    """Return a policy that pins one key for all acme providers."""
    return f'signing_key "{fingerprint}" {{\n  providers = ["{HOST}/acme/*"]\n}}\n'


def approval_block(hash_: str = PLANTED, by: str = "Mallory <mallory@example.test>") -> str:
    """Return an approval for a hash of acme/widget 1.0.0."""
    return (
        f'approval "{HOST}/acme/widget" {{\n  version = "1.0.0"\n  hashes  = ["{hash_}"]\n'
        f'  verdict = "unexplained"\n  by      = "{by}"\n  at      = "2026-03-01T05:00:00Z"\n'
        '  reason  = "ours"\n}\n'
    )


@dataclass(frozen=True, kw_only=True)
class ReviewRepo:
    """A Git repository in the scene's directory, checked against its `main` branch."""

    scene: Scene
    release: Release

    @classmethod
    def of(cls, scene: Scene, parties: Parties) -> ReviewRepo:
        """Create an empty repository and serve one valid release."""
        release = parties.release("widget")
        scene.serve(release)
        repo = cls(scene=scene, release=release)
        repo.git("init", "-q", "-b", "main")
        return repo

    @property
    def folder(self) -> Path:
        return self.scene.folder

    def git(self, *args: str, folder: Path | None = None) -> str:
        cwd = folder or self.folder
        result = subprocess.run(["git", *GIT_CONFIG, *args], cwd=cwd, check=True, capture_output=True, text=True)
        return result.stdout.strip()

    def lock(self, *extra: str, release: Release | None = None, comment: str = "") -> str:
        """Return the text of a lock file with the release's hashes plus `extra`."""
        locked = release or self.release
        hashes = [text for package in locked.packages.values() for text in package.hashes]
        return comment + render_demo_lock_file([entry(locked, *hashes, *extra)])

    def write(self, files: dict[str, str], folder: Path | None = None) -> None:
        for name, text in files.items():
            path = (folder or self.folder) / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)

    def commit(self, files: dict[str, str] | None = None, message: str = "a change") -> None:
        self.write(files or {})
        self.git("add", "-A")
        self.git("commit", "-q", "-m", message)

    def branch(self) -> None:
        """Create and switch to the branch under review."""
        self.git("switch", "-q", "-c", "topic")

    def on_main(self, files: dict[str, str]) -> None:
        """Commit files to `main`, then switch back to the branch."""
        self.git("switch", "-q", "main")
        self.commit(files, "main goes on")
        self.git("switch", "-q", "topic")

    def check(self, *args: str | Path, base: str = "main", form: str = "json", path: str = "") -> SceneResult:
        """Run `check` in process and let exceptions propagate."""
        base_args = ("--base", base) if base else ("--no-base",)
        return self.scene.run("check", *([path] if path else []), *base_args, *BOTH, *args, "--format", form)

    def check_main(self, *args: str | Path, base: str = "main", path: str = "") -> SceneResult:
        """Run `check` through `main`, which turns errors into exit code 2."""
        base_args = ("--base", base) if base else ("--no-base",)
        return self.scene.run_main("check", *([path] if path else []), *base_args, *BOTH, *args, "--format", "json")


def serve_with_other_key(forge: ReviewRepo, parties: Parties) -> str:
    """Serve a release signed by the intruder and return a lock file for it."""
    compromised = parties.sign(unsigned("widget"), by=parties.intruder)
    forge.scene.serve(compromised)
    return forge.lock(release=compromised)


def file_problems(result: SceneResult) -> dict[str, dict[str, str]]:
    """Return the file-level problems of the first lock file, by code."""
    return {problem["code"]: problem for problem in result.report["lock_files"][0]["problems"]}


def is_superuser() -> bool:
    return os.geteuid() == 0
