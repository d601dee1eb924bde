"""A repository with several roots that a test edits while the real TUI is open on it."""

import asyncio
import json
import re
from contextlib import chdir
from dataclasses import dataclass

from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.fix_project import ADDRESS, Project, require_widget
from end_to_end.support.tui.tui_state import audit_in_tui_state
from fakes.driver import Driver, Scenario, drive
from fakes.git_commands import git
from fakes.repositories import build_view
from msgspec.structs import replace

from lockwarden.demo.world import World
from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.state.view import View

BACKEND = 'terraform {\n  backend "local" {}\n}\n'
POLICY = ".lockwarden.hcl"
REJECTIONS = ("Cannot be read", "Do not commit yet", "Not everything was checked")


@dataclass
class LiveRepository:
    project: Project
    world: World

    @classmethod
    def create(cls, project: Project, *releases: str) -> LiveRepository:
        """Commit the roots `network` and `billing` on `main`."""
        project.lock_file.unlink()
        (project.directory / "main.tf").unlink()
        repository = cls(project, project.publish(*releases))
        for root in ("network", "billing"):
            repository.add_root(root)
        project.commit()
        git(project.directory, "branch", "-M", "main")
        return repository

    def add_root(self, root: str) -> None:
        self.require(root, "")
        self.lock(root, "old")

    def require(self, root: str, constraint: str) -> None:
        self.project.write({f"{root}/main.tf": require_widget(constraint) + BACKEND})

    def lock(self, root: str, release: str, *extra: str, **options) -> None:
        self.project.write({f"{root}/{LOCK_FILE}": self.project.render(release, *extra, **options)})

    def delete(self, path: str) -> None:
        (self.project.directory / path).unlink(missing_ok=True)

    def git(self, *arguments: str) -> str:
        return git(self.project.directory, *arguments)

    def fingerprint(self, release: str) -> str:
        return self.project.releases[release].offered[0].fingerprint

    def pin(self, *releases: str) -> None:
        blocks = (f'signing_key "{self.fingerprint(name)}" {{\n  providers = ["{ADDRESS}"]\n}}\n' for name in releases)
        self.project.write({POLICY: "".join(blocks)})

    def open(
        self, scenario: Scenario, *, base: str = "", directory: str = ".", size: tuple[int, int] = (120, 30), **flags
    ) -> int:
        """Run the TUI in a directory of the repository, and return its exit code."""
        with chdir(self.project.directory / directory):
            setup = self.project.build_setup(self.world, paths=(".",), base=base or None, **flags)
            return drive(LockwardenApp(replace(setup, reaction_seconds=0)), scenario, size=size)

    def audit(self, **flags) -> View:
        """Return what the TUI shows once its audit has finished, without starting the app."""
        with chdir(self.project.directory):
            return build_view(audit_in_tui_state(self.project.build_setup(self.world, paths=(".",), **flags)))

    async def run_check(self, base: str) -> tuple[int, str, str]:
        """Return the exit code of `check`, and the label and the counts of its last line.

        Without a base, the TUI's counts describe the state. Its verdict on the commit is separate.
        """
        options = ("--base", base) if base else ("--no-base",)
        run = self.project.lockwarden.run_subprocess
        result = await asyncio.to_thread(run, "check", *options, folder=self.project.directory)
        last_line = result.out.strip().rpartition("\n")[2]
        return result.code, last_line.partition(":")[0], find_counts(last_line)

    async def list_rejected(self, base: str) -> set[str]:
        """Return the lock files for which `check` does not exit with 0."""
        run = self.project.lockwarden.run_subprocess
        arguments = ("check", *(("--base", base) if base else ()), "--format", "json")
        result = await asyncio.to_thread(run, *arguments, folder=self.project.directory)
        if not result.out:
            return set()  # There is no lock file, or the policy is invalid.
        report = json.loads(result.out)
        rejected = {file["path"] for file in report["lock_files"] if file["answer"] in REJECTIONS}
        assert bool(rejected) <= bool(result.code)
        return rejected


def find_counts(text: str) -> str:
    return ", ".join(re.findall(r"\d+ (?:error|warning)s?", text))


async def follow_disk(driver: Driver) -> None:
    """Do what the next poll would, and wait for the result."""
    await driver.app.loader.poll()
    await driver.settle()
