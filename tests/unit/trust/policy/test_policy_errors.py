"""Invalid policies are rejected with a line number and a hint."""

from pathlib import Path

import pytest
from builders.tables import table

from lockwarden.core.terraform.hcl import blocks as hcl_blocks
from lockwarden.core.terraform.hcl.diagnostics import MAX_DIAGNOSTICS
from lockwarden.core.terraform.hcl.parser import MAX_DEPTH
from lockwarden.core.trust.policy.model import MAX_BYTES
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values.errors import InputError, PolicyError

FINGERPRINT = "0123456789ABCDEF0123456789ABCDEF01234567"
KEY = f'signing_key "{FINGERPRINT}" {{\n  %s\n}}\n'
MIRROR = 'mirror "%s" {\n  trusted   = true\n  providers = ["*/*/*"]\n}\n'
REQUIRE = 'require {\n  providers = ["*/*/*"]\n  %s\n}\n'


def get_error(text: str | bytes, **kwargs: object) -> PolicyError:
    data = text if isinstance(text, bytes) else text.encode()
    with pytest.raises(PolicyError) as caught:
        read_policy(data, path="infra/.lockwarden.hcl", folder=Path("/srv"), **kwargs)  # type: ignore[arg-type]
    return caught.value


def key_block(label: str) -> str:
    return f'signing_key "{label}" {{\n  providers = ["acme/*"]\n}}\n'


