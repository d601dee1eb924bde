"""Which result counts if a check has chosen its own base."""

import pytest

from lockwarden.core.review.exit_codes import ExitCode
from lockwarden.core.review.runs.weighing import (
    Answer,
    ChangeFacts,
    CheckoutFacts,
    needs_affected,
    needs_checkout,
    weigh_rules,
)

OK, FINDINGS = ExitCode.OK, ExitCode.FINDINGS
PLAIN_PASS = ChangeFacts(exit_code=OK, fails_only_what_is_unchanged=False, may_hide_problems=False)
PASS_WITH_OTHER_RULES = ChangeFacts(exit_code=OK, fails_only_what_is_unchanged=False, may_hide_problems=True)
OWN_FAULT = ChangeFacts(exit_code=FINDINGS, fails_only_what_is_unchanged=False, may_hide_problems=True)
OLD_FAULT = ChangeFacts(exit_code=FINDINGS, fails_only_what_is_unchanged=True, may_hide_problems=True)
PASSES, FAILS = CheckoutFacts(passes=True), CheckoutFacts(passes=False)
LACKS_SOURCE = CheckoutFacts(passes=False, lacks_source=True)


@pytest.mark.parametrize(
    ("change", "expected"), [(PLAIN_PASS, False), (OWN_FAULT, False), (PASS_WITH_OTHER_RULES, True), (OLD_FAULT, True)]
)
def test_checkout_is_evaluated_only_if_it_can_change_the_answer(change, expected):
    assert needs_checkout(change) is expected


@pytest.mark.parametrize(
    ("change", "checkout", "expected"),
    [
        (OLD_FAULT, PASSES, True),
        (OLD_FAULT, LACKS_SOURCE, True),
        (OLD_FAULT, FAILS, False),
        (OLD_FAULT, None, False),
        (PLAIN_PASS, PASSES, False),
    ],
)
def test_affected_roots_are_evaluated_only_before_an_excuse_or_a_hint(change, checkout, expected):
    assert needs_affected(change, checkout) is expected


@pytest.mark.parametrize(
    ("change", "checkout", "affected", "expected"),
    [
        (OWN_FAULT, None, None, Answer.CHANGE),
        (OLD_FAULT, PASSES, OK, Answer.EXCUSED),
        (OLD_FAULT, PASSES, FINDINGS, Answer.CHANGE),
        (OLD_FAULT, FAILS, OK, Answer.CHANGE),
        (OLD_FAULT, LACKS_SOURCE, OK, Answer.UNDECIDED),
        (OLD_FAULT, LACKS_SOURCE, FINDINGS, Answer.CHANGE),
        (PASS_WITH_OTHER_RULES, LACKS_SOURCE, None, Answer.CHECKOUT),
        (PASS_WITH_OTHER_RULES, PASSES, None, Answer.BOTH_PASS),
        (PASS_WITH_OTHER_RULES, FAILS, None, Answer.CHECKOUT),
    ],
)
def test_result_that_counts(change, checkout, affected, expected):
    assert weigh_rules(change, checkout, affected) is expected
