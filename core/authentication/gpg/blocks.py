"""Imports and validates public key blocks with gpg, caching the results by content."""

import hashlib
import tempfile
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final

import msgspec
from msgspec import Struct

from lockwarden.core.authentication.gpg.armor import PRIVATE_KEY_BLOCK, PUBLIC_KEY_BLOCK, ArmorError, decode_armor
from lockwarden.core.authentication.gpg.colons import Certificate, KeyFacts, read_certificates
from lockwarden.core.authentication.gpg.gpg import BoundedGpg, Cancellation, VerificationCancelledError
from lockwarden.core.authentication.gpg.keyblock import BlockShape, inspect_key_block
from lockwarden.core.authentication.gpg.limits import SignatureLimits
from lockwarden.core.authentication.gpg.packets import MalformedPacketError
from lockwarden.core.authentication.gpg.signature_packets import SignaturePacket
from lockwarden.core.authentication.gpg.status import StatusLog
from lockwarden.core.system.processes import get_temp_dir
from lockwarden.core.values.errors import ToolError

_KEYRINGS: Final = ("pubring.kbx", "pubring.gpg")
_SIGNATURE_SUFFIX_BYTES: Final = 16
"""The number of trailing bytes used to find a signature in gpg's keyring."""
_NO_USER_ID: Final = "gpg found no user ID (owner name) with a valid self-signature on the signing key"
_CONTAINS_PRIVATE_KEYS: Final = "the PGP key block contains private keys, which must be considered compromised"

_CANCELLATION_SECONDS: Final = 0.02
"""How often a waiting thread checks for cancellation."""
_WRITE_TEST_BYTES: Final = 256 * 1024
"""More than gpg writes for any real key."""

GpgAt = Callable[[Path], BoundedGpg]


class KeyBlock(Struct, frozen=True, kw_only=True):
    """The result of importing a key block, independent of any document signature."""

    armor: str
    defect: str = ""
    """Why `init` or gpg cannot use the block. If set, the remaining fields are empty."""
    certificates: tuple[Certificate, ...] = ()
    """The keys that both gpg and `init` accept, in gpg's order."""
    shape: BlockShape | None = None
    faults: tuple[str, ...] = ()
    """Why other keys in the block were rejected."""
    keyring: bytes = b""
    """The content of gpg's keyring file, reused for verification."""
    keyring_name: str = ""

    def find_key(self, key_id: str) -> tuple[Certificate, KeyFacts] | None:
        """Find the key or subkey with a 16-digit ID and its certificate, even if it cannot sign."""
        for certificate in self.certificates:
            for key in (certificate.primary, *certificate.subkeys):
                if key.fingerprint.endswith(key_id):
                    return certificate, key
        return None

    def may_sign(self, key: KeyFacts) -> bool:
        """Check that the key's self-signature allows signing, as `init` requires."""
        shape = self.shape.keys.get(key.fingerprint) if self.shape else None
        return key.may_sign and shape is not None and shape.may_sign

    def get_self_signature(self, fingerprint: str) -> SignaturePacket | None:
        """Return the self-signature that `init` uses for a key or subkey."""
        shape = self.shape.keys.get(fingerprint) if self.shape else None
        return shape.own if shape else None

    def revocation(self, fingerprint: str) -> str:
        """Return the revocation reason of a key or subkey."""
        shape = self.shape.keys.get(fingerprint) if self.shape else None
        return shape.revocation if shape else ""


class _CacheEntry(Struct, eq=False):
    """A cache slot. Its lock lets one thread import the block while others wait."""

    lock: threading.Lock = msgspec.field(default_factory=threading.Lock)
    block: KeyBlock | None = None

    @property
    def size(self) -> int:
        """Approximate memory use in bytes."""
        return 0 if self.block is None else len(self.block.armor) + len(self.block.keyring)


