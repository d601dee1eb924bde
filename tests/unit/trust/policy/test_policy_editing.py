"""Appending a rule to a policy preserves the existing content byte for byte."""

import subprocess
from pathlib import Path

import pytest
from builders.tables import table
from servers.terraform import require_terraform

from lockwarden.core.trust.policy.edit import with_mirror, with_signing_key, with_sources
from lockwarden.core.trust.policy.model import NO_POLICY, Policy
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values.errors import InputError, InvalidFingerprintError, OwnFileEditError
from lockwarden.core.values.provider_patterns import ProviderPattern

FINGERPRINT = "0123456789ABCDEF0123456789ABCDEF01234567"
OLD = b"""\
/* What we trust. */
require {
    signed=true # the indentation is ours
  providers = [ "*/*/*" ] }
"""
ACME = (ProviderPattern.parse("registry.example.test/acme/*"),)


def read(data: bytes) -> Policy:
    return read_policy(data, path=".lockwarden.hcl", folder=Path("/srv"))


def test_key_block_is_appended_after_blank_line() -> None:
    data = with_signing_key(read(OLD), FINGERPRINT, "Acme", ACME)
    assert data == OLD + (
        b"\n"
        b'signing_key "0123456789ABCDEF0123456789ABCDEF01234567" {\n'
        b'  owner     = "Acme"\n'
        b'  providers = ["registry.example.test/acme/*"]\n'
        b"}\n"
    )
    (key,) = read(data).keys
    assert (key.fingerprint, key.owner, key.providers, key.rule.line) == (FINGERPRINT, "Acme", ACME, 6)
    assert read(data).requirements == read(OLD).requirements


def test_mirror_block_is_appended() -> None:
    data = with_mirror(read(OLD), "https://m.example.test/p/", True, ACME)
    assert data.removeprefix(OLD) == (
        b"\n"
        b'mirror "https://m.example.test/p/" {\n'
        b"  trusted   = true\n"
        b'  providers = ["registry.example.test/acme/*"]\n'
        b"}\n"
    )


def test_untrusted_mirror_can_be_added() -> None:
    assert not read(with_mirror(NO_POLICY, "/srv/mirror", False, ACME)).mirrors[0].trusted


def test_new_file_has_header_comment() -> None:
    lines = with_signing_key(NO_POLICY, FINGERPRINT, "", ACME).decode().splitlines()
    assert lines[0].startswith("# ")
    assert lines[2:4] == ["", f'signing_key "{FINGERPRINT}" {{']


def test_empty_owner_is_omitted() -> None:
    data = with_signing_key(NO_POLICY, FINGERPRINT, "", ACME)
    assert b"owner" not in data
    assert b"\n  providers = [" in data


def test_long_owner_is_truncated() -> None:
    assert read(with_signing_key(NO_POLICY, FINGERPRINT, "x" * 5000, ACME)).keys[0].owner == "x" * 256


def test_crlf_is_preserved() -> None:
    old = OLD.replace(b"\n", b"\r\n")
    data = with_signing_key(read(old), FINGERPRINT, "", ACME)
    assert data.startswith(old + b"\r\n")
    assert data.count(b"\n") == data.count(b"\r\n")


def test_missing_final_newline_is_added() -> None:
    old = OLD + b"# the end"
    assert with_signing_key(read(old), FINGERPRINT, "", ACME).startswith(old + b"\n\nsigning_key ")


def test_no_second_blank_line_is_added() -> None:
    old = OLD + b"\n"
    assert with_signing_key(read(old), FINGERPRINT, "", ACME).startswith(old + b"signing_key ")


@table(
    "owner",
    [
        'A "B" \\ C',
        "${path}",
        "%{ if x }",
        "$${x}",
        "two\nlines\tand\rmore",
        "\x1b[31m",
        "Jos\u00e9 \U0001f600",
        "\u202e",
    ],
)
def test_special_characters_in_owner_are_escaped(owner: str) -> None:
    data = with_signing_key(read(OLD), FINGERPRINT, owner, ACME)
    assert read(data).keys[0].owner == owner
    assert data.isascii() or owner.startswith("Jos")
    assert b"\x1b" not in data


