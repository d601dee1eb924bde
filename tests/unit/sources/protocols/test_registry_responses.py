"""Parsing of origin registry responses."""

import json
from typing import Any

import pytest
from builders.tables import table

from lockwarden.core.sources.protocols.registry_documents import (
    MAX_KEYS,
    MAX_PLATFORMS,
    MAX_STRING_LENGTH,
    read_package_metadata,
    read_services,
    read_versions,
)
from lockwarden.core.values.go_json import BodyError
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.platforms import Platform
from lockwarden.core.values.versions import Version

LINUX = Platform("linux", "amd64")
DARWIN = Platform("darwin", "arm64")
ZH = f"zh:{'ab' * 32}"
H1 = "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="
METADATA: dict[str, Any] = {
    "protocols": ["5.0"],
    "os": "linux",
    "arch": "amd64",
    "filename": "terraform-provider-widget_1.0.0_linux_amd64.zip",
    "download_url": "https://dl.example.test/widget.zip",
    "shasum": "ab" * 32,
    "shasums_url": "SHA256SUMS",
    "shasums_signature_url": "SHA256SUMS.sig",
    "signing_keys": {"gpg_public_keys": [{"key_id": "0123456789ABCDEF", "ascii_armor": "ARMOR"}]},
}


def metadata(**changes: Any) -> bytes:
    return json.dumps(METADATA | changes).encode()


def test_service_names_are_case_sensitive() -> None:
    assert read_services(b'{"providers.v1": "/v1/", "Providers.V1": 7}') == {"providers.v1": "/v1/", "Providers.V1": 7}


@table("body", [b"[]", b'"x"', b"", b"<html></html>", b"{"])
def test_non_object_discovery_document_is_rejected(body: bytes) -> None:
    with pytest.raises(BodyError):
        read_services(body)


def test_reads_versions_platforms_and_warnings() -> None:
    response = read_versions(
        json.dumps(
            {
                "versions": [
                    {"version": "1.0", "protocols": ["5.0"], "platforms": [{"os": "linux", "arch": "amd64"}]},
                    {
                        "version": "1.1.0",
                        "platforms": [{"os": "linux", "arch": "amd64"}, {"os": "darwin", "arch": "arm64"}],
                    },
                    {"version": "0.9.0"},
                ],
                "warnings": ["moved", ""],
            }
        ).encode()
    )
    assert response.versions == (Version(1, 0, 0), Version(1, 1, 0), Version(0, 9, 0))
    assert response.platforms == {Version(1, 0, 0): {LINUX}, Version(1, 1, 0): {LINUX, DARWIN}}
    assert response.warnings == ("moved",)
    assert response.invalid == ()


def test_invalid_versions_are_recorded_separately() -> None:
    response = read_versions(b'{"versions": [{"version": "v1.0.0"}, {"version": "1.0.0"}, {}]}')
    assert response.versions == (Version(1, 0, 0),)
    assert response.invalid == ("v1.0.0", "")


def test_duplicate_versions_merge_platforms() -> None:
    entry = '{"version": "1.0.0", "platforms": [{"os": "%s", "arch": "%s"}]}'
    body = f'{{"versions": [{entry % ("linux", "amd64")}, {entry % ("darwin", "arm64")}]}}'
    response = read_versions(body.encode())
    assert response.versions == (Version(1, 0, 0),)
    assert response.platforms[Version(1, 0, 0)] == {LINUX, DARWIN}


@table(
    "platforms",
    ["linux_amd64", 7, ["linux_amd64"], [{"os": 1, "arch": "amd64"}], [], None, [{"os": "li nux", "arch": ""}]],
)
def test_malformed_platforms_are_ignored(platforms: Any) -> None:
    body = json.dumps({"versions": [{"version": "1.0.0", "platforms": platforms}]}).encode()
    assert read_versions(body).platforms == {}


def test_platform_list_over_limit_is_ignored() -> None:
    platforms = [{"os": "linux", "arch": f"a{number}"} for number in range(MAX_PLATFORMS + 1)]
    body = json.dumps({"versions": [{"version": "1.0.0", "platforms": platforms}]}).encode()
    assert read_versions(body).platforms == {}


@table("body", [b"[]", b"{", b"", b'{"versions": {}}', b'{"versions": [7]}', b'{"warnings": "x"}'])
def test_malformed_version_list_is_rejected(body: bytes) -> None:
    with pytest.raises(BodyError):
        read_versions(body)


@table("body", [b"{}", b"null", b'{"versions": null}', b'{"versions": []}', b"{} trailing"])
def test_version_list_may_be_empty(body: bytes) -> None:
    assert read_versions(body).versions == ()


def test_metadata_is_read_as_written() -> None:
    response = read_package_metadata(metadata())
    assert response.protocols == ("5.0",)
    assert (response.os, response.arch) == ("linux", "amd64")
    assert response.filename == METADATA["filename"]
    assert response.download_url == "https://dl.example.test/widget.zip"
    assert response.shasum == "ab" * 32
    assert (response.shasums_url, response.shasums_signature_url) == ("SHA256SUMS", "SHA256SUMS.sig")
    assert response.keys == ("ARMOR",)
    assert response.packages.claims == ()
    assert not response.packages.parse_error
    assert not response.extra.parse_error


def test_property_case_and_trailing_json_are_ignored() -> None:
    body = metadata().upper().replace(b"AB" * 32, b"ab" * 32) + b'{"shasum": "second value"}'
    response = read_package_metadata(body)
    assert response.shasum == "ab" * 32
    assert response.os == "LINUX"
    assert response.keys == ("ARMOR",)


