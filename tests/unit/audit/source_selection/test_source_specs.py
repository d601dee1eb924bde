"""Parsing of `--source` values and naming of sources."""

from pathlib import Path

import pytest
from builders.tables import table

from lockwarden.core.audit.source_selection.source_specs import SourceSpec, name_sources, parse_source_spec
from lockwarden.core.authentication.evidence.source_answers import SourceKind
from lockwarden.core.values.errors import InputError
from lockwarden.core.values.urls.mirror_locations import MAX_LENGTH
from lockwarden.core.values.urls.parsing import is_loopback


def _mirror(location: str) -> SourceSpec:
    return SourceSpec(kind=SourceKind.NETWORK_MIRROR, location=location)


def _oci(location: str) -> SourceSpec:
    return SourceSpec(kind=SourceKind.OCI_MIRROR, location=location)


def _parse_error(text: str, directory: Path) -> str:
    with pytest.raises(InputError) as caught:
        parse_source_spec(text, directory=directory)
    assert caught.value.hint
    return f"{caught.value.message} {caught.value.hint}"


def test_direct_is_origin_registry(tmp_path: Path) -> None:
    assert parse_source_spec("direct", directory=tmp_path) == SourceSpec(kind=SourceKind.DIRECT, location="direct")


def test_directory_named_direct_needs_a_path(tmp_path: Path) -> None:
    (tmp_path / "direct").mkdir()
    spec = parse_source_spec("./direct", directory=tmp_path)
    assert spec == SourceSpec(kind=SourceKind.FILESYSTEM_MIRROR, location=str(tmp_path / "direct"))


@pytest.mark.parametrize(
    ("text", "location"),
    [
        ("https://mirror.example.test/providers/", "https://mirror.example.test/providers/"),
        ("HTTPS://Mirror.Example.Test/P/", "https://mirror.example.test/P/"),
        ("https://mirror.example.test", "https://mirror.example.test/"),
        ("https://mirror.example.test:443/p/", "https://mirror.example.test/p/"),
        ("https://mirror.example.test:8443/p/", "https://mirror.example.test:8443/p/"),
        ("https://bücher.example/p/", "https://xn--bcher-kva.example/p/"),
        ("https://xn--bcher-kva.example/p/", "https://xn--bcher-kva.example/p/"),
        ("https://xn--bcher-kva.example:443/p/", "https://xn--bcher-kva.example/p/"),
        ("https://xn--bcher-kva.example:444/p/", "https://xn--bcher-kva.example:444/p/"),
        ("https://[2001:DB8::1]/p/", "https://[2001:db8::1]/p/"),
        ("https://[2001:db8::1]:8443/p/", "https://[2001:db8::1]:8443/p/"),
        ("http://localhost:8080/p/", "http://localhost:8080/p/"),
        ("http://127.0.0.1:8080/", "http://127.0.0.1:8080/"),
        ("http://[::1]:8080/", "http://[::1]:8080/"),
    ],
)
def test_mirror_url_host_is_normalized(text: str, location: str, tmp_path: Path) -> None:
    assert parse_source_spec(text, directory=tmp_path) == _mirror(location)


@pytest.mark.parametrize("suffix", ["/ ", "/\t", "/a b/"])
def test_space_in_url_suggests_encoding(suffix: str, tmp_path: Path) -> None:
    message = _parse_error(f"https://mirror.example.test{suffix}", tmp_path)
    assert "%20" in message


def test_plain_http_requires_allowed_host(tmp_path: Path) -> None:
    assert "plain HTTP" in _parse_error("http://mirror.example.test/p/", tmp_path)
    allowed = frozenset({"mirror.example.test", "other.example.test:8080"})
    for text in (
        "http://mirror.example.test/p/",
        "http://mirror.example.test:81/p/",
        "http://other.example.test:8080/",
    ):
        assert parse_source_spec(text, directory=tmp_path, insecure_hosts=allowed) == _mirror(text)
    with pytest.raises(InputError, match="plain HTTP"):
        parse_source_spec("http://other.example.test/", directory=tmp_path, insecure_hosts=allowed)


def test_missing_trailing_slash_suggests_fix(tmp_path: Path) -> None:
    message = _parse_error("https://mirror.example.test/providers", tmp_path)
    assert "slash" in message
    assert "https://mirror.example.test/providers/" in message


