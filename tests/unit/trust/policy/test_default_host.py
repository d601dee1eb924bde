"""A pattern that misses a provider only by its default host causes a warning, or an error if it protects nothing."""

from datetime import date
from pathlib import Path

import pytest
from builders.audits import DEFAULT_HOST_ADDRESS, LINUX, audit, origin_with, zh
from builders.policies import key, mirror, policy, requirement
from builders.review_contexts import build_context
from builders.reviews import review
from msgspec.structs import replace

from lockwarden.core.trust.policy.default_host import find_default_host_misses, mark_idle_rules
from lockwarden.core.trust.policy.model import Policy, combine_policies
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values import ProviderAddress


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


WIDGET, GAUGE = "registry.terraform.io/acme/widget", "registry.terraform.io/acme/gauge"
FOR_TOFU, PRIVATE = "registry.opentofu.org/acme/widget", "example.test/acme/widget"
MIRROR = 'mirror "https://mirror.example.test/"'


def block(header: str, *settings: str, providers: str = '"acme/*"') -> str:
    return "\n".join((f"{header} {{", f"providers = [{providers}]", *settings, "}\n"))


PIN = block(f'signing_key "{"A" * 40}"')
PIN_FOR_BOTH = PIN.replace('"acme/*"', f'"acme/*", "{GAUGE}"')
IGNORE = block("ignore", 'codes = ["pattern-misses-host"]', 'reason = "on purpose"')
CASES = {
    "pin": (PIN, [WIDGET], [[WIDGET]], "error"),
    "requirement": (block("require", "signed = true"), [WIDGET], [[WIDGET]], "error"),
    "distrusted mirror": (block(MIRROR, "trusted = false"), [WIDGET], [[WIDGET]], "error"),
    "origin": (block("sources", "with_origin = true"), [WIDGET], [[WIDGET]], "error"),
    "in-house": (block("sources", "in_house = true"), [WIDGET], [[WIDGET]], "error"),
    "trusted mirror": (block(MIRROR, "trusted = true"), [WIDGET], [[WIDGET]], "warning"),
    "trusted hashes": (block("sources", "trust_registry_hashes = true"), [WIDGET], [[WIDGET]], "warning"),
    "private registry": (PIN, [PRIVATE], [[PRIVATE]], "warning"),
    "private registry beside an error": (PIN, [PRIVATE, WIDGET], [[WIDGET]], "warning"),
    "for an OpenTofu root": (PIN, [WIDGET], [[WIDGET, FOR_TOFU]], "warning"),
    "that root is new in the change": (PIN, [WIDGET], [[WIDGET, FOR_TOFU], [WIDGET]], "error"),
    "another pattern matches": (PIN_FOR_BOTH, [WIDGET, GAUGE], [[WIDGET, GAUGE]], "warning"),
    "entry that the change adds": (PIN, [WIDGET, FOR_TOFU], [[WIDGET, FOR_TOFU], [WIDGET]], "error"),
    "ignored for another provider": (PIN + IGNORE.replace("acme/*", "acme/gauge"), [WIDGET], [[WIDGET]], "error"),
    "own pin": (PIN + block(f'signing_key "{"B" * 40}"', providers=f'"{WIDGET}"'), [WIDGET], [[WIDGET]], "warning"),
    "ignored": (PIN + IGNORE, [WIDGET], [[WIDGET]], "warning"),
    "ignored elsewhere": (PIN + IGNORE.replace("}", 'paths = ["web"]\n}'), [WIDGET], [[WIDGET]], "error"),
    "ignored no longer": (PIN + IGNORE.replace("}", 'until = "2026-05-31"\n}'), [WIDGET], [[WIDGET]], "error"),
}


@pytest.mark.parametrize(("text", "locked", "everywhere", "severity"), CASES.values(), ids=CASES)
def test_restriction_that_matches_nothing_is_an_error(text, locked, everywhere, severity) -> None:
    addresses = list(map(ProviderAddress.parse, locked))
    marked = mark_idle_rules(
        read_policy(text.encode(), path="policy", folder=Path("/")),
        addresses,
        Path("/app/.terraform.lock.hcl"),
        date(2026, 6, 1),
        lambda: [list(map(ProviderAddress.parse, names)) for names in everywhere],
    )
    assert [problem.severity for problem in find_default_host_misses(marked, addresses[0])] == [severity]


def mark(text: str, *locked: str) -> Policy:
    addresses = list(map(ProviderAddress.parse, locked))
    rules = read_policy(text.encode(), path="policy", folder=Path("/"))
    return mark_idle_rules(rules, addresses, Path("/app/.terraform.lock.hcl"), date(2026, 6, 1), lambda: [addresses])


def list_severities(rules: Policy, address: str) -> list[str]:
    return [problem.severity for problem in find_default_host_misses(rules, ProviderAddress.parse(address))]


def test_first_entry_of_a_provider_is_judged_like_a_locked_one() -> None:
    assert list_severities(mark(PIN), WIDGET) == ["error"]
    assert list_severities(mark(PIN), FOR_TOFU) == []
    assert not mark(PIN, "registry.opentofu.org/other/thing").idle_rules


def test_ignore_excuses_only_its_provider() -> None:
    rules = mark(PIN + IGNORE.replace("acme/*", "acme/gauge"), WIDGET, GAUGE)
    assert (list_severities(rules, WIDGET), list_severities(rules, GAUGE)) == (["error"], ["warning"])


@pytest.mark.parametrize(("superseded_on", "severities"), [("", ["error"]), ("main", [])])
def test_second_policy_is_judged_too(superseded_on: str, severities: list[str]) -> None:
    second = replace(mark(PIN, WIDGET), superseded_on=superseded_on)
    assert list_severities(combine_policies([Policy(), second]), WIDGET) == severities
