"""Move the findings about a policy or the approvals to that file. Other reports show them at each lock file."""

import posixpath
from collections.abc import Callable
from typing import Final

from msgspec.structs import replace

from lockwarden.core.reports.model.result import FileResult, RunResult
from lockwarden.core.review.model.applied_rules import Rules
from lockwarden.core.trust.approvals.model import APPROVALS_FILE
from lockwarden.core.values import ProblemCode
from lockwarden.core.values.problem import Problem

_POLICY_CODES: Final = frozenset(
    {ProblemCode.KEY_BLOCK_UNREADABLE, ProblemCode.PATTERN_MATCHES_NOTHING, ProblemCode.POLICY_HIDDEN}
)
_APPROVALS_CODES: Final = frozenset(
    {
        ProblemCode.APPROVALS_AGE_UNKNOWN,
        ProblemCode.APPROVALS_CHANGED,
        ProblemCode.APPROVALS_NOT_SIGNED,
        ProblemCode.APPROVALS_REPLAYED,
        ProblemCode.APPROVALS_SIGNATURE_BAD,
        ProblemCode.APPROVALS_SIGNATURE_UNSUPPORTED,
        ProblemCode.APPROVALS_SIGNATURE_UNUSABLE,
        ProblemCode.APPROVALS_SIGNER_NOT_VALID,
    }
)


def locate_in_rule_files(result: RunResult, find_repository: Callable[[str], str | None]) -> RunResult:
    """`find_repository` returns the top directory of a lock file's repository, or None outside Git."""
    return replace(result, files=tuple(_locate_problems(file, find_repository) for file in result.files))


def _locate_problems(file: FileResult, find_repository: Callable[[str], str | None]) -> FileResult:
    if file.review is None:
        return file
    context = file.review.context
    codes = {problem.code for problem in context.problems}
    if codes.isdisjoint(_POLICY_CODES | _APPROVALS_CODES):
        return file
    repository = find_repository(file.path)
    if repository is None:
        return file

    def locate(problem: Problem) -> Problem:
        if problem.code in _APPROVALS_CODES:
            return replace(problem, path=posixpath.join(repository, APPROVALS_FILE))
        if problem.code in _POLICY_CODES:
            return replace(problem, path=_find_policy(context.rules, repository))
        return problem

    context = replace(context, problems=tuple(map(locate, context.problems)))
    return replace(file, review=replace(file.review, context=context))


def _find_policy(rules: Rules, repository: str) -> str:
    """Return the path of the policy that applies, or an empty string if a pull request cannot show that file."""
    applied = next((file for file in rules.policy_files if not file.proposed), None)
    if applied is None or applied.outside:
        return ""
    # A policy that is selected on disk keeps the path that the user gave. Any other is named as in Git.
    if rules.policy.chosen_by and not applied.commit:
        return applied.path
    return posixpath.join(repository, applied.path)
