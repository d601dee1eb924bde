"""A pattern that misses a provider only by its default host causes a warning."""

from __future__ import annotations

import pytest
from builders.audits import DEFAULT_HOST_ADDRESS, LINUX, audit, origin_with, zh
from builders.policies import key, mirror, policy, requirement
from builders.review_contexts import build_context
from builders.reviews import review

from lockwarden.core.policy.default_host import find_default_host_misses
from lockwarden.core.policy.model import Policy


@pytest.mark.parametrize(
    ("rules", "warnings"),
    [
        (policy(key(providers="acme/*")), 1),
        (policy(mirror(providers="acme/widget"), requirement(providers="*/*")), 2),
        (policy(key(providers="acme/*"), requirement()), 1),
        (policy(key(providers="acme/*"), key(providers="registry.example.test/acme/*", line=9)), 0),
        (policy(key(providers="other/*")), 0),
        (policy(key(providers="registry.opentofu.org/acme/*")), 0),
    ],
)
def test_warns_without_failing(rules: Policy, warnings: int) -> None:
    result = review([zh("linux_amd64")], audit(origin_with(LINUX)), standards=build_context(policy=rules))
    assert [problem.code for problem in result.providers[0].problems] == ["pattern-misses-host"] * warnings
    assert result.exit_code == 0


def test_provider_on_the_default_host_gets_no_warning() -> None:
    assert not list(find_default_host_misses(policy(key(providers="acme/*")), DEFAULT_HOST_ADDRESS))
