"""Read what a CI system's variables say about the pull request that a job checks. This module does not run Git."""

import os
from collections.abc import Callable, Iterable, Mapping
from enum import Enum, auto
from pathlib import Path
from typing import Final

from msgspec import Struct

from lockwarden.core.values.text.late_patterns import LazyPattern
from lockwarden.core.workspace.git.branch_names import has_long_lived_name
from lockwarden.core.workspace.git.github_events import EventRepository, GitHubEvent, PullRequest, read_github_event

_GITHUB_HEAD_SETTING: Final = (
    "set `ref: ${{ github.event.pull_request.head.sha || github.sha }}` and `fetch-depth: 0` in actions/checkout"
)
_GITHUB_FORK_SETTING: Final = (
    "Forks also need `allow-unsafe-pr-checkout: true`. The job must then run no code from the checkout, such as `init`"
)
_EVENTS_WITHOUT_BASE_REF: Final = ("merge_group", "pull_request_review", "pull_request_review_comment")
_CI_MARKERS: Final = ("CI", "TF_BUILD", "BUILD_TAG")
"""Azure Pipelines and older versions of Jenkins do not set `CI`."""
_COMMIT_ID: Final = LazyPattern(r"[0-9a-f]{12,64}")
"""Bitbucket abbreviates some IDs."""
_MERGE_REF: Final = LazyPattern(r"refs/pull/\d+/merge")


class TargetFetch(Enum):
    """How a job gets its target branch. Many systems reuse a clone, which then has the branch of an earlier job."""

    BY_SYSTEM = auto()
    """If the checkout has the branch, this job has fetched it."""
    WITH_HEAD = auto()
    """The system fetches the branch together with the job's commit, or not at all."""
    WITH_CLONE = auto()
    """Like `WITH_HEAD`, but a new clone may get the branch in a fetch of its own."""
    BY_STEP = auto()
    """Only a step of the job can have fetched it."""


class Fork(Struct, frozen=True, kw_only=True):
    """The fork that a pull request comes from, if the checkout's `origin` may be that fork."""

    name: str = ""
    """`OWNER/NAME`. Empty if `origin` is always the fork."""
    target_url: str = ""
    """Where to fetch the target instead."""
    setting: str
    """How to get the target without a `git fetch`."""
    setting_changes_origin: bool = True
    """Whether `origin` is the parent with that setting. Otherwise the parent is the remote `upstream`."""


class PullRequestJob(Struct, frozen=True, kw_only=True):
    target: str
    """The branch that the pull request would be merged into. Empty if the system does not name it."""
    target_repository: str = ""
    """`OWNER/NAME`."""
    fork: Fork | None = None
    workspace: str = ""
    commits: tuple[str, ...] = ()
    """The commits that the job is about. They identify its repository."""
    may_lack_commits: bool = False
    """Whether the job's own checkout may have none of them either, so that the workspace identifies it."""

    head_commit: str = ""
    """The commit that has the pull request's changes."""
    head_setting: str = ""
    """How to check that commit out, if the system itself may check out another one."""
    default_checkout: str = ""
    """A commit without the pull request that the system checks out by default. Used if the head is unknown."""

    target_commit: str = ""
    """The target's commit when the job started. It can stand in for the branch."""
    known_commit: str = ""
    """A commit that the target contains. A copy of the branch without it is stale."""
    merge_commit: str = ""
    """A merge that the CI system has made. Its first parent is the target's commit."""
    target_fetch: TargetFetch = TargetFetch.BY_SYSTEM
    clones_branches: bool = False
    """Whether the job that makes the clone may get every branch with it."""
    may_fetch_head_by_branch: bool = False
    """Whether the system may fetch the pull request's branch, instead of a commit ID or a ref of its own."""
    may_skip_fetch: bool = False
    """Whether the job may start in a reused clone without any fetch."""
    setting: str = ""
    """How to get the target without a `git fetch`."""

    branch: str = ""
    """The pull request's own branch. Set only without `target`."""
    default_branch: str = ""
    """Set only without `target`."""

    def is_target(self, revision: str) -> bool:
        return bool(self.target) and revision in {f"origin/{self.target}", f"refs/remotes/origin/{self.target}"}

    def shares_workspace(self, path: str | Path) -> bool:
        """Return whether a path is in the job's workspace, or contains it."""
        if not self.workspace:
            return False
        workspace, other = Path(os.path.realpath(self.workspace)), Path(os.path.realpath(path))
        return other.is_relative_to(workspace) or workspace.is_relative_to(other)


