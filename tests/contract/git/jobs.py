"""The variables of pull request jobs, and the steps that their hints advise."""

import json
import subprocess

from lockwarden.core.workspace.git.model import BaseKind

SYSTEMS = {
    "GitHub": {"GITHUB_BASE_REF": "main", "GITHUB_SHA": "{head}"},
    "GitHub's queue": {"GITHUB_EVENT_NAME": "merge_group", "GITHUB_REF": "refs/heads/gh-readonly-queue/main/pr-1-ab"},
    "GitLab": {"CI_MERGE_REQUEST_TARGET_BRANCH_NAME": "main", "CI_COMMIT_SHA": "{head}"},
    "Azure": {"SYSTEM_PULLREQUEST_TARGETBRANCH": "refs/heads/main", "BUILD_SOURCEVERSION": "{head}"},
    "Bitbucket": {"BITBUCKET_PR_DESTINATION_BRANCH": "main", "BITBUCKET_COMMIT": "{head}"},
    "Buildkite": {
        "BUILDKITE_PULL_REQUEST_BASE_BRANCH": "main",
        "BUILDKITE_COMMIT": "HEAD",
        "BUILDKITE_BUILD_CHECKOUT_PATH": "{top}",
    },
    "Buildkite's queue": {"BUILDKITE_MERGE_QUEUE_BASE_BRANCH": "main", "BUILDKITE_COMMIT": "{head}"},
    "Jenkins": {"CHANGE_TARGET": "main", "GIT_COMMIT": "1" * 40, "WORKSPACE": "{top}"},
    "Atlantis": {"BASE_BRANCH_NAME": "main", "HEAD_COMMIT": "{head:.12}", "DIR": "{top}/envs/dev"},
}


def job_variables(system, work):
    head = work.git("rev-parse", "HEAD")
    return {name: value.format(head=head, top=work.folder) for name, value in SYSTEMS[system].items()}


def follow(work, hint):
    """Run the hint's fetch twice, as a runner that keeps its clone does."""
    (command,) = [text for text in hint.split("`") if text.startswith("git fetch")]
    subprocess.run(f"{command} && {command}", shell=True, cwd=work.folder, env=work.environ, check=True)


def is_missing(base):
    return base is not None and (base.kind, base.revision) == (BaseKind.TARGET, "")


def describe_event(home, server, name="pull_request", **pull_request):
    """Return GitHub's variables for a pull request from `topic` into `main`."""
    head, base = (server.git("rev-parse", branch) for branch in ("topic", "main"))
    event = home.folder / "event.json"
    event.write_text(json.dumps({"pull_request": {"head": {"sha": head}, "base": {"sha": base}} | pull_request}))
    return {
        "GITHUB_EVENT_NAME": name,
        "GITHUB_EVENT_PATH": str(event),
        "GITHUB_BASE_REF": "main",
        "GITHUB_SHA": base if name == "pull_request_target" else "1" * 40,
        "GITHUB_WORKSPACE": str(home.folder / "clone"),
    }
