"""Show the comparison of the old and the new rules on the rows of the edited files, and apply the weighing."""

from collections.abc import Mapping
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.model.rule_problems import list_rule_problems
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.rule_comparison import RuleComparison
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem
from lockwarden.tui.state.files import Files, with_sessions
from lockwarden.tui.state.session import Session


def index_rule_problems(rules: RuleComparison | None, edited: Mapping[str, ExitCode]) -> dict[Path, list[Problem]]:
    by_path: dict[Path, list[Problem]] = {}
    if rules is not None:
        for problem in list_rule_problems(rules, edited):
            # A nested policy that misses a new ban has no row, because the change does not edit it.
            path = problem.path
            if all(edit.path != path for edit in rules.edits):
                path = rules.edits[0].path
            by_path.setdefault(Path(path), []).append(problem)
    return by_path


def with_rule_outcomes(files: Files, rules: RuleComparison) -> Files:
    """Add the results of checking the roots under both versions of the rules."""
    edited = {
        session.review.lock_file.path: session.get_exit_code(path)
        for path, session in files.sessions.items()
        if session.review is not None and session.review.changed
    }
    sessions = {
        path: replace(files.sessions[path], rule_problems=tuple(problems), is_comparing_rules=False)
        for path, problems in index_rule_problems(rules, edited).items()
        if path in files.sessions
    }
    return replace(with_sessions(files, sessions), rules=rules)


def with_weighed_result(files: Files, weighed: RunResult) -> Files:
    """Show the result that counts. `weighed` comes from `weigh_change`, which `check` also calls."""
    base = weighed.chosen_base
    files = replace(files, checkout_code=ExitCode.OK)
    if base is not None and base.fails_only_without_it:
        return _fail_under_own_rules(files, weighed.exit_code)
    if base is not None and (base.excused_roots or base.unqueried_roots):
        return replace(_excuse_failing_roots(files, weighed), excusing_base=base)
    return files


def _fail_under_own_rules(files: Files, code: ExitCode) -> Files:
    """The roots keep their comparison with the base. The row of the edited rules already names those that fail."""

    def rate(problem: Problem) -> Problem:
        is_cause = problem.code is ProblemCode.ROOTS_WILL_FAIL and code is ExitCode.FINDINGS
        return replace(problem, severity=Severity.ERROR) if is_cause else problem

    sessions = {
        path: replace(session, rule_problems=tuple(map(rate, session.rule_problems)))
        for path, session in files.sessions.items()
        if session.rule_problems
    }
    return replace(with_sessions(files, sessions), checkout_code=code)


def _excuse_failing_roots(files: Files, weighed: RunResult) -> Files:
    """The change leaves these roots alone, so their review under the checkout's rules loses no diff."""
    reviews = {Path(file.path): file.review for file in weighed.files}
    unlocked_roots = {root.path: root for root in weighed.unlocked_roots}

    def excuse(path: Path, session: Session) -> Session:
        if session.unlocked_root is not None:
            session = replace(session, unlocked_root=unlocked_roots.get(session.unlocked_root.path))
        review = reviews.get(path)
        if review is None or session.review is None:
            return session
        return replace(session, review=review.with_decisions(session.review.decisions))

    sessions = files.sessions.items()
    failing = {path: session for path, session in sessions if session.get_exit_code(path) is not ExitCode.OK}
    return with_sessions(files, {path: excuse(path, session) for path, session in failing.items()})