@pytest.mark.parametrize("user", ["alice:geheim", "geheim", ":geheim"])
def test_url_userinfo_is_rejected_and_redacted(user: str, tmp_path: Path) -> None:
    message = _parse_error(f"https://{user}@mirror.example.test/p/", tmp_path)
    assert "password" in message
    assert "geheim" not in message


@pytest.mark.parametrize("rest", ["p/?token=geheim", "p/#geheim", "p/?", "p/#"])
def test_query_or_fragment_is_rejected_and_redacted(rest: str, tmp_path: Path) -> None:
    message = _parse_error(f"https://mirror.example.test/{rest}", tmp_path)
    assert "fragment" in message
    assert "geheim" not in message


@pytest.mark.parametrize(
    "text",
    [
        "https:///p/",
        "https://[::1/p/",
        "https://[fe80::1%eth0]/p/",
        "https://-bad-.example/p/",
        "https://mirror.example.test:99999/p/",
        "https://mirror.example.test:a/p/",
        "https://xn--bcher-kva.example:99999/p/",
    ],
)
def test_invalid_host_is_rejected(text: str, tmp_path: Path) -> None:
    assert "no valid hostname" in _parse_error(text, tmp_path)


def test_url_with_space_is_rejected(tmp_path: Path) -> None:
    assert "space" in _parse_error("https://mirror.example.test/a b/", tmp_path)


@pytest.mark.parametrize(
    ("text", "location"),
    [
        ("oci://registry.example.test/{namespace}/{type}", "oci://registry.example.test/{namespace}/{type}"),
        ("OCI://Registry.Example.Test:5000/{type}", "oci://Registry.Example.Test:5000/{type}"),
        (
            "oci://127.0.0.1:5000/a/{hostname}/{namespace}/{type}",
            "oci://127.0.0.1:5000/a/{hostname}/{namespace}/{type}",
        ),
        ("oci://[::1]:5000/{type}", "oci://[::1]:5000/{type}"),
    ],
)
def test_oci_template_is_preserved(text: str, location: str, tmp_path: Path) -> None:
    assert parse_source_spec(text, directory=tmp_path) == _oci(location)


@pytest.mark.parametrize(
    "text",
    [
        "oci://",
        "oci://registry.example.test",
        "oci://registry.example.test/",
        "oci://registry.example.test/UPPER/{type}",
        "oci://registry.example.test/{type}:1.0.0",
        "oci://registry.example.test/{type}?a=b",
        "oci://registry.example.test:99999/{type}",
        "oci://oci://registry.example.test/{type}",
    ],
)
def test_invalid_oci_template_is_rejected(text: str, tmp_path: Path) -> None:
    message = _parse_error(text, tmp_path)
    assert "invalid OCI repository" in message
    assert "{namespace}" in message


def test_cli_config_template_syntax_gets_hint(tmp_path: Path) -> None:
    message = _parse_error("oci://registry.example.test/${namespace}/${type}", tmp_path)
    assert "CLI configuration" in message


def test_template_credentials_are_rejected_and_redacted(tmp_path: Path) -> None:
    message = _parse_error("oci://alice:geheim@registry.example.test/{type}", tmp_path)
    assert "password" in message
    assert "oci_credentials" in message
    assert "geheim" not in message


@pytest.mark.parametrize("text", ["ftp://mirror.example.test/", "file:///srv/mirror", "git+ssh://x/"])
def test_unknown_scheme_is_rejected(text: str, tmp_path: Path) -> None:
    assert "source scheme" in _parse_error(text, tmp_path)


@pytest.mark.parametrize("text", ["", "  ", "a\0b", "x" * (MAX_LENGTH + 1)])
def test_empty_or_invalid_source_is_rejected(text: str, tmp_path: Path) -> None:
    assert "`direct`" in _parse_error(text, tmp_path)


def test_directory_is_filesystem_mirror(tmp_path: Path) -> None:
    directory = tmp_path / "mirror"
    directory.mkdir()
    expected = SourceSpec(kind=SourceKind.FILESYSTEM_MIRROR, location=str(directory))
    for text in ("mirror", "./mirror", "mirror/", str(directory), "../" + tmp_path.name + "/mirror"):
        assert parse_source_spec(text, directory=tmp_path) == expected


