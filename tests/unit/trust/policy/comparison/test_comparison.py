"""Which edits to a policy make it weaker."""

import random
from datetime import UTC, datetime
from pathlib import Path

from builders.tables import table
from msgspec.structs import replace

from lockwarden.core.authentication.keys.schemes import SignatureScheme
from lockwarden.core.authentication.keys.signing_keys import KeyValidity
from lockwarden.core.trust.policy.comparison.policies import compare_policies
from lockwarden.core.trust.policy.model import OtherKey, Policy, Rule, TrustedIdentity
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.trust.policy.require_settings import REQUIRE_SETTINGS
from lockwarden.core.values import ProviderAddress, Version
from lockwarden.core.values.provider_patterns import ProviderPattern

A, B = "A" * 40, "B" * 40
ALL, ACME, WIDGET = "*/*/*", "example.test/acme/*", "example.test/acme/widget"
SSH_FINGERPRINT = "SHA256:lbmsoA0yIEcEiVDRnMWuzm+nV+3ZEEpVIURqFoeSspg"
SSH_KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEB"
WEAKER, LISTED, SAME = "weaker", "listed", "same"


def block(name: str, pattern: str, *settings: str) -> str:
    return "\n".join((f"{name} {{", f'providers = ["{pattern}"]', *settings, "}\n"))


def pin(key: str, pattern: str = ACME) -> str:
    return block(f'signing_key "{key}"', pattern)


def require(*settings: str, pattern: str = ALL) -> str:
    return block("require", pattern, *settings)


def deny(*settings: str, pattern: str = ACME) -> str:
    return block("deny", pattern, 'reason = "bad"', *settings)


def deny_versions(constraint: str) -> str:
    return deny(f'versions = "{constraint}"')


def mirror(trusted: str, pattern: str = ACME) -> str:
    return block('mirror "https://mirror.example.test/"', pattern, f"trusted = {trusted}")


def sources(*settings: str) -> str:
    return block("sources", ALL, *settings)


def ignore(*settings: str, codes: str = '"h1-missing"') -> str:
    return "\n".join(("ignore {", f"codes = [{codes}]", 'reason = "on purpose"', *settings, "}\n"))


def approvals(setting: str) -> str:
    return f"approvals {{\n{setting}\n}}\n"


def parse(text: str, directory: str = "/repository", signers: str = "") -> Policy:
    return read_policy(text.encode(), path="policy", folder=Path(directory), named_file=lambda _: signers.encode())


def classify(old: Policy, new: Policy) -> str:
    changes = compare_policies(old, new)
    if any(change.is_weaker for change in changes):
        return WEAKER
    return LISTED if changes else SAME


