"""Detect faults in a job's checkout: it lacks the head, `origin` is the fork, or the target is stale.

The two kinds of base share these tests, and differ in how they treat a doubt. A chosen base needs proof that it is
right (`job_targets.py`). A named one is refused only on evidence that it is wrong (`named_targets.py`).
Every function that takes `git` raises GitError.
"""

from enum import Enum, auto
from typing import Final

from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.job_checkouts import (
    contains_head,
    is_clone_of,
    read_parents,
    read_remote_url,
    try_resolve,
)
from lockwarden.core.workspace.git.job_fetches import (
    has_fetched_since_checkout,
    has_just_fetched,
    is_in_last_fetch,
    is_reused,
    list_last_fetch,
)
from lockwarden.core.workspace.git.model import AutomaticBase, BaseKind
from lockwarden.core.workspace.git.pull_request_jobs import Fork, PullRequestJob, TargetFetch
from lockwarden.core.workspace.git.repository import Repository
from lockwarden.core.workspace.git.revisions import format_upstream_fetch, resolve_commit

OUT_OF_DATE: Final = "is out of date in this checkout"
NOT_FETCHED: Final = "was not fetched by this job, and may be out of date"


class Finding(Enum):
    """The result of testing the clone for a fault."""

    RULED_OUT = auto()
    POSSIBLE = auto()
    EVIDENT = auto()


def is_checkout_of(job: PullRequestJob, repository: Repository) -> bool:
    """A job can check out further repositories, which have no pull request. Raises GitError."""
    git = repository.git
    if has_job_commit(job, git):
        return True
    if not job.workspace:
        return not job.commits
    if not job.shares_workspace(repository.root):
        return False
    if job.may_lack_commits or not job.commits:
        return True
    # A shallow checkout of the target has none of the pull request's commits.
    return bool(try_resolve(git, job.known_commit)) or is_clone_of(git, job.target_repository)


def has_job_commit(job: PullRequestJob, git: Git) -> bool:
    return any(try_resolve(git, commit) for commit in job.commits)


# The head


def lacks_head(job: PullRequestJob, git: Git) -> bool:
    """GitHub checks out the target for some events, and its merge ref can lag behind a push."""
    if job.head_commit:
        return not contains_head(git, job.head_commit)
    return resolve_commit(git, "HEAD").id == job.default_checkout


def explain_missing_head(job: PullRequestJob) -> AutomaticBase:
    failure = f"the checkout does not contain its head commit {job.head_commit}".rstrip()
    return build_missing_target(failure, job.head_setting or "run the check before the step that switches branches")


# The fork


def assess_fork(job: PullRequestJob, git: Git) -> Finding:
    """Is `origin` the pull request's fork? Its author could then choose the base."""
    if job.fork is None:
        return Finding.RULED_OUT
    if not job.fork.name or is_clone_of(git, job.fork.name):
        return Finding.EVIDENT
    if is_clone_of(git, job.target_repository) or not job.known_commit:
        return Finding.RULED_OUT
    # A mirror's URL may name neither repository. The commit that the CI system names is right in either case.
    has_named_commit = try_resolve(git, f"refs/remotes/origin/{job.target}") == job.known_commit
    return Finding.RULED_OUT if has_named_commit else Finding.POSSIBLE


def advise_fetch_from_parent(fork: Fork, git: Git, branch: str, *, remote: str) -> str:
    """Advise fetching the branch into `refs/remotes/REMOTE/`. Return an empty string if the parent's URL is unknown."""
    source = "upstream" if read_remote_url(git, "upstream") else fork.target_url
    return advise_fetch(format_upstream_fetch(git, branch, source, remote=remote)) if source else ""


# A stale target. It lacks the newer rules, and blames the change for what others have merged since.


def read_merged_target(job: PullRequestJob, git: Git) -> str:
    """Return the target's commit in the CI system's own merge, or an empty string."""
    return next(iter(read_parents(git, job.merge_commit)), "")


def assess_lag(git: Git, tip: str, named_commit: str) -> Finding:
    """Is the branch behind a commit that the CI system names?"""
    if not named_commit:
        return Finding.RULED_OUT
    commit = try_resolve(git, named_commit)
    if commit and contains_commit(git, tip, commit):
        return Finding.RULED_OUT
    # A shallow clone or a force push can also explain why the branch lacks the commit.
    return Finding.EVIDENT if commit and contains_commit(git, commit, tip) else Finding.POSSIBLE


def assess_missed_fetch(job: PullRequestJob, git: Git, tip: str) -> Finding:
    """Is the branch a copy that an earlier job has left in the clone?"""
    if job.target_fetch is TargetFetch.BY_SYSTEM:
        return Finding.RULED_OUT

    # 1. If the job may start without a fetch, the last one can be an earlier job's.
    if job.may_skip_fetch and not has_just_fetched(git):
        return _assess_job_without_target(job, git)

    # 2. Only a new clone has never fetched.
    fetched = list_last_fetch(git)
    if fetched is None:
        return Finding.POSSIBLE if job.target_fetch is TargetFetch.BY_STEP else Finding.RULED_OUT
    if is_in_last_fetch(git, job.target, tip):
        return Finding.RULED_OUT

    # 3. A step's fetch replaces the list, even if it fails. What was fetched before it is then unknown.
    commits = job.commits or (resolve_commit(git, "HEAD").id,)
    # A step may fetch the pull request's own branch and check it out, which leaves the same times as the system does.
    system_ids = (ref.id for ref in fetched if job.may_fetch_head_by_branch or not ref.branch)
    is_by_system = any(id_ in commits for id_ in system_ids) and not has_fetched_since_checkout(git)
    return _assess_job_without_target(job, git) if is_by_system else Finding.POSSIBLE


def _assess_job_without_target(job: PullRequestJob, git: Git) -> Finding:
    """The job has not fetched the branch. But if it has made the clone, it may have got the branch with it."""
    return Finding.POSSIBLE if job.clones_branches and not is_reused(git) else Finding.EVIDENT


def contains_commit(git: Git, tip: str, commit: str) -> bool:
    return git.run("merge-base", "--is-ancestor", commit, tip, operation="find the job's target").exit_code == 0


# The reports


def build_missing_target(failure: str, *remedies: str) -> AutomaticBase:
    """Each remedy is enough by itself."""
    remedy = ", or ".join(filter(None, remedies))
    return AutomaticBase(kind=BaseKind.TARGET, revision="", failure=failure, remedy=remedy)


def describe_target(job: PullRequestJob, state: str) -> str:
    return f"its target branch {escape_controls(job.target)} {state}"


def advise_fetch(fetch: str) -> str:
    return f"run `{escape_controls(fetch)}` directly before the check"
