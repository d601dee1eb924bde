"""A repository with several roots, and the documented commands that review a change to its rules."""

import re
import shlex
from dataclasses import dataclass
from pathlib import Path

import yaml
from builders.versioned_releases import LOCK_FILE
from end_to_end.support.repositories.fix_project import ADDRESS, Project, require_widget
from fakes.git_commands import git
from servers.installed import CommandResult

ROOT = Path(__file__).parents[4]
POLICY = ".lockwarden.hcl"
APPROVALS = ".lockwarden/approvals.hcl"
MAIN = "refs/remotes/origin/main"
BACKEND = 'terraform {\n  backend "local" {}\n}\n'


def render_ban(version: str) -> str:
    return f'deny {{\n  providers = ["acme/widget"]\n  versions = "{version}"\n  reason = "Advisory"\n}}\n'


def read_ci_arguments() -> list[str]:
    """Return the command of the GitLab recipe, with main as its base and without its report files."""
    command = re.search(r"lockwarden (check .*?) --base=refs/remotes/origin/target", (ROOT / "docs/ci.md").read_text())
    return [*command[1].split(), "--base", MAIN]


@dataclass
class Team:
    project: Project

    @classmethod
    def create(cls, project: Project, **releases: str) -> Team:
        """Write a root for each release. Nothing is committed yet."""
        project.lock_file.unlink(missing_ok=True)
        (project.directory / "main.tf").unlink(missing_ok=True)
        team = cls(project)
        for root, release in releases.items():
            team.lock(root, release)
        return team

    def lock(self, root: str, release: str, *extra: str, **options) -> None:
        text = self.project.render(release, *extra, **options)
        self.project.write({f"{root}/main.tf": require_widget() + BACKEND, f"{root}/{LOCK_FILE}": text})

    def fingerprint(self, release: str) -> str:
        return self.project.releases[release].offered[0].fingerprint

    def render_pins(self, *releases: str) -> str:
        return "".join(
            f'signing_key "{self.fingerprint(name)}" {{\nproviders = ["{ADDRESS}"]\n}}\n' for name in releases
        )

    def git(self, *arguments: str) -> str:
        return git(self.project.directory, *arguments)

    def merge(self, files: dict[str, str] | None = None) -> None:
        """Commit everything, and make that commit the base."""
        self.project.write(files or {})
        self.project.commit()
        self.git("update-ref", MAIN, "HEAD")

    def run(self, *arguments: str, expected: int | None = 0) -> CommandResult:
        return self.project.lockwarden.run(*arguments, folder=self.project.directory, expected=expected)

    def review(self, *options: str, expected: int | None = 0) -> CommandResult:
        return self.run(*read_ci_arguments(), *options, expected=expected)

    def run_hook(self, *options: str, expected: int | None = 0) -> CommandResult:
        """Run the hook as pre-commit does, on the staged files that were not deleted."""
        hook = yaml.safe_load((ROOT / ".pre-commit-hooks.yaml").read_text())[0]
        arguments = shlex.split(hook["entry"].partition("lockwarden.cli ")[2])
        staged = self.git("diff", "-z", "--cached", "--name-only", "--diff-filter=d").split("\0")[:-1]
        return self.run(*arguments, *options, *hook["args"], *staged, expected=expected)


def list_effects(report: dict) -> dict[str, str]:
    """Return the effect of the new rules on each root."""
    return {str(Path(root["path"]).parent): root["effect"] for root in report["rules"]["roots"]}
