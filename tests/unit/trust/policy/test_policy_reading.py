"""Parsing of valid policy files."""

from pathlib import Path

import pytest
from builders.tables import table

from lockwarden.core.trust.policy.model import NO_POLICY, Policy, Rule, combine_policies
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.provider_patterns import ProviderPattern
from lockwarden.core.workspace.files.policy_files import build_policy

FINGERPRINT = "0123456789ABCDEF0123456789ABCDEF01234567"
EXAMPLE = f"""\
# The team's rules.
signing_key "{FINGERPRINT}" {{
  owner     = "Example Releases"
  providers = ["registry.opentofu.org/example/*"]
}}

mirror "https://mirror.example.test/providers/" {{
  trusted   = true
  providers = ["*/*/*"]
}}

require {{
  providers = ["*/*/*"]
  signed    = true
  platforms = ["linux_amd64", "darwin_arm64"]
  schemes   = ["h1", "zh"]
}}
"""


def read(text: str, folder: str = "/srv/repository") -> Policy:
    return read_policy(text.encode(), path=".lockwarden.hcl", folder=Path(folder))


def address(text: str) -> ProviderAddress:
    return ProviderAddress.parse(text)


def test_documented_example_is_parsed() -> None:
    policy = read(EXAMPLE)
    (key,), (mirror,), (requirement,) = policy.keys, policy.mirrors, policy.requirements
    assert (key.fingerprint, key.owner) == (FINGERPRINT, "Example Releases")
    assert key.providers == (ProviderPattern.parse("registry.opentofu.org/example/*"),)
    assert (mirror.location, mirror.trusted) == ("https://mirror.example.test/providers/", True)
    assert requirement.signed
    assert requirement.platforms == {Platform("linux", "amd64"), Platform("darwin", "arm64")}
    assert requirement.schemes == {"h1", "zh"}
    assert (requirement.hosts, requirement.namespaces) == (None, None)
    assert policy.data == EXAMPLE.encode()


def test_rules_record_their_first_line() -> None:
    policy = read(EXAMPLE)
    rules = [
        *(key.rule for key in policy.keys),
        *(mirror.rule for mirror in policy.mirrors),
        *(requirement.rule for requirement in policy.requirements),
    ]
    assert [str(rule) for rule in rules] == [
        ".lockwarden.hcl line 2",
        ".lockwarden.hcl line 7",
        ".lockwarden.hcl line 12",
    ]


def test_crlf_does_not_shift_line_numbers() -> None:
    policy = read(EXAMPLE.replace("\n", "\r\n"))
    assert policy.requirements[0].rule == Rule(".lockwarden.hcl", 12)


def test_rules_apply_only_to_matching_providers() -> None:
    policy = read(EXAMPLE)
    assert policy.keys_for(address("registry.opentofu.org/example/widget")) == policy.keys
    assert policy.keys_for(address("registry.opentofu.org/other/widget")) == ()
    assert policy.mirrors_for(address("elsewhere.example.test/other/widget")) == policy.mirrors
    assert policy.requirements_for(address("elsewhere.example.test/other/widget")) == policy.requirements
    assert policy.platforms == {Platform("linux", "amd64"), Platform("darwin", "arm64")}


@table("text", ["", "\n\n", "# nothing yet\n", "/* nothing */"])
def test_file_without_blocks_has_no_rules(text: str) -> None:
    policy = read(text)
    assert (policy.keys, policy.mirrors, policy.requirements) == ((), (), ())
    assert policy.path == ".lockwarden.hcl"


def test_default_policy_is_empty_and_has_no_path() -> None:
    assert NO_POLICY.path == ""
    assert NO_POLICY.platforms == frozenset()


@table(
    "written",
    [
        FINGERPRINT.lower(),
        "0123 4567 89AB CDEF 0123 4567 89AB CDEF 0123 4567",
        "0123 4567 89AB CDEF 0123  4567 89AB CDEF 0123 4567",
        f"0x{FINGERPRINT}",
    ],
    ids=["small letters", "groups as our screens print them", "groups as GnuPG prints them", "with 0x"],
)
def test_common_fingerprint_formats_are_accepted(written: str) -> None:
    policy = read(f'signing_key "{written}" {{\n  providers = ["acme/*"]\n}}\n')
    assert policy.keys[0].fingerprint == FINGERPRINT
    assert policy.keys[0].owner == ""


def test_64_digit_fingerprint_is_accepted() -> None:
    digits = "0123456789ABCDEF" * 4
    assert read(f'signing_key "{digits}" {{ providers = ["acme/*"] }}').keys[0].fingerprint == digits


def test_key_may_appear_in_multiple_blocks() -> None:
    blocks = "".join(f'signing_key "{FINGERPRINT}" {{\n  providers = ["{name}/*"]\n}}\n' for name in ("acme", "corp"))
    assert [key.fingerprint for key in read(blocks).keys] == [FINGERPRINT, FINGERPRINT]