class KeyBlockReader:
    """Imports each distinct key block once."""

    def __init__(self, *, limits: SignatureLimits, folder: Path | None, lax_armor: bool) -> None:
        self._limits = limits
        self._lax_armor = lax_armor
        self._directory = folder
        self._entries: dict[bytes, _CacheEntry] = {}
        self._lock = threading.Lock()

    def read(self, armor: str, gpg_at: GpgAt, cancellation: Cancellation) -> KeyBlock:
        """Import a key block, or return the cached result.

        Raises ToolError if gpg fails for a reason unrelated to the block, NoAnswerError (without caching anything) if
        the release's gpg time budget is exhausted, and VerificationCancelledError if cancelled, even while waiting for
        another thread.
        """
        text = armor.encode("utf-8", "surrogatepass")
        if len(text) > self._limits.armor_bytes:
            return KeyBlock(
                armor="", defect=f"the PGP key block is larger than the limit of {self._limits.armor_bytes} bytes"
            )
        entry = self._get_entry(hashlib.sha256(text).digest())
        while not entry.lock.acquire(timeout=_CANCELLATION_SECONDS):
            if cancellation.cancelled:
                raise VerificationCancelledError
        try:
            if entry.block is None:
                entry.block = self._read(armor, text, gpg_at)
                self._evict(max_bytes=self._limits.cached_bytes, keep=entry)
            return entry.block
        finally:
            entry.lock.release()

    def _get_entry(self, digest: bytes) -> _CacheEntry:
        with self._lock:
            if digest not in self._entries and len(self._entries) >= self._limits.cached_blocks:
                del self._entries[next(iter(self._entries))]
            return self._entries.setdefault(digest, _CacheEntry())

    def _evict(self, *, max_bytes: int, keep: _CacheEntry) -> None:
        """Evict the oldest entries other than `keep` until the cache fits in `max_bytes`."""
        with self._lock:
            sizes = {digest: entry.size for digest, entry in self._entries.items() if entry.block is not None}
            total = sum(sizes.values())
            for digest, size in sizes.items():
                if total <= max_bytes:
                    return
                if self._entries[digest] is not keep:
                    del self._entries[digest]
                    total -= size

    def _read(self, armor: str, text: bytes, gpg_at: GpgAt) -> KeyBlock:
        try:
            block = decode_armor(text, lax=self._lax_armor)
            if block.kind not in (PUBLIC_KEY_BLOCK, PRIVATE_KEY_BLOCK):
                return KeyBlock(armor=armor, defect=f"expected a public key block, found {block.kind!r}")
            shape = inspect_key_block(block.data)
        except (ArmorError, MalformedPacketError) as error:
            return KeyBlock(armor=armor, defect=str(error))
        if len(shape.keys) > self._limits.keys:
            return KeyBlock(
                armor=armor,
                defect=f"the PGP key block contains more than {self._limits.keys} keys, which is Lockwarden's limit",
            )
        if block.kind == PRIVATE_KEY_BLOCK or shape.holds_secret_keys:
            return KeyBlock(armor="", defect=_CONTAINS_PRIVATE_KEYS)
        return self._import_block(armor, block.data, shape, gpg_at)

    def _import_block(self, armor: str, data: bytes, shape: BlockShape, gpg_at: GpgAt) -> KeyBlock:
        with create_gpg_home(self._directory) as name:
            home = Path(name)
            log = gpg_at(home).read_keys(data)
            if log.returncode != 0:
                # gpg's status lines are the same for a bad key and a full disk. On a full disk, this write fails too.
                (home / "write-test").write_bytes(bytes(_WRITE_TEST_BYTES))
            if log.stopped:
                return KeyBlock(armor=armor, defect=log.stopped)
            accepted = {fields[1] for fields in log.values("IMPORT_OK") if len(fields) > 1}
            if not accepted:
                return KeyBlock(armor=armor, defect=self._explain_failed_import(log, gpg_at))
            keyring = next((home / name for name in _KEYRINGS if (home / name).exists()), None)
            if keyring is None:
                raise ToolError(
                    "gpg did not import the signing keys into Lockwarden's temporary keyring", hint=_KEYBOXD_HINT
                )
            keyring_data = keyring.read_bytes()
            imported = [
                certificate
                for certificate in read_certificates(log.data)
                if certificate.primary.fingerprint in accepted
            ]
            errors = tuple(
                dict.fromkeys(
                    error for certificate in imported if (error := find_key_rejection(certificate, shape, keyring_data))
                )
            )
            usable = tuple(
                certificate for certificate in imported if not find_key_rejection(certificate, shape, keyring_data)
            )
            if not usable:
                return KeyBlock(armor=armor, defect="; ".join(errors))
            return KeyBlock(
                armor=armor,
                certificates=usable,
                shape=shape,
                faults=errors,
                keyring=keyring_data,
                keyring_name=keyring.name,
            )

    def _explain_failed_import(self, log: StatusLog, gpg_at: GpgAt) -> str:
        """Explain why gpg imported nothing. The second IMPORT_RES field counts keys without a user ID."""
        counts = next(log.values("IMPORT_RES"), [])
        if counts[1:2] not in ([], ["0"]):
            return _NO_USER_ID
        if not log.lines:
            with create_gpg_home(self._directory) as name:
                from lockwarden.core.authentication.gpg.selftest import require_working_gpg

                require_working_gpg(gpg_at(Path(name)), Path(name))
        return "gpg found no usable key in the PGP key block"