INVALID_POLICIES: dict[str, tuple[str | bytes, int, str, str]] = {
    # Policy text, error line, message substring, hint substring.
    "no HCL": ("require {", 1, "unclosed block", "close"),
    "a word without quotation marks": (KEY % "owner = me", 2, "expected a value", "quotes"),
    "a merge that was never finished": ("<<<<<<< ours\n", 1, "heredoc", ""),
    "UTF-16": ("require {}".encode("utf-16"), 1, "UTF-16", "UTF-8"),
    "CR line endings": (b'# rules\rrequire {\r  providers = ["acme/*"]\r}\r', 1, "(CR)", "CRLF"),
    "two byte order marks": ("\ufeff\ufeff# rules\n".encode(), 1, "U+FEFF", ""),
    "a byte that is no UTF-8": (b"# rules\n# \xff\n", 2, "invalid UTF-8", "UTF-8"),
    "the same setting twice": (KEY % 'providers = ["a/*"]\n  providers = ["b/*"]', 3, "line 2", "duplicate"),
    "the same setting in quotation marks": (
        KEY % 'providers = ["a/*"]\n  "providers" = ["b/*"]',
        3,
        "“providers” is already set on line 2",
        "duplicate",
    ),
    "a misspelt block": ("\nsigning_keys {\n}\n", 2, "block “signing_keys”", "`signing_key`?"),
    "a block of another file": (
        "provider {\n}\n",
        1,
        "block “provider”",
        "signing_key, signing_identity, mirror, require, deny, ignore, sources",
    ),
    "a very long name": (
        "x" * 5000 + " {}",
        1,
        "x…”",
        "signing_key, signing_identity, mirror, require, deny, ignore, sources",
    ),
    "a setting outside of all blocks": ("signed = true\n", 1, "argument “signed”", "`require`"),
    "a misspelt setting": (
        KEY % 'providers = ["a/*"]\n  ownr = "me"',
        3,
        "“ownr”",
        "`owner`?",
    ),
    "a setting of another block": (KEY % 'providers = ["a/*"]\n  trusted = true', 3, "argument “trusted”", "owner"),
    "capitals": (KEY % 'Providers = ["a/*"]\n  providers = ["a/*"]', 2, "argument “Providers”", "`providers`?"),
    "a block with an equals sign": ("require = {}\n", 1, "is a block", "`=`"),
    "a setting that is no block": ("require = true\n", 1, "is a block", "`=`"),
    "a block in a block": (KEY % 'providers {\n  }\n  "providers" = ["a/*"]', 2, "`=`", ""),
    "a key without a label": ('signing_key {\n  providers = ["a/*"]\n}\n', 1, "one quoted label", ""),
    "an empty label": (key_block(" "), 1, "one quoted label", ""),
    "two labels": (f'signing_key "{FINGERPRINT}" "x" {{\n}}\n', 1, "one quoted label", ""),
    "a requirement with a label": ('require "all" {\n}\n', 1, "no label", ""),
    "no providers": (KEY % 'owner = "me"', 1, "required argument “providers”", ""),
    "providers as a text": (KEY % 'providers = "a/*"', 2, "not a string", ""),
    "providers as a block": (KEY % "providers = {}", 2, "not an object", ""),
    "no pattern": (KEY % "providers = []", 2, "empty list", "add"),
    "a number among patterns": (
        KEY % "providers = [\n    7,\n  ]",
        3,
        "not a whole number",
        "",
    ),
    "an empty pattern": (KEY % 'providers = [""]', 2, "empty string", ""),
    "a list in a list": (KEY % 'providers = [["a/*"]]', 2, "not a list", ""),
    "a pattern with a part of a name": (
        KEY % 'providers = ["acme/wid*"]',
        2,
        "“acme/wid*”",
        "`*`",
    ),
    "a pattern with one part": (KEY % 'providers = ["acme"]', 2, "NAMESPACE/TYPE", ""),
    "a pattern that skips the namespace": (KEY % 'providers = ["*/widget"]', 2, "type must", ""),
    "an owner that is a list": (KEY % 'owner = ["me"]\n  providers = ["a/*"]', 2, "not a list", ""),
    "an empty owner": (KEY % 'owner = ""\n  providers = ["a/*"]', 2, "empty string", ""),
    "a whole book as the owner": (KEY % f'owner = "{"x" * 257}"\n  providers = ["a/*"]', 2, "256", ""),
    "no fingerprint": (key_block("Example Releases"), 1, "“Example Releases”", "full"),
    "a very long label": (key_block("z" * 4000), 1, "z…”", "full"),
    "a key ID": (key_block("89ABCDEF01234567"), 1, "16-digit", "lockwarden keys"),
    "a short key ID": (key_block("01234567"), 1, "8-digit", "lockwarden keys"),
    "a key ID in groups": (key_block("89AB CDEF 0123 4567"), 1, "89ABCDEF01234567 is a key ID", "lockwarden keys"),
    "a fingerprint of version 3": (key_block("ab" * 16), 1, "version 3", "full fingerprint"),
    "a digit too few": (key_block(FINGERPRINT[:-1]), 1, "39", "full"),
    "digits in other groups": (key_block("01234 56789"), 1, "“01234 56789”", "full"),
    "trust that is a text": (
        'mirror "/srv/m" {\n  trusted = "true"\n  providers = ["*/*/*"]\n}\n',
        2,
        "not a string",
        "",
    ),
    "nothing about trust": ('mirror "/srv/m" {\n  providers = ["*/*/*"]\n}\n', 1, "required argument “trusted”", ""),
    "signed as a number": (REQUIRE % "signed = 1", 3, "not a whole number", ""),
    "a requirement of nothing": (REQUIRE % "signed = false", 1, "no requirements", "remove"),
    "a platform with a dash": (REQUIRE % 'platforms = ["linux-amd64"]', 3, "invalid platform", "linux_amd64"),
    "a platform in capitals": (REQUIRE % 'platforms = ["Linux_amd64"]', 3, "invalid platform", "lower-case"),
    "a platform without a system": (REQUIRE % 'platforms = ["_amd64"]', 3, "invalid platform", "linux_amd64"),
    "platforms that are true": (REQUIRE % "platforms = true", 3, "boolean", ""),
    "no platform": (REQUIRE % "platforms = []", 3, "empty list", "remove"),
    "a scheme that no client knows": (REQUIRE % 'schemes = ["h2"]', 3, "scheme “h2”", "h1 or zh"),
    "a scheme with a colon": (REQUIRE % 'schemes = ["H1:"]', 3, "scheme “H1:”", "did you mean h1?"),
    "a URL as a host": (REQUIRE % 'hosts = ["https://registry.example.test"]', 3, "URL", ""),
    "an asterisk as a host": (REQUIRE % 'hosts = ["*"]', 3, "“*”", "omit"),
    "a namespace with a host": (REQUIRE % 'namespaces = ["example.test/acme"]', 3, "“example.test/acme”", "without"),
    "an asterisk as a namespace": (REQUIRE % 'namespaces = ["*"]', 3, "“*”", "wildcard"),
    "a namespace with a dot": (REQUIRE % 'namespaces = ["a.b"]', 3, "dots", ""),
    "a mirror without a slash at its end": (MIRROR % "https://m.example.test/p", 1, "slash", "/p/"),
    "a mirror over plain HTTP": (MIRROR % "http://m.example.test/", 1, "plain HTTP", "https://"),
    "a mirror with a query": (MIRROR % "https://m.example.test/?a=b", 1, "query", ""),
    "a mirror of another kind": (MIRROR % "ftp://m.example.test/", 1, "ftp://", ""),
    "the origin as a mirror": (MIRROR % "direct", 1, "“direct” is not a mirror", "network mirror"),
    "a plugin cache as a mirror": (MIRROR % "plugin-cache:/srv", 1, "“plugin-cache” is not a mirror", ""),
    "a host that may be a folder": (MIRROR % "m.example.test/p", 1, "URL or a directory", "https://"),
    "somebody's home": (MIRROR % "~/mirror", 1, "URL or a directory", "~"),
    "a template that leads nowhere": (MIRROR % "oci://registry.example.test", 1, "OCI repository", "{type}"),
    "approvals twice": (
        "approvals {\n  from_change = true\n}\napprovals {\n  from_change = true\n}\n",
        4,
        "line 1",
        "merge the two",
    ),
    "approvals without a word": ("approvals {\n}\n", 1, "empty", "from_change, signed"),
    "approvals by a text": ('approvals {\n  from_change = "true"\n}\n', 2, "not a string", ""),
    "a mirror with a NUL byte": (MIRROR % "a\\x00b", 1, "NUL", ""),
}


