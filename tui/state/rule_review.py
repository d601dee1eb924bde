"""Show the comparison of the old and the new rules on the rows of the edited files, and apply the weighing."""

from collections import defaultdict
from collections.abc import Iterator, Mapping
from pathlib import Path

from msgspec.structs import replace

from lockwarden.core.reports.model.findings import LocatedFinding, collect_run_findings
from lockwarden.core.reports.model.limits import MAX_RULE_ROOTS
from lockwarden.core.reports.model.result import RunResult
from lockwarden.core.reports.model.rule_problems import list_rule_problems
from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.model.rule_comparison import RuleComparison
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem
from lockwarden.core.values.text.amounts import summarize_names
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
    return replace(with_sessions(files, sessions), rules=rules, own_rules_result=None)


def with_weighed_result(files: Files, weighed: RunResult) -> Files:
    """Show the result that counts. `weighed` comes from `weigh_change`, which `check` also calls."""
    base = weighed.chosen_base
    files = replace(files, checkout_code=ExitCode.OK)
    if base is not None and base.fails_only_without_it:
        return _fail_under_own_rules(files, weighed)
    if base is not None and (base.excused_roots or base.unqueried_roots):
        return replace(_excuse_failing_roots(files, weighed), excusing_base=base)
    return files


def _fail_under_own_rules(files: Files, weighed: RunResult) -> Files:
    """The roots keep their comparison with the base, so the row of the edited rules has the errors of `check`."""
    files = replace(files, checkout_code=weighed.exit_code, own_rules_result=weighed)
    edits = () if files.rules is None else files.rules.edits
    path = next((Path(edit.path) for edit in edits if edit.has_effect), None)
    errors = tuple(_iter_errors(weighed))
    if path is None or path not in files.sessions or not errors:
        return files
    session = files.sessions[path]
    others = (problem for problem in session.rule_problems if problem.code is not ProblemCode.ROOTS_WILL_FAIL)
    return with_sessions(files, {path: replace(session, rule_problems=(*errors, *others))})


def _iter_errors(result: RunResult) -> Iterator[Problem]:
    """Yield one problem for each code and release, with the roots that have it."""
    groups: defaultdict[tuple[ProblemCode, str], list[LocatedFinding]] = defaultdict(list)
    for located in collect_run_findings(result):
        if located.finding.severity is Severity.ERROR and located.file.exit_code is ExitCode.FINDINGS:
            groups[located.finding.code, located.release].append(located)
    for (code, release), members in groups.items():
        finding = members[0].finding
        roots = dict.fromkeys(str(Path(path).parent) for member in members for path in member.lock_paths)
        yield Problem(
            code=code,
            severity=Severity.ERROR,
            message=f"{release}: {finding.message}" if release else finding.message,
            subject=release,
            details=(f"under these rules, in {summarize_names(roots, MAX_RULE_ROOTS)}",),
            hint="change these rules, or fix those roots",
        )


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
