"""Reports and the TUI count problems by their fields."""

import pytest
from fakes.lock_files import MADE_UP, PLANTED
from fakes.repositories import OLD, ROTATED, WIDGET, Root, audit_roots, build_view, entry, pin

from lockwarden.core.reports.model.problems import group_problems
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem


def violate(constraint: str, root: str) -> Root:
    problem = Problem(
        code=ProblemCode.VERSION_NOT_ALLOWED,
        severity=Severity.ERROR,
        message=f"{constraint} in {root}",
        subject=str(WIDGET.address),
        line=1,
        facts=(constraint,),
    )
    return Root(entry(WIDGET), problems=(problem,))


def lack_lock_file(root: str) -> Root:
    problem = Problem(code=ProblemCode.LOCK_FILE_MISSING, severity=Severity.ERROR, message=root, subject=root)
    return Root(entry(WIDGET), problems=(problem,))


OLD_PIN = pin(OLD.key.fingerprint)
CASES = {
    "different constraints": ([violate(f">= {major}", "a") for major in range(5)], 5),
    "one constraint in several roots": ([violate(">= 9", root) for root in "abc"], 1),
    "one planted hash in several roots": ([Root(entry(WIDGET, PLANTED))] * 3, 1),
    "different planted hashes": ([Root(entry(WIDGET, PLANTED)), Root(entry(WIDGET, MADE_UP))], 2),
    "another signer and a planted hash": ([Root(entry(ROTATED, MADE_UP), policy=OLD_PIN)], 2),
    "one setup problem in several roots": ([lack_lock_file(root) for root in "abc"], 1),
    "one signer and two policies": ([Root(entry(ROTATED), policy=text) for text in (OLD_PIN, b"\n" + OLD_PIN)], 1),
}


@pytest.mark.parametrize(("roots", "errors"), CASES.values(), ids=CASES)
def test_errors_are_counted_once_each(roots, errors):
    files = audit_roots({f"root{number}": root for number, root in enumerate(roots)})
    results = [session.get_lock_result(path) for path, session in files.sessions.items()]
    reported = {key for key in group_problems(results) if key.severity is not Severity.NOTE}

    assert build_view(files).overview.summary.counted == reported
    assert sum(key.severity is Severity.ERROR for key in reported) == errors
