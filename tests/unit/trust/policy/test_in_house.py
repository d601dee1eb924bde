"""The `in_house` setting."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from lockwarden.core.trust.policy.comparison.policies import compare_policies
from lockwarden.core.trust.policy.in_house import find_common_declarations, list_requirements
from lockwarden.core.trust.policy.model import NO_POLICY, combine_policies
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.errors import PolicyError


def declare(pattern, setting="", pinned=""):
    text = f'sources {{\n providers = ["{pattern}"]\n in_house = true\n {setting}\n}}\n'
    if pinned:
        text += f'signing_key "{"A" * 40}" {{\n providers = ["{pinned}"]\n}}\n'
    return read_policy(text.encode(), path="policy.hcl", folder=Path())


@pytest.mark.parametrize(
    "arguments",
    [
        {"pattern": "*/*/*"},
        {"pattern": "*/*"},
        {"pattern": "Registry.Terraform.io:443/*/*"},
        {"pattern": "corp/*", "setting": "with_origin = true"},
        {"pattern": "corp/*", "pinned": "corp/tool"},
        {"pattern": "corp/tool", "pinned": "corp/tool"},
    ],
)
def test_declaration_cannot_cover_providers_that_have_a_registry(arguments):
    with pytest.raises(PolicyError) as error:
        declare(**arguments)
    assert [diagnostic.line for diagnostic in error.value.diagnostics] == [1]


@pytest.mark.parametrize(
    "arguments",
    [
        {"pattern": "terraform.corp.test/*/*"},
        {"pattern": "corp/*", "setting": "with_origin = false"},
        {"pattern": "corp/tool", "pinned": "corp/*"},
    ],
)
def test_narrow_declaration_is_valid(arguments):
    assert declare(**arguments).sources[0].in_house


@pytest.mark.parametrize(("other", "common"), [("corp/tool", ["corp/tool"]), ("acme/*", [])])
def test_registry_is_skipped_only_where_all_policies_agree(other, common):
    policies = [declare("corp/*"), declare(other)]
    for applied in (policies, [combine_policies(policies)]):
        assert list(map(str, find_common_declarations(applied))) == common
    assert not find_common_declarations([*policies, NO_POLICY])


def test_adding_and_removing_both_weaken_the_policy():
    wide, narrow = declare("corp/*"), declare("corp/tool")
    for old, new in [(NO_POLICY, wide), (wide, NO_POLICY), (wide, narrow), (narrow, wide)]:
        assert [change.is_weaker for change in compare_policies(old, new)] == [True]


def test_stored_declaration_opens():
    data = (Path(__file__).parents[3] / "data/policies/0.10.0-in-house.hcl").read_bytes()
    [block] = read_policy(data, path="policy.hcl", folder=Path()).sources
    assert (block.in_house, block.mirrors) == (True, ("https://mirror.example.com/providers/",))


def require_of_declared(patterns):
    settings = 'signed = true\n schemes = ["h1", "zh"]\n signatures = ["gpg"]\n origin = true\n min_age_days = 7'
    text = f"require {{\n providers = {patterns}\n {settings}\n lock_file = true\n}}\n"
    return read_policy(declare("corp/*").data + text.encode(), path="policy.hcl", folder=Path())


@pytest.mark.parametrize(
    ("patterns", "is_relaxed"),
    [
        ('["*/*/*"]', True),
        ('["registry.opentofu.org/*/*"]', True),
        ('["*/*/*", "corp/other"]', True),
        ('["*/*/*", "corp/*"]', False),
        ('["corp/tool"]', False),
    ],
)
def test_wildcard_namespace_asks_for_no_signature_and_no_zh(patterns, is_relaxed):
    policy, address = require_of_declared(patterns), ProviderAddress.parse("registry.opentofu.org/corp/tool")
    [expected] = policy.requirements
    assert list_requirements(policy, address, is_in_house=False) == (expected,)
    if is_relaxed:
        expected = replace(expected, signed=False, schemes=frozenset({"h1"}))
    assert list_requirements(policy, address, is_in_house=True) == (expected,)


def test_widening_a_requirement_weakens_it_for_a_declared_provider():
    changes = compare_policies(require_of_declared('["corp/*"]'), require_of_declared('["*/*/*"]'))
    assert any(change.is_weaker for change in changes)
