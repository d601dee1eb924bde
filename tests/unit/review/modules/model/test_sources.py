"""Parsing module sources. Expected values come from the go-getter 1.8.6 and OpenTofu test suites."""

import pytest
from builders.tables import table

from lockwarden.core.review.modules.model.oci_sources import parse_oci_module_source
from lockwarden.core.review.modules.model.sources import (
    LocalSource,
    RegistryModuleSource,
    RemoteSource,
    expand_source_shorthand,
    parse_module_source,
)
from lockwarden.core.values.clients import TERRAFORM_REGISTRY
from lockwarden.core.values.errors import ModuleSourceError
from lockwarden.core.values.urls.go_addresses import read_url, split_subdirectory

SHA = "ab" * 32


@table(
    ("text", "expanded"),
    [
        ("github.com/hashicorp/foo", "git::https://github.com/hashicorp/foo.git"),
        ("github.com/hashicorp/foo.git", "git::https://github.com/hashicorp/foo.git"),
        ("github.com/hashicorp/foo/bar", "git::https://github.com/hashicorp/foo.git//bar"),
        ("github.com/hashicorp/foo/bar//baz", "git::https://github.com/hashicorp/foo.git//bar/baz"),
        ("github.com/hashicorp/foo?foo=bar", "git::https://github.com/hashicorp/foo.git?foo=bar"),
        ("hg::github.com/hashicorp/foo", "hg::https://github.com/hashicorp/foo.git"),
        ("git@github.com:hashicorp/foo.git", "git::ssh://git@github.com/hashicorp/foo.git"),
        ("git@github.com:hashicorp/foo.git//bar", "git::ssh://git@github.com/hashicorp/foo.git//bar"),
        ("git@github.com:hashicorp/foo.git?foo=bar", "git::ssh://git@github.com/hashicorp/foo.git?foo=bar"),
        ("www.googleapis.com/storage/v1/bucket/foo", "gcs::https://www.googleapis.com/storage/v1/bucket/foo"),
        ("s3.amazonaws.com/bucket/foo", "s3::https://s3.amazonaws.com/bucket/foo"),
        ("bucket.s3-eu-west-1.amazonaws.com/foo", "s3::https://s3-eu-west-1.amazonaws.com/bucket/foo"),
        ("bucket.s3.eu-west-1.amazonaws.com/foo", "s3::https://s3.eu-west-1.amazonaws.com/bucket/foo"),
        ("/foo/bar", "file:///foo/bar"),
        ("https://example.test/a//b?c=d", "https://example.test/a//b?c=d"),
    ],
)
def test_shorthand_expansion(text: str, expanded: str) -> None:
    assert expand_source_shorthand(text) == expanded


@table(
    ("text", "address", "subdirectory"),
    [
        ("hashicorp.com", "hashicorp.com", ""),
        ("hashicorp.com//foo", "hashicorp.com", "foo"),
        ("hashicorp.com//foo?bar=baz", "hashicorp.com?bar=baz", "foo"),
        ("https://hashicorp.com/path//*?archive=foo", "https://hashicorp.com/path?archive=foo", "*"),
        (
            "https://hashicorp.com/path?checksum=file:http://x//y",
            "https://hashicorp.com/path?checksum=file:http://x//y",
            "",
        ),
        ("file://foo//bar", "file://foo", "bar"),
        ("https://hashicorp.com//", "https://hashicorp.com", ""),
        ("a//b/../../c", "a", "../c"),
        ("a///b", "a", "/b"),
    ],
)
def test_double_slash_separates_subdirectory(text: str, address: str, subdirectory: str) -> None:
    assert split_subdirectory(text) == (address, subdirectory)


def test_local_registry_and_remote_sources_are_parsed() -> None:
    assert parse_module_source("./a//b/../c/") == LocalSource("./a/c")
    assert parse_module_source("..\\a") == LocalSource("../a")
    source = parse_module_source("EXAMPLE.test:443/Acme/vpc/aws//x/./y")
    assert isinstance(source, RegistryModuleSource)
    assert str(source) == "example.test/Acme/vpc/aws//x/y"
    assert (
        str(parse_module_source("acme/vpc/aws", default_registry=TERRAFORM_REGISTRY))
        == "registry.terraform.io/acme/vpc/aws"
    )
    remote = parse_module_source("bitbucket.org/acme/vpc//child?ref=v1")
    assert isinstance(remote, RemoteSource)
    assert (remote.url.host, remote.url.path, remote.subdirectory, remote.is_bitbucket_shorthand) == (
        "bitbucket.org",
        "/acme/vpc",
        "child",
        True,
    )


def test_shorthand_subdirectory_precedes_explicit_one() -> None:
    source = parse_module_source("github.com/acme/vpc/a//b")
    assert isinstance(source, RemoteSource)
    assert source.subdirectory == "a/b"
    with pytest.raises(ModuleSourceError, match="outside"):
        parse_module_source("github.com/acme/vpc/..//b")


def parse_oci(text: str) -> str:
    remote = parse_module_source(text)
    assert isinstance(remote, RemoteSource)
    source = parse_oci_module_source(remote)
    assert str(source).endswith(f"={source.reference}")
    return str(source)


def test_oci_source_has_tag_or_digest() -> None:
    assert parse_oci("oci://example.test/mods/vpc") == "oci://example.test/mods/vpc?tag=latest"
    assert parse_oci("oci://example.test/mods/vpc//child?tag=a") == "oci://example.test/mods/vpc//child?tag=a"
    assert parse_oci(f"oci://a.test:5000/vpc?digest=sha256:{SHA}") == f"oci://a.test:5000/vpc?digest=sha256:{SHA}"


@table(
    ("text", "message", "hint"),
    [
        ("?tag=a&tag=b", "too many “tag” arguments", ""),
        ("?x=1&y=2", "unsupported arguments “x”, “y”", "`?tag=` or `?digest=`"),
        ("?ref=main", "unsupported argument “ref”", "`?tag=` or `?digest=`"),
        (f"?tag=a&digest=sha256:{SHA}", "cannot set both “tag” and “digest” arguments", "remove `tag`"),
        ("?digest=md5:12", "invalid digest: unsupported digest algorithm “md5”", ""),
        (":1.2.0", "invalid reference: invalid repository “vpc:1.2.0”", "…/vpc?tag=1.2.0"),
        (f"@sha256:{SHA}", "invalid reference: invalid repository", f"…/vpc?digest=sha256:{SHA}"),
        ("/Upper", "invalid reference: invalid repository “vpc/Upper”", "lower-case"),
    ],
)
def test_invalid_oci_source_has_message_and_hint(text: str, message: str, hint: str) -> None:
    with pytest.raises(ModuleSourceError) as caught:
        parse_oci(f"oci://example.test/vpc{text}")
    assert caught.value.message.startswith(message)
    assert hint in caught.value.hint


@table(
    ("text", "host"),
    [
        ("https://[::1]:8443/x", "[::1]:8443"),
        ("https://exämple.test/x", "exämple.test"),
        ("https://a@b@c.test/x", "c.test"),
        ("a/b", ""),
        ("X:y", ""),
        ("///a", ""),
    ],
)
def test_url_host_is_parsed_as_in_go(text: str, host: str) -> None:
    url = read_url(text)
    assert url is not None
    assert url.host == host


def test_non_utf8_escapes_are_preserved() -> None:
    url = read_url("https://example.test/%ff?a=%fe")
    assert url is not None
    assert (url.path, url.first("a"), url.first("b")) == ("/\udcff", "\udcfe", "")
