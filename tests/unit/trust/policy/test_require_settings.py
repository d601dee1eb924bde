"""Every `require` setting is parsed, described and compared."""

from pathlib import Path

import pytest

from lockwarden.core.trust.policy.model import PolicyRequirement
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.trust.policy.require_settings import REQUIRE_SETTINGS, describe_settings

RELEASE = "registry.terraform.io/hashicorp/aws"


def read(*blocks: str):
    text = "".join(f'require {{\n providers = ["*/*/*"]\n {settings}\n}}\n' for settings in blocks)
    return read_policy(text.encode(), path="policy", folder=Path("/")).requirements


def test_every_field_has_a_setting() -> None:
    fields = set(PolicyRequirement.__struct_fields__) - {"rule", "providers"}
    assert fields == {setting.name for setting in REQUIRE_SETTINGS}


@pytest.mark.parametrize(
    ("settings", "values"),
    [
        ("min_age_days = 7", ["7 days"]),
        (f'min_age_days = 1\n min_age_exemptions = ["{RELEASE}=6.48.0"]', ["1 day", f"{RELEASE} 6.48.0"]),
        ('signed = false\n schemes = ["zh", "h1"]', ["h1, zh"]),
    ],
)
def test_only_settings_with_an_effect_are_described(settings: str, values: list[str]) -> None:
    descriptions = list(describe_settings(read(settings)[0]))
    assert all(value in description for value, description in zip(values, descriptions, strict=True))


def test_blocks_that_differ_in_one_setting_are_not_duplicates() -> None:
    assert len(read("min_age_days = 7", "min_age_days = 8", "origin = true", "lock_file = true")) == 4
