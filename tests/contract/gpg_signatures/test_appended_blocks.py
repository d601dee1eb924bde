"""Blocks that are appended to a policy's `public_key` file."""

import base64

import pytest
from contract.gpg_signatures.forge import SIGNED, Forge, packet

from lockwarden.core.workspace.files.policy_keys import read_gpg_key

KEY, SUBKEY, OTHER = Forge(), Forge(), Forge()
USER_ID = b"Widget <releases@widget.example>"
PRIMARY = packet(6, KEY.body)
IDENTITY = packet(13, USER_ID) + KEY.certificate(USER_ID)
BINDING = KEY.subkey(SUBKEY)
REVOCATION = KEY.signature(KEY.framed, kind=0x20)
INVALID_REVOCATION = KEY.signature(OTHER.framed, kind=0x20)
SUBKEY_REVOCATION = KEY.signature(KEY.framed + SUBKEY.framed, kind=0x28)
OTHER_KEY = OTHER.block(USER_ID)
BOTH = {KEY.fingerprint, SUBKEY.fingerprint}


def block(*packets):
    body = base64.encodebytes(b"".join(packets)).decode()
    return f"-----BEGIN PGP PUBLIC KEY BLOCK-----\n\n{body}-----END PGP PUBLIC KEY BLOCK-----\n"


FIRST = block(PRIMARY, IDENTITY, BINDING)
FILES = {
    "copy": (FIRST + block(PRIMARY, REVOCATION, IDENTITY, BINDING), BOTH),
    "certificate": (FIRST + block(REVOCATION), BOTH),
    "no line break between the blocks": (FIRST.strip() + block(REVOCATION), BOTH),
    "saved on Windows": (FIRST + "\ufeff" + block(REVOCATION).replace("\n", "\r\n"), BOTH),
    "indented": (FIRST + block(REVOCATION).replace("\n", "\n  "), BOTH),
    "before an older copy": (FIRST + block(REVOCATION) + FIRST, BOTH),
    "after a truncated block": (FIRST + FIRST[:150] + "\n" + block(REVOCATION), BOTH),
    "after bad signatures": (FIRST + block(packet(2, b"\x04"), INVALID_REVOCATION, REVOCATION), BOTH),
    "in a keyring": (FIRST + block(OTHER_KEY, PRIMARY, REVOCATION, IDENTITY), BOTH),
    "subkey": (FIRST + block(PRIMARY, IDENTITY, BINDING, SUBKEY_REVOCATION), {SUBKEY.fingerprint}),
    "subkey without user IDs": (FIRST + block(PRIMARY, BINDING, SUBKEY_REVOCATION), {SUBKEY.fingerprint}),
    "invalid certificate": (FIRST + block(INVALID_REVOCATION), set()),
    "certificate by another key": (FIRST + block(OTHER.signature(KEY.framed, kind=0x20)), set()),
    "certificate as GnuPG saves it": (FIRST + "To use it, remove the colon.\n\n:" + block(REVOCATION), BOTH),
    "another key's certificate": (FIRST + ":" + block(OTHER.signature(OTHER.framed, kind=0x20)), set()),
    "UTF-16": (FIRST + block(REVOCATION).encode("utf-16-le").decode(), set()),
    "binary": (FIRST + REVOCATION.decode("latin-1"), set()),
    "first line cut": (FIRST + block(REVOCATION)[12:], set()),
    "another revoked key": (FIRST + block(OTHER_KEY) + block(OTHER.signature(OTHER.framed, kind=0x20)), set()),
    "no key": (FIRST + block(b"text") + block() + block(IDENTITY, BINDING), set()),
}
PARTLY_READ = {
    "after a truncated block",
    "after bad signatures",
    "invalid certificate",
    "no key",
    "UTF-16",
    "binary",
    "first line cut",
}


@pytest.mark.parametrize("name", FILES)
def test_later_blocks_update_only_the_key_of_the_first(name, gpg_program, tmp_path):
    text, revoked = FILES[name]
    key_file = read_gpg_key(text.encode(), environ={"PATH": str(gpg_program.parent)}, directory=tmp_path)
    assert key_file.is_partly_read is (name in PARTLY_READ)
    parts = key_file.validity
    assert {part.fingerprint for part in parts} == BOTH
    assert {part.fingerprint for part in parts if part.revoked} == revoked


def test_later_copy_adds_its_newer_self_signature(gpg_program, tmp_path):
    text = FIRST + block(PRIMARY, packet(13, USER_ID), KEY.certificate(USER_ID, created=SIGNED + 1))
    parts = read_gpg_key(text.encode(), environ={"PATH": str(gpg_program.parent)}, directory=tmp_path).validity
    assert max(part.self_signed_at.timestamp() for part in parts) == SIGNED + 1


@pytest.mark.parametrize("encoding", ["utf-16-le", "utf-16-be"])
@pytest.mark.parametrize("appended", [block(REVOCATION), "\ufeff" + block(REVOCATION)], ids=["plain", "BOM"])
def test_file_from_powershell_is_read_whole(encoding, appended, gpg_program, tmp_path):
    data = f"\ufeff\u0915\u0941\u0902\u091c\u0940\n{FIRST}{appended}".replace("\n", "\r\n").encode(encoding)
    key_file = read_gpg_key(data, environ={"PATH": str(gpg_program.parent)}, directory=tmp_path)
    assert not key_file.is_partly_read
    assert {part.fingerprint for part in key_file.validity if part.revoked} == BOTH


@pytest.mark.parametrize(
    "appended",
    [block(REVOCATION).encode(), b"\n" + block(REVOCATION).encode(), REVOCATION],
    ids=["armoured", "after a newline", "binary"],
)
def test_other_encoding_after_utf16_is_reported(appended, gpg_program, tmp_path):
    data = FIRST.encode("utf-16") + appended
    assert read_gpg_key(data, environ={"PATH": str(gpg_program.parent)}, directory=tmp_path).is_partly_read
