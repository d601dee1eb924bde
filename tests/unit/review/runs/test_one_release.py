"""What a check of one hash's release leaves out."""

from builders.reading import parse
from fakes.lock_files import HEADER
from fakes.repositories import AMD, OTHERS, WIDGET, entry

from lockwarden.core.review.model.context import ReviewContext
from lockwarden.core.review.runs.one_release import drop_other_providers, list_providers_without
from lockwarden.core.values import ProblemCode, Severity
from lockwarden.core.values.problem import Problem

OTHER, UNLOCKED = OTHERS[0].address, OTHERS[1].address
LOCK_FILE = parse((HEADER + entry(OTHERS[0]) + entry(WIDGET)).encode(), path="lock")


def report(**fields) -> Problem:
    return Problem(code=ProblemCode.APPROVALS_SIGNATURE_BAD, severity=Severity.ERROR, message="wrong", **fields)


def test_only_the_entries_without_the_hash_are_skipped() -> None:
    assert list_providers_without(WIDGET.h1(AMD), LOCK_FILE) == {OTHER}


def test_only_the_problems_of_other_providers_are_dropped() -> None:
    kept = (report(), report(subject="linux_amd64"), report(subject=str(WIDGET.address)))
    dropped = (report(subject=str(OTHER)), report(unlocked_providers=(UNLOCKED,)))
    context = ReviewContext(problems=(*dropped, *kept))
    assert drop_other_providers(context, LOCK_FILE, WIDGET.h1(AMD)).problems == kept
