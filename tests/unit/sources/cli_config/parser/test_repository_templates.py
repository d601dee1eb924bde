"""OCI mirror repository templates and repository prefixes."""

import pytest
from builders.tables import table

from lockwarden.core.sources.cli_config.parser.repositories import RepositoryAddressError, RepositoryPrefix
from lockwarden.core.sources.cli_config.parser.templates import TemplateProblem, parse_template
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.provider_patterns import ProviderPattern

PLAIN = ProviderAddress.parse("example.test/acme/plain")
ALL = "${hostname}/${namespace}/${type}"
SINGLE_PROVIDER = [ProviderPattern.parse("example.test/acme/plain")]


@table(
    ("template", "expected"),
    [
        (f"r.test/{ALL}", "r.test example.test/acme/plain"),
        (f"R.Test:5000/p/{ALL}", "R.Test:5000 p/example.test/acme/plain"),
        ("r.test/${ hostname }-x/${\ttype}_${namespace}", "r.test example.test-x/plain_acme"),
        ("${hostname}/${namespace}/${type}", "example.test acme/plain"),
    ],
)
def test_template_expands_to_registry_and_repository(template: str, expected: str) -> None:
    repository = parse_template(template, include=[]).expand(PLAIN)
    assert f"{repository.domain} {repository.path}" == expected


def test_template_may_omit_parts_fixed_by_include() -> None:
    assert parse_template("r.test/x", include=SINGLE_PROVIDER).expand(PLAIN).path == "x"
    wild = [*SINGLE_PROVIDER, ProviderPattern.parse("example.test/*/*")]
    assert parse_template("r.test/x", include=wild).expand(PLAIN).path == "x"


@table(
    ("template", "include", "reason"),
    [
        ("r.test/${namespace}/${type}", [], r"must use \$\{hostname\} unless"),
        ("r.test/${hostname}/${type}", [], r"must use \$\{namespace\} unless"),
        ("r.test/${hostname}/${namespace}", [], r"must use \$\{type\} unless"),
        ("r.test/x", ["example.test/acme/*"], r"must use \$\{type\} unless"),
        ("r.test/x", ["example.test/acme/plain", "example.test/acme/ed"], r"must use \$\{type\} unless"),
        ("r.test/$${hostname}/${namespace}/${type}", [], r"must use \$\{hostname\}"),
        (f"r.test/{ALL}/${{version}}", [], "“version”"),
        (f"r.test/{ALL}/${{version.x}}", [], "“version”"),
        ("r.test/${upper(hostname)}/${namespace}/${type}", [], "“upper”"),
        (f"r.test/{ALL}/${{hostname", [], "unclosed"),
        (f"r.test/{ALL}:1", [], "tag or digest"),
        (f"https://r.test/{ALL}", [], "invalid repository path"),
        (f"r.test/Mirror/{ALL}", [], "invalid repository path"),
        (f"r test/{ALL}", [], "domain “r test”"),
        ("x" * 5000, [], "limit of 4096 characters"),
    ],
)
def test_invalid_template_is_rejected(template: str, include: list[str], reason: str) -> None:
    with pytest.raises(TemplateProblem, match=reason):
        parse_template(template, include=[ProviderPattern.parse(text) for text in include])


def test_invalid_patterns_skip_template_validation() -> None:
    assert parse_template("r.test/x", include=None).symbols == frozenset()


@table(
    "template",
    [
        'r.test/${hostname == "a" ? 1 : 2}/x',
        "r.test/%{ if true }x%{ endif }",
        "r.test/${~ hostname ~}",
        'r.test/${"x"}',
    ],
)
def test_unsupported_expression_is_not_expanded(template: str) -> None:
    parsed = parse_template(template, include=[])
    with pytest.raises(InputError, match="cannot expand"):
        parsed.expand(PLAIN)


@pytest.mark.parametrize(
    ("template", "address", "reason"),
    [
        (f"r.test/{ALL}", "example.test:8443/acme/plain", "tag or digest"),
        (f"r.test/{ALL}", "example.test/straße/plain", "invalid repository path"),
        ("r.test", "example.test/acme/plain", "no repository path"),
    ],
)
def test_unmappable_address_is_rejected(template: str, address: str, reason: str) -> None:
    with pytest.raises(InputError, match=reason):
        parse_template(template, include=SINGLE_PROVIDER).expand(ProviderAddress.parse(address))


def test_escapes_and_lone_sigils_are_literal() -> None:
    assert parse_template("a$b%c%%{d$${e", include=None).pieces == ("a", "$", "b", "%", "c", "%{", "d", "${", "e")


@table(
    ("text", "domain", "path"),
    [
        ("r.test", "r.test", ""),
        ("r.test:5000", "r.test:5000", ""),
        ("[::1]:5000/a", "[::1]:5000", "a"),
        ("r.test/a/b.c/d_e/f__g/h---i", "r.test", "a/b.c/d_e/f__g/h---i"),
        ("r.test/a:", "r.test", "a"),
    ],
)
def test_prefix_parses_into_domain_and_path(text: str, domain: str, path: str) -> None:
    assert RepositoryPrefix.parse(text) == RepositoryPrefix(domain, path)


@table(
    "text",
    [
        "",
        "/",
        "r.test/",
        "r.test/A",
        "r.test/a//b",
        "r.test/a___b",
        "r.test/a:1",
        "r.test/a@sha256:0",
        "r.test/a:1@",
        "https://r.test",
        "u:hidden@r.test",
        "https://u:hidden@r.test/a",
        "r.test/" + "a" * 2000,
        "r.test/" + "-" * 900,
    ],
)
def test_invalid_prefix_is_rejected_without_leaking_password(text: str) -> None:
    with pytest.raises(RepositoryAddressError) as caught:
        RepositoryPrefix.parse(text)
    assert "hidden" not in caught.value.message


@table(
    ("prefix", "segments"),
    [
        ("r.test", 0),
        ("r.test/team", 1),
        ("r.test/team/x/plain", 3),
        ("r.test/team/x/plain/more", None),
        ("r.test/team/x/pl", None),
        ("r.test/x", None),
        ("R.test", None),
        ("r.test:443", None),
    ],
)
def test_prefix_matches_domain_and_whole_segments(prefix: str, segments: int | None) -> None:
    assert RepositoryPrefix.parse(prefix).count_matching_segments("r.test", "team/x/plain") == segments
