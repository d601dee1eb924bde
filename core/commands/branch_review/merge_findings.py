"""The findings for a branch whose own commit is checked in place of its merge. Such a review never passes."""

from lockwarden.core.reports.model.reviewed_branch import ReviewedBranch
from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.errors import GitError
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import summarize_names
from lockwarden.core.values.text.printable import escape_controls


def report_conflict(branch: ReviewedBranch, merge_command: str, endangered: list[str], *, is_guess: bool) -> Problem:
    """`endangered` has the user's untracked files that `merge_command` would overwrite."""
    base = escape_controls(branch.base)
    paths = tuple(map(escape_controls, branch.conflicts))
    hint = "have its author or bot update the branch"
    if endangered:
        names = summarize_names(tuple(map(escape_controls, endangered)), 3)
        hint += f". Do not merge it in this checkout, because Git would overwrite your untracked {names}"
    else:
        hint += f", or run `{branch.switch_command} && {merge_command}`"
        if any(path.endswith(LOCK_FILE_NAME) for path in paths):
            hint += ". Then merge the lock files with Lockwarden's `resolve` command"
    return Problem(
        code=ProblemCode.BRANCH_CONFLICT,
        severity=Severity.WARNING,
        message=f"the branch conflicts with {base}" + (f" in {summarize_names(paths, 5)}" if paths else ""),
        hint=hint + _offer_base(branch, is_guess=is_guess),
    )


def report_unknown_merge(branch: ReviewedBranch, cause: GitError, *, is_guess: bool) -> Problem:
    return Problem(
        code=ProblemCode.BRANCH_NOT_MERGED,
        severity=Severity.WARNING,
        message=f"the merge of the branch and {escape_controls(branch.base)} was not checked: {cause.message}",
        hint=cause.hint + _offer_base(branch, is_guess=is_guess),
    )


def _offer_base(branch: ReviewedBranch, *, is_guess: bool) -> str:
    """A backport to a new release branch forks from main too, so the history cannot tell its target."""
    if not is_guess:
        return ""
    return f". If the branch is not meant for {escape_controls(branch.base)}, name its target with `--base`"
