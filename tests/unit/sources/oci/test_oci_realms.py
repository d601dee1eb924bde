"""Validating token realms and deciding which of them receive credentials."""

import httpx
from builders.tables import table

from lockwarden.core.sources.oci.realms import can_receive_credentials, find_realm_violation, parse_realm

PUBLIC = httpx.URL("https://registry.example.test/v2/")
LOOPBACK = httpx.URL("https://localhost:5000/v2/")
PLAIN = httpx.URL("http://127.0.0.1:5000/v2/")
PRIVATE = httpx.URL("https://10.0.0.1/v2/")


def find_violation(realm: str, registry: httpx.URL) -> str:
    return find_realm_violation(httpx.URL(realm), registry)


@table(
    ("realm", "registry"),
    [
        ("https://registry.example.test/token", PUBLIC),
        ("https://auth.other.test/token?a=b", PUBLIC),
        ("https://8.8.8.8/token", PUBLIC),
        ("https://localhost:5001/token", LOOPBACK),
        ("https://127.0.0.1/token", LOOPBACK),
        ("https://10.0.0.2/token", PRIVATE),
        ("https://10.0.0.2/token", LOOPBACK),
        ("http://127.0.0.1:5001/token", PLAIN),
        ("https://auth.other.test/token", PLAIN),
    ],
)
def test_safe_realm_is_accepted(realm: str, registry: httpx.URL) -> None:
    assert find_violation(realm, registry) == ""


@table(
    ("realm", "registry", "reason"),
    [
        ("http://registry.example.test/token", PUBLIC, "plain HTTP"),
        ("http://127.0.0.1/token", PUBLIC, "plain HTTP"),
        ("http://localhost/token", LOOPBACK, "plain HTTP"),
        ("http://auth.other.test/token", PLAIN, "plain HTTP"),
        ("ftp://registry.example.test/token", PUBLIC, "scheme “ftp”"),
        ("file:///etc/passwd", PUBLIC, "scheme “file”"),
        ("//registry.example.test/token", PUBLIC, "not absolute"),
        ("/token", PUBLIC, "not absolute"),
        ("https:///token", PUBLIC, "no host"),
        ("https://user:pw@registry.example.test/token", PUBLIC, "username"),
        ("https://localhost/token", PUBLIC, "loopback or link-local"),
        ("https://127.0.0.1/token", PUBLIC, "loopback or link-local"),
        ("https://2130706433/token", PUBLIC, "loopback or link-local"),
        ("https://[::1]/token", PUBLIC, "loopback or link-local"),
        ("https://[::ffff:127.0.0.1]/token", PUBLIC, "loopback or link-local"),
        ("https://169.254.169.254/latest/meta-data", PUBLIC, "loopback or link-local"),
        ("https://127.0.0.1/token", PRIVATE, "loopback or link-local"),
        ("https://10.1.2.3/token", PUBLIC, "private network"),
        ("https://192.168.0.1/token", PUBLIC, "private network"),
        ("https://[fd00::1]/token", PUBLIC, "private network"),
    ],
)
def test_unsafe_realm_is_rejected(realm: str, registry: httpx.URL, reason: str) -> None:
    assert reason in find_violation(realm, registry)


@table(
    ("realm", "registry", "allowed"),
    [
        ("https://registry.example.test/token", "https://registry.example.test/v2/", True),
        ("https://REGISTRY.example.test:443/token", "https://registry.example.test/v2/", True),
        ("https://registry.example.test:8443/token", "https://registry.example.test/v2/", False),
        ("https://auth.example.test/token", "https://registry.example.test/v2/", False),
        ("https://example.test/token", "https://registry.example.test/v2/", False),
        ("https://registry.example.test.evil.test/token", "https://registry.example.test/v2/", False),
        ("https://auth.docker.io/token", "https://registry-1.docker.io/v2/", True),
        ("https://gitlab.com/jwt/auth", "https://registry.gitlab.com/v2/", True),
        ("https://auth.docker.io/token", "https://registry.example.test/v2/", False),
        ("https://vouched.test/token", "https://registry.example.test/v2/", True),
    ],
)
def test_credentials_go_only_to_registry_or_trusted_realm(realm: str, registry: str, allowed: bool) -> None:
    assert can_receive_credentials(httpx.URL(realm), httpx.URL(registry), frozenset({"vouched.test"})) is allowed


def test_parse_realm_rejects_invalid_url_and_drops_fragment() -> None:
    assert parse_realm("https://a.test:port/") is None
    assert parse_realm("https://a.test/" + "x" * 20_000) is None
    assert parse_realm("https://a.test/#part") == httpx.URL("https://a.test/")
