"""The policy's `sources` block."""

from pathlib import Path

import pytest

from lockwarden.core.audit.source_selection.added_sources import add_origin, add_saved_sources
from lockwarden.core.authentication.evidence.source_answers import SourceKind
from lockwarden.core.trust.policy.edit import with_sources
from lockwarden.core.trust.policy.model import NO_POLICY, Policy
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.errors import PolicyError
from lockwarden.core.values.provider_patterns import ProviderPattern

PATTERNS = (ProviderPattern.parse("*/*/*"),)


def parse(data: bytes) -> Policy:
    return read_policy(data, path=".lockwarden.hcl", folder=Path("/repo"))


def test_saved_mirrors_become_sources_without_trust() -> None:
    mirrors = ("https://M.example/", "./vendor", "oci://r.example/{namespace}/{type}")
    policy = parse(with_sources(NO_POLICY, mirrors, PATTERNS, with_origin=False))
    assert [(spec.kind, spec.location) for spec in add_saved_sources((), policy)] == [
        (SourceKind.NETWORK_MIRROR, "https://m.example/"),
        (SourceKind.FILESYSTEM_MIRROR, "/repo/vendor"),
        (SourceKind.OCI_MIRROR, mirrors[2]),
    ]
    assert not policy.mirrors
    assert with_sources(policy, mirrors, PATTERNS, with_origin=False) == policy.data


def test_block_is_added_only_if_it_has_an_effect() -> None:
    mirror, widget = ["https://m.example/"], [ProviderPattern.parse("acme/widget")]
    policy = parse(with_sources(NO_POLICY, mirror, PATTERNS, with_origin=False))
    assert with_sources(policy, mirror, widget, with_origin=False) == policy.data
    assert with_sources(policy, mirror, widget, with_origin=True) != policy.data
    assert with_sources(policy, ["https://other.example/"], widget, with_origin=False) != policy.data
    narrow = parse(with_sources(NO_POLICY, mirror, widget, with_origin=True))
    assert with_sources(narrow, mirror, PATTERNS, with_origin=False) != narrow.data


def test_origin_is_added_once() -> None:
    policy = parse(with_sources(NO_POLICY, (), PATTERNS, with_origin=True))
    assert [spec.kind for spec in add_saved_sources((), policy)] == [SourceKind.DIRECT]
    assert add_saved_sources(add_origin(()), policy) == add_origin(())


def test_trusting_a_mirror_adds_no_source() -> None:
    assert not add_saved_sources((), parse(b'mirror "https://m.example/" {\ntrusted = true\nproviders = ["*/*"]\n}'))


@pytest.mark.parametrize("setting", ["", 'mirrors = ["http://m.example/"]', 'mirrors = ["https://a:b@m.example/"]'])
def test_invalid_block_is_rejected(setting: str) -> None:
    with pytest.raises(PolicyError):
        parse(f'sources {{\nproviders = ["*/*"]\n{setting}\n}}'.encode())


def test_stored_policy_without_the_origin_opens() -> None:
    data = (Path(__file__).parents[3] / "data/policies/0.19.0-without-origin.hcl").read_bytes()
    policy = read_policy(data, path="policy.hcl", folder=Path())
    assert policy.spares_origin(ProviderAddress.parse("registry.terraform.io/hashicorp/aws"))
    assert not policy.spares_origin(ProviderAddress.parse("registry.terraform.io/acme/widget"))
