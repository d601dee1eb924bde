"""Write warnings that depend on what the committed lock file has."""

from builders.review_contexts import make_review_context, side
from builders.run_results import locked
from builders.sample_reviews import GOOD_HASHES, clean_review
from msgspec.structs import replace

from lockwarden.core.review.editing.write_warnings import Consequence, collect_write_warnings
from lockwarden.core.review.model.decisions import Decision, Decisions, HashKey


def drop(context, hashes) -> list[Consequence]:
    before = clean_review(context)
    address = before.providers[0].address
    decisions = Decisions({HashKey.from_hash(address, hash_): Decision.DROP for hash_ in hashes})
    return [warning.consequence for warning in collect_write_warnings(before.with_decisions(decisions))]


def test_lost_scheme_is_reported_for_a_provider_that_head_lacks() -> None:
    context = replace(make_review_context(), committed=make_review_context(side()))
    assert Consequence.RULE_BROKEN in drop(context, [hash_ for hash_ in GOOD_HASHES if hash_.scheme == "zh"])


def test_removing_every_hash_is_not_reported_again_for_head() -> None:
    context = replace(make_review_context(), committed=make_review_context(side(locked(*GOOD_HASHES))))
    consequences = drop(context, GOOD_HASHES)
    assert consequences[0] is Consequence.NO_PROTECTION
    assert Consequence.FAILS_AGAINST_HEAD not in consequences
