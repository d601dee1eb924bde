"""The per-user HMAC key that authenticates cache entries.

The key is stored outside the cache, so a copied or world-writable cache is not trusted. It protects against other users
and foreign files, but not against code running as this user.
"""

import contextlib
import errno
import hashlib
import hmac
import os
import secrets
import stat
import tempfile
from pathlib import Path
from typing import Final, Self

from msgspec import Struct

from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.system.symlinks import find_symlinked_parent
from lockwarden.core.values import Severity
from lockwarden.core.values.diagnostics import Diagnostic

KEY_FILE: Final = "cache.key"
"""File name in the user's state directory."""
_SIZE: Final = 32
_TAG_SIZE: Final = hashlib.sha256().digest_size
_GROUP_AND_OTHERS: Final = 0o077


class UserKey(Struct, frozen=True):
    """Adds and verifies authentication tags."""

    _secret: bytes

    def __repr__(self) -> str:
        return "UserKey(…)"

    @classmethod
    def load_or_create(cls, path: Path) -> Self | None:
        """Load the key at `path`, creating it if needed.

        Return None if it cannot be stored, belongs to another user, is accessible to others, or is reached through a
        symlink in a working tree. Cached metadata must then be ignored.
        """
        try:
            return cls(_read_or_create(path))
        except OSError:
            return None

    def seal(self, purpose: str, content: bytes) -> bytes:
        """Prefix `content` with an HMAC tag bound to `purpose`."""
        return self._compute_tag(purpose, content) + content

    def unseal(self, purpose: str, sealed: bytes) -> bytes | None:
        """Verify the tag and return the content, or None if the tag is invalid."""
        tag, content = sealed[:_TAG_SIZE], sealed[_TAG_SIZE:]
        return content if hmac.compare_digest(tag, self._compute_tag(purpose, content)) else None

    def _compute_tag(self, purpose: str, content: bytes) -> bytes:
        return hmac.digest(self._secret, purpose.encode("utf-8") + b"\0" + content, "sha256")


def diagnose_key(path: Path, *, create: bool) -> Diagnostic | None:
    """Return a warning if the key is unusable or cannot be created. Without `create`, nothing is written."""
    try:
        if create:
            _read_or_create(path)
        elif os.path.lexists(path):
            _read(path)
        else:
            _check_can_create(path)
    except OSError as error:
        return _build_warning(path, error)
    return None


def _build_warning(path: Path, error: OSError) -> Diagnostic:
    hint = "set `XDG_STATE_HOME` to a writable directory that only you use"
    # Never suggest `chmod`. Anyone who could read or replace the key may have forged cache entries with it.
    if os.path.lexists(path) and find_symlinked_parent(path) is None:
        hint = f"delete the key so that Lockwarden creates a new one, or {hint}"
    return Diagnostic(
        message=f"the cache is disabled because its key {path} is unusable: {error.strerror}",
        hint=hint,
        severity=Severity.WARNING,
    )


def _read_or_create(path: Path) -> bytes:
    try:
        return _read(path)
    except FileNotFoundError:
        _create(path)
    return _read(path)


def _read(path: Path) -> bytes:
    """Return the key. Raises OSError with the reason if it is missing, unreadable or unsafe to use."""
    _reject_symlinks(path)
    # Another user's key usually cannot be opened, and "Permission denied" would invite `chmod`.
    _check_status(path.lstat())
    with os.fdopen(open_to_read(path, follow=False), "rb") as stream:
        _check_status(os.fstat(stream.fileno()))
        secret = stream.read(_SIZE + 1)
    if len(secret) != _SIZE:
        raise OSError(errno.EINVAL, f"the file is not {_SIZE} bytes long")
    return secret


def _reject_symlinks(path: Path) -> None:
    if find_symlinked_parent(path) is not None:
        raise OSError(errno.ELOOP, "the path goes through a symlink in a working tree")


def _check_status(status: os.stat_result) -> None:
    if not stat.S_ISREG(status.st_mode):
        raise OSError(errno.EINVAL, "it is not a regular file")
    if status.st_uid != os.geteuid():
        raise OSError(errno.EPERM, "the file belongs to another user")
    if status.st_mode & _GROUP_AND_OTHERS:
        raise OSError(errno.EPERM, "other users have access to the file")


def _check_can_create(path: Path) -> None:
    _reject_symlinks(path)
    nearest = next(parent for parent in path.absolute().parents if os.path.lexists(parent))
    if not nearest.is_dir() or not os.access(nearest, os.W_OK | os.X_OK):
        raise OSError(errno.EACCES, f"{nearest} is not a writable directory")


def _create(path: Path) -> None:
    """Create a key atomically, unless another process creates one first."""
    path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    file, name = tempfile.mkstemp(dir=path.parent)
    try:
        with os.fdopen(file, "wb") as stream:
            stream.write(secrets.token_bytes(_SIZE))
        with contextlib.suppress(FileExistsError):
            os.link(name, path)
    finally:
        Path(name).unlink(missing_ok=True)
