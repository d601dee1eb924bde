"""`deny` blocks are parsed strictly, and match every release that their author could have meant."""

from pathlib import Path

import pytest

from lockwarden.core.review.signers.trusted_keys import KeyKind, get_key_standing, get_key_trust
from lockwarden.core.trust.policy.default_host import find_default_host_misses
from lockwarden.core.trust.policy.edit import with_denial, with_signing_key
from lockwarden.core.trust.policy.model import NO_POLICY, Policy, combine_policies
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values import ProblemCode, ProviderAddress, Version
from lockwarden.core.values.errors import OwnFileEditError, PolicyError
from lockwarden.core.values.provider_patterns import ProviderPattern

FIXTURE = Path(__file__).parents[3] / "data/policies/0.4.0-deny.hcl"
KEY, OTHER_KEY = "C3010297A52F3340212B303603A2F049C1D1F562", "A" * 40
WIDGET = ProviderAddress.parse("registry.terraform.io/acme/widget")
PRIVATE_WIDGET = ProviderAddress.parse("example.com/acme/widget")
NAMED, BY_KEY = 'providers = ["acme/widget"]', f'signing_key = "{KEY}"'


def read(data: bytes) -> Policy:
    return read_policy(data, path="policy", folder=Path("/"))


def deny(*settings: str) -> Policy:
    return read("\n".join(("deny {", *settings, 'reason = "why"', "}")).encode())


@pytest.mark.parametrize(
    ("address", "version", "line"),
    [
        ("registry.terraform.io/acme/widget", "2.1.0", 3),
        ("registry.opentofu.org/ACME/Widget", "2.1.9", 3),
        ("registry.terraform.io/acme/widget", "2.2.0", None),
        ("registry.terraform.io/acme/widget", "2.0.9", None),
        ("registry.opentofu.org/hashicorp/aws", "2.1.0", None),
        ("registry.terraform.io/acme/gadget", "1.0.0", 14),
        ("example.com/hashicorp/aws", "1.0.0", 14),
    ],
)
def test_released_format_is_read(address: str, version: str, line: int | None) -> None:
    policy = read(FIXTURE.read_bytes())
    denial = policy.find_denial(ProviderAddress.parse(address), Version.parse(version))
    assert (denial and denial.rule.line) == line
    assert policy.find_key_denial(ProviderAddress.parse(address), KEY).reason == "Leaked on 2026-11-02"


@pytest.mark.parametrize(
    ("versions", "version", "is_denied"),
    [
        (">= 2.1.0, < 2.2.0", "2.1.5-beta.1", True),
        ("< 5.0.0", "5.0.0-rc1", True),
        ("< 5", "5.0.0", False),
        ("~> 2.1.0", "2.1.1-rc1", True),
        ("2.1.0", "2.1.0+build", True),
        ("2.1.0+build", "2.1.0+build", True),
        ("2.1.0+build", "2.1.0", False),
        ("= 2.1.0-rc1", "2.1.0", False),
    ],
)
def test_range_includes_pre_releases_and_builds(versions: str, version: str, is_denied: bool) -> None:
    policy = deny(NAMED, f'versions = "{versions}"')
    assert (policy.find_denial(WIDGET, Version.parse(version)) is not None) is is_denied


@pytest.mark.parametrize(
    ("settings", "line"),
    [
        (['versions = "1.0.0"', 'reason = "why"'], 1),
        ([NAMED], 1),
        ([NAMED, f'reason = "{"x" * 501}"'], 3),
        (['providers = ["acme"]', 'reason = "why"'], 2),
        ([NAMED, 'versions = "2.1.0, 2.1.1"', 'reason = "why"'], 3),
        ([NAMED, 'versions = "> 3.0.0, < 2.0.0"', 'reason = "why"'], 3),
        ([NAMED, 'versions = "2.1"', 'reason = "why"'], 3),
        ([NAMED, 'versions = "v2.1.0"', 'reason = "why"'], 3),
        ([NAMED, 'versions = ["2.1.0"]', 'reason = "why"'], 3),
        ([f'signing_key = "{KEY[-16:]}"', 'reason = "why"'], 2),
        ([NAMED, 'except = ["acme/*"]', 'reason = "why"'], 3),
        ([BY_KEY, 'except = ["*/*/*"]', 'reason = "why"'], 3),
    ],
)
def test_block_that_could_miss_is_an_error(settings: list[str], line: int) -> None:
    with pytest.raises(PolicyError) as raised:
        read("\n".join(("deny {", *settings, "}")).encode())
    assert [diagnostic.line for diagnostic in raised.value.diagnostics] == [line]