def test_dot_terraform_providers_is_installed_source(tmp_path: Path) -> None:
    directory = tmp_path / ".terraform" / "providers"
    directory.mkdir(parents=True)
    spec = parse_source_spec(".terraform/providers/", directory=tmp_path)
    assert spec == SourceSpec(kind=SourceKind.INSTALLED, location=str(directory))


@pytest.mark.parametrize(
    ("prefix", "kind"), [("plugin-cache", SourceKind.PLUGIN_CACHE), ("installed", SourceKind.INSTALLED)]
)
def test_prefix_selects_source_kind(prefix: str, kind: SourceKind, tmp_path: Path) -> None:
    (tmp_path / "data").mkdir()
    spec = parse_source_spec(f"{prefix}:data", directory=tmp_path)
    assert spec == SourceSpec(kind=kind, location=str(tmp_path / "data"))


@pytest.mark.parametrize("text", ["nowhere", "plugin-cache:nowhere", "installed:", "file", "x" * 300])
def test_source_must_be_a_directory(text: str, tmp_path: Path) -> None:
    (tmp_path / "file").touch()
    assert "no such directory" in _parse_error(text, tmp_path)


def test_missing_scheme_suggests_https(tmp_path: Path) -> None:
    assert "https://mirror.example.test/p/" in _parse_error("mirror.example.test/p/", tmp_path)
    assert "`direct`" in _parse_error("./p/", tmp_path)


@table("host", ["localhost", "LOCALHOST.", "127.0.0.1", "127.8.9.1", "::1"])
def test_loopback_hosts(host: str) -> None:
    assert is_loopback(host)


@table("host", ["", "localhost.example.test", "10.0.0.1", "example.test", "0.0.0.0"])
def test_non_loopback_hosts(host: str) -> None:
    assert not is_loopback(host)


def test_unique_names_stay_short() -> None:
    specs = [
        SourceSpec(kind=SourceKind.DIRECT, location="direct"),
        _mirror("https://mirror.example.test/"),
        SourceSpec(kind=SourceKind.FILESYSTEM_MIRROR, location="/srv/mirror"),
        SourceSpec(kind=SourceKind.PLUGIN_CACHE, location="/home/me/plugin-cache"),
        SourceSpec(kind=SourceKind.INSTALLED, location="/infra/.terraform/providers"),
    ]
    refs = name_sources(specs)
    assert [ref.id for ref in refs] == [
        "direct",
        "mirror.example.test",
        "mirror",
        "plugin-cache",
        ".terraform/providers",
    ]
    assert [(ref.kind, ref.location) for ref in refs] == [(spec.kind, spec.location) for spec in specs]


def test_colliding_names_are_extended_then_numbered() -> None:
    specs = [
        _mirror("https://mirror.example.test/a/"),
        _mirror("https://mirror.example.test/b/"),
        _mirror("https://mirror.example.test/b/"),
        _mirror("https://mirror.example.test/b/"),
        SourceSpec(kind=SourceKind.FILESYSTEM_MIRROR, location="/srv/mirror"),
        SourceSpec(kind=SourceKind.FILESYSTEM_MIRROR, location="/opt/mirror"),
        SourceSpec(kind=SourceKind.FILESYSTEM_MIRROR, location="/a/opt/mirror"),
        SourceSpec(kind=SourceKind.FILESYSTEM_MIRROR, location="/srv/direct"),
        SourceSpec(kind=SourceKind.DIRECT, location="direct"),
        SourceSpec(kind=SourceKind.FILESYSTEM_MIRROR, location="/"),
        _oci("oci://registry.example.test/{type}"),
        _oci("oci://registry.example.test/{namespace}/{type}"),
        _oci("oci://registry.example.test/{namespace}/{type}"),
    ]
    assert [ref.id for ref in name_sources(specs)] == [
        "mirror.example.test",
        "mirror.example.test/b",
        "mirror.example.test/b (2)",
        "mirror.example.test/b (3)",
        "mirror",
        "opt/mirror",
        "/a/opt/mirror",
        "srv/direct",
        "direct",
        "/",
        "registry.example.test",
        "registry.example.test/{namespace}/{type}",
        "registry.example.test/{namespace}/{type} (2)",
    ]
