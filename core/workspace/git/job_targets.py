"""The one rule for jobs: compare a pull request's head with its real, current target, or say why that is impossible."""

from typing import Final

from lockwarden.core.values.errors import GitError
from lockwarden.core.values.text.printable import escape_controls
from lockwarden.core.values.text.shell_words import quote_word
from lockwarden.core.workspace.git.branch_names import RARE_DEFAULT_NAMES, USUAL_DEFAULT_NAMES
from lockwarden.core.workspace.git.branches import list_shared_branches
from lockwarden.core.workspace.git.changes import list_committed_edits
from lockwarden.core.workspace.git.executable import Git
from lockwarden.core.workspace.git.job_checkouts import (
    contains_head,
    is_clone_of,
    list_last_fetch,
    read_parents,
    read_remote_url,
    try_resolve,
)
from lockwarden.core.workspace.git.model import AutomaticBase, BaseKind
from lockwarden.core.workspace.git.pull_request_jobs import Fork, PullRequestJob, TargetFetch
from lockwarden.core.workspace.git.repository import Repository
from lockwarden.core.workspace.git.revisions import format_branch_fetch, format_upstream_fetch, resolve_commit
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
        return build_missing_target(failure, _advise("git fetch --refetch --no-filter"))
    return target


def build_missing_target(failure: str, *remedies: str) -> AutomaticBase:
    """Each remedy is enough by itself."""
    remedy = ", or ".join(filter(None, remedies))
    return AutomaticBase(kind=BaseKind.TARGET, revision="", failure=failure, remedy=remedy)


def is_checkout_of(job: PullRequestJob, repository: Repository) -> bool:
    """A job can check out further repositories, which have no pull request. Raises GitError."""
    git = repository.git
    if any(try_resolve(git, commit) for commit in job.commits):
        return True
    if not job.workspace:
        return not job.commits
    if not job.shares_workspace(repository.root):
        return False
    if job.may_lack_commits or not job.commits:
        return True
    # A shallow checkout of the target has none of the pull request's commits.
    return bool(try_resolve(git, job.known_commit)) or is_clone_of(git, job.target_repository)


def _compare_with_target(job: PullRequestJob, repository: Repository) -> AutomaticBase:
    git = repository.git
    head = resolve_commit(git, "HEAD").id

    # 1. GitHub checks out the target for some events, and its merge ref can lag behind a push.
    lacks_head = not contains_head(git, job.head_commit) if job.head_commit else head == job.default_checkout
    if lacks_head and job.head_commit and job.head_setting:
        return _explain_missing_head(job)

    # 2. A fork's author could choose the base. The target's own repository is then the remote `upstream`.
    fork = _find_cloned_fork(job, git)
    branch = f"refs/remotes/{'upstream' if fork else 'origin'}/{job.target}"
    target_commit = job.target_commit or next(iter(read_parents(git, job.merge_commit)), "")

    # 3. An old copy of the target lacks its newer rules, and blames the change for what others have merged since.
    state = "is not in this checkout"
    for revision in (branch, target_commit):
        tip = try_resolve(git, revision)
        if not tip:
            continue
        # A shallow clone hides the parents of a merge, which are a right base all the same.
        common = tip if tip in read_parents(git, head) else _find_common_commit(git, head, tip)
        required = target_commit or job.known_commit
        if not common:
            state = "has no common commit with HEAD in this checkout"
        elif required and not _contains(git, tip, required):
            state = "is out of date in this checkout"
        elif not target_commit and not _is_fetched_by_job(job, git, tip):
            state = "was not fetched by this job, and may be out of date"
        elif lacks_head and common == head:
            # 4. Elsewhere, a step may have rebased the pull request. But then HEAD would have commits of its own.
            return _explain_missing_head(job)
        else:
            edited = list_committed_edits(repository, common)
            return AutomaticBase(kind=BaseKind.TARGET, revision=revision, edited_paths=edited, applies_rules=True)

    failure = f"its target branch {escape_controls(job.target)} {state}"
    if fork is None:
        return build_missing_target(failure, job.setting, _advise(format_branch_fetch(git, job.target)))
    source = "upstream" if read_remote_url(git, "upstream") else fork.target_url
    fetch = _advise(format_upstream_fetch(git, job.target, source)) if source else ""
    return build_missing_target(f"`origin` is the pull request's fork, and {failure}", fork.setting, fetch)


def _explain_missing_head(job: PullRequestJob) -> AutomaticBase:
    failure = f"the checkout does not contain its head commit {job.head_commit}".rstrip()
    return build_missing_target(failure, job.head_setting or "run the check before the step that switches branches")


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
    steps = f"{_advise(format_branch_fetch(git, guess))} and pass `{escape_controls(option)}`"
    remedy = f"{steps}. Replace {escape_controls(guess)} if the target is another branch"
    return build_missing_target("this CI job does not name the target branch", job.setting, remedy)


def _advise(fetch: str) -> str:
    return f"run `{escape_controls(fetch)}` before the check"


def _find_cloned_fork(job: PullRequestJob, git: Git) -> Fork | None:
    """Return the pull request's fork if it is `origin`."""
    fork = job.fork
    if fork is None or not fork.name or is_clone_of(git, fork.name):
        return fork
    if is_clone_of(git, job.target_repository) or not job.known_commit:
        return None
    # A mirror's URL may name neither repository. The commit that the CI system names is right in either case.
    has_named_commit = try_resolve(git, f"refs/remotes/origin/{job.target}") == job.known_commit
    return None if has_named_commit else fork


def _is_fetched_by_job(job: PullRequestJob, git: Git, tip: str) -> bool:
    if job.target_fetch is TargetFetch.BY_SYSTEM:
        return True
    fetched = list_last_fetch(git)
    if fetched is None:
        return job.target_fetch is TargetFetch.WITH_HEAD  # Only a new clone has never fetched.
    # A step's fetch replaces the list, even if it fails. What the system has fetched is then unknown.
    return (tip, job.target) in fetched


def _contains(git: Git, tip: str, commit: str) -> bool:
    id_ = try_resolve(git, commit)
    return bool(id_) and git.run("merge-base", "--is-ancestor", id_, tip, operation=_OPERATION).exit_code == 0


def _find_common_commit(git: Git, head: str, tip: str) -> str:
    return git.run("merge-base", head, tip, operation=_OPERATION).stdout.decode().strip()
