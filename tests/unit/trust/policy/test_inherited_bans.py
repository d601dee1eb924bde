"""A ban holds below a nested policy, unless that policy lifts it."""

from datetime import date
from pathlib import Path

import pytest
from builders.audits import LINUX, MIRROR, audit, make_source_result

from lockwarden.core.review.checks.denials import check_denied_release, check_denied_signers, check_enclosing_denials
from lockwarden.core.terraform.lockfile.model import LockedProvider
from lockwarden.core.trust.policy.inherited_bans import inherit_enclosing_bans
from lockwarden.core.trust.policy.model import Policy, combine_policies
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values import ProviderAddress, Version

WIDGET = ProviderAddress.parse("registry.terraform.io/acme/widget")
ENTRY = LockedProvider(address=WIDGET, version=Version.parse("1.0.0"), constraints="", hashes=(), line=1)
LOCK_FILE, TODAY = Path("/repository/team/app/.terraform.lock.hcl"), date(2026, 6, 1)
BAN = 'deny {\nproviders = ["acme/*"]\nversions = "1.0.0"\nreason = "Backdoor"\n}\n'
KEY_BAN = f'deny {{\nsigning_key = "{"A" * 40}"\nreason = "Leaked"\n}}\n'
HOLDS, LIFTED = ["version-denied", "denial-not-applied"], ["denial-not-applied"]


def ignore(*settings: str, code: str = "denial-not-applied") -> str:
    return "\n".join(("ignore {", f'codes = ["{code}"]', 'reason = "on purpose"', *settings, "}\n"))


def nest(text: str, *parents: str, chosen_by: str = "") -> Policy:
    hidden = [read_policy(parent.encode(), path="top.hcl", folder=Path("/repository")) for parent in parents]
    nested = read_policy(text.encode(), path="team.hcl", folder=Path("/repository/team"))
    return nested.hide(hidden, chosen_by=chosen_by)


def list_codes(policy: Policy) -> list[str]:
    policy = inherit_enclosing_bans(policy, LOCK_FILE, TODAY)
    problems = (*check_denied_release(WIDGET, ENTRY.version, policy), *check_enclosing_denials(ENTRY, None, policy))
    return [problem.code for problem in problems]


@pytest.mark.parametrize(
    ("nested", "codes"),
    [
        ("", HOLDS),
        (ignore(), LIFTED),
        (ignore(code="policy-hidden"), HOLDS),
        (ignore('providers = ["acme/widget"]'), LIFTED),
        (ignore('providers = ["acme/gauge"]'), HOLDS),
        (ignore('paths = ["app"]'), LIFTED),
        (ignore('paths = ["web"]'), HOLDS),
        (ignore('until = "2026-06-01"'), LIFTED),
        (ignore('until = "2026-05-31"'), HOLDS),
        (BAN.replace("Backdoor", "Copied"), ["version-denied"]),
        (BAN + ignore(), ["version-denied"]),
        (BAN.replace("}", 'except = ["acme/widget"]\n}'), HOLDS),
    ],
)
def test_only_an_ignore_block_for_the_release_lifts_the_ban(nested: str, codes: list[str]) -> None:
    assert list_codes(nest(nested, BAN)) == codes


def test_other_releases_pass() -> None:
    assert list_codes(nest("", BAN.replace("1.0.0", "1.1.0"))) == []


def test_selected_policy_inherits_nothing() -> None:
    assert list_codes(nest("", BAN, chosen_by="--policy")) == LIFTED


def test_ban_of_several_parents_is_one_error() -> None:
    assert list_codes(nest("", BAN, BAN)).count("version-denied") == 1


def test_moving_a_root_to_an_equal_policy_does_not_lose_the_ban() -> None:
    assert list_codes(combine_policies((nest(""), nest("", BAN)))) == ["version-denied"]


def test_moving_a_root_below_a_nested_policy_gives_one_error() -> None:
    top = read_policy(BAN.encode(), path="top.hcl at 5c35a713d313", folder=Path("/repository"))
    assert list_codes(combine_policies([nest("", BAN), top])) == ["version-denied"]


def test_key_ban_is_inherited() -> None:
    policy = nest("", KEY_BAN)
    assert inherit_enclosing_bans(policy, LOCK_FILE, TODAY).find_key_denial(WIDGET, "A" * 40) is not None


@pytest.mark.parametrize(
    ("nested", "chosen_by", "codes"),
    [("", "", LIFTED), (ignore('providers = ["acme/gauge"]'), "", LIFTED), (ignore(), "", []), ("", "--policy", [])],
)
def test_invalid_parent_warns_unless_its_bans_would_not_apply(nested: str, chosen_by: str, codes: list[str]) -> None:
    policy = nest(nested).hide([Policy(unread_files=("top.hcl",))], chosen_by=chosen_by)
    assert [warning.code for warning in inherit_enclosing_bans(policy, LOCK_FILE, TODAY).warnings] == codes


@pytest.mark.parametrize(("policy", "is_inherited"), [(nest("", KEY_BAN), True), (nest(KEY_BAN), False)])
def test_unchecked_key_ban_names_the_code_that_lifts_it_only_if_inherited(policy: Policy, is_inherited: bool) -> None:
    mirrored = audit(make_source_result(MIRROR, platforms=[LINUX]), address=WIDGET)
    (problem,) = check_denied_signers(mirrored, inherit_enclosing_bans(policy, LOCK_FILE, TODAY))
    assert problem.code == "denied-key-unchecked"
    assert ("denial-not-applied" in problem.hint) is is_inherited
