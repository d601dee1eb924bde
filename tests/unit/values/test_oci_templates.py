"""URI templates that map a provider address to an OCI repository."""

from dataclasses import dataclass

import pytest
from builders.tables import table

from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.oci_references import OciRepository
from lockwarden.core.values.oci_templates import (
    MAX_LENGTH,
    UriTemplate,
    expand_repository,
    filter_matching_paths,
    get_template_registry,
)

PLAIN = ProviderAddress.parse("example.test/acme/plain")


@table(
    ("template", "repository"),
    [
        ("r.test/{hostname}/{namespace}/{type}", "r.test/example.test/acme/plain"),
        ("oci://r.test/{namespace}/{type}", "r.test/acme/plain"),
        ("r.test:5000/x-{type}", "r.test:5000/x-plain"),
        ("r.test/{type}{other}", "r.test/plain"),
        ("{hostname}/{namespace}/{type}", "example.test/acme/plain"),
        ("r.test/fixed", "r.test/fixed"),
    ],
)
def test_template_expands_to_repository(template: str, repository: str) -> None:
    assert str(UriTemplate.parse(template).expand(PLAIN)) == repository


@table(
    "template",
    [
        "",
        "r.test",
        "https://r.test/{type}",
        "r.test/{type}:1",
        "r.test/Upper/{type}",
        "r.test/{+type}",
        "r.test/${namespace}/${type}",
        "r.test/{other}",
        "r.test/" + "a" * MAX_LENGTH,
    ],
)
def test_invalid_template_is_rejected(template: str) -> None:
    with pytest.raises(InputError, match="template") as caught:
        UriTemplate.parse(template)
    assert "hostname" in caught.value.hint


def test_cli_config_syntax_gets_specific_hint() -> None:
    with pytest.raises(InputError) as caught:
        UriTemplate.parse("r.test/${namespace}/${type}")
    assert "CLI configuration" in caught.value.hint


@table(
    ("text", "message", "hint"),
    [
        (
            "r.test/{namespace}/{type}:",
            "colon",
            "oci://r.test/{namespace}/{type} (",
        ),
        ("r.test:", "colon", "oci://r.test ("),
        ("r.test:/{type}", "“r.test:”", "REGISTRY/PATH"),
        ("r.test/{type}:latest", "“{type}:latest”", "REGISTRY/PATH"),
    ],
)
def test_error_quotes_the_template(text: str, message: str, hint: str) -> None:
    with pytest.raises(InputError) as caught:
        UriTemplate.parse(f"oci://{text}")
    assert message in caught.value.message
    assert "0probe" not in caught.value.message
    assert hint in caught.value.hint


@pytest.mark.parametrize("address", ["example.test/grün/plain", "example.test/acme/größe"])
def test_non_ascii_provider_is_rejected(address: str) -> None:
    template = UriTemplate.parse("r.test/{namespace}/{type}")
    with pytest.raises(InputError, match="repository path"):
        expand_repository(template, ProviderAddress.parse(address))


def test_hostname_with_port_cannot_be_expanded() -> None:
    with pytest.raises(InputError):
        expand_repository(UriTemplate.parse("r.test/{hostname}"), ProviderAddress.parse("example.test:8443/acme/plain"))


@pytest.mark.parametrize(
    ("template", "registry"),
    [("r.test:5000/{type}", "r.test:5000"), ("{hostname}/{type}", None), ("a.{hostname}/x", None)],
)
def test_registry_is_known_only_if_constant(template: str, registry: str | None) -> None:
    assert get_template_registry(UriTemplate.parse(template)) == registry


def test_paths_are_filtered_by_template() -> None:
    template = UriTemplate.parse("r.test/mirror/{namespace}/{type}")
    paths = ("mirror/acme/plain", "mirror/acme", "mirror/acme/plain/x", "other/acme/plain", "mirror.acme/plain")
    assert filter_matching_paths(template, paths) == ("mirror/acme/plain",)


def test_repeated_variable_must_match_same_value() -> None:
    template = UriTemplate.parse("r.test/{type}/{namespace}-{type}")
    assert filter_matching_paths(template, ("plain/acme-plain", "plain/acme-other")) == ("plain/acme-plain",)


@pytest.mark.parametrize("template", ["{hostname}-{namespace}-{type}", "{namespace}-{type}/{type}-{namespace}"])
def test_matching_does_not_backtrack_excessively(template: str) -> None:
    """The registry controls these names, and any hyphen in them could be a template separator."""
    parsed = UriTemplate.parse(f"r.test/{template}")
    long = "a-" * 2_000
    matching = template.format(hostname="h.test", namespace="n", type="t")
    assert filter_matching_paths(parsed, (f"{long}/", f"{long}a/{long}b", matching)) == (matching,)


def test_variables_may_contain_separators() -> None:
    template = UriTemplate.parse("r.test/x/{namespace}-{type}.p")
    paths = ("x/a-b.p", "x/a-b-c.p", "x/a.p-b.p", "x/-b.p", "x/a-.p", "x/a-b", "x/a/b-c.p", "x/a-b/c.p", "x/ab.p")
    assert filter_matching_paths(template, paths) == ("x/a-b.p", "x/a-b-c.p", "x/a.p-b.p")


@dataclass(frozen=True)
class FakeTemplate:
    """A template that raises or expands to an invalid repository."""

    text: str = "made elsewhere"
    fails: bool = False

    def expand(self, address: ProviderAddress) -> OciRepository:
        if self.fails:
            raise InputError("it cannot be expanded")
        return OciRepository("r.test", f"{address.namespace}/{address.type}:latest")


def test_expanded_repository_is_validated() -> None:
    with pytest.raises(InputError):
        expand_repository(FakeTemplate(), PLAIN)


def test_expansion_errors_propagate() -> None:
    with pytest.raises(InputError):
        get_template_registry(FakeTemplate(fails=True))
    with pytest.raises(InputError):
        filter_matching_paths(FakeTemplate(fails=True), ("a/b",))
