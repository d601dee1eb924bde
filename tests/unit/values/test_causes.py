"""Failures and verdict reasons are identified by fields instead of text."""

import pytest
from builders.audits import LINUX, ORIGIN, audit, h1, make_source_result, origin_with, package, zh

from lockwarden.core.authentication.evidence.source_answers import Outcome, SourceResult
from lockwarden.core.review.verdicts.evidence import Evidence
from lockwarden.core.review.verdicts.reasons import ReasonKind
from lockwarden.core.review.verdicts.rules import evaluate_locked_hash
from lockwarden.core.terraform.lockfile.summaries import LockFileSummary
from lockwarden.core.values.causes import Cause
from lockwarden.core.values.errors import BadAnswerError, NoAnswerError, SourceError, Stage
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.problem_codes import ProblemCode


@pytest.mark.parametrize(
    ("error", "count"),
    [
        (NoAnswerError("", stage=Stage.VERSIONS), 1),
        (BadAnswerError("", stage=Stage.DISCOVERY), 1),
        (BadAnswerError("", stage=Stage.VERSIONS), 2),
        (NoAnswerError("", stage=Stage.SUMS, code=ProblemCode.TOO_MANY_HASHES), 2),
    ],
)
def test_only_host_failures_are_shared_between_releases(error: SourceError, count: int) -> None:
    assert len({Cause.from_error(error, source="direct", subject=release) for release in ("one", "two")}) == count


def test_cause_id_is_stable_and_names_the_failing_host() -> None:
    error = NoAnswerError("busy", stage=Stage.PACKAGE, code=ProblemCode.HTTP_STATUS)
    error.with_response(status=503, host="cdn.test", server_message="request 7")
    cause = Cause.from_error(error, source="direct", subject="one", default_host="registry.test")
    assert cause.id.split("\0") == ["http-status", "direct", "cdn.test", "PACKAGE", "503", ""]


def test_every_lock_file_diagnostic_has_its_own_code() -> None:
    assert len({summary.code for summary in LockFileSummary}) == len(LockFileSummary.__members__)


@pytest.mark.parametrize(
    ("hash_", "response", "kind"),
    [
        (zh("linux_amd64"), origin_with(LINUX), ReasonKind.OBSERVATION),
        (zh("x"), origin_with(LINUX), ReasonKind.NOT_IN_SIGNED_LIST),
        (zh("x"), origin_with(LINUX, authenticated=False), ReasonKind.NO_EVIDENCE),
        (h1("x"), make_source_result(ORIGIN, outcome=Outcome.NO_ANSWER), ReasonKind.SOURCE_FAILED),
        (h1("x"), make_source_result(ORIGIN, outcome=Outcome.NOT_ASKED), ReasonKind.SOURCE_NOT_QUERIED),
        (h1("x"), make_source_result(ORIGIN, platforms=[LINUX]), ReasonKind.PACKAGE_NOT_DOWNLOADED),
        (
            h1("x"),
            make_source_result(ORIGIN, platforms=[LINUX], packages=[package(LINUX, outcome=Outcome.NO_ANSWER)]),
            ReasonKind.PACKAGE_FAILED,
        ),
    ],
)
def test_deciding_reason_has_a_kind(hash_: Hash, response: SourceResult, kind: ReasonKind) -> None:
    assert evaluate_locked_hash(hash_, Evidence(audit(response), frozenset({LINUX}))).reasons[0].kind is kind
