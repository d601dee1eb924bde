"""The list of keys says if only some repositories pin or deny a key."""

import json
import re

import pytest
from builders.audits import ADDRESS, FINGERPRINT, VERSION
from builders.organisations import LINUX_ZH, LONE, organisation, repository, review
from builders.policies import STRANGER, key, policy
from builders.review_contexts import build_context

from lockwarden.cli.commands.organisation import render_organisation_report
from lockwarden.core.extras.organisation.reports.problems import list_problems
from lockwarden.core.extras.organisation.reports.rows import OrganisationTables
from lockwarden.core.trust.policy.model import NO_POLICY, DenyRule, Policy, Rule

PIN, OTHER_PIN = policy(key()), policy(key(STRANGER))
BAN = Policy(path="ban.hcl", denials=(DenyRule(rule=Rule("ban.hcl", 1), reason="Leaked", signing_key=FINGERPRINT),))
FIRST_PIN = ".lockwarden.hcl line 1"


def build_tables(*policies: Policy) -> OrganisationTables:
    """Each policy has a repository, which locks two providers that the key signs."""
    entries = [(address, VERSION, [LINUX_ZH]) for address in (ADDRESS, LONE)]
    repositories = (
        repository(f"r{number}", {"lock": review("lock", *entries, standards=build_context(policy=rules))})
        for number, rules in enumerate(policies)
    )
    return OrganisationTables(result=organisation(*repositories))


@pytest.mark.parametrize(
    ("policies", "words", "trusted", "is_complete"),
    [
        ((PIN, PIN), f"pinned by {FIRST_PIN}", FIRST_PIN, True),
        ((PIN, policy(key(line=7))), "pinned by the policy of every lock file", FIRST_PIN, True),
        ((NO_POLICY, PIN, NO_POLICY), "only some repositories (1 of 3)", FIRST_PIN, False),
        ((PIN, policy(key(providers=str(LONE)))), "only some of its lock files or providers", FIRST_PIN, False),
        ((NO_POLICY, NO_POLICY), "not pinned by any policy", None, False),
        ((PIN, OTHER_PIN), "requires a different key, in 1 of 2 repositories", FIRST_PIN, False),
        ((PIN, BAN, NO_POLICY), "denied in 1 of 3 repositories", FIRST_PIN, False),
        ((BAN,), "denied in 1 of 1 repository", False, False),
    ],
)
def test_key_is_described_for_all_its_repositories(policies, words, trusted, is_complete) -> None:
    tables = build_tables(*policies)
    for output_format in ("text", "markdown", "html"):
        assert words in re.sub(r"[`\\]", "", render_organisation_report(tables, output_format))
    assert tables.result.inventory.keys[0].pins.is_complete is is_complete
    assert json.loads(render_organisation_report(tables, "json"))["keys"][0]["trusted"] == trusted


def test_key_change_of_two_providers_advises_a_pin() -> None:
    """Each provider has its own hint. Only a ban's hint may be left out for that reason."""
    (shared,) = list_problems(build_tables(OTHER_PIN).result)
    assert shared.finding.code == "key-changed"
    assert "`lockwarden pin " in shared.finding.hint
    assert FINGERPRINT in shared.finding.hint
    assert not shared.hides_hint