_KEYBOXD_HINT: Final = "remove `use-keyboxd` from GnuPG's system-wide `common.conf` if it is set there"
_TMPDIR_HINT: Final = "set `TMPDIR` to a writable directory with free space"


@contextmanager
def create_gpg_home(folder: Path | None) -> Iterator[str]:
    """Create a private temporary directory that is deleted when the context exits.

    Raises ToolError if the directory or a file in it cannot be written.
    """
    try:
        parent = folder or get_temp_dir()
    except OSError as error:  # Python's message lists the directories that it tried.
        raise ToolError(f"cannot write gpg's temporary files: {error.strerror}", hint=_TMPDIR_HINT) from error
    try:
        with tempfile.TemporaryDirectory(prefix="lockwarden-gpg-", dir=parent, ignore_cleanup_errors=True) as name:
            yield name
    except OSError as error:
        message = f"cannot write gpg's temporary files in {parent}: {error.strerror}"
        raise ToolError(message, hint=_TMPDIR_HINT) from error


def find_key_rejection(certificate: Certificate, shape: BlockShape, kept: bytes) -> str:
    """Explain why `init` would reject a key that gpg accepts, or return an empty string.

    gpg drops invalidly signed components and stores the rest in the keyring `kept`. `init` rejects the whole key.
    """
    fingerprint = certificate.primary.fingerprint
    if fingerprint not in shape.keys:
        return "the signing key is malformed: its key packet contains extra data"
    if error := shape.fault(fingerprint):
        return error
    if not certificate.user_ids or not shape.keys[fingerprint].certified_user_ids:
        return _NO_USER_ID
    if shape.keys[fingerprint].certified_user_ids - set(certificate.user_ids):
        return "the signing key is invalid: a user ID has a bad self-signature"
    if shape.keys[fingerprint].main_revoked and certificate.valid_user_ids:
        return (
            "`init` rejects the signing key because its primary user ID has a revocation, even though gpg "
            "considers the key valid"
        )
    accepted = {subkey.fingerprint for subkey in certificate.subkeys}
    unbound = next((subkey for subkey in shape.iter_subkeys(fingerprint) if subkey not in accepted), "")
    if unbound:
        return f"subkey {unbound} has no valid binding signature to prove that it belongs to the signing key"
    primary = shape.keys[fingerprint]
    has_bad_signature = (certificate.wrong_signature and not primary.passed_over) or any(
        packet.rest[-_SIGNATURE_SUFFIX_BYTES:] not in kept for packet in primary.certificates
    )
    return "the signing key has a bad self-signature, so it may be corrupt or modified" if has_bad_signature else ""