def test_relative_mirror_path_stays_relative() -> None:
    data = with_mirror(NO_POLICY, "./mirror", True, ACME)
    assert b'mirror "./mirror" {' in data
    assert read(data).mirrors[0].location == "/srv/mirror"


def test_cli_config_template_is_converted_to_uri_template() -> None:
    data = with_mirror(NO_POLICY, "oci://r.example.test/${namespace}/${type}", True, ACME)
    assert b'mirror "oci://r.example.test/{namespace}/{type}" {' in data


class TestInvalidEdits:
    def test_duplicate_rule_is_rejected(self) -> None:
        once = read(with_signing_key(NO_POLICY, FINGERPRINT, "Acme", ACME))
        with pytest.raises(OwnFileEditError, match=r"\.lockwarden\.hcl.* line 4") as caught:
            with_signing_key(once, FINGERPRINT, "", ACME)
        assert caught.value.hint

    def test_key_id_is_rejected(self) -> None:
        with pytest.raises(InvalidFingerprintError):
            with_signing_key(NO_POLICY, FINGERPRINT[-16:], "", ACME)

    def test_plain_http_mirror_is_rejected(self) -> None:
        with pytest.raises(InputError, match="plain HTTP"):
            with_mirror(NO_POLICY, "http://m.example.test/", True, ACME)

    def test_empty_provider_list_is_rejected(self) -> None:
        with pytest.raises(OwnFileEditError, match="empty"):
            with_signing_key(NO_POLICY, FINGERPRINT, "", ())

    def test_unencodable_owner_is_rejected(self) -> None:
        with pytest.raises(OwnFileEditError, match="expected rules"):
            with_signing_key(NO_POLICY, FINGERPRINT, "\ud800", ACME)

    def test_inconsistent_pattern_is_rejected(self) -> None:
        inconsistent = ProviderPattern("registry.example.test", "acme", "*", "*/*/*")
        with pytest.raises(OwnFileEditError, match="expected rules"):
            with_signing_key(NO_POLICY, FINGERPRINT, "", (inconsistent,))


LONG = tuple(
    ProviderPattern.parse(f"registry.example.test/a-long-namespace/{name}") for name in ("one", "two", "three")
)


@pytest.mark.parametrize("patterns", [ACME, LONG], ids=["short", "long"])
@pytest.mark.parametrize("owner", ["", "Acme ${x} %{y}"])
@pytest.mark.integration
def test_added_blocks_match_terraform_fmt(owner: str, patterns: tuple[ProviderPattern, ...]) -> None:
    first = read(with_signing_key(NO_POLICY, FINGERPRINT, owner, patterns))
    data = with_mirror(first, "https://m.example.test/", True, patterns)
    result = subprocess.run([require_terraform(), "fmt", "-"], input=data, capture_output=True, timeout=60)
    assert (result.returncode, result.stdout) == (0, data), result.stderr


@pytest.mark.parametrize("path", ["{}/", "basic/{}/providers/"])
@pytest.mark.parametrize(
    "edit",
    [
        pytest.param(lambda url: with_mirror(NO_POLICY, url, True, ACME), id="trust"),
        pytest.param(lambda url: with_sources(NO_POLICY, [url], ACME, with_origin=True), id="save"),
    ],
)
def test_url_with_a_token_is_never_written(edit, path: str) -> None:
    token, url = "k9Xq2LmZ8vRt4WpY7nB3cD6f", f"https://mirror.example.test/{path}"
    with pytest.raises(OwnFileEditError) as raised:
        edit(url.format(token))
    assert token not in f"{raised.value} {raised.value.hint}"
    assert url.format("terraform-remote") in edit(url.format("terraform-remote")).decode()
    assert token in edit(f"./mirrors/{token}").decode()
