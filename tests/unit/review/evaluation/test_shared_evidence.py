"""Different entries for one release share their rows, but only while all of the evidence is equal."""

from unittest.mock import patch

import pytest
from builders.audits import DARWIN, LINUX, audit, h1, origin_with, zh
from builders.review_contexts import build_context, policy_with_keys
from builders.reviews import entry
from msgspec.structs import replace

from lockwarden.core.review.evaluation.batch import BatchEvaluator
from lockwarden.core.review.evaluation.entry import review_provider
from lockwarden.core.review.model import rows
from lockwarden.core.review.model.context import EMPTY_CONTEXT
from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.values.clients import ClientSettings

SETTINGS, PLATFORMS = ClientSettings(), frozenset({LINUX})
AUDIT = audit(origin_with(LINUX, DARWIN))
ENTRY = entry(h1("linux_amd64"), h1("darwin_arm64"), zh("linux_amd64"))


def test_entries_with_other_constraints_build_each_row_once():
    evaluator = BatchEvaluator(SETTINGS)
    with patch.object(rows, "_build_row", wraps=rows._build_row) as built:
        for constraints in ("", "~> 1.0", ">= 1.0.0"):
            other = replace(ENTRY, constraints=constraints)
            review = evaluator.review(other, AUDIT, platforms=PLATFORMS, context=EMPTY_CONTEXT)
    assert built.call_count == len(review.rows)


@pytest.mark.parametrize(
    ("audited", "context"),
    [
        (audit(origin_with(LINUX)), EMPTY_CONTEXT),
        (AUDIT, build_context(policy=policy_with_keys("F" * 40))),
    ],
    ids=["another audit", "another key is pinned"],
)
def test_confirmed_row_is_not_reused_with_other_evidence(audited, context):
    def get_verdict(review):
        return next(row.verdict for row in review.rows if row.hash == h1("darwin_arm64"))

    evaluator = BatchEvaluator(SETTINGS)
    first = evaluator.review(ENTRY, AUDIT, platforms=PLATFORMS, context=EMPTY_CONTEXT)
    second = evaluator.review(ENTRY, audited, platforms=PLATFORMS, context=context)
    assert get_verdict(first) is Verdict.CONFIRMED
    assert get_verdict(second) is not Verdict.CONFIRMED
    assert second == review_provider(ENTRY, audited, settings=SETTINGS, platforms=PLATFORMS, context=context)


def test_locked_and_unlocked_hash_have_different_rows():
    evaluator = BatchEvaluator(SETTINGS)
    for locked in (ENTRY, entry(zh("linux_amd64")), ENTRY):
        shared = evaluator.review(locked, AUDIT, platforms=PLATFORMS, context=EMPTY_CONTEXT)
        assert shared == review_provider(locked, AUDIT, settings=SETTINGS, platforms=PLATFORMS)
