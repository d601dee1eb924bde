"""Choose the revision that a change is compared with if the user names none.

| Where                                           | Base                                    |
| ----------------------------------------------- | --------------------------------------- |
| A pull request's job                            | The target. See `job_targets.py`.       |
| A topic branch                                  | The long-lived branch that it left last |
| A long-lived branch with unpushed commits       | The nearest commit that a remote has    |
| Any other branch, a merge, or any other CI job  | HEAD                                    |

`choose_base` has these rules. `find_automatic_base` applies them to the repositories of a run.
"""

import os
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

from msgspec.structs import replace

from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.values.errors import GitError, ToolError
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.workspace.git.branch_names import USUAL_DEFAULT_NAMES, has_long_lived_name
from lockwarden.core.workspace.git.branches import Branch, list_shared_branches
from lockwarden.core.workspace.git.changes import ChangedPaths, list_committed_edits
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.job_checkouts import contains_head
from lockwarden.core.workspace.git.job_faults import build_missing_target, is_checkout_of
from lockwarden.core.workspace.git.job_targets import find_target
from lockwarden.core.workspace.git.model import AutomaticBase, BaseKind
from lockwarden.core.workspace.git.pull_request_jobs import (
    PullRequestJob,
    find_job_of,
    is_ci,
    is_pre_commit,
    read_pull_request_job,
)
from lockwarden.core.workspace.git.repository import Repository, open_repository
from lockwarden.core.workspace.git.untrusted_paths import UntrustedPaths, remove_untrusted_programs

HEAD: Final = "HEAD"
AT_HEAD: Final = AutomaticBase(kind=BaseKind.HEAD, revision=HEAD)
_OPERATION: Final = "find the base revision"


def find_automatic_base(
    checkouts: UntrustedPaths, environ: Mapping[str, str], paths: Sequence[str] = ()
) -> AutomaticBase | None:
    """Return the base for the working trees of a run. `paths` are those that the user has named.

    Returns None without Git, a commit or a change, unless a pull request's job must compare one of the paths.
    """
    job = find_job_of(paths, environ)
    environ = remove_untrusted_programs(environ, str(Path.cwd()), checkouts)
    try:
        repositories = [open_repository(root, environ) for root in checkouts.roots]
        bases = [choose_base(repository, environ) for repository in repositories]
        if targets := [pair for pair in zip(repositories, bases, strict=True) if pair[1].kind is BaseKind.TARGET]:
            return _select_target(targets, job, paths)
        if job is not None and not any(_is_in_clone(job, repository) for repository in repositories):
            return build_missing_target(
                "the job's checkout is not a Git repository",
                "install Git in the job's image, and check out the pull request with its history",
            )

        # A run has one base, and only HEAD has a meaning in every repository.
        base = bases[0] if len(bases) == 1 else AT_HEAD
        has_change = not base.revision or bool(base.edited_paths) or any(map(_has_uncommitted_change, repositories))
    except (GitError, ToolError) as error:
        return None if job is None else build_missing_target(error.message, error.hint)
    return base if has_change else None


def choose_base(repository: Repository, environ: Mapping[str, str]) -> AutomaticBase:
    """Return a repository's base, whether or not anything has changed. Raises GitError, as before the first commit."""
    job = read_pull_request_job(environ)
    target = None if job is None else find_target(job, repository)
    if target is not None and (target.revision or not is_pre_commit(environ)):
        return target

    head = repository.resolve_commit(HEAD)
    # In CI, any other branch has been reviewed already, or will be in its pull request.
    # In a merge, the working tree has the other side's changes, and only HEAD is compared with both sides.
    if is_ci(environ) or repository.find_merge_sides():
        return AT_HEAD

    name = head.ref.removeprefix("refs/heads/")
    branches = list_shared_branches(repository.git)
    is_default = any(branch.is_long_lived and branch.short_name == name for branch in branches)
    if is_default or has_long_lived_name(name):
        return _find_pushed_branch(repository, head.id, name, branches)
    return _find_parent_branch(repository, head.id, head.ref, branches)