def test_exception_for_one_registry_leaves_the_other_denied() -> None:
    policy = deny(NAMED, 'except = ["acme/gadget", "registry.opentofu.org/acme/widget"]')
    assert policy.find_denial(WIDGET, Version(1, 0, 0)) is not None


def test_key_rule_applies_to_its_providers_and_versions() -> None:
    policy = deny(BY_KEY, NAMED, 'versions = "< 2.0.0"')
    assert policy.denies_signers_of(WIDGET, Version(1, 0, 0))
    assert not policy.denies_signers_of(WIDGET, Version(2, 0, 0))
    assert not policy.denies_signers_of(PRIVATE_WIDGET, Version(1, 0, 0))
    assert policy.find_denial(WIDGET, Version(1, 0, 0)) is None
    assert policy.find_key_denial(WIDGET, KEY) is None
    assert deny(BY_KEY, NAMED).find_key_denial(PRIVATE_WIDGET, KEY) is None
    assert not deny(NAMED).denies_signers_of(WIDGET, Version(1, 0, 0))


def test_denial_in_any_policy_overrides_a_pin() -> None:
    pinned = read(with_signing_key(NO_POLICY, KEY, "", [ProviderPattern.parse(str(WIDGET))]))
    policy = combine_policies([pinned, deny(BY_KEY)])
    assert get_key_trust(policy, WIDGET, KEY) is False
    assert get_key_standing(policy, WIDGET, KEY).kind is KeyKind.DENIED
    assert get_key_standing(policy, WIDGET, OTHER_KEY).kind is KeyKind.NOT_PINNED


def test_policies_that_differ_only_in_a_denial_both_apply() -> None:
    assert len(combine_policies([deny(NAMED), deny(BY_KEY)]).layers) == 2


def test_denied_key_cannot_be_pinned() -> None:
    patterns = [ProviderPattern.parse("acme/gadget")]
    with pytest.raises(OwnFileEditError):
        with_signing_key(deny(BY_KEY), KEY, "", patterns)
    assert read(with_signing_key(deny(BY_KEY), OTHER_KEY, "", patterns)).keys
    assert read(with_signing_key(deny(BY_KEY, NAMED), KEY, "", patterns)).keys


def test_block_is_appended() -> None:
    policy = read(with_denial(NO_POLICY, 'see "17"', providers=["acme/widget"], versions="2.1.0"))
    policy = read(with_denial(policy, "leaked", signing_key=KEY.lower()))
    assert policy.find_denial(WIDGET, Version(2, 1, 0)).reason == 'see "17"'
    assert policy.find_denial(WIDGET, Version(2, 1, 1)) is None
    assert policy.find_key_denial(WIDGET, KEY).reason == "leaked"


@pytest.mark.parametrize(
    ("settings", "warns"),
    [
        ([NAMED], True),
        (['providers = ["acme/widget", "example.com/acme/widget"]'], False),
        ([NAMED, 'except = ["example.com/*/*"]'], False),
        (['providers = ["acme/gadget"]'], False),
    ],
)
def test_pattern_that_misses_a_private_registry_is_reported(settings: list[str], warns: bool) -> None:
    policy = deny(*settings)
    codes = [problem.code for problem in find_default_host_misses(policy, PRIVATE_WIDGET)]
    assert codes == [ProblemCode.PATTERN_MISSES_HOST] * warns
    assert not list(find_default_host_misses(policy, WIDGET))
