"""Warn if the guessed base is a branch such as `staging` that has rules of its own.

A topic branch that was pushed there to try it looks like an honest branch from there. Its own pin would then apply.
"""

from collections.abc import Hashable
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.commands.check.late_findings import add_late_findings
from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.trust.approvals.model import APPROVALS_FILE
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.errors import GitError, InputError
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.shell_words import quote_word
from lockwarden.core.workspace.baseline.baselines import Baseline
from lockwarden.core.workspace.baseline.policies import find_old_policies
from lockwarden.core.workspace.context_finder import ContextFinder
from lockwarden.core.workspace.git.automatic_base import find_default_behind_environment
from lockwarden.core.workspace.git.model import AutomaticBase


def report_environment_base(result: RunResult, base: AutomaticBase, finder: ContextFinder) -> RunResult:
    """Add the warning to each lock file whose policy or approvals differ on the default branch. Raises GitError."""
    # A guessed base has one repository. The outermost baseline is in that one.
    at_base = finder.history.find_baselines(Path(result.reviews[0].lock_file.path), base.revision)[0]
    repository = at_base.repository
    default = find_default_behind_environment(repository.git, at_base.tip.ref)
    if default is None:
        return result
    tips = [Baseline.at_commit(repository, tip) for tip in (at_base.tip, default)]
    warning = _build_warning(base.name, default.ref.removeprefix("refs/remotes/").removeprefix("refs/heads/"))
    have_other_approvals = _do_approvals_differ(*tips)

    def mark(file: FileResult) -> FileResult:
        if file.review is None:
            return file
        path = Path(file.review.lock_file.path)
        if not have_other_approvals and _read_rules(tips[0], path, finder) == _read_rules(tips[1], path, finder):
            return file
        return replace(file, review=add_late_findings(file.review, warning))

    return replace(result, files=tuple(map(mark, result.files)))


def _do_approvals_differ(first: Baseline, second: Baseline) -> bool:
    read = first.repository.read_regular_file
    try:
        return read(first.tip, APPROVALS_FILE) != read(second.tip, APPROVALS_FILE)
    except GitError:
        return True  # A partial clone may lack the default branch's file.


def _read_rules(tip: Baseline, lock_file: Path, finder: ContextFinder) -> Hashable:
    """Comments do not count. A policy that cannot be read equals that of no other commit."""
    rules = finder.rules
    explicit = rules.explicit_policy
    try:
        found = find_old_policies([tip], lock_file, None if explicit is None else explicit.path)
        policy = rules.caches.policies.load(found)
    except InputError:
        return tip.tip.id
    return policy.rules, frozenset(denial.without_location() for denial in policy.enclosing_denials)


def _build_warning(base: str, default: str) -> Problem:
    return Problem(
        code=ProblemCode.BASE_RULES_DIFFER,
        severity=Severity.WARNING,
        message=f"{base} was chosen as the base, and its policy or approvals differ from those of {default}. "
        "They may have been pushed there without a review",
        hint=f"pass `--base` with the branch that this one will be merged into, as in `--base {quote_word(default)}`",
    )
