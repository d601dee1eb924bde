"""The names that a stranger could publish."""

import pytest

from lockwarden.core.policy.model import Policy
from lockwarden.core.review.in_house_releases import has_unknown_publisher
from lockwarden.core.values import ProviderAddress


@pytest.mark.parametrize(
    ("address", "expected"),
    [
        ("registry.terraform.io/corp/tool", True),
        ("registry.opentofu.org/corp/tool", True),
        ("registry.terraform.io/hashicorp/tool", False),
        ("registry.corp.test/corp/tool", False),
    ],
)
def test_only_an_open_namespace_of_a_public_registry_can_be_a_strangers(address, expected):
    assert has_unknown_publisher(ProviderAddress.parse(address), Policy()) is expected