AGE = "min_age_days = 7"
EXEMPTION = f'min_age_exemptions = ["{WIDGET}=1.0.0"]'
LINUX, H1 = 'platforms = ["linux_amd64"]', 'schemes = ["h1"]'
SAVED = 'mirrors = ["https://mirror.example.test/"]'
# Each edit has an old text, a new text, its result, and the result of reverting it.
EDITS = {
    "the last pin is removed": (pin(A), "", WEAKER, LISTED),
    "a pin is narrowed": (pin(A), pin(A, WIDGET), WEAKER, LISTED),
    "a pin loses its host": (pin(A), pin(A, "acme/*"), WEAKER, WEAKER),
    "one of two pins is removed": (pin(A) + pin(B), pin(B), LISTED, LISTED),
    "a wider pin remains": (pin(A, WIDGET) + pin(B), pin(B), LISTED, LISTED),
    "pins are reordered": (pin(A) + pin(B), pin(B) + pin(A), SAME, SAME),
    "a comment": (pin(A), "# checked\n" + pin(A), SAME, SAME),
    "a requirement is narrowed": (require("signed = true"), require("signed = true", pattern=ACME), WEAKER, LISTED),
    "blocks are joined": (require("signed = true") + require(AGE), require("signed = true", AGE), SAME, SAME),
    "a scheme no longer applies to each platform": (require(LINUX, H1), require(LINUX) + require(H1), WEAKER, LISTED),
    "a host is allowed": (require('hosts = ["a.test"]'), require('hosts = ["a.test", "b.test"]'), WEAKER, LISTED),
    "another list still excludes the host": (
        require('hosts = ["a.test"]') + require('hosts = ["a.test", "b.test"]'),
        require('hosts = ["a.test"]') + require('hosts = ["a.test", "c.test"]'),
        SAME,
        SAME,
    ),
    "a shorter wait": (require(AGE), require("min_age_days = 6"), WEAKER, LISTED),
    "an exemption": (require(AGE), require(AGE, EXEMPTION), WEAKER, SAME),
    "an exemption from the longer wait": (
        require(AGE) + require("min_age_days = 1"),
        require(AGE, EXEMPTION) + require("min_age_days = 1"),
        WEAKER,
        SAME,
    ),
    "a new wait with an exemption": ("", require(AGE, EXEMPTION), LISTED, WEAKER),
    "a ban is removed": (deny(), "", WEAKER, LISTED),
    "a ban gets an exception": (deny(), deny(f'except = ["{WIDGET}"]'), WEAKER, LISTED),
    "a ban gets versions": (deny(), deny_versions(">= 1.0.0"), WEAKER, LISTED),
    "a ban gets a key": (deny(), deny(f'signing_key = "{A}"'), WEAKER, LISTED),
    "another key is banned": (deny(f'signing_key = "{A}"'), deny(f'signing_key = "{B}"'), WEAKER, WEAKER),
    "a key's ban gets providers": (
        f'deny {{\nsigning_key = "{A}"\nreason = "leaked"\n}}\n',
        deny(f'signing_key = "{A}"'),
        WEAKER,
        LISTED,
    ),
    "a range loses its last version": (deny_versions("<= 2.0.0"), deny_versions("< 2.0.0"), WEAKER, LISTED),
    "a range gets a hole": (deny_versions("< 2.0.0"), deny_versions("< 2.0.0, != 1.5.0"), WEAKER, LISTED),
    "a range ends at the next minor version": (deny_versions("~> 1.2"), deny_versions("~> 1.2.0"), WEAKER, LISTED),
    "a range ends at the next major version": (deny_versions(">= 1.2.0"), deny_versions("~> 1.2"), WEAKER, LISTED),
    "a range loses pre-releases": (
        deny_versions("< 1.0.1"),
        deny_versions("<= 1.0.0"),
        WEAKER,
        LISTED,
    ),
    "a range is split": (deny_versions("< 3.0.0"), deny_versions("< 2.0.0") + deny_versions("~> 2.0"), SAME, SAME),
    "a mirror is trusted": ("", mirror("true"), WEAKER, LISTED),
    "a mirror is trusted more widely": (mirror("true"), mirror("true", ALL), WEAKER, LISTED),
    "a distrusted mirror is trusted": (mirror("false"), mirror("true"), WEAKER, LISTED),
    "a mirror is no longer distrusted": (mirror("false"), "", WEAKER, SAME),
    "trust moves before distrust": (
        mirror("false", WIDGET) + mirror("true"),
        mirror("true") + mirror("false", WIDGET),
        WEAKER,
        LISTED,
    ),
    "the origin is dropped": (sources(SAVED, "with_origin = true"), sources(SAVED), WEAKER, LISTED),
    "the implied origin is turned off": ("", sources("with_origin = false"), WEAKER, SAME),
    "the registry's hashes are trusted": ("", sources("trust_registry_hashes = true"), WEAKER, SAME),
    "the registry's hashes stay trusted": (
        sources("trust_registry_hashes = true"),
        sources("trust_registry_hashes = true", SAVED),
        LISTED,
        LISTED,
    ),
    "a mirror is saved": ("", sources(SAVED), LISTED, LISTED),
    "changes may approve": ("", approvals("from_change = true"), WEAKER, SAME),
    "approvals need no signature": (approvals("signed = true"), "", WEAKER, SAME),
    "a revocation is removed": (approvals(f'revoked = ["{SSH_FINGERPRINT}"]'), "", WEAKER, SAME),
    "an approver": ("", block(f'signing_key "{SSH_FINGERPRINT}"', ACME, 'scheme = "sshsig"'), WEAKER, LISTED),
    "an ignore block": ("", ignore(), WEAKER, SAME),
    "another ignored code": (ignore(), ignore(codes='"h1-missing", "mirror-only"'), WEAKER, SAME),
    "more ignored providers": (ignore(f'providers = ["{WIDGET}"]'), ignore(f'providers = ["{ACME}"]'), WEAKER, SAME),
    "all providers are ignored": (ignore(f'providers = ["{ACME}"]'), ignore(), WEAKER, SAME),
    "more ignored paths": (ignore('paths = ["a"]'), ignore('paths = ["a", "b"]'), WEAKER, SAME),
    "all paths are ignored": (ignore('paths = ["a"]'), ignore(), WEAKER, SAME),
    "ignored for longer": (ignore('until = "2027-01-01"'), ignore('until = "2027-01-02"'), WEAKER, SAME),
    "ignored for ever": (ignore('until = "2027-01-01"'), ignore(), WEAKER, SAME),
    "an ignore block stays": (ignore('until = "2027-01-01"'), ignore('until = "2027-01-01"') + pin(A), LISTED, WEAKER),
}