def list_reviewed_branches(repository: Repository, fork_point: str) -> list[Branch]:
    """Return the long-lived branches, except one such as `sandbox` to which HEAD's own commits were pushed."""
    git, head = repository.git, repository.resolve_commit(HEAD).id
    branches = [branch for branch in list_shared_branches(git) if branch.is_long_lived]
    if head == fork_point or not branches:
        return branches
    # HEAD may have gained further commits since it was tried there, so look for its first one.
    own = git.check_output("rev-list", "--first-parent", f"{fork_point}..{head}", "--", operation=_OPERATION).split()
    containing = _filter_containing(git, branches, own[-1].decode() if own else head)
    return [branch for branch in branches if branch.is_mainline or branch not in containing]


def find_default_behind_environment(git: Git, ref: str) -> Branch | None:
    """Return the default branch if `ref` is a branch such as `staging`, which takes commits without a review."""
    branches = list_shared_branches(git)
    if not any(branch.ref == ref and not branch.is_mainline for branch in branches):
        return None
    return min((branch for branch in branches if branch.is_mainline), key=_rank_branch, default=None)


def _select_target(
    targets: Sequence[tuple[Repository, AutomaticBase]], job: PullRequestJob | None, paths: Sequence[str]
) -> AutomaticBase:
    """A run has one base, so it is unusable if any checkout of the job's repository lacks it."""
    selected = next((target for _, target in targets if not target.revision), targets[0][1])
    for repository, target in targets:
        has_other_paths = not all(Path(os.path.realpath(path)).is_relative_to(repository.root) for path in paths)
        if job is None or not target.revision or not has_other_paths:
            continue
        # No fetch or setting gives the files outside the pull request's checkout its target.
        if any(contains_head(repository.git, commit) for commit in job.commits):
            checkout = escape_controls(os.path.relpath(repository.root))
            return replace(selected, remedy=f"name only paths in the pull request's checkout, `{checkout}`")
    return selected


def _is_in_clone(job: PullRequestJob, repository: Repository) -> bool:
    """A repository around the workspace, such as a runner's home directory, does not track an unpacked archive."""
    return repository.root.is_relative_to(os.path.realpath(job.workspace)) or is_checkout_of(job, repository)


def _has_uncommitted_change(repository: Repository) -> bool:
    return bool(ChangedPaths(repository, [repository.resolve_commit(HEAD).id]).found)


# A branch outside CI


def _find_pushed_branch(repository: Repository, head: str, name: str, branches: Sequence[Branch]) -> AutomaticBase:
    """A commit on a long-lived branch gets no pull request, so it is part of the change until it is pushed."""
    candidates = [branch for branch in branches if branch.is_long_lived and branch.is_remote]
    if not candidates or any(branch.id == head for branch in candidates):
        return AT_HEAD
    # Of the branches that give the same comparison, the one that the commits will be pushed to comes first.
    candidates.sort(key=lambda branch: (branch.short_name != name, *_rank_branch(branch)))
    return _compare_with_nearest(repository, head, candidates, BaseKind.PUSHED)


def _find_parent_branch(repository: Repository, head: str, ref: str, branches: Sequence[Branch]) -> AutomaticBase:
    """Return the long-lived branch that HEAD left last. `ref` is the current branch's full name, or HEAD."""
    git = repository.git
    candidates = sorted((branch for branch in branches if branch.is_long_lived), key=_rank_branch)
    if candidates and (containing := _filter_containing(git, candidates, head)):
        if any(branch.is_mainline for branch in containing) or not _has_own_commits(git, head, ref, branches):
            return AT_HEAD
        # People push a topic branch to a branch such as `sandbox` to try it. That is no review.
        candidates = [branch for branch in candidates if branch not in containing]
    candidates = _drop_trial_branches(git, head, candidates)
    return _compare_with_nearest(repository, head, candidates, BaseKind.BRANCH) if candidates else AT_HEAD


