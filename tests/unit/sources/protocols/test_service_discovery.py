"""Provider registry service discovery and URL validation."""

from typing import Any

import pytest
from builders.tables import table

from lockwarden.core.sources.protocols.discovery import (
    build_discovery_url,
    find_providers_service,
    resolve_configured_service,
)
from lockwarden.core.values.addresses import Hostname
from lockwarden.core.values.errors import BadAnswerError, NotThereError, SourceError, Stage

HOST = Hostname.parse("registry.example.test")
BASE = "https://registry.example.test/.well-known/terraform.json"


def test_discovery_url_uses_punycode() -> None:
    assert build_discovery_url(Hostname.parse("bücher.example.test:8443")) == (
        "https://xn--bcher-kva.example.test:8443/.well-known/terraform.json"
    )


@table(
    ("value", "expected"),
    [
        ("/v1/providers/", "https://registry.example.test/v1/providers/"),
        ("providers/", "https://registry.example.test/.well-known/providers/"),
        ("https://other.example.test/p/#part", "https://other.example.test/p/"),
        ("//other.example.test/p/", "https://other.example.test/p/"),
    ],
)
def test_service_url_is_relative_to_document(value: str, expected: str) -> None:
    assert find_providers_service({"providers.v1": value, "modules.v1": 7}, base=BASE, host=HOST) == expected


def test_only_local_registry_may_point_to_localhost() -> None:
    service = "http://localhost:8080/p/"
    with pytest.raises(BadAnswerError, match="link-local"):
        find_providers_service({"providers.v1": service}, base=BASE, host=HOST)
    assert find_providers_service({"providers.v1": service}, base="https://localhost/", host=HOST) == service


@table(
    ("services", "error", "message"),
    [
        ({}, NotThereError, "does not offer a provider registry"),
        ({"modules.v1": "/m/"}, NotThereError, "does not offer a provider registry"),
        ({"providers.v2": "/v2/", "providers.v3": "/"}, BadAnswerError, "providers.v2, providers.v3"),
        ({"providers.v1": None}, BadAnswerError, "null"),
        ({"providers.v1": None, "providers.v2": "/v2/"}, BadAnswerError, "null"),
        ({"providers.v1": {}}, BadAnswerError, "string"),
        ({"providers.v1": ""}, BadAnswerError, "empty"),
        ({"providers.v1": "/" + "x" * 20_000}, BadAnswerError, "20001 characters"),
        ({"providers.v1": "https://[::1"}, BadAnswerError, "invalid URL"),
    ],
)
def test_unusable_registry_service_is_reported(
    services: dict[str, Any], error: type[SourceError], message: str
) -> None:
    with pytest.raises(error, match=message) as caught:
        find_providers_service(services, base=BASE, host=HOST)
    assert caught.value.stage is Stage.DISCOVERY


@table(
    ("value", "expected"),
    [
        ("http://localhost:8080/p/#part", "http://localhost:8080/p/"),
        ("https://127.0.0.1/p/", "https://127.0.0.1/p/"),
        ("https://169.254.7.7/p/", "https://169.254.7.7/p/"),
        ("https://10.0.0.7/p/", "https://10.0.0.7/p/"),
        ("providers/", "https://registry.example.test/.well-known/providers/"),
    ],
)
def test_host_block_url_is_trusted(value: str, expected: str) -> None:
    assert resolve_configured_service({"providers.v1": value}, HOST) == expected


@table(
    "services",
    [{}, {"modules.v1": "/m/"}, {"providers.v1": None}, {"providers.v1": ""}, {"providers.v1": "https://[::1"}],
)
def test_unusable_host_block_is_not_treated_as_absence(
    services: dict[str, str | None],
) -> None:
    with pytest.raises(BadAnswerError, match=r"registry\.example\.test") as caught:
        resolve_configured_service(services, HOST)
    assert caught.value.code == "host-block-unusable"
    assert "`host` block" in caught.value.hint
