"""The action always names its base, and that base gets the tests of a pull request's job."""

import json
import re
from dataclasses import replace
from pathlib import Path

import pytest
from end_to_end.support.ci.ci_action import CHECK_STEP, ROOT, Runner, expand, read_input_default
from end_to_end.support.repositories.fix_project import Project
from end_to_end.support.repositories.rule_changes import MAIN, POLICY, Team
from fakes.git_commands import git

STRANGER = "new, other key"


class Job:
    """The job of a pull request that pins a stranger's key, and locks the stranger's release."""

    def __init__(self, project: Project, directory: Path) -> None:
        project.publish("old", STRANGER)
        team = Team.create(project, dev="old")
        team.merge()
        team.merge({POLICY: team.render_pins("old")})
        team.git("checkout", "-b", "change")
        project.write({POLICY: team.render_pins(STRANGER)})
        team.lock("dev", STRANGER)
        project.commit()
        team.git("checkout", "-B", "main", MAIN)

        self.project, self.workspace = project, directory / "workspace"
        self.head, self.base = (team.git("rev-parse", name).strip() for name in ("change", "main"))
        team.git("clone", "--branch=change", project.directory.as_uri(), str(self.workspace))
        self.runner = Runner(action=ROOT, checkout=self.workspace, temporary=directory / "runner", environment={})
        self.runner.installed()

    def describe(self, event_name: str = "pull_request_target") -> dict[str, str]:
        parent = {"full_name": "acme/infra", "clone_url": self.project.directory.as_uri()}
        head = {"sha": self.head, "repo": {"full_name": "ada/infra"}}
        event = self.runner.temporary / "event.json"
        event.write_text(
            json.dumps({"pull_request": {"head": head, "base": {"ref": "main", "sha": self.base, "repo": parent}}})
        )
        return {
            "GITHUB_EVENT_NAME": event_name,
            "GITHUB_EVENT_PATH": str(event),
            "GITHUB_BASE_REF": "" if event_name == "pull_request_review" else "main",
            "GITHUB_SHA": self.base,
            "GITHUB_WORKSPACE": str(self.workspace),
        }

    def run_action(self, event_name: str = "pull_request_target", *, expected: int, **inputs: str) -> str:
        variables = self.describe(event_name)
        context = {"github.base_ref": variables["GITHUB_BASE_REF"], "github.event.pull_request.base.ref": "main"}
        inputs = {"base": expand(read_input_default("base"), context), "fail_open": "true"} | inputs
        runner = replace(self.runner, environment={**self.project.lockwarden.environment, **variables})
        result = runner.run(CHECK_STEP, **inputs)
        assert result.returncode == expected, result.stdout
        return result.stdout

    def follow(self, output: str) -> None:
        (fetch,) = re.findall(r"`git (fetch [^`]+)`", output)
        git(self.workspace, *fetch.split())

    def run(self, *arguments: str, expected: int) -> None:
        self.project.lockwarden.run(*arguments, folder=self.workspace, expected=expected, **self.describe())


@pytest.fixture
def job(project: Project, tmp_path: Path) -> Job:
    return Job(project, tmp_path)


def test_forks_branch_is_no_base_even_with_fail_open(job: Job) -> None:
    git(job.workspace, "remote", "set-url", "origin", "https://forge.example/ada/infra")
    git(job.workspace, "update-ref", MAIN, "HEAD")
    git(job.workspace, "reflog", "expire", "--expire=all", MAIN)  # As in a new clone of the fork.
    job.follow(job.run_action(expected=2))
    job.run_action(expected=1)


def test_stale_target_is_refused_until_it_is_fetched(job: Job) -> None:
    git(job.workspace, "update-ref", MAIN, f"{MAIN}~1")
    job.run("check", "--branch=change", "--base=origin/main", expected=2)
    job.follow(job.run_action(expected=2))
    job.run_action(expected=1)


def test_checkout_of_the_target_is_refused_whatever_the_base(job: Job) -> None:
    git(job.workspace, "checkout", "main")
    job.run_action(expected=2)
    job.run_action(expected=2, base="HEAD")


def test_command_refuses_only_the_target_as_the_base_of_its_own_checkout(job: Job, tmp_path: Path) -> None:
    git(job.workspace, "checkout", "main")
    job.run("check", "--base=origin/main", expected=2)
    job.run("bundle", f"--base={MAIN}", f"--output={tmp_path / 'evidence.tar'}", expected=2)
    for command in (["fix"], ["modules", "dev"], ["check", "--names-follow"]):
        job.run(*command, f"--base={MAIN}", expected=2)
    job.run("check", "--base=HEAD", expected=0)
    job.run("check", "--branch=change", "--base=origin/main", expected=1)


def test_review_is_compared_with_the_target(job: Job) -> None:
    job.run_action("pull_request_review", expected=1)


def test_review_with_an_emptied_base_is_not_compared(job: Job) -> None:
    job.run_action("pull_request_review", expected=0, base="")
