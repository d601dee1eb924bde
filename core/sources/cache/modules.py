"""Cache of the configuration files of module packages, by source and revision.

A revision is a commit ID or a digest, so an entry never becomes outdated. Entries are authenticated with the user's
key, because a forged one could hide a version constraint.
"""

import contextlib
import hashlib
import os
from pathlib import Path
from typing import Final

import msgspec

from lockwarden.core.sources.cache.package_files import list_cache_files, make_private_directory, write_cache_file
from lockwarden.core.sources.cache.user_key import UserKey
from lockwarden.core.system.log import LOG
from lockwarden.core.system.safe_open import open_to_read
from lockwarden.core.terraform.configuration.inputs.downloads import PackageFiles
from lockwarden.core.values.text.late_patterns import LazyPattern

FORMAT_VERSION: Final = 1
"""Increment whenever the stored format or the selection of files changes."""
MAX_ENTRY_BYTES: Final = 4 * 1024 * 1024
MAX_ENTRIES: Final = 500
"""The oldest entries are evicted first."""
_NAME: Final = LazyPattern(r"[0-9a-f]{64}\Z")
_DECODER: Final = msgspec.msgpack.Decoder(dict[str, bytes | None])


class ModuleFileCache:
    """Methods block, and ignore I/O errors. `identity` names a source and revision, and may contain secrets."""

    def __init__(self, directory: Path, key: UserKey) -> None:
        """`directory` need not exist."""
        self._directory = directory
        self._key = key

    def find(self, identity: str) -> PackageFiles | None:
        path = self._get_path(identity)
        try:
            with os.fdopen(open_to_read(path, follow=False), "rb") as stream:
                sealed = stream.read(MAX_ENTRY_BYTES + 1)
        except OSError:
            LOG.debug("module %s is not cached", path.name)
            return None
        content = self._key.unseal(_build_purpose(path), sealed)
        if content is None:
            LOG.debug("ignoring the cached module %s, which this user's key does not authenticate", path.name)
            return None
        LOG.debug("module %s was found in the cache", path.name)
        return _DECODER.decode(content)

    def add(self, identity: str, files: PackageFiles) -> None:
        path = self._get_path(identity)
        sealed = self._key.seal(_build_purpose(path), msgspec.msgpack.encode(dict(files)))
        if len(sealed) > MAX_ENTRY_BYTES:
            return
        with contextlib.suppress(OSError):
            make_private_directory(self._directory)
            write_cache_file(path, sealed)
            oldest_first = sorted(list_module_files(self._directory), key=lambda entry: entry.lstat().st_mtime)
            for entry in oldest_first[:-MAX_ENTRIES]:
                entry.unlink()

    def _get_path(self, identity: str) -> Path:
        return self._directory / hashlib.sha256(identity.encode(errors="backslashreplace")).hexdigest()


def list_module_files(directory: Path) -> tuple[Path, ...]:
    return list_cache_files(directory, _NAME.match)


def _build_purpose(path: Path) -> str:
    """Bind an entry to its name, so that files cannot be swapped."""
    return f"module files {path.name}, format {FORMAT_VERSION}"
