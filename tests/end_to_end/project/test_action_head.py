"""The action refuses to check anything but the push that the event is about."""

import json
import os
import subprocess
from dataclasses import replace
from pathlib import Path

import pytest
from end_to_end.support.ci.ci_action import CHECK_STEP, ROOT, Runner
from end_to_end.support.repositories.fix_project import Project
from fakes.git_commands import git


@pytest.fixture
def commits(project: Project) -> dict[str, str]:
    """Two pushes to a pull request, GitHub's merge commit for each, and a commit that a workflow added."""
    ids = {}

    def commit(name: str) -> None:
        project.write({name: ""})
        project.commit()
        ids[name] = git(project.directory, "rev-parse", "HEAD").strip()

    for name in ("base", "first", "second"):
        commit(name)
    for name in ("first", "second"):
        git(project.directory, "checkout", "--detach", ids["base"])
        git(project.directory, "merge", "--no-ff", "--message=Merge", ids[name])
        ids[f"merge of {name}"] = git(project.directory, "rev-parse", "HEAD").strip()
    commit("added")
    return ids


def run_action(project: Project, workspace: Path, event: object, **inputs: str) -> int:
    temporary = project.directory.with_name("runner")
    runner = Runner(action=ROOT, checkout=workspace, temporary=temporary, environment={})
    if not temporary.exists():
        runner.installed()
    (temporary / "event.json").write_text(json.dumps(event))
    environment = {**project.lockwarden.environment, "GITHUB_EVENT_PATH": str(temporary / "event.json")}
    result = replace(runner, environment=environment).run(CHECK_STEP, fail_open="true", **inputs)
    assert runner.outputs.read_text().endswith(f"exit-code={result.returncode}\n")
    assert "Traceback" not in result.stdout
    return result.returncode


def push(commit: str, *, merged: bool = False) -> object:
    return {"pull_request": {"head": {"sha": commit}, "merged": merged}}


@pytest.mark.parametrize(
    ("checked_out", "head", "expected"),
    [
        ("second", "second", 0),
        ("added", "second", 0),
        ("merge of first", "second", 2),
        ("merge of second", "first", 2),
        ("base", "second", 2),
    ],
    ids=["head", "later commit", "stale merge ref", "stale after a force push", "target branch"],
)
def test_checkout_must_contain_the_head(project: Project, commits, checked_out: str, head: str, expected: int) -> None:
    git(project.directory, "checkout", "--detach", commits[checked_out])
    assert run_action(project, project.directory, push(commits[head])) == expected


def test_shallow_clone_of_the_merge_commit_in_a_subdirectory(project: Project, commits, tmp_path: Path) -> None:
    git(project.directory, "branch", "merge", commits["merge of second"])
    workspace = tmp_path / "workspace"
    git(tmp_path, "clone", "--depth=1", "--branch=merge", project.directory.as_uri(), str(workspace / "infra"))
    assert run_action(project, workspace, push(commits["second"]), paths="infra") == 0
    assert run_action(project, workspace, push("a" * 40), paths="infra") == 2

    # The workspace itself may be another repository.
    git(workspace, "init")
    git(
        workspace,
        "-c",
        "user.name=Test",
        "-c",
        "user.email=test@example.test",
        "commit",
        "--allow-empty",
        "-m",
        "Start",
    )
    assert run_action(project, workspace, push(commits["second"]), paths="infra") == 0


@pytest.mark.parametrize("event", [{"ref": "refs/heads/main"}, push("a" * 40, merged=True)], ids=["push", "merged"])
def test_other_events_are_not_compared(project: Project, event: object) -> None:
    project.commit()
    assert run_action(project, project.directory, event) == 0


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give the workspace to another user")
def test_container_job_trusts_exactly_the_workspace(project: Project, commits, tmp_path: Path) -> None:
    project.write({".lockwarden.hcl": ""})
    project.commit()
    git(tmp_path, "clone", str(project.directory), str(tmp_path / "other"))
    subprocess.run(["chown", "-R", "1001:1001", project.directory, tmp_path / "other"], check=True)

    assert run_action(project, project.directory, push(commits["second"]), base="HEAD") == 0
    assert run_action(project, project.directory, {}) == 0
    assert run_action(project, project.directory, {}, base="HEAD", paths=str(tmp_path / "other")) == 2
    project.lockwarden.run("check", "--base=HEAD", folder=project.directory, expected=2)
