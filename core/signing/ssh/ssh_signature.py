"""Parses detached SSH signatures, as specified in OpenSSH's PROTOCOL.sshsig."""

from __future__ import annotations

import hashlib
from typing import Final

from msgspec import Struct

from lockwarden.core.signing.ssh.base64_text import decoded
from lockwarden.core.signing.ssh.errors import MalformedError, UnsupportedError
from lockwarden.core.signing.ssh.ssh_keys import (
    ECDSA_PREFIX,
    ED25519,
    RSA,
    SK_ECDSA,
    SK_ED25519,
    SshKey,
    read_key,
)
from lockwarden.core.signing.ssh.ssh_wire import WireReader, string
from lockwarden.core.values.late_patterns import LatePattern

NAMESPACE: Final = "approved-hashes@lockwarden"
"""Prevents a signature on a Git commit, file or email from being reused as a hash approval."""
BEGIN: Final = "-----BEGIN SSH SIGNATURE-----"
_ARMOR: Final = LatePattern(rf"{BEGIN}\n((?:[A-Za-z0-9+/=]{{1,100}}\n)+)-----END SSH SIGNATURE-----\n?")
_MAGIC: Final = b"SSHSIG"
_HASHES: Final = frozenset({"sha256", "sha512"})
_RSA_ALGORITHMS: Final = frozenset({"rsa-sha2-256", "rsa-sha2-512"})
_ED25519_BYTES: Final = 64
_WHAT: Final = "the SSH signature"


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

    def signed(self, document: bytes) -> bytes:
        """Return the data that is signed for a document. A security key wraps it in additional fields."""
        digest = hashlib.new(self.hash_name, document).digest()
        fields = (self.namespace.encode("ascii"), b"", self.hash_name.encode("ascii"), digest)
        return _MAGIC + b"".join(map(string, fields))


def read_ssh_signature(text: str) -> SshSignature:
    """Parse an armoured signature. Raises MalformedError or UnsupportedError.

    Only the canonical encoding is accepted, without trailing data, padded fields or non-zero unused bits.
    """
    match = _ARMOR.fullmatch(text.replace("\r\n", "\n"))
    if match is None:
        raise MalformedError(
            f"{_WHAT} has incomplete or invalid ASCII armour",
            hint="use the signature file exactly as `ssh-keygen` wrote it",
        )
    return read_ssh_blob(decoded(match[1].replace("\n", ""), _WHAT))


def read_ssh_blob(blob: bytes) -> SshSignature:
    """Parse a binary signature. Raises MalformedError or UnsupportedError."""
    reader = WireReader(blob, _WHAT)
    if reader.raw(len(_MAGIC)) != _MAGIC:
        raise MalformedError(f"{_WHAT} does not start with SSHSIG")
    if (version := reader.number()) != 1:
        raise UnsupportedError(f"{_WHAT} has version {version}, but only version 1 is supported")
    key_blob = reader.string()
    namespace, reserved, hash_name = reader.name(), reader.string(), reader.name()
    signature = reader.string()
    reader.end()
    if reserved:
        raise MalformedError(f"{_WHAT} has data in its reserved field")
    if hash_name not in _HASHES:
        raise MalformedError(f"{_WHAT} uses invalid hash algorithm {hash_name}")
    return _with_signature(read_key(key_blob), namespace, hash_name, WireReader(signature, _WHAT))


def _with_signature(key: SshKey, namespace: str, hash_name: str, reader: WireReader) -> SshSignature:
    algorithm = reader.name()
    if key.kind == RSA and algorithm == RSA:
        raise UnsupportedError(
            f"{_WHAT} uses SHA-1, which is not accepted", hint="sign with a newer version of `ssh-keygen`"
        )
    allowed = _RSA_ALGORITHMS if key.kind == RSA else {key.kind}
    if algorithm not in allowed:
        raise UnsupportedError(f"{_WHAT} uses algorithm {algorithm}, which is not supported for {key.kind} keys")
    raw, numbers, flags, counter = b"", None, 0, 0
    inner = reader.string()
    if key.kind.startswith(ECDSA_PREFIX) or key.kind == SK_ECDSA:
        parts = WireReader(inner, _WHAT)
        numbers = (parts.positive(), parts.positive())
        parts.end()
    else:
        raw = inner
    if key.kind in {ED25519, SK_ED25519} and len(raw) != _ED25519_BYTES:
        raise MalformedError(f"{_WHAT} must be {_ED25519_BYTES} bytes long")
    if key.in_security_key:
        flags, counter = reader.raw(1)[0], reader.number()
    reader.end()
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
