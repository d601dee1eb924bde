"""Choose a job's base: compare a pull request's head with its real, current target, or say why that is impossible."""

from typing import Final

from lockwarden.core.values.errors import GitError
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.values.text.shell_words import quote_word
from lockwarden.core.workspace.git.branch_names import RARE_DEFAULT_NAMES, USUAL_DEFAULT_NAMES
from lockwarden.core.workspace.git.branches import list_shared_branches
from lockwarden.core.workspace.git.changes import list_committed_edits
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.job_checkouts import read_parents, try_resolve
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
    describe_target,
    explain_missing_head,
    is_checkout_of,
    lacks_head,
    read_merged_target,
)
from lockwarden.core.workspace.git.model import AutomaticBase, BaseKind
from lockwarden.core.workspace.git.pull_request_jobs import PullRequestJob, TargetFetch
from lockwarden.core.workspace.git.repository import Repository
from lockwarden.core.workspace.git.revisions import format_branch_fetch, resolve_commit
from lockwarden.core.workspace.git.topic_branches import list_missing_objects

_OPERATION: Final = "find the pull request's target"


def find_target(job: PullRequestJob, repository: Repository) -> AutomaticBase | None:
    """Return the target, or the reason why it is unusable. Return None if the job needs none for this repository."""
    try:
        if not is_checkout_of(job, repository):
            return None
        return _compare_with_target(job, repository) if job.target else _explain_unnamed_target(job, repository.git)
    except GitError as error:
        # A job must not pass merely because Git has failed.
        return build_missing_target(error.message, error.hint)


def find_target_for_hook(job: PullRequestJob, repository: Repository) -> AutomaticBase | None:
    """A hook can do without its target, so it must not choose one whose files it may be unable to read."""
    target = find_target(job, repository)
    if target is None or not target.revision:
        return target
    tip = repository.resolve_commit(target.revision)
    if list_missing_objects(repository.git, (tip.id, repository.find_merge_base(tip).id)):
        failure = "this partial clone lacks files of its target branch"
        return build_missing_target(failure, advise_fetch("git fetch --refetch --no-filter"))
    return target


def _compare_with_target(job: PullRequestJob, repository: Repository) -> AutomaticBase:
    git = repository.git
    head = resolve_commit(git, "HEAD").id

    # 1. If the system itself may check out another commit, the head must be there.
    is_head_missing = lacks_head(job, git)
    if is_head_missing and job.head_commit and job.head_setting:
        return explain_missing_head(job)

    # 2. A fork's author could choose the base. The target's own repository is then the remote `upstream`.
    fork = None if assess_fork(job, git) is Finding.RULED_OUT else job.fork
    branch = f"refs/remotes/{'upstream' if fork else 'origin'}/{job.target}"
    target_commit = job.target_commit or read_merged_target(job, git)

    # 3. An old copy of the target lacks its newer rules, and blames the change for what others have merged since.
    state = "is not in this checkout"
    for revision in (branch, target_commit):
        tip = try_resolve(git, revision)
        if not tip:
            continue
        # A shallow clone hides the parents of a merge, which are a right base all the same.
        common = tip if tip in read_parents(git, head) else _find_common_commit(git, head, tip)
        if not common:
            state = "has no common commit with HEAD in this checkout"
        elif assess_lag(git, tip, target_commit or job.known_commit) is not Finding.RULED_OUT:
            state = OUT_OF_DATE
        elif not target_commit and not _is_fetched_by_job(job, git, tip):
            state = NOT_FETCHED
        elif is_head_missing and common == head:
            # 4. Elsewhere, a step may have rebased the pull request. But then HEAD would have commits of its own.
            return explain_missing_head(job)
        else:
            edited = list_committed_edits(repository, common)
            return AutomaticBase(kind=BaseKind.TARGET, revision=revision, edited_paths=edited, applies_rules=True)

    failure = describe_target(job, state)
    if fork is None:
        return build_missing_target(failure, job.setting, advise_fetch(format_branch_fetch(git, job.target)))
    fetch = advise_fetch_from_parent(fork, git, job.target, remote="upstream")
    return build_missing_target(f"`origin` is the pull request's fork, and {failure}", fork.setting, fetch)


def _explain_unnamed_target(job: PullRequestJob, git: Git) -> AutomaticBase | None:
    """A guess could be wrong, and the report would then claim a comparison with the target. Only the hint guesses."""
    branches = list_shared_branches(git)
    recorded_default = next((branch.short_name for branch in branches if branch.is_default), "")
    default = job.default_branch or recorded_default
    if job.branch and job.branch == default:
        return None

    names = {branch.short_name for branch in branches}
    usual = (name for name in (*USUAL_DEFAULT_NAMES, *RARE_DEFAULT_NAMES) if name in names)
    guess = default or next(usual, USUAL_DEFAULT_NAMES[0])
    option = f"--base {quote_word(f'refs/remotes/origin/{guess}')}"
    steps = f"{advise_fetch(format_branch_fetch(git, guess))} and pass `{escape_controls(option)}`"
    remedy = f"{steps}. Replace {escape_controls(guess)} if the target is another branch"
    return build_missing_target("this CI job does not name the target branch", job.setting, remedy)


def _is_fetched_by_job(job: PullRequestJob, git: Git, tip: str) -> bool:
    missed = assess_missed_fetch(job, git, tip)
    # A new clone that gets every branch leaves no proof of that, and must pass.
    is_doubt_accepted = job.target_fetch is TargetFetch.WITH_CLONE
    return missed is Finding.RULED_OUT or (missed is Finding.POSSIBLE and is_doubt_accepted)


def _find_common_commit(git: Git, head: str, tip: str) -> str:
    return git.run("merge-base", head, tip, operation=_OPERATION).stdout.decode().strip()