@table("old, new, forwards, backwards", EDITS.values(), ids=EDITS)
def test_edit_is_classified(old: str, new: str, forwards: str, backwards: str) -> None:
    assert (classify(parse(old), parse(new)), classify(parse(new), parse(old))) == (forwards, backwards)


def test_removing_any_require_setting_is_weaker() -> None:
    values = {
        "platforms": '["linux_amd64"]',
        "schemes": '["h1"]',
        "signatures": '["gpg"]',
        "hosts": '["a.test"]',
        "namespaces": '["acme"]',
        "min_age_days": "1",
    }
    for setting in REQUIRE_SETTINGS:
        if setting.name != "min_age_exemptions":
            policy = parse(require(f"{setting.name} = {values.get(setting.name, 'true')}"))
            assert (classify(policy, parse("")), classify(parse(""), policy)) == (WEAKER, LISTED), setting.name


def test_change_names_its_widest_scope_once_with_the_exceptions_and_the_line() -> None:
    old = "\n" + require("signed = true") + pin(A, "example.test/*/*") + pin(A)
    new = require("signed = true", pattern=WIDGET) + pin(A, "example.test/*/*")
    (change,) = compare_policies(parse(old), parse(new))
    assert change.text.startswith(f"{ALL} except {WIDGET}: ")
    assert (change.old_rule.line, change.new_rule) == (2, None)
    assert str(change).endswith("(was line 2)")


def test_new_allow_list_is_named() -> None:
    (change,) = compare_policies(parse(""), parse(require('hosts = ["b.test", "a.test"]')))
    assert "a.test, b.test" in change.text


def test_pattern_for_both_registries_is_reported_once() -> None:
    (change,) = compare_policies(parse(""), parse("\n\n" + deny(pattern="acme/*")))
    assert str(change).startswith("acme/*: ")
    assert str(change).endswith("(line 3)")


def test_last_pin_advises_a_ban_only_if_the_key_is_not_banned() -> None:
    def find_hint(new: str) -> str:
        return next(change.hint for change in compare_policies(parse(pin(A)), parse(new)) if change.is_weaker)

    assert "`deny`" in find_hint("")
    assert "`deny`" not in find_hint(deny(f'signing_key = "{A}"'))


def test_ignored_paths_depend_on_the_directory_of_the_policy() -> None:
    text = ignore('paths = ["a"]', f'providers = ["{ACME}"]', 'until = "2027-01-01"')
    assert classify(parse(text), parse(text, "/repository/nested")) == WEAKER
    assert classify(parse(ignore()), parse(ignore(), "/repository/nested")) == SAME


def test_new_line_in_the_allowed_signers_is_weaker() -> None:
    text = approvals('allowed_signers = "signers"')
    line = f'ada@example.test namespaces="approved-hashes@lockwarden" {SSH_KEY}\n'
    assert classify(parse(text, signers=line), parse(text, signers="# moved\n" + line)) == SAME
    (change,) = compare_policies(parse(text), parse(text, signers=line))
    assert change.is_weaker
    assert str(change) == change.text


def test_dropping_the_copy_that_revokes_a_key_is_weaker() -> None:
    plain = parse(pin(A))
    validity = KeyValidity(primary=A, fingerprint=A, self_signed_at=datetime.now(UTC), expires=None, revoked=True)
    revoked = replace(plain, keys=(replace(plain.keys[0], validity=(validity,)),))
    assert (classify(revoked, plain), classify(plain, revoked)) == (WEAKER, LISTED)