def is_ci(environ: Mapping[str, str]) -> bool:
    is_marked = any(environ.get(name, "").lower() not in {"", "0", "false"} for name in _CI_MARKERS)
    return is_marked or read_pull_request_job(environ) is not None


def is_pre_commit(environ: Mapping[str, str]) -> bool:
    """pre-commit is set up to check commits, and its jobs rarely fetch the history. It may do without the target."""
    return bool(environ.get("PRE_COMMIT"))


def find_job_of(paths: Iterable[str], environ: Mapping[str, str]) -> PullRequestJob | None:
    """Return the job that must compare one of the paths with its target, even if Git cannot read that path."""
    job = read_pull_request_job(environ)
    if job is None or is_pre_commit(environ):
        return None
    return job if any(map(job.shares_workspace, paths)) else None


def read_pull_request_job(environ: Mapping[str, str]) -> PullRequestJob | None:
    """Return None outside CI, and in a job that shows no pull request, such as a scheduled one."""
    return next(filter(None, (read(environ) for read in _READERS)), None)


# Systems that name the target


def _read_github(environ: Mapping[str, str]) -> PullRequestJob | None:
    if not environ.get("GITHUB_BASE_REF") and environ.get("GITHUB_EVENT_NAME") not in _EVENTS_WITHOUT_BASE_REF:
        return None
    return describe_github_job(_try_read_event(environ.get("GITHUB_EVENT_PATH", "")), environ)


def describe_github_job(event: GitHubEvent, environ: Mapping[str, str]) -> PullRequestJob:
    event_name = environ.get("GITHUB_EVENT_NAME")
    pull_request = event.pull_request or PullRequest()
    commit, ref = _keep_id(environ.get("GITHUB_SHA", "")), environ.get("GITHUB_REF", "")
    # A container may lack the event. A queue's branch is named `gh-readonly-queue/TARGET/pr-NUMBER-COMMIT`.
    queue_target = event.merge_group.base_ref or ref.removeprefix("refs/heads/gh-readonly-queue/").rpartition("/")[0]
    event_target = (
        queue_target.removeprefix("refs/heads/") if event_name == "merge_group" else pull_request.final_base.ref
    )
    target = environ.get("GITHUB_BASE_REF") or event_target
    # In a stack, the target is the trunk. The event's base and GitHub's merge have the unmerged pull requests below.
    is_on_target = pull_request.base.ref in {"", target}
    known_commit = pull_request.final_base.sha if pull_request.final_base.ref in {"", target} else ""
    runs_on_target = event_name == "pull_request_target" and not pull_request.is_merged
    repository = (pull_request.base.repo or EventRepository()).full_name or environ.get("GITHUB_REPOSITORY", "")
    return PullRequestJob(
        target=target,
        target_repository=repository,
        fork=_read_github_fork(pull_request, repository, environ),
        workspace=environ.get("GITHUB_WORKSPACE", ""),
        commits=_keep_ids(commit, pull_request.head.sha),
        head_commit=_keep_id(event.required_head),
        head_setting=f"{_GITHUB_HEAD_SETTING}. {_GITHUB_FORK_SETTING}" if runs_on_target else _GITHUB_HEAD_SETTING,
        default_checkout=commit if runs_on_target else "",
        target_commit=_keep_id(event.merge_group.base_sha),
        known_commit=_keep_id(known_commit),
        merge_commit=commit if is_on_target and _MERGE_REF.fullmatch(ref) else "",
        setting="set `fetch-depth: 0` in actions/checkout" if target else "",
    )


def _try_read_event(path: str) -> GitHubEvent:
    try:
        return read_github_event(Path(path))
    except OSError, ValueError:
        return GitHubEvent()


def _read_github_fork(pull_request: PullRequest, repository: str, environ: Mapping[str, str]) -> Fork | None:
    """`origin` is the fork only if the workflow names it in actions/checkout."""
    name = (pull_request.head.repo or EventRepository()).full_name
    if name in {"", repository}:
        return None
    server = environ.get("GITHUB_SERVER_URL", "https://github.com")
    return Fork(
        name=name,
        target_url=(pull_request.base.repo or EventRepository()).clone_url or f"{server}/{repository}",
        setting=f"remove `repository`, and {_GITHUB_HEAD_SETTING}",
    )


