"""Parses SSH public keys (RFC 4253, section 6.6; RFC 5656; RFC 8709; OpenSSH's PROTOCOL.u2f).

The type encoded in the key blob is authoritative. A certificate is never treated as the key it contains.
"""

import base64
import hashlib
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.ssh.base64_text import decode_canonical_base64
from lockwarden.core.authentication.ssh.errors import MalformedError, UnsupportedError
from lockwarden.core.authentication.ssh.ssh_wire import WireReader

ED25519: Final = "ssh-ed25519"
RSA: Final = "ssh-rsa"
ECDSA_PREFIX: Final = "ecdsa-sha2-"
SK_ED25519: Final = "sk-ssh-ed25519@openssh.com"
SK_ECDSA: Final = "sk-ecdsa-sha2-nistp256@openssh.com"
CURVES: Final = {"nistp256": 65, "nistp384": 97, "nistp521": 133}
"""The length of an uncompressed point on each curve."""
_ED25519_BYTES: Final = 32
_UNCOMPRESSED: Final = 4
_RSA_BITS: Final = range(2048, 16384 + 1)
_MAX_BLOB: Final = 16 * 1024
_CERTIFICATE: Final = "-cert-v01@openssh.com"
_SUBJECT: Final = "the SSH key"


class SshKey(Struct, frozen=True, kw_only=True):
    """An RSA, ECDSA or Ed25519 public key. Only the fields of its type are set."""

    kind: str
    """The key type encoded in the blob."""
    blob: bytes
    """The key in SSH wire format."""
    curve: str = ""
    point: bytes = b""
    """The uncompressed ECDSA point, or the 32-byte Ed25519 key."""
    exponent: int = 0
    modulus: int = 0
    application: bytes = b""
    """The FIDO application string of a security key."""

    @property
    def fingerprint(self) -> str:
        """The fingerprint in OpenSSH format: `SHA256:` and unpadded base64."""
        return compute_ssh_fingerprint(self.blob)

    @property
    def is_security_key(self) -> bool:
        """Whether this is a FIDO key, whose signatures cover additional fields."""
        return self.kind in {SK_ED25519, SK_ECDSA}


def compute_ssh_fingerprint(blob: bytes) -> str:
    return f"SHA256:{base64.b64encode(hashlib.sha256(blob).digest()).decode().rstrip('=')}"


def parse_ssh_key(blob: bytes) -> SshKey:
    """Parse a key in wire format. Raises MalformedError or UnsupportedError."""
    if len(blob) > _MAX_BLOB:
        raise MalformedError(f"{_SUBJECT} is larger than {_MAX_BLOB} bytes")
    reader = WireReader(blob, _SUBJECT)
    kind = reader.read_name()
    if kind.endswith(_CERTIFICATE):
        raise UnsupportedError(
            "SSH certificates are not supported", hint="sign with a plain SSH key instead of a certificate"
        )
    if kind == RSA:
        key = SshKey(kind=kind, blob=blob, exponent=reader.read_mpint(), modulus=reader.read_mpint())
    elif kind in {ED25519, SK_ED25519}:
        key = SshKey(
            kind=kind, blob=blob, point=_read_ed25519_point(reader), application=_read_application(reader, kind)
        )
    elif kind == SK_ECDSA or kind.removeprefix(ECDSA_PREFIX) in CURVES:
        curve, point = _read_ecdsa_point(reader, kind)
        key = SshKey(kind=kind, blob=blob, curve=curve, point=point, application=_read_application(reader, kind))
    else:
        raise UnsupportedError(f"SSH key type {kind} is not supported", hint="sign with an Ed25519 key")
    reader.expect_end()
    if kind == RSA and key.modulus.bit_length() not in _RSA_BITS:
        raise UnsupportedError(
            f"{key.modulus.bit_length()}-bit RSA keys are not supported", hint="sign with an Ed25519 key"
        )
    return key


def parse_ssh_key_fields(kind: str, text: str) -> SshKey:
    """Parse the type and base64 fields of a `.pub` file. Raises MalformedError or UnsupportedError."""
    key = parse_ssh_key(decode_canonical_base64(text, _SUBJECT))
    if key.kind != kind:
        raise MalformedError(f"{_SUBJECT} starts with “{kind}”, but its base64 data is a key of type {key.kind}")
    return key


def _read_ed25519_point(reader: WireReader) -> bytes:
    point = reader.read_string()
    if len(point) != _ED25519_BYTES:
        raise MalformedError(f"{_SUBJECT} is malformed: an Ed25519 key must be {_ED25519_BYTES} bytes long")
    return point


def _read_ecdsa_point(reader: WireReader, kind: str) -> tuple[str, bytes]:
    curve, point = reader.read_name(), reader.read_string()
    expected = "nistp256" if kind == SK_ECDSA else kind.removeprefix(ECDSA_PREFIX)
    if curve != expected:
        raise MalformedError(f"{_SUBJECT} uses curve {curve}, which does not match its type {kind}")
    if len(point) != CURVES[curve] or point[0] != _UNCOMPRESSED:
        raise MalformedError(f"{_SUBJECT} is malformed: it is not a valid {curve} ECDSA key")
    return curve, point


def _read_application(reader: WireReader, kind: str) -> bytes:
    return reader.read_string() if kind in {SK_ED25519, SK_ECDSA} else b""
