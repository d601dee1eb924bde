"""Key trust when several policies apply."""

import pytest
from builders.audits import ADDRESS, FINGERPRINT
from builders.policies import STRANGER, key, policy, requirement

from lockwarden.core.review.signers.trusted_keys import KeyTrust, get_key_trust
from lockwarden.core.trust.policy.model import Policy, combine_policies

PINS_KEY, PINS_OTHER, NO_PINS = policy(key()), policy(key(STRANGER)), policy(requirement(signed=True))


@pytest.mark.parametrize(
    ("policies", "expected"),
    [
        ([], None),
        ([NO_PINS], None),
        ([NO_PINS, PINS_KEY], "policy.hcl line"),
        ([PINS_KEY, PINS_OTHER], False),
        ([PINS_OTHER, PINS_KEY], False),
        ([policy(key(), key(STRANGER, line=5)), PINS_KEY], "policy.hcl line"),
    ],
)
def test_key_must_be_pinned_by_every_policy_with_pins(policies: list[Policy], expected: KeyTrust) -> None:
    trust = get_key_trust(combine_policies(policies), ADDRESS, FINGERPRINT)
    if isinstance(expected, str):
        assert isinstance(trust, str)
    else:
        assert trust is expected
