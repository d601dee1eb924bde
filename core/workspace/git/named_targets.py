"""Refuse a job's `--base origin/TARGET` on evidence that it is wrong. The user has named it, so a doubt is not enough.

`job_faults.py` has the tests. Any other revision is believed.
"""

import os
from collections.abc import Sequence

from lockwarden.core.values.errors import InputError
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.job_checkouts import read_remote_url, try_resolve
from lockwarden.core.workspace.git.job_faults import (
    NOT_FETCHED,
    OUT_OF_DATE,
    Finding,
    advise_fetch,
    advise_fetch_from_parent,
    assess_fork,
    assess_lag,
    assess_missed_fetch,
    build_missing_target,
    contains_commit,
    describe_target,
    explain_missing_head,
    has_job_commit,
    is_checkout_of,
    lacks_head,
    read_merged_target,
)
from lockwarden.core.workspace.git.job_fetches import is_in_last_fetch, list_branch_sources
from lockwarden.core.workspace.git.model import AutomaticBase
from lockwarden.core.workspace.git.pull_request_jobs import Fork, PullRequestJob
from lockwarden.core.workspace.git.repository import Repository
from lockwarden.core.workspace.git.revisions import format_branch_fetch, resolve_commit


def reject_named_target(job: PullRequestJob, repositories: Sequence[Repository], *, checks_head: bool = True) -> None:
    """Raise InputError if the target is wrong in the job's own repository. `checks_head` is false with `--branch`.

    A check without the base would use the pull request's own rules, and `fail-open` would pass it. So there is none.
    """
    own = [repository for repository in repositories if _is_own_repository(job, repository)]
    # A job may check out the target beside the pull request.
    with_change = [repository for repository in own if not (checks_head and _has_no_change(job, repository))]
    if own and not with_change:
        raise build_refusal(explain_missing_head(job))
    for repository in with_change:
        if fault := _find_fault_of_branch(job, repository.git):
            raise build_refusal(fault)


def build_refusal(fault: AutomaticBase) -> InputError:
    return InputError(f"cannot check this pull request: {fault.failure}", hint=fault.remedy)


def _is_own_repository(job: PullRequestJob, repository: Repository) -> bool:
    """A place somewhere in the workspace is no evidence, because a step may have cloned another repository there."""
    if not job.commits:
        return bool(job.workspace) and os.path.realpath(job.workspace) == str(repository.root)
    return has_job_commit(job, repository.git) if job.may_lack_commits else is_checkout_of(job, repository)


def _has_no_change(job: PullRequestJob, repository: Repository) -> bool:
    git = repository.git
    if not lacks_head(job, git):
        return False
    # A step may have merged the pull request without a commit.
    wanted = try_resolve(git, job.head_commit)
    if any(side.revision.id == wanted for side in repository.find_merge_sides()):
        return False
    # A step may have rebased it. But then HEAD would be neither on the target nor the system's own checkout.
    head, tip = resolve_commit(git, "HEAD").id, try_resolve(git, f"refs/remotes/origin/{job.target}")
    return head in job.commits or (bool(tip) and contains_commit(git, tip, head))


def _find_fault_of_branch(job: PullRequestJob, git: Git) -> AutomaticBase | None:
    tip = try_resolve(git, f"refs/remotes/origin/{job.target}")
    fork = job.fork if assess_fork(job, git) is Finding.EVIDENT else None
    if fork is None:
        # The check itself reports a missing revision, with the fetch.
        state = tip and _describe_staleness(job, git, tip)
        if not state:
            return None
        fetch = advise_fetch(format_branch_fetch(git, job.target))
        return build_missing_target(describe_target(job, state), job.setting, fetch)

    if not tip:
        state = "is not in this checkout"
    elif _is_from_fork(job, fork, git, tip):
        state = "was fetched from there"
    elif not (state := _describe_staleness(job, git, tip)):
        return None
    # Each remedy must work with the same `--base`.
    setting = fork.setting if fork.setting_changes_origin else ""
    fetch = advise_fetch_from_parent(fork, git, job.target, remote="origin")
    failure = f"`origin` is the pull request's fork, and {describe_target(job, state)}"
    return build_missing_target(failure, setting, fetch)


def _is_from_fork(job: PullRequestJob, fork: Fork, git: Git, tip: str) -> bool:
    """A step may fetch the parent's branch into `refs/remotes/origin/`."""
    # The target's current commit is right, wherever it has come from.
    if tip in {job.target_commit, read_merged_target(job, git)}:
        return False
    origin = _name_repository(read_remote_url(git, "origin"))
    sources = set(map(_name_repository, list_branch_sources(git, job.target, tip)))
    # A step may also have pointed `origin` at the parent.
    return sources == {origin} and origin != _name_repository(fork.target_url)


def _name_repository(url: str) -> tuple[str, ...]:
    """Return the owner and the name. Git records a URL without its login and `.git`, and a step may use SSH."""
    path = url.lower().replace(":", "/").rstrip("/").removesuffix(".git").rstrip("/")
    return tuple(path.split("/")[-2:])


def _describe_staleness(job: PullRequestJob, git: Git, tip: str) -> str:
    """Return an empty string if nothing shows that the branch is stale."""
    # If a pull request gets another target, GitHub keeps the merge with the old one until the next push.
    # So that merge says nothing against a branch that has just been fetched.
    merged_target = "" if is_in_last_fetch(git, job.target, tip) else read_merged_target(job, git)
    # `target_commit` is not required, because a queue's entry builds on commits that the target does not have yet.
    if assess_lag(git, tip, merged_target or job.known_commit) is Finding.EVIDENT:
        return OUT_OF_DATE
    # A branch that has the target's current commit needs no fetch.
    current = job.target_commit or merged_target
    if current and assess_lag(git, tip, current) is Finding.RULED_OUT:
        return ""
    return NOT_FETCHED if assess_missed_fetch(job, git, tip) is Finding.EVIDENT else ""
