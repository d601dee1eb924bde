"""A pin that only the change adds does not count as a pin yet."""

from builders.audits import ADDRESS
from builders.review_contexts import policy_with_keys

from lockwarden.core.review.signers.trusted_keys import KeyKind, get_key_standing

OLD_KEY, NEW_KEY = "A" * 40, "B" * 40


def test_key_that_only_the_change_pins_is_proposed():
    policy, proposed = policy_with_keys(OLD_KEY), policy_with_keys(OLD_KEY, NEW_KEY)
    kinds = [get_key_standing(policy, ADDRESS, key, proposed).kind for key in (OLD_KEY, NEW_KEY, "C" * 40)]
    assert kinds == [KeyKind.PINNED, KeyKind.PROPOSED, KeyKind.NOT_PINNED]
