"""Parsing an approval's `verdict`."""

import pytest

from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.core.trust.approvals.approver_verdicts import ApprovalVerdict, VerdictKind


@pytest.mark.parametrize(
    ("text", "kind"),
    [
        ("identical", VerdictKind.IDENTICAL),
        ("Re-packaged", VerdictKind.REPACKAGED),
        ("DIFFERENT", VerdictKind.DIFFERENT),
        ("mirror only", VerdictKind.MIRROR_ONLY),
        (" Mirror_Only", VerdictKind.MIRROR_ONLY),
        ("confirmed, unexplained", VerdictKind.UNCONFIRMED_HASH),
        ("offered", VerdictKind.UNCONFIRMED_HASH),
        ("new, confirmed", VerdictKind.OTHER_HASH),
        ("unexplained, ours", VerdictKind.UNKNOWN),
        ("different, mirror only", VerdictKind.UNKNOWN),
        ("-", VerdictKind.UNKNOWN),
    ],
)
def test_verdict_keeps_its_text(text, kind):
    assert ApprovalVerdict.parse(text) == ApprovalVerdict(text, kind)


def test_every_verdict_of_a_hash_is_known():
    assert ApprovalVerdict.parse(", ".join(Verdict)).is_known
