"""Key trust when several policies apply."""

from __future__ import annotations

import pytest
from builders.audits import ADDRESS, FINGERPRINT
from builders.policies import STRANGER, key, policy, requirement

from lockwarden.core.policy.model import Policy, combine_policies
from lockwarden.core.review.signers.trusted_keys import KeyTrust, get_key_trust

NAMES, OTHERS, SILENT = policy(key()), policy(key(STRANGER)), policy(requirement(signed=True))


@pytest.mark.parametrize(
    ("policies", "expected"),
    [
        ([], None),
        ([SILENT], None),
        ([SILENT, NAMES], "policy.hcl line"),
        ([NAMES, OTHERS], False),
        ([OTHERS, NAMES], False),
        ([policy(key(), key(STRANGER, line=5)), NAMES], "policy.hcl line"),
    ],
)
def test_each_that_names_keys_for_the_provider_has_to_name_this_one(policies: list[Policy], expected: KeyTrust) -> None:
    trust = get_key_trust(combine_policies(policies), ADDRESS, FINGERPRINT)
    if isinstance(expected, str):
        assert isinstance(trust, str)
    else:
        assert trust is expected
