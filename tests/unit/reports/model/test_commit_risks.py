"""A warning that the commit hook would reject is never hidden behind another one."""

import pytest

from lockwarden.core.reports.model import concerns
from lockwarden.core.reports.model.commit_concerns import may_block_commit
from lockwarden.core.reports.model.concerns import Attention, CommitRisk, Concern, fold_concerns
from lockwarden.core.reports.model.entry_summaries import EntrySummary
from lockwarden.core.reports.model.problems import FoldedProblem, ProblemKey
from lockwarden.core.values import ProblemCode, Severity


def make_warning(code, risk=None):
    key = ProblemKey(code=code, severity=Severity.WARNING)
    return Concern(
        attention=Attention.WARNING, code=code, keys=frozenset({key}), phrase="", sentence="", commit_risk=risk
    )


OTHER = make_warning(ProblemCode.INSTALL_FAILS)


@pytest.mark.parametrize("risk", [None, *CommitRisk])
def test_one_risk_among_the_warnings_may_block_the_commit(risk):
    summary = EntrySummary(attention=Attention.WARNING, concerns=(OTHER, make_warning(ProblemCode.OTHER_BYTES, risk)))
    assert may_block_commit(summary) == (risk is not None)


@pytest.mark.parametrize(
    ("code", "risk", "is_kept"),
    [
        (ProblemCode.OTHER_BYTES, None, False),
        (ProblemCode.OTHER_BYTES, CommitRisk.WOULD_FAIL, True),
        (ProblemCode.UNEXPLAINED, None, True),
    ],
)
def test_rejected_change_and_suspicious_hash_are_not_folded(monkeypatch, code, risk, is_kept):
    monkeypatch.setattr(concerns, "_merge_concerns", lambda group, _: group[0])
    warning = make_warning(code, risk)
    (key,) = OTHER.keys
    folded = dict.fromkeys(OTHER.keys | warning.keys, FoldedProblem(key, finding=None, fold=None))
    assert (warning in fold_concerns([OTHER, warning], folded)) == is_kept