def _read_gitlab(environ: Mapping[str, str]) -> PullRequestJob | None:
    if not (target := environ.get("CI_MERGE_REQUEST_TARGET_BRANCH_NAME")):
        return None
    project = environ.get("CI_PROJECT_ID", "")
    runs_in_fork = bool(project) and environ.get("CI_MERGE_REQUEST_PROJECT_ID", project) != project
    fork = Fork(
        target_url=environ.get("CI_MERGE_REQUEST_PROJECT_URL", ""), setting="run the pipeline in the parent project"
    )
    commit = _keep_id(environ.get("CI_COMMIT_SHA", ""))
    # The runner then fetches every branch of the project in which the pipeline runs. Its native clone gets none.
    has_full_depth = environ.get("GIT_DEPTH") == "0"
    is_target_fetched = has_full_depth and not runs_in_fork
    can_depth_help = not has_full_depth and environ.get("FF_USE_GIT_NATIVE_CLONE") not in {"true", "1"}
    return PullRequestJob(
        target=target,
        fork=fork if runs_in_fork else None,
        workspace=environ.get("CI_PROJECT_DIR", ""),
        commits=_keep_ids(commit),
        head_commit=commit,
        # Only a merged results pipeline or a merge train has this variable.
        target_commit=_keep_id(environ.get("CI_MERGE_REQUEST_TARGET_BRANCH_SHA", "")),
        known_commit=_keep_id(environ.get("CI_MERGE_REQUEST_DIFF_BASE_SHA", "")),
        target_fetch=TargetFetch.BY_SYSTEM if is_target_fetched else TargetFetch.WITH_HEAD,
        setting="set the variable `GIT_DEPTH: 0`" if can_depth_help else "",
    )


def _read_azure(environ: Mapping[str, str]) -> PullRequestJob | None:
    if not (target := environ.get("SYSTEM_PULLREQUEST_TARGETBRANCH")):
        return None
    commit = _keep_id(environ.get("BUILD_SOURCEVERSION", ""))
    return PullRequestJob(
        # The name has this prefix for Azure Repos, but not for GitHub.
        target=target.removeprefix("refs/heads/"),
        workspace=environ.get("BUILD_REPOSITORY_LOCALPATH", ""),
        commits=_keep_ids(commit),
        head_commit=commit,
        merge_commit=commit if _MERGE_REF.fullmatch(environ.get("BUILD_SOURCEBRANCH", "")) else "",
        setting="set `fetchDepth: 0` in the checkout step",
    )


def _read_bitbucket(environ: Mapping[str, str]) -> PullRequestJob | None:
    if not (target := environ.get("BITBUCKET_PR_DESTINATION_BRANCH")):
        return None
    commit = _keep_id(environ.get("BITBUCKET_COMMIT", ""))
    target_commit = _keep_id(environ.get("BITBUCKET_PR_DESTINATION_COMMIT", ""))
    return PullRequestJob(
        target=target,
        workspace=environ.get("BITBUCKET_CLONE_DIR", ""),
        commits=_keep_ids(commit),
        head_commit=commit,
        target_commit=target_commit,
        known_commit=target_commit,
    )


def _read_buildkite(environ: Mapping[str, str]) -> PullRequestJob | None:
    base_branch = environ.get("BUILDKITE_PULL_REQUEST_BASE_BRANCH", "")
    target = base_branch or environ.get("BUILDKITE_MERGE_QUEUE_BASE_BRANCH", "").removeprefix("refs/heads/")
    if not target:
        return None
    is_fetch_on = environ.get("BUILDKITE_GIT_FETCH_BASE_BRANCH") in {"strict", "optimistic"}
    # The agent skips that fetch if the two branches have the same name, as for a pull request from a fork's `main`.
    is_fetched = is_fetch_on and base_branch not in {"", environ.get("BUILDKITE_BRANCH")}
    # In a build that was started by hand, the commit can be the word HEAD.
    commit = _keep_id(environ.get("BUILDKITE_COMMIT", ""))
    return PullRequestJob(
        target=target,
        workspace=environ.get("BUILDKITE_BUILD_CHECKOUT_PATH", ""),
        commits=_keep_ids(commit),
        head_commit=commit,
        target_commit=_keep_id(environ.get("BUILDKITE_MERGE_QUEUE_BASE_COMMIT", "")),
        target_fetch=TargetFetch.BY_SYSTEM if is_fetched else TargetFetch.BY_STEP,
        clones_branches=True,
        may_fetch_head_by_branch=not commit,
        may_skip_fetch=environ.get("BUILDKITE_GIT_SKIP_FETCH_EXISTING_COMMITS") == "true",
    )


