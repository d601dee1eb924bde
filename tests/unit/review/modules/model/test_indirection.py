"""Parsing module registry responses and `terraform-get` meta tags."""

import pytest
from builders.tables import table

from lockwarden.core.review.modules.model.indirection import (
    Location,
    extract_meta_address,
    is_relative,
    parse_download_location,
    parse_indirect_source,
    parse_module_versions,
)
from lockwarden.core.values.errors import ModuleSourceError
from lockwarden.core.values.go_json import BodyError


def test_versions_come_from_first_module_only() -> None:
    body = b'{"modules": [{"versions": [{"version": "1.0.0"}, {"version": "v2"}]}, {"versions": [{"version": "9"}]}]}'
    assert parse_module_versions(body) == ("1.0.0", "v2")
    for invalid in (b'{"modules": []}', b"<html>", b"[]"):
        with pytest.raises(BodyError):
            parse_module_versions(invalid)


@table(
    ("body", "header", "expected"),
    [
        (b"", "x", Location(address="x")),
        (b" \n", "", Location(address="")),
        (b"{}", "x", Location(address="x")),
        (b'{"location": "y"}', "x", Location(address="y")),
        (b'{"location": "y", "use_registry_credentials": null}', "", Location(address="y")),
        (b'{"location": "y", "use_registry_credentials": false}', "", Location(address="y", direct=True)),
        (
            b'{"location": "y", "use_registry_credentials": true}',
            "",
            Location(address="y", direct=True, with_credentials=True),
        ),
    ],
)
def test_location_is_read_from_body_or_header(body: bytes, header: str, expected: Location) -> None:
    assert parse_download_location(body, header) == expected


def test_malformed_location_body_is_rejected() -> None:
    with pytest.raises(BodyError):
        parse_download_location(b"<html>", "x")


def test_relative_locations_are_detected() -> None:
    assert [is_relative(url) for url in ("/a", "./a", "../a", "a", "https://a")] == [True] * 3 + [False] * 2


def test_indirect_source_appends_call_subdirectory() -> None:
    assert parse_indirect_source("git::https://example.test/v.git//a?ref=v1", "b/c").subdirectory == "a/b/c"
    assert parse_indirect_source("git::https://example.test/v.git?ref=v1", "b").subdirectory == "b"
    assert parse_indirect_source("git::https://example.test/v.git//a", "").subdirectory == "a"
    for invalid in ("./a", "acme/vpc/aws", "", "nothing"):
        with pytest.raises(ModuleSourceError):
            parse_indirect_source(invalid, "")


@table(
    ("page", "expected"),
    [
        (b'<html><head><meta name="terraform-get" content="x"></head></html>', "x"),
        (b'<META content="a&amp;b" NAME="terraform-get"/><meta name="terraform-get" content="y">', "a&b"),
        (b'<meta name="terraform-get"><meta name="terraform-get" content="y">', "y"),
        (b'<meta name="terraform-get" content="x" content="y">', "x"),
        (b'<meta name="tofu-get" content="x">', ""),
        (b'<head></head><meta name="terraform-get" content="x">', ""),
        (b'<body><meta name="terraform-get" content="x">', ""),
        (b"\xff{}", ""),
    ],
)
def test_meta_address_is_read_from_html_head(page: bytes, expected: str) -> None:
    assert extract_meta_address(page) == expected