@table("keys", [{}, {"gpg_public_keys": []}, {"gpg_public_keys": None}, None])
def test_signing_keys_may_be_empty(keys: Any) -> None:
    assert read_package_metadata(metadata(signing_keys=keys)).keys == ()


def test_key_without_armor_is_empty_string() -> None:
    keys = {"gpg_public_keys": [{"key_id": "0123456789ABCDEF"}, {}, {"ascii_armor": "SECOND"}]}
    assert read_package_metadata(metadata(signing_keys=keys)).keys == ("", "", "SECOND")


def test_null_key_that_crashes_clients_is_rejected() -> None:
    keys = {"gpg_public_keys": [{"ascii_armor": "FIRST"}, None]}
    with pytest.raises(BodyError, match="null signing key"):
        read_package_metadata(metadata(signing_keys=keys))


def test_excess_keys_are_counted_and_dropped() -> None:
    keys = {"gpg_public_keys": [{"ascii_armor": str(number)} for number in range(MAX_KEYS + 3)]}
    response = read_package_metadata(metadata(signing_keys=keys))
    assert response.keys == tuple(str(number) for number in range(MAX_KEYS))
    assert response.surplus_keys == 3


@table(
    "changes",
    [{"shasum": 7}, {"protocols": "5.0"}, {"signing_keys": []}, {"signing_keys": {"gpg_public_keys": ["ARMOR"]}}],
)
def test_metadata_type_error_includes_json_path(changes: dict[str, Any]) -> None:
    with pytest.raises(BodyError, match=rf"\$\.{next(iter(changes))}"):
        read_package_metadata(metadata(**changes))


def test_string_length_limit() -> None:
    assert read_package_metadata(metadata(download_url="x" * MAX_STRING_LENGTH)).download_url == "x" * MAX_STRING_LENGTH
    with pytest.raises(BodyError, match=r"8193 .* 8192"):
        read_package_metadata(metadata(download_url="../" * 2731))


def test_reads_hashes_and_size_per_platform() -> None:
    response = read_package_metadata(
        metadata(
            packages={
                "linux_amd64": {"hashes": [ZH, H1, ZH], "package_size": 17},
                "darwin_arm64": {"HASHES": ["h9:new"], "extra": 1},
            }
        )
    )
    linux, darwin = response.packages.claims
    assert (linux.platform, linux.hashes, linux.size) == (LINUX, (Hash(ZH), Hash(H1)), 17)
    assert (darwin.platform, darwin.hashes, darwin.size) == (DARWIN, (Hash("h9:new"),), 0)
    assert response.packages.get_claim(DARWIN) == darwin
    assert response.packages.get_claim(Platform("plan9", "386")) is None
    assert not response.packages.parse_error


@table(
    ("packages", "message"),
    [
        ({"weird": {"hashes": [ZH], "package_size": 1}}, "“weird”"),
        (
            {"linux_amd64": {"hashes": ["deadbeef"], "package_size": 1}},
            "“deadbeef”",
        ),
        ({"linux_amd64": {"hashes": [ZH], "package_size": "17"}}, "Expected `int`, got `str`"),
        ({"linux_amd64": {"hashes": [ZH], "package_size": 1.5}}, "Expected `int`, got `float`"),
        ({"linux_amd64": {"hashes": ["zh:" + "0" * MAX_STRING_LENGTH]}}, "has a hash without a scheme"),
        ([], "Expected `object`, got `array`"),
        (
            {f"linux_a{number}": {} for number in range(MAX_PLATFORMS + 1)},
            "257 platforms",
        ),
    ],
)
def test_invalid_packages_field_preserves_other_metadata(packages: Any, message: str) -> None:
    response = read_package_metadata(metadata(packages=packages))
    assert message in response.packages.parse_error
    assert response.shasum == "ab" * 32


def test_valid_package_claims_survive_parse_error() -> None:
    response = read_package_metadata(
        metadata(packages={"weird": {}, "linux_amd64": {"hashes": [ZH, "x"], "package_size": 3}})
    )
    assert [(claim.platform, claim.hashes) for claim in response.packages.claims] == [(LINUX, (Hash(ZH),))]
    assert response.packages.parse_error


def test_hashes_field_as_map_keyed_by_zh() -> None:
    response = read_package_metadata(metadata(hashes={ZH: [H1, "h9:new"]}))
    assert response.extra.by_zh == ((Hash(ZH), (Hash(H1), Hash("h9:new"))),)
    assert response.extra.flat == ()
    assert not response.extra.parse_error


def test_hashes_field_as_flat_list() -> None:
    response = read_package_metadata(metadata(hashes=[ZH, H1, H1]))
    assert response.extra.flat == (Hash(ZH), Hash(H1))
    assert response.extra.by_zh == ()


@table(
    ("hashes", "message"),
    [
        ("text", "invalid `hashes`"),
        ([7], "invalid `hashes`"),
        ({ZH: H1}, "invalid `hashes`"),
        (["no scheme"], "“no scheme”"),
        ({"no scheme": [H1]}, "“no scheme”"),
        ({ZH: ["no scheme"]}, "“no scheme”"),
        ([f"h1:{number}" for number in range(10_001)], "10001 hashes"),
        ({f"zh:{number}": [] for number in range(10_001)}, "10001 hashes"),
    ],
)
def test_invalid_hashes_field_preserves_other_metadata(hashes: Any, message: str) -> None:
    response = read_package_metadata(metadata(hashes=hashes))
    assert message in response.extra.parse_error
    assert response.shasum == "ab" * 32


def test_long_value_is_truncated_in_parse_error() -> None:
    assert read_package_metadata(metadata(hashes=["x" * 500])).extra.parse_error.endswith(f"“{'x' * 80}…”")