def _read_jenkins(environ: Mapping[str, str]) -> PullRequestJob | None:
    if not (target := environ.get("CHANGE_TARGET")):
        return None
    # Bitbucket Cloud has no refs for pull requests, so Jenkins clones the fork.
    url = environ.get("CHANGE_URL", "")
    clones_fork = bool(environ.get("CHANGE_FORK")) and "//bitbucket.org/" in url
    fork = Fork(
        target_url=url.partition("/pull-requests/")[0],
        setting="discover pull requests from forks by merging them with the target",
        setting_changes_origin=False,
    )
    return PullRequestJob(
        target=target,
        fork=fork if clones_fork else None,
        workspace=environ.get("WORKSPACE", ""),
        commits=_keep_ids(environ.get("GIT_COMMIT", "")),
        may_lack_commits=True,  # Each agent makes its own merge.
        target_fetch=TargetFetch.WITH_CLONE,
        clones_branches=True,
        may_fetch_head_by_branch=True,
    )


def _read_atlantis(environ: Mapping[str, str]) -> PullRequestJob | None:
    # The variable's name is too general to identify Atlantis by itself.
    is_atlantis = "HEAD_COMMIT" in environ or "PULL_NUM" in environ
    if not is_atlantis or not (target := environ.get("BASE_BRANCH_NAME")):
        return None

    def name_repository(side: str) -> str:
        return "/".join(filter(None, (environ.get(f"{side}_REPO_OWNER"), environ.get(f"{side}_REPO_NAME"))))

    # The default strategy clones the pull request's own repository.
    setting = "set `checkout-strategy: merge` in the server's configuration"
    repository, source = name_repository("BASE"), name_repository("HEAD")
    commit = _keep_id(environ.get("HEAD_COMMIT", ""))
    # Atlantis updates a reused clone only after the pre-workflow hooks.
    # Every hook has the first variable, and a post-workflow hook also has the second.
    is_early_hook = "OUTPUT_STATUS_FILE" in environ and "COMMAND_HAS_ERRORS" not in environ
    return PullRequestJob(
        target=target,
        target_repository=repository,
        fork=None if source in {"", repository} else Fork(name=source, setting=setting),
        workspace=environ.get("DIR", ""),
        commits=_keep_ids(commit),
        may_lack_commits=True,
        head_commit=commit,
        target_fetch=TargetFetch.BY_STEP if is_early_hook else TargetFetch.BY_SYSTEM,
        may_skip_fetch=is_early_hook,
        setting="" if is_early_hook else setting,
    )


# Systems that say only that the branch has a pull request. Such a job on a long-lived branch is usually a deployment.


def _read_gitlab_push(environ: Mapping[str, str]) -> PullRequestJob | None:
    has_merge_request = environ.get("CI_PIPELINE_SOURCE") == "push" and bool(environ.get("CI_OPEN_MERGE_REQUESTS"))
    branch = environ.get("CI_COMMIT_BRANCH") or environ.get("CI_COMMIT_REF_NAME", "")
    default_branch = environ.get("CI_DEFAULT_BRANCH")
    is_protected = environ.get("CI_COMMIT_REF_PROTECTED") == "true"
    is_long_lived = is_protected or branch == default_branch or has_long_lived_name(branch)
    if not has_merge_request or is_long_lived or environ.get("CI_COMMIT_TAG"):
        return None
    return PullRequestJob(
        target="",
        workspace=environ.get("CI_PROJECT_DIR", ""),
        commits=_keep_ids(environ.get("CI_COMMIT_SHA", "")),
        setting="run the job in a merge request pipeline",
        branch=branch,
        default_branch=default_branch or "",
    )


def _read_circleci(environ: Mapping[str, str]) -> PullRequestJob | None:
    branch = environ.get("CIRCLE_BRANCH", "")
    if not environ.get("CIRCLE_PULL_REQUEST") or has_long_lived_name(branch) or environ.get("CIRCLE_TAG"):
        return None
    # The directory is spelled as in the job's configuration. Its default is `~/project`.
    workspace = environ.get("CIRCLE_WORKING_DIRECTORY", "")
    if workspace.partition("/")[0] == "~":
        workspace = environ.get("HOME", "") + workspace.removeprefix("~")
    return PullRequestJob(
        target="", workspace=workspace, commits=_keep_ids(environ.get("CIRCLE_SHA1", "")), branch=branch
    )


_READERS: Final[tuple[Callable[[Mapping[str, str]], PullRequestJob | None], ...]] = (
    _read_github,
    _read_gitlab,
    _read_azure,
    _read_bitbucket,
    _read_buildkite,
    _read_jenkins,
    _read_atlantis,
    _read_gitlab_push,
    _read_circleci,
)


def _keep_id(text: str) -> str:
    return text if _COMMIT_ID.fullmatch(text) else ""


def _keep_ids(*texts: str) -> tuple[str, ...]:
    return tuple(filter(_keep_id, texts))
