"""Which blocks of a hidden policy a root loses."""

from datetime import UTC, date, datetime
from pathlib import Path

import pytest
from msgspec.structs import replace

from lockwarden.core.authentication.keys.signing_keys import KeyValidity
from lockwarden.core.review.checks.hidden_policies import check_hidden_policies
from lockwarden.core.review.model.ignores import select_ignores
from lockwarden.core.trust.policy.comparison.lost_blocks import find_lost_blocks
from lockwarden.core.trust.policy.model import combine_policies
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.trust.policy.require_settings import REQUIRE_SETTINGS
from lockwarden.core.values import ProviderAddress

A, B = "A" * 40, "B" * 40
ALL, ACME = "*/*/*", "example.test/acme/*"
WIDGET, GAUGE = (ProviderAddress.parse(f"example.test/acme/{name}") for name in ("widget", "gauge"))
APPROVER, OTHER_APPROVER = (f"SHA256:{first}bmsoA0yIEcEiVDRnMWuzm+nV+3ZEEpVIURqFoeSspg" for first in "lm")
MIRROR = "https://mirror.example.test/"


def block(name, *settings, pattern=ACME):
    return "\n".join((f"{name} {{", f'providers = ["{pattern}"]', *settings, "}\n"))


def pin(key, pattern=ACME):
    return block(f'signing_key "{key}"', pattern=pattern)


def approvals(*settings):
    return "\n".join(("approvals {", *settings, "}\n"))


def ignore(pattern):
    return block("ignore", 'codes = ["policy-hidden"]', 'reason = "on purpose"', pattern=pattern)


def widen(name, *settings):
    return block(name, *settings), block(name, *settings, pattern="example.test/*/*")


def tighten(name, setting, value, stricter):
    return block(name, f"{setting} = {value}"), block(name, f"{setting} = {stricter}")


def parse(text, path="top.hcl"):
    return read_policy(text.encode(), path=path, folder=Path("/repository"))


def nest(hidden, applied):
    return parse(applied, "nested.hcl").hide([parse(hidden)])


def check(policy, locked=(WIDGET,)):
    ignores = select_ignores(policy, Path("/repository/.terraform.lock.hcl"), date(2026, 1, 1))
    return list(check_hidden_policies(policy, locked, ignores))


DECLARATION = block("sources", "in_house = true")
PROTECTIONS = {
    "pin": (pin(A) + pin(B), pin(A)),
    "cosign key": widen(f'signing_key "sha256:{"a" * 64}"', 'scheme = "cosign-key"', 'public_key = "key.pub"'),
    "identity": widen('signing_identity "ci"', 'issuer = "issuer"', 'subject = "ci"', 'trusted_root = "root.json"'),
    "distrusted mirror": widen(f'mirror "{MIRROR}"', "trusted = false"),
    "signed": widen("require", "signed = true"),
    "origin": widen("require", "origin = true"),
    "lock_file": widen("require", "lock_file = true"),
    "unexpired_keys": widen("require", "unexpired_keys = true"),
    "platforms": tighten("require", "platforms", '["linux_amd64"]', '["linux_amd64", "darwin_arm64"]'),
    "schemes": tighten("require", "schemes", '["zh"]', '["h1", "zh"]'),
    "signatures": tighten("require", "signatures", '["gpg"]', '["gpg", "sigstore"]'),
    "hosts": tighten("require", "hosts", '["example.test", "other.test"]', '["example.test"]'),
    "namespaces": tighten("require", "namespaces", '["acme", "other"]', '["acme"]'),
    "min_age_days": tighten("require", "min_age_days", 7, 14),
    "saved mirror": tighten("sources", "mirrors", f'["{MIRROR}"]', f'["{MIRROR}", "https://other.test/"]'),
    "with_origin": widen("sources", "with_origin = true"),
    "in_house": widen("sources", "in_house = true"),
    "signed approvals": (approvals("signed = true"), approvals("signed = true", f'revoked = ["{APPROVER}"]')),
    "revoked": (approvals(f'revoked = ["{APPROVER}"]'), approvals(f'revoked = ["{APPROVER}", "{OTHER_APPROVER}"]')),
}
"""Each protecting setting, and a stricter version of it."""
NO_LOSS = {
    "ban": (block("deny", 'reason = "bad"'), ""),
    "ignore": (ignore(ACME), ""),
    "hidden trust": (block(f'mirror "{MIRROR}"', "trusted = true"), ""),
    "hidden trust in the registry": (block("sources", "trust_registry_hashes = true"), ""),
    "hidden approver": (block(f'signing_key "{APPROVER}"', 'scheme = "sshsig"'), ""),
    "hidden self-approval": (approvals("from_change = true"), ""),
    "granted trust": tighten(f'mirror "{MIRROR}"', "trusted", "false", "true"),
    "another key": (pin(A), pin(B)),
    "another provider": (pin(A, str(GAUGE)), ""),
    "copy for the locked provider": (pin(A), pin(A, str(WIDGET))),
    "pin of a declared provider": (pin(A, ALL), DECLARATION),
    "origin of a declared provider": (block("sources", "with_origin = true", pattern=ALL), DECLARATION),
    "signature of a declared provider": (block("require", "signed = true", pattern=ALL), DECLARATION),
}


