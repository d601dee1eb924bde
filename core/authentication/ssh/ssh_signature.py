"""Parses detached SSH signatures, as specified in OpenSSH's PROTOCOL.sshsig."""

import hashlib
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.ssh.base64_text import decode_canonical_base64
from lockwarden.core.authentication.ssh.errors import MalformedError, UnsupportedError
from lockwarden.core.authentication.ssh.ssh_keys import (
    ECDSA_PREFIX,
    ED25519,
    RSA,
    SK_ECDSA,
    SK_ED25519,
    SshKey,
    parse_ssh_key,
)
from lockwarden.core.authentication.ssh.ssh_wire import WireReader, encode_ssh_string
from lockwarden.core.values.text.late_patterns import LazyPattern

NAMESPACE: Final = "approved-hashes@lockwarden"
"""Prevents a signature on a Git commit, file or email from being reused as a hash approval."""
BEGIN: Final = "-----BEGIN SSH SIGNATURE-----"
_ARMOR: Final = LazyPattern(rf"{BEGIN}\n((?:[A-Za-z0-9+/=]{{1,100}}\n)+)-----END SSH SIGNATURE-----\n?")
_MAGIC: Final = b"SSHSIG"
_HASHES: Final = frozenset({"sha256", "sha512"})
_RSA_ALGORITHMS: Final = frozenset({"rsa-sha2-256", "rsa-sha2-512"})
_ED25519_BYTES: Final = 64
_SUBJECT: Final = "the SSH signature"


class SshSignature(Struct, frozen=True, kw_only=True):
    """A parsed signature that has not been verified. See the `verification` module."""

    key: SshKey
    """The public key embedded in the signature."""
    namespace: str
    hash_name: str
    algorithm: str
    raw: bytes = b""
    """The RSA or Ed25519 signature value."""
    numbers: tuple[int, int] | None = None
    """The ECDSA values r and s."""
    flags: int = 0
    counter: int = 0
    """`flags` and `counter` are set only by security keys."""

    def build_signed_data(self, document: bytes) -> bytes:
        """Return the data that is signed for a document. A security key wraps it in additional fields."""
        digest = hashlib.new(self.hash_name, document).digest()
        fields = (self.namespace.encode("ascii"), b"", self.hash_name.encode("ascii"), digest)
        return _MAGIC + b"".join(map(encode_ssh_string, fields))


def read_ssh_signature(text: str) -> SshSignature:
    """Parse an armoured signature. Raises MalformedError or UnsupportedError.

    Only the canonical encoding is accepted, without trailing data, padded fields or non-zero unused bits.
    """
    match = _ARMOR.fullmatch(text.replace("\r\n", "\n"))
    if match is None:
        raise MalformedError(
            f"{_SUBJECT} is not a complete, valid `BEGIN SSH SIGNATURE` block",
            hint="use the signature file exactly as `ssh-keygen` wrote it",
        )
    return read_ssh_blob(decode_canonical_base64(match[1].replace("\n", ""), _SUBJECT))


def read_ssh_blob(blob: bytes) -> SshSignature:
    """Parse a binary signature. Raises MalformedError or UnsupportedError."""
    reader = WireReader(blob, _SUBJECT)
    if reader.read_bytes(len(_MAGIC)) != _MAGIC:
        raise MalformedError(f"{_SUBJECT} is not in the format that `ssh-keygen -Y sign` writes (no SSHSIG header)")
    if (version := reader.read_uint32()) != 1:
        raise UnsupportedError(f"{_SUBJECT} has version {version}, but only version 1 is supported")
    key_blob = reader.read_string()
    namespace, reserved, hash_name = reader.read_name(), reader.read_string(), reader.read_name()
    signature = reader.read_string()
    reader.expect_end()
    if reserved:
        raise MalformedError(f"{_SUBJECT} is malformed: its reserved field must be empty")
    if hash_name not in _HASHES:
        raise MalformedError(f"{_SUBJECT} uses invalid hash algorithm {hash_name}")
    return _read_signature_value(parse_ssh_key(key_blob), namespace, hash_name, WireReader(signature, _SUBJECT))


def _read_signature_value(key: SshKey, namespace: str, hash_name: str, reader: WireReader) -> SshSignature:
    algorithm = reader.read_name()
    if key.kind == RSA and algorithm == RSA:
        raise UnsupportedError(
            f"{_SUBJECT} uses SHA-1, which is not accepted", hint="sign with a newer version of `ssh-keygen`"
        )
    allowed = _RSA_ALGORITHMS if key.kind == RSA else {key.kind}
    if algorithm not in allowed:
        raise UnsupportedError(f"{_SUBJECT} uses algorithm {algorithm}, which is not supported for {key.kind} keys")
    raw, numbers, flags, counter = b"", None, 0, 0
    inner = reader.read_string()
    if key.kind.startswith(ECDSA_PREFIX) or key.kind == SK_ECDSA:
        parts = WireReader(inner, _SUBJECT)
        numbers = (parts.read_mpint(), parts.read_mpint())
        parts.expect_end()
    else:
        raw = inner
    if key.kind in {ED25519, SK_ED25519} and len(raw) != _ED25519_BYTES:
        raise MalformedError(f"{_SUBJECT} is malformed: an Ed25519 signature must be {_ED25519_BYTES} bytes long")
    if key.is_security_key:
        flags, counter = reader.read_bytes(1)[0], reader.read_uint32()
    reader.expect_end()
    return SshSignature(
        key=key,
        namespace=namespace,
        hash_name=hash_name,
        algorithm=algorithm,
        raw=raw,
        numbers=numbers,
        flags=flags,
        counter=counter,
    )
