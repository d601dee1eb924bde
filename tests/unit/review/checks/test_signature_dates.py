"""A release is as young as its newest accepted signature."""

from datetime import timedelta

from builders.audits import ORIGIN, SIGNED_AT, audit, make_source_result, signed, zh
from msgspec.structs import replace

from lockwarden.core.review.checks.release_age import find_signature_date


def test_newest_accepted_signature_dates_the_release() -> None:
    newest = SIGNED_AT + timedelta(days=10)
    origin = make_source_result(
        ORIGIN,
        (zh("a"), signed()),
        (zh("b"), replace(signed(), signed_at=newest)),
        (zh("c"), replace(signed(refused="not pinned"), signed_at=newest + timedelta(days=1))),
    )
    assert find_signature_date(audit(origin)).at == newest
