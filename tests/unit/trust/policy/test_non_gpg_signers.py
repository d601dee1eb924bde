"""Policy rules for non-GPG signing keys and Sigstore identities."""

import base64
from datetime import UTC, datetime
from pathlib import Path

import pytest
from builders.tables import table

from lockwarden.core.authentication.keys.public_keys import compute_spki_fingerprint, decode_pem_public_key
from lockwarden.core.authentication.keys.schemes import SignatureScheme
from lockwarden.core.trust.policy.edit import with_signing_key
from lockwarden.core.trust.policy.model import Policy
from lockwarden.core.trust.policy.read import read_policy
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.values.errors import InputError, PolicyError
from lockwarden.core.values.provider_patterns import ProviderPattern

SPKI = "MCowBQYDK2VwAyEAA6EHv/POEL4dcN0Y50vAmWfk1jCbpQ1fHdyGZBJVMbg="
PEM = f"-----BEGIN PUBLIC KEY-----\n{SPKI}\n-----END PUBLIC KEY-----\n".encode()
FINGERPRINT = "sha256:a050837d85070582ccf7394b0988847cc312cb88259b894899f6f239cf1791a5"
SSH = "SHA256:lbmsoA0yIEcEiVDRnMWuzm+nV+3ZEEpVIURqFoeSspg"
ACME = ProviderAddress.parse("registry.example.test/acme/widget")
OTHER = ProviderAddress.parse("registry.example.test/other/widget")
PROVIDERS = 'providers = ["registry.example.test/acme/*"]'
KEY = f'signing_key "{FINGERPRINT}" {{\n  scheme = "cosign-key"\n  public_key = "keys/acme.pub"\n  {PROVIDERS}\n}}\n'
IDENTITY = f"""signing_identity "acme-release" {{
  issuer            = "https://token.example.test"
  subject           = "https://git.example.test/acme/provider/.ci/release@refs/tags/v{{version}}"
  source_repository = "https://git.example.test/acme/provider"
  source_ref        = "refs/tags/v{{version}}"
  trusted_root      = "root.json"
  {PROVIDERS}
}}
"""


def read_named_file(name: str) -> bytes:
    content = {"keys/acme.pub": PEM, "root.json": b"{}"}.get(name)
    if content is None:
        raise InputError(f"there is no file “{name}”")
    return content


def read(text: str) -> Policy:
    return read_policy(text.encode(), path="policy.hcl", folder=Path("/srv"), named_file=read_named_file)


def format_errors(text: str) -> str:
    with pytest.raises(PolicyError) as caught:
        read(text)
    return "\n".join(
        f"{diagnostic.line}: {diagnostic.message} ({diagnostic.hint})" for diagnostic in caught.value.diagnostics
    )


def test_spki_fingerprint_test_vector() -> None:
    assert compute_spki_fingerprint(decode_pem_public_key(PEM)) == FINGERPRINT
    assert base64.b64encode(bytes.fromhex(FINGERPRINT[7:])) == b"oFCDfYUHBYLM9zlLCYiEfMMSy4glm4lImfbyOc8XkaU="


def test_cosign_key_is_parsed_separately_from_gpg_keys() -> None:
    policy = read(KEY.replace("  scheme", '  owner = "Acme"\n  not_after = "2027-12-31T00:00:00Z"\n  scheme'))
    (key,) = policy.other_keys_for(ACME)
    assert (key.scheme, key.fingerprint, key.owner) == (SignatureScheme.COSIGN_KEY, FINGERPRINT, "Acme")
    assert (key.public_key, key.not_after) == (PEM, datetime(2027, 12, 31, tzinfo=UTC))
    assert str(key.rule) == "policy.hcl line 1"
    assert not policy.keys_for(ACME)
    assert not policy.other_keys_for(OTHER)


def test_ssh_key_needs_no_public_key_file() -> None:
    (key,) = read(f'signing_key "{SSH}" {{\n  scheme = "sshsig"\n  {PROVIDERS}\n}}\n').other_keys
    assert (key.scheme, key.fingerprint, key.public_key) == (SignatureScheme.SSHSIG, SSH, b"")


def test_identity_substitutes_version() -> None:
    policy = read(IDENTITY)
    (identity,) = policy.identities_for(ACME)
    assert identity.subject_for("1.2.3").endswith("@refs/tags/v1.2.3")
    assert identity.ref_for("1.2.3") == "refs/tags/v1.2.3"
    assert (identity.name, identity.trusted_root) == ("acme-release", b"{}")
    assert not policy.identities_for(OTHER)


def test_schemes_can_be_required() -> None:
    text = 'require {\n  providers = ["*/*/*"]\n  signatures = ["cosign-key", "sshsig", "gpg", "sigstore"]\n}\n'
    (rule,) = read(text).requirements
    assert rule.signatures == {
        SignatureScheme.COSIGN_KEY,
        SignatureScheme.SSHSIG,
        SignatureScheme.GPG,
        SignatureScheme.SIGSTORE,
    }


def test_rule_equality_includes_keys_but_not_lines() -> None:
    assert read(KEY).rules != read("").rules
    assert read(KEY).rules == read("\n" + KEY).rules


def test_adding_key_preserves_existing_rules() -> None:
    policy = read(KEY + IDENTITY)
    data = with_signing_key(policy, "0" * 40, "", [ProviderPattern.parse("*/*/*")])
    assert data.startswith(policy.data)


