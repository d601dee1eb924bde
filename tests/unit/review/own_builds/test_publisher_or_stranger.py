"""The names that a stranger could publish."""

import pytest

from lockwarden.core.review.model.context import EMPTY_CONTEXT
from lockwarden.core.review.own_builds.publisher_or_stranger import has_unknown_publisher, may_be_in_house
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.values import ProviderAddress, Version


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


def test_entry_without_hashes_is_no_sign_of_an_own_build():
    address = ProviderAddress.parse("registry.terraform.io/corp/tool")
    entry = LockedProvider(address=address, version=Version.parse("1.0.0"), constraints="", hashes=(), line=1)
    assert not may_be_in_house(entry, None, EMPTY_CONTEXT)
