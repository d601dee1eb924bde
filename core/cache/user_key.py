"""The per-user HMAC key that authenticates cache entries.

The key is stored outside the cache, so a copied or world-writable cache is not trusted. It protects against other users
and foreign files, but not against code running as this user.
"""

import contextlib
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
        if find_symlinked_parent(path) is not None:
            return None
        try:
            secret = _read(path)
            if secret is None:
                _create(path)
                secret = _read(path)
        except OSError:
            return None
        return None if secret is None or len(secret) != _SIZE else cls(secret)

    def seal(self, purpose: str, content: bytes) -> bytes:
        """Prefix `content` with an HMAC tag bound to `purpose`."""
        return self._compute_tag(purpose, content) + content

    def unseal(self, purpose: str, sealed: bytes) -> bytes | None:
        """Verify the tag and return the content, or None if the tag is invalid."""
        tag, content = sealed[:_TAG_SIZE], sealed[_TAG_SIZE:]
        return content if hmac.compare_digest(tag, self._compute_tag(purpose, content)) else None

    def _compute_tag(self, purpose: str, content: bytes) -> bytes:
        return hmac.digest(self._secret, purpose.encode("utf-8") + b"\0" + content, "sha256")


def _read(path: Path) -> bytes | None:
    """Return the key, None if the file is missing, or empty bytes if it is unsafe to use."""
    try:
        file = open_to_read(path, follow=False)
    except FileNotFoundError:
        return None
    with os.fdopen(file, "rb") as stream:
        status = os.fstat(file)
        is_owned = status.st_uid == os.geteuid() and stat.S_ISREG(status.st_mode)
        return stream.read(_SIZE + 1) if is_owned and not status.st_mode & _GROUP_AND_OTHERS else b""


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