@table(("text", "line", "message", "hint"), INVALID_POLICIES.values(), ids=INVALID_POLICIES.keys())
def test_error_has_line_message_and_hint(text: str | bytes, line: int, message: str, hint: str) -> None:
    error = get_error(text)
    (diagnostic,) = error.diagnostics
    assert (diagnostic.line, message in diagnostic.message) == (line, True), diagnostic
    assert hint in diagnostic.hint
    assert error.message == f"infra/.lockwarden.hcl:{line}: {diagnostic.message}"
    assert error.path == "infra/.lockwarden.hcl"


def test_policy_error_is_an_input_error() -> None:
    assert isinstance(get_error("x {}"), InputError)


def test_all_errors_are_reported_in_line_order() -> None:
    error = get_error(key_block("01234567") + KEY % "providers = [7]" + MIRROR % "direct")
    assert [diagnostic.line for diagnostic in error.diagnostics] == [1, 5, 7]
    assert error.message.endswith("(and 2 more errors)")
    assert str(error.diagnostics[0]).startswith("line 1: ")


@table(
    "location",
    [
        "https://ada:s3cret@m.example.test/",
        "oci://ada:s3cret@m.example.test/{namespace}/{type}",
        "ada:s3cret@m.example.test/p",
        "ftp://ada:s3cret@m.example.test/",
    ],
)
def test_password_in_mirror_location_is_not_leaked(location: str) -> None:
    error = get_error(MIRROR % location)
    assert "s3cret" not in error.message + error.hint + str(error.diagnostics)


REPEATED = {
    "key": key_block(FINGERPRINT),
    "mirror": MIRROR % "/srv/m",
    "requirement": REQUIRE % "signed = true",
}


@pytest.mark.parametrize("block", REPEATED.values(), ids=REPEATED.keys())
def test_duplicate_block_is_rejected(block: str) -> None:
    (diagnostic,) = get_error(block + "\n" + block).diagnostics
    assert "duplicate" in diagnostic.message
    assert "line 1" in diagnostic.message
    assert diagnostic.line == block.count("\n") + 2


def test_conflicting_mirror_trust_is_rejected() -> None:
    other = 'mirror "/srv/m" {\n  trusted = false\n  providers = ["acme/*", "*/*/*"]\n}\n'
    (diagnostic,) = get_error(MIRROR % "/srv/m" + other).diagnostics
    assert diagnostic.line == 5
    assert "*/*/*" in diagnostic.message
    assert "line 1" in diagnostic.message


class TestLimits:
    def test_oversized_file_is_rejected(self) -> None:
        error = get_error(b"#" * (MAX_BYTES + 1))
        assert error.message == f"infra/.lockwarden.hcl: the file is larger than the limit of {MAX_BYTES} bytes"
        assert str(error.diagnostics[0]) == f"the file is larger than the limit of {MAX_BYTES} bytes"

    def test_block_count_is_limited(self, monkeypatch: pytest.MonkeyPatch) -> None:
        monkeypatch.setattr(hcl_blocks, "MAX_BLOCKS", 500)
        (diagnostic,) = get_error("require {}\n" * 501).diagnostics
        assert (diagnostic.line, diagnostic.message) == (501, "the file exceeds the limit of 500 blocks")

    def test_nesting_depth_is_limited(self) -> None:
        (diagnostic,) = get_error(KEY % f"providers = {'[' * 1000}").diagnostics
        assert f"{MAX_DEPTH} levels" in diagnostic.message

    def test_error_count_is_limited(self) -> None:
        error = get_error("x {}\n" * (MAX_DIAGNOSTICS + 50))
        assert len(error.diagnostics) == MAX_DIAGNOSTICS + 1
        assert "not checked" in error.diagnostics[-1].message

    def test_maximum_block_count_is_accepted(self, monkeypatch: pytest.MonkeyPatch) -> None:
        monkeypatch.setattr(hcl_blocks, "MAX_BLOCKS", 500)
        blocks = (f'signing_key "{index:040X}" {{ providers = ["a/*"] }}\n' for index in range(500))
        policy = read_policy("".join(blocks).encode(), path="p", folder=Path("/srv"))
        assert len(policy.keys) == 500


def test_invalid_byte_after_a_byte_order_mark_has_its_line() -> None:
    assert get_error(b"\xef\xbb\xbf\n\n\xff").diagnostics[0].line == 3