@pytest.mark.parametrize("name", PROTECTIONS)
def test_protection_is_reported_unless_it_is_repeated_or_stricter(name):
    rule, stricter = PROTECTIONS[name]
    [problem] = check(nest(rule, ""))
    assert (problem.code, problem.severity, problem.subject) == ("policy-hidden", "warning", "top.hcl")
    assert not check(nest(rule, rule))
    assert not check(nest(rule, stricter))


def test_table_has_every_requirement():
    assert {setting.name for setting in REQUIRE_SETTINGS} - PROTECTIONS.keys() == {"min_age_exemptions"}


@pytest.mark.parametrize("name", ["platforms", "schemes", "hosts", "min_age_days", "saved mirror", "revoked"])
def test_weaker_copy_is_reported(name):
    weaker, rule = PROTECTIONS[name]
    assert check(nest(rule, weaker))


@pytest.mark.parametrize("name", NO_LOSS)
def test_block_that_would_protect_nothing_is_left_out(name):
    assert not check(nest(*NO_LOSS[name]))


def test_wildcard_does_not_repeat_a_requirement_for_a_declared_provider():
    assert check(nest(block("require", "signed = true"), DECLARATION + block("require", "signed = true", pattern=ALL)))


def test_revocation_in_a_key_file_is_a_protection():
    plain = parse(pin(A))
    part = KeyValidity(primary=A, fingerprint=A, self_signed_at=datetime.now(UTC), expires=None, revoked=True)
    revoking = replace(plain, keys=(replace(plain.keys[0], validity=(part,)),))
    assert find_lost_blocks(revoking, plain).affects(WIDGET)
    assert not find_lost_blocks(revoking, revoking).affects(WIDGET)
    assert not find_lost_blocks(revoking, parse(pin(B))).affects(WIDGET)


def test_every_root_gets_the_same_problem_with_every_lost_block():
    hidden = pin(A, str(WIDGET)) + pin(B, str(GAUGE)) + block("require", "origin = true") + approvals("signed = true")
    policy = nest(hidden, "")
    [problem] = check(policy)
    assert check(policy, [GAUGE]) == [problem]
    assert problem.message.endswith(": `signing_key` (lines 1, 4), `require` (line 7), `approvals`")


@pytest.mark.parametrize(
    ("patterns", "is_ignored"), [([ACME], True), ([WIDGET, GAUGE], True), ([WIDGET], False), ([GAUGE], False)]
)
def test_ignore_must_cover_each_affected_provider(patterns, is_ignored):
    unaffected = ProviderAddress.parse("example.test/other/thing")
    [problem] = check(nest(pin(A), "".join(map(ignore, patterns))), [unaffected, WIDGET, GAUGE])
    assert (problem.ignored_by is not None) == is_ignored


def test_superseded_policy_hides_nothing():
    assert not check(combine_policies([nest(pin(A), pin(A)), replace(nest(pin(A), ""), superseded_on="main")]))


def test_policy_that_also_applies_is_not_hidden():
    assert not check(combine_policies([nest(pin(A), ""), parse(pin(A))]))