INVALID_POLICIES = {
    "a label of another scheme": (
        KEY.replace(FINGERPRINT, "A" * 40),
        "1: invalid cosign-key fingerprint",
        "openssl pkey",
    ),
    "an ssh label cut": (
        f'signing_key "SHA256:abc" {{\n  scheme = "sshsig"\n  {PROVIDERS}\n}}\n',
        "1: invalid sshsig fingerprint",
        "ssh-keygen -l",
    ),
    "a very long label": (KEY.replace(FINGERPRINT, "x" * 500), "x…”", "sha256:"),
    "no key file": (
        KEY.replace('public_key = "keys/acme.pub"', ""),
        "1: missing required argument “public_key”",
        "",
    ),
    "a file that is not there": (KEY.replace("acme.pub", "gone.pub"), "3: there is no file “keys/gone.pub”", ""),
    "a file that holds something else": (
        KEY.replace("keys/acme.pub", "root.json"),
        "3: cannot use “root.json”",
        "BEGIN PUBLIC KEY",
    ),
    "the key of somebody else": (
        KEY.replace("sha256:a0", "sha256:b0"),
        f"3: fingerprint mismatch: the key in “keys/acme.pub” is {FINGERPRINT}",
        "label",
    ),
    "a key file for ssh": (
        f'signing_key "{SSH}" {{\n  scheme = "sshsig"\n  public_key = "keys/acme.pub"\n  {PROVIDERS}\n}}\n',
        "3: `public_key`",
        "remove",
    ),
    "an expiry date for gpg": (
        f'signing_key "{"0" * 40}" {{\n  not_after = "2027-12-31T00:00:00Z"\n  {PROVIDERS}\n}}\n',
        "2: `not_after`",
        "scheme",
    ),
    "a scheme that is not built": (
        KEY.replace("cosign-key", "notation"),
        "2: `scheme` does not accept “notation”. That signature scheme is not supported yet",
        "cosign-key, gpg, minisign, signify, sshsig",
    ),
    "a scheme that nobody knows": (
        KEY.replace("cosign-key", "pgp"),
        "2: `scheme` does not accept “pgp”",
        "cosign-key, gpg, minisign, signify, sshsig",
    ),
    "a key of sigstore": (
        KEY.replace("cosign-key", "sigstore"),
        "2: a `signing_key` block cannot use sigstore",
        "signing_identity",
    ),
    "no time": (
        KEY.replace("  scheme", '  not_after = "2027-12-31"\n  scheme'),
        "2: invalid timestamp",
        "UTC",
    ),
    "a day that is not there": (
        KEY.replace("  scheme", '  not_after = "2027-02-31T00:00:00Z"\n  scheme'),
        "2: invalid timestamp",
        "UTC",
    ),
    "a long time": (KEY.replace("  scheme", f'  not_after = "{"9" * 200}"\n  scheme'), "9…”", "UTC"),
    "an owner without end": (
        KEY.replace("  scheme", f'  owner = "{"x" * 300}"\n  scheme'),
        "2: `owner` must be at most 256",
        "",
    ),
    "the same key twice": (KEY + KEY, "6: duplicate of the block on line 1", "remove the duplicate"),
    "an identity without issuer": (
        IDENTITY.replace('issuer            = "https://token.example.test"', ""),
        "1: missing required argument “issuer”",
        "",
    ),
    "an identity by a pattern": (
        IDENTITY.replace("/acme/provider/.ci", "/acme/*"),
        "3: `subject`",
        "certificate",
    ),
    "an identity by an expression": (
        IDENTITY.replace('"https://token.example.test"', '"^https://token"'),
        "2: `issuer` must be an exact value",
        "",
    ),
    "an identity without end": (
        IDENTITY.replace("https://token.example.test", "x" * 3000),
        "2: `issuer` must be at most 2048",
        "",
    ),
    "an identity without a root": (
        IDENTITY.replace('trusted_root      = "root.json"', ""),
        "1: missing required argument “trusted_root”",
        "",
    ),
    "a root that is not there": (IDENTITY.replace("root.json", "gone.json"), "6: there is no file “gone.json”", ""),
    "the same identity twice": (IDENTITY + IDENTITY, "9: duplicate", "remove the duplicate"),
    "a required scheme that is not built": (
        'require {\n  providers = ["*/*/*"]\n  signatures = ["notation"]\n}\n',
        "3: `signatures` does not accept “notation”. That signature scheme is not supported yet",
        "cosign-key, gpg, minisign, signify, sigstore, sshsig",
    ),
}


@table(("text", "message", "hint"), INVALID_POLICIES.values(), ids=INVALID_POLICIES.keys())
def test_invalid_signer_rule_is_reported(text: str, message: str, hint: str) -> None:
    errors = format_errors(text)
    assert message in errors
    assert hint in errors


@table(
    ("data", "reason"),
    [
        (b"", "exactly one public key"),
        (PEM + PEM, "exactly one public key"),
        (b"x" * 70_000, "exactly one public key"),
        (PEM.replace(b"PUBLIC KEY", b"PRIVATE KEY"), "a private key"),
        (PEM.replace(b"PUBLIC KEY", b"CERTIFICATE"), "certificate"),
        (PEM.replace(b"MCow", b"MCo"), "base64"),
    ],
)
def test_pem_must_contain_one_public_key(data: bytes, reason: str) -> None:
    with pytest.raises(InputError, match=reason):
        decode_pem_public_key(data)


@pytest.mark.parametrize("encoding", ["utf-16", "utf-8-sig"])
def test_files_saved_on_windows_are_read(encoding: str) -> None:
    def read_converted(name: str) -> bytes:
        return read_named_file(name).decode().replace("\n", "\r\n").encode(encoding)

    policy = read_policy((KEY + IDENTITY).encode(), path="policy.hcl", folder=Path("/srv"), named_file=read_converted)
    assert decode_pem_public_key(policy.other_keys[0].public_key) == base64.b64decode(SPKI)
    assert policy.identities[0].trusted_root == b"{}"
