"""Parsing OCI repository names, digests and version tags."""

import hashlib

import pytest
from builders.tables import table

from lockwarden.core.values.errors import InputError
from lockwarden.core.values.hashes import Hash
from lockwarden.core.values.oci_references import (
    MAX_NAME,
    Digest,
    OciRepository,
    format_version_tag,
    is_tag,
    parse_version_tag,
)
from lockwarden.core.values.versions import Version


@table(
    ("text", "domain", "path"),
    [
        ("registry.example.test/a", "registry.example.test", "a"),
        ("localhost:5000/team/x/plain", "localhost:5000", "team/x/plain"),
        ("Registry.Example.Test/a", "Registry.Example.Test", "a"),
        ("127.0.0.1/a.b/c_d/e__f/g---h", "127.0.0.1", "a.b/c_d/e__f/g---h"),
        ("[::1]:5000/a", "[::1]:5000", "a"),
        ("r/registry.opentofu.org/hashicorp/aws", "r", "registry.opentofu.org/hashicorp/aws"),
    ],
)
def test_repository_parses_into_domain_and_path(text: str, domain: str, path: str) -> None:
    repository = OciRepository.parse(text)
    assert (repository.domain, repository.path, repository.host) == (domain, path, domain)
    assert str(repository) == text


@table(
    "text",
    [
        "",
        "registry.example.test",
        "registry.example.test/",
        "/a",
        "https://registry.example.test/a",
        "user@registry.example.test/a",
        "registry.example.test/A",
        "registry.example.test/a:1.0",
        "registry.example.test/a@sha256:00",
        "registry.example.test/a//b",
        "registry.example.test/a/",
        "registry.example.test/a..b",
        "registry.example.test/a___b",
        "registry.example.test/-a",
        "registry.example.test/../a",
        "registry.example.test/a%2fb",
        "registry.example.test/grün",
        "registry.example.test:0/a",
        "registry.example.test:99999/a",
        "registry..test/a",
        "-registry.test/a",
        "[::::]/a",
        "[::1/a",
        "registry.example.test/a\n",
        "registry.example.test/" + "a" * MAX_NAME,
    ],
)
def test_invalid_repository_is_rejected(text: str) -> None:
    with pytest.raises(InputError, match="invalid OCI repository"):
        OciRepository.parse(text)


def test_docker_io_maps_to_registry_host() -> None:
    assert OciRepository.parse("docker.io/library/x").host == "registry-1.docker.io"
    assert OciRepository.parse("docker.io/library/x").domain == "docker.io"


@pytest.mark.parametrize("algorithm", ["sha256", "sha384", "sha512"])
def test_digest_round_trips(algorithm: str) -> None:
    text = f"{algorithm}:{hashlib.new(algorithm, b'x').hexdigest()}"
    assert Digest.parse(text) == Digest.of(b"x", algorithm)
    assert str(Digest.parse(text)) == text


def test_only_sha256_digest_has_zh() -> None:
    assert Digest.of(b"x").zh == Hash(f"zh:{hashlib.sha256(b'x').hexdigest()}")
    assert Digest.of(b"x", "sha512").zh is None


@table(
    ("text", "reason"),
    [
        ("", "not a digest"),
        ("sha256", "not a digest"),
        (":00", "not a digest"),
        ("md5:d41d8cd98f00b204e9800998ecf8427e", "unsupported digest algorithm “md5”"),
        ("sha256:00", "not a valid sha256 digest"),
        ("sha256:" + "A" * 64, "not a valid sha256 digest"),
        ("sha256:" + "g" * 64, "not a valid sha256 digest"),
        ("sha256:" + "0" * 63 + "\n", "not a valid sha256 digest"),
        ("sha512:" + "0" * 64, "not a valid sha512 digest"),
        ("sha256:../" + "0" * 61, "not a valid sha256 digest"),
    ],
)
def test_invalid_digest_is_rejected(text: str, reason: str) -> None:
    with pytest.raises(ValueError, match=reason):
        Digest.parse(text)


@table(
    ("tag", "version"),
    [
        ("1.0.0", "1.0.0"),
        ("1.0.0_build.5", "1.0.0+build.5"),
        ("1.0.0-rc.1_b", "1.0.0-rc.1+b"),
        ("1.0", "1.0.0"),
        ("20240101", "20240101.0.0"),
        ("v1.0.0", None),
        ("latest", None),
        ("1.0.0_a_b", None),
        ("sha256-" + "0" * 64 + ".sig", None),
        ("sha256-" + "0" * 64, None),
    ],
)
def test_version_tag_maps_underscore_to_plus(tag: str, version: str | None) -> None:
    parsed = parse_version_tag(tag)
    assert (None if parsed is None else str(parsed)) == version


def test_version_formats_as_canonical_tag() -> None:
    assert format_version_tag(Version.parse("1.0")) == "1.0.0"
    assert format_version_tag(Version.parse("1.0.0-rc.1+build.5")) == "1.0.0-rc.1_build.5"


def test_tag_length_and_characters() -> None:
    assert is_tag("a" * 128)
    assert is_tag("_1.0-x")
    assert not any(map(is_tag, ("a" * 129, "", ".a", "-a", "a/b", "a b", "a\n", "ä")))