def test_provider_may_have_two_keys_during_rotation() -> None:
    other = FINGERPRINT.replace("0123", "4567")
    blocks = "".join(f'signing_key "{pin}" {{\n  providers = ["acme/*"]\n}}\n' for pin in (FINGERPRINT, other))
    policy = read(blocks)
    assert [key.fingerprint for key in policy.keys_for(address("acme/widget"))] == [FINGERPRINT, other]


@table(
    ("written", "location"),
    [
        ("https://Mirror.Example.test:443/p/", "https://mirror.example.test/p/"),
        ("https://mirror.example.test", "https://mirror.example.test/"),
        ("http://localhost:8080/p/", "http://localhost:8080/p/"),
        (
            "oci://registry.example.test/mirror/{namespace}/{type}",
            "oci://registry.example.test/mirror/{namespace}/{type}",
        ),
        (
            "oci://registry.example.test/mirror/${namespace}/${type}",
            "oci://registry.example.test/mirror/{namespace}/{type}",
        ),
        ("/srv/mirror/", "/srv/mirror"),
        ("./mirror", "/srv/repository/mirror"),
        ("mirror/all", "/srv/repository/mirror/all"),
        ("../mirror", "/srv/mirror"),
    ],
)
def test_mirror_location_is_normalised(written: str, location: str) -> None:
    policy = read(f'mirror "{written}" {{\n  trusted = false\n  providers = ["*/*/*"]\n}}\n')
    assert policy.mirrors[0].location == location
    assert not policy.mirrors[0].trusted


@pytest.mark.parametrize(
    ("folder", "expected"), [("../x/circle", "x/circle"), ("../x/circle/../y", "x/y"), ("../link/../y", "far/y")]
)
def test_mirror_path_may_be_missing_or_a_symlink_loop(tmp_path: Path, folder: str, expected: str) -> None:
    (tmp_path / "x").mkdir()
    (tmp_path / "x" / "circle").symlink_to("circle")
    (tmp_path / "far" / "away").mkdir(parents=True)
    (tmp_path / "link").symlink_to("far/away")
    data = f'mirror "{folder}" {{\n  trusted = true\n  providers = ["*/*/*"]\n}}\n'.encode()
    policy = build_policy(data, path="p", directory=tmp_path / "x", files=lambda _: b"")
    assert policy.mirrors[0].location == str(tmp_path / expected)


def test_mirror_trust_is_per_provider() -> None:
    block = 'mirror "https://m.example.test/" {{\n  trusted = {}\n  providers = ["{}"]\n}}\n'
    policy = read(block.format("false", "corp.example.test/*/*") + block.format("true", "*/*/*"))
    assert [mirror.trusted for mirror in policy.mirrors_for(address("corp.example.test/a/b"))] == [False, True]


def test_hosts_and_namespaces_are_normalised() -> None:
    policy = read(
        'require {\n  providers = ["*/*/*"]\n'
        '  hosts = ["Registry.OpenTofu.org", "bücher.example.test:8443"]\n  namespaces = ["Acme"]\n}\n'
    )
    assert policy.requirements[0].hosts == {"registry.opentofu.org", "xn--bcher-kva.example.test:8443"}
    assert policy.requirements[0].namespaces == {"acme"}
    assert not policy.requirements[0].signed


def test_two_part_pattern_defaults_to_opentofu_registry() -> None:
    policy = read(f'signing_key "{FINGERPRINT}" {{ providers = ["acme/*"] }}')
    assert policy.keys_for(address("registry.opentofu.org/acme/widget"))
    assert not policy.keys_for(address("registry.terraform.io/acme/widget"))


def test_approvals_from_change_is_opt_in() -> None:
    assert not read(EXAMPLE).approvals_from_change
    assert not read("approvals {\n  from_change = false\n}\n").approvals_from_change
    assert read("approvals {\n  from_change = true\n}\n").approvals_from_change


class TestCombinedPolicies:
    def test_equivalent_policies_are_deduplicated(self) -> None:
        policy, moved = read(EXAMPLE), read(f"# one line more\n{EXAMPLE}")
        assert combine_policies([policy, moved]) == policy
        assert combine_policies([policy]).layers == (policy,)
        assert combine_policies([]) == NO_POLICY

    def test_rules_are_merged_and_layers_preserved(self) -> None:
        policy, other = (
            read(EXAMPLE),
            read(EXAMPLE.replace(FINGERPRINT, "AB" * 20).replace("linux_amd64", "linux_arm64")),
        )
        both = combine_policies([policy, other, policy])
        assert both.layers == (policy, other)
        provider = address("registry.opentofu.org/example/widget")
        assert [key.fingerprint for key in both.keys_for(provider)] == [FINGERPRINT, "AB" * 20]
        assert len(both.mirrors_for(provider)) == len(both.requirements_for(provider)) == 2
        assert both.platforms == policy.platforms | other.platforms

    def test_approvals_setting_distinguishes_policies(self) -> None:
        assert len(combine_policies([NO_POLICY, read("approvals {\n  from_change = true\n}\n")]).layers) == 2