def test_other_signers_are_weaker_when_they_accept_more() -> None:
    providers = (ProviderPattern.parse(ACME),)
    key = OtherKey(rule=Rule("", 1), scheme=SignatureScheme.COSIGN_KEY, fingerprint="a", owner="", providers=providers)
    early, late = (replace(key, not_after=datetime(year, 1, 1, tzinfo=UTC)) for year in (2027, 2028))
    other = replace(key, fingerprint="b")
    for old, new in (((early,), (late,)), ((late,), (key,)), ((key,), (key, other))):
        assert classify(Policy(other_keys=old), Policy(other_keys=new)) == WEAKER
        assert classify(Policy(other_keys=new), Policy(other_keys=old)) == LISTED
    assert classify(Policy(other_keys=(late,)), Policy(other_keys=(replace(late, owner="Ada"),))) == SAME
    assert classify(Policy(other_keys=(key,)), Policy()) == WEAKER

    fields = dict.fromkeys(("name", "issuer", "subject", "source_repository", "source_ref"), "x")
    identity = TrustedIdentity(rule=Rule("", 1), providers=providers, trusted_root=b"", **fields)
    old = Policy(identities=(identity,))
    assert classify(old, Policy(identities=(replace(identity, name="renamed", rule=Rule("", 9)),))) == SAME
    assert classify(old, Policy(identities=(replace(identity, source_repository=""),))) == WEAKER
    assert classify(old, Policy()) == WEAKER


PATTERNS = (ALL, "example.test/*/*", ACME, WIDGET, "example.test/other/*")
ADDRESSES = [
    ProviderAddress.parse(text)
    for text in (WIDGET, "example.test/acme/x", "example.test/other/x", "example.test/x/x", "x.test/x/x")
]
VERSIONS = [Version.parse(text) for text in ("0.5.0", "1.0.0-rc", "1.0.0", "1.0.5", "1.5.0", "2.0.0", "3.0.0")]


def generate_block(generator: random.Random) -> str:
    pattern = generator.choice(PATTERNS)
    constraint = generator.choice(("< 1.0.0", "<= 1.0.0", "> 1.0.0", "~> 1.0", "~> 1.0.0", "!= 1.5.0", ">= 2.0.0"))
    return generator.choice(
        (
            pin(generator.choice((A, B)), pattern),
            require("signed = true", pattern=pattern),
            require(f"min_age_days = {generator.choice((1, 7))}", pattern=pattern),
            deny(pattern=pattern),
            deny(f'versions = "{constraint}"', pattern=pattern),
            deny(f'versions = "{constraint}"', f'except = ["{WIDGET}"]', pattern=ALL),
        )
    )


def list_protections(policy: Policy) -> set[object]:
    """Query the policy as the checks do, for releases that stand for all others."""
    protections: set[object] = set()
    for address in ADDRESSES:
        if policy.keys_for(address):
            protections.add((address, "pinned"))
        for rule in policy.requirements_for(address):
            protections |= {(address, days) for days in range(rule.min_age_days)}
            if rule.signed:
                protections.add((address, "signed"))
        protections |= {(address, version) for version in VERSIONS if policy.find_denial(address, version)}
    return protections


def test_policy_is_weaker_exactly_if_a_release_loses_a_protection() -> None:
    results = []
    for seed in range(300):
        generator = random.Random(seed)
        blocks = list(dict.fromkeys(generate_block(generator) for _ in range(6)))
        old, new = (parse("".join(text for text in blocks if generator.random() < 0.7)) for _ in range(2))
        results.append(classify(old, new) == WEAKER)
        assert results[-1] == (not list_protections(old) <= list_protections(new)), (old.data, new.data)
    assert 50 < sum(results) < 250


def test_removing_the_pins_of_an_excluded_registry_is_not_weaker() -> None:
    both, other = require('hosts = ["example.test", "other.test"]'), require('hosts = ["other.test"]')
    assert classify(parse(pin(A) + both), parse(other)) == LISTED
    assert classify(parse(pin(A) + both), parse(both)) == WEAKER
    assert classify(parse(pin(A, ALL) + both), parse(other)) == WEAKER
