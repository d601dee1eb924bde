"""Provider address patterns in `include` and `exclude`."""

import pytest
from builders.tables import table

from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.errors import InvalidAddressError
from lockwarden.core.values.provider_patterns import ProviderPattern, is_provider_selected

PLAIN = ProviderAddress.parse("example.test/acme/plain")


@table(
    ("pattern", "address", "matches"),
    [
        ("example.test/acme/plain", "example.test/acme/plain", True),
        ("Example.TEST:443/ACME/Plain", "example.test/acme/plain", True),
        ("example.test:8443/*/*", "example.test/acme/plain", False),
        ("example.test/acme/*", "example.test/acme/plain", True),
        ("example.test/acme/*", "example.test/other/plain", False),
        ("example.test/*/*", "example.test/acme/plain", True),
        ("*/*/*", "example.test/acme/plain", True),
        ("*/*", "example.test/acme/plain", False),
        ("*/*", "registry.opentofu.org/acme/plain", True),
        ("acme/plain", "registry.opentofu.org/acme/plain", True),
        ("acme/plain", "example.test/acme/plain", False),
        ("acme/terraform-x", "example.test/acme/plain", False),
        ("café.test/*/*", "CAFÉ.test/acme/plain", True),
        ("caf\u0065\u0301.test/straße/*", "café.test/straße/plain", True),
    ],
)
def test_pattern_matches_normalised_address_and_wildcards(pattern: str, address: str, matches: bool) -> None:
    assert ProviderPattern.parse(pattern).matches(ProviderAddress.parse(address)) is matches


@table(
    ("text", "reason"),
    [
        ("plain", "NAMESPACE/TYPE"),
        ("a/b/c/d", "NAMESPACE/TYPE"),
        ("", "NAMESPACE/TYPE"),
        ("https://example.test/acme/plain", "NAMESPACE/TYPE"),
        ("acme/pl*", "invalid type"),
        ("ac me/plain", "invalid namespace"),
        ("acme/", "the type must"),
        ("acme/a.b", "the type must"),
        ("a--b/c", "the namespace must"),
        ("/acme/plain", "invalid hostname"),
        ("a b/acme/plain", "invalid hostname"),
        ("xn--caf-dma.test/acme/plain", "punycode"),
        ("*/acme/plain", "hostname is `*`"),
        ("*/*/plain", "hostname is `*`"),
        ("example.test/*/plain", "namespace is `*`"),
        ("*/plain", "namespace is `*`"),
        ("a/" + "b" * 2000, "too long"),
    ],
)
def test_invalid_pattern_is_rejected(text: str, reason: str) -> None:
    with pytest.raises(InvalidAddressError, match=reason.replace("*", r"\*")):
        ProviderPattern.parse(text)


def test_pattern_prints_verbatim_and_compares_normalised() -> None:
    assert str(ProviderPattern.parse("Acme/Plain")) == "Acme/Plain"
    assert ProviderPattern.parse("Acme/Plain") == ProviderPattern.parse("registry.opentofu.org/acme/plain")
    assert ProviderPattern.parse("acme/*", default_registry="registry.terraform.io") != ProviderPattern.parse("acme/*")


@table(
    ("include", "exclude", "selected"),
    [
        ([], [], True),
        (["*/*/*"], [], True),
        (["example.test/other/*"], [], False),
        (["example.test/other/*", "example.test/acme/*"], [], True),
        ([], ["example.test/acme/plain"], False),
        (["*/*/*"], ["example.test/*/*"], False),
        ([], ["*/*"], True),
    ],
)
def test_no_include_means_all_and_exclude_wins(include: list[str], exclude: list[str], selected: bool) -> None:
    patterns = [[ProviderPattern.parse(text) for text in texts] for texts in (include, exclude)]
    assert is_provider_selected(PLAIN, include=patterns[0], exclude=patterns[1]) is selected