def _drop_trial_branches(git: Git, head: str, candidates: list[Branch]) -> list[Branch]:
    """Drop a branch such as `staging` that has merged HEAD's earlier commits, if HEAD did not start from it."""
    mainlines = [branch.id for branch in candidates if branch.is_mainline]

    def count_own_commits(branch: Branch, *others: str) -> int:
        arguments = ("rev-list", "--count", "--first-parent", branch.id, "--not", *mainlines, *others, "--")
        return int(git.check_output(*arguments, operation=_OPERATION))

    while 0 < len(mainlines) < len(candidates) and (shared := _list_fork_points(git, head, candidates)):
        nearest = _filter_containing(git, candidates, shared[0])[0]
        # A branch that starts there has one of its first-parent commits that the mainlines lack.
        if nearest.is_mainline or count_own_commits(nearest, head) < count_own_commits(nearest):
            break
        candidates = [branch for branch in candidates if branch != nearest]
    return candidates


def _compare_with_nearest(
    repository: Repository, head: str, candidates: Sequence[Branch], kind: BaseKind
) -> AutomaticBase:
    """Return the first of the candidates that have the nearest commit."""
    shared = _list_fork_points(repository.git, head, candidates)
    if not shared or head in shared:
        return AT_HEAD
    try:
        # A long-lived branch that merges another has two reviewed parents. Neither side's upgrades are its own work.
        choices = shared if kind is BaseKind.PUSHED else shared[:1]
        edits = {commit: list_committed_edits(repository, commit) for commit in choices}
    except GitError as error:
        # A partial clone may lack the base's trees. HEAD is no substitute, because it has the whole change.
        return AutomaticBase(kind=kind, revision="", failure=error.message, remedy=error.hint)
    fork_point = min(edits, key=lambda commit: sum(path.endswith(LOCK_FILE_NAME) for path in edits[commit]))
    nearest = _filter_containing(repository.git, candidates, fork_point)[0]
    return AutomaticBase(kind=kind, revision=nearest.ref, edited_paths=edits[fork_point])


def _list_fork_points(git: Git, head: str, branches: Sequence[Branch]) -> list[str]:
    """Return the last commits that HEAD shares with any of the branches, nearest first."""
    tips = dict.fromkeys(branch.id for branch in branches)
    shared = git.run("merge-base", "--all", head, *tips, operation=_OPERATION).stdout.decode().split()
    if len(shared) <= 1:
        return shared

    # A branch from `develop` that merges a hotfix from `main` shares a commit with each. Comparing it with the hotfix
    # would blame it for everything that `develop` has not released yet. Its first parents show where it came from.
    def count_own_commits(commit: str) -> int:
        arguments = ("rev-list", "--count", "--first-parent", f"{commit}..{head}", "--")
        return int(git.check_output(*arguments, operation=_OPERATION))

    return sorted(shared, key=count_own_commits)


def _has_own_commits(git: Git, head: str, ref: str, branches: Sequence[Branch]) -> bool:
    """Tell a topic branch that was pushed to `staging` from one that has just been created from `staging`."""
    if any(branch.id == head and branch.ref != ref and not branch.is_long_lived for branch in branches):
        return True
    has_moved = git.run("rev-parse", "--verify", "--quiet", f"{ref}@{{1}}", operation=_OPERATION).exit_code == 0
    return ref != HEAD and has_moved


def _filter_containing(git: Git, branches: Sequence[Branch], commit: str) -> list[Branch]:
    arguments = ("for-each-ref", "--format=%(refname)", f"--contains={commit}", *(branch.ref for branch in branches))
    refs = frozenset(os.fsdecode(git.check_output(*arguments, operation=_OPERATION)).split("\n"))
    return [branch for branch in branches if branch.ref in refs]


def _rank_branch(branch: Branch) -> tuple[bool, ...]:
    """Of the branches that give the same comparison, the likeliest target comes first."""
    return not branch.is_default, branch.short_name not in USUAL_DEFAULT_NAMES, not branch.is_mainline
