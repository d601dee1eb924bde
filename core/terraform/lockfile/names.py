"""Recognises the lock file name, including variants that some file systems treat as equal.

On macOS and Windows, `.terraform.lock.hcl` and `.Terraform.lock.hcl` are the same file, and the last one checked out
wins. Every such variant is therefore treated as a lock file on all platforms.
"""

import unicodedata
from typing import Final

from lockwarden.core.terraform.lockfile.model import LOCK_FILE_NAME

_IGNORED: Final = dict.fromkeys((*range(0x200C, 0x2010), *range(0x202A, 0x202F), *range(0x206A, 0x2070), 0xFEFF))
"""Characters that HFS+ ignores in file names. Git uses the same list to protect `.git`."""
_FIRST_CHARACTERS: Final = frozenset((".", *map(chr, _IGNORED)))
_MAX_NAME_LENGTH: Final = 4 * len(LOCK_FILE_NAME)


def is_lock_file_name(name: str) -> bool:
    """Check whether `name` could resolve to the lock file on some file system."""
    if name == LOCK_FILE_NAME:
        return True
    if name[:1] not in _FIRST_CHARACTERS or not len(LOCK_FILE_NAME) <= len(name) <= _MAX_NAME_LENGTH:
        return False  # fast path for almost every file
    return unicodedata.normalize("NFD", name.translate(_IGNORED)).casefold() == LOCK_FILE_NAME


def is_instance_lock_file_name(name: str) -> bool:
    """Check for a name such as `.dev-vpc.terraform.lock.hcl`.

    Atmos keeps one such file per instance of a root, and copies it to the usual name before it runs `init`.
    """
    return name != LOCK_FILE_NAME and name.endswith(LOCK_FILE_NAME)


def is_atmos_lock_file_name(name: str) -> bool:
    """Check for `.*-*.terraform.lock.hcl`. Other prefixes, such as `.old`, are more likely those of a backup."""
    return name.startswith(".") and "-" in name and is_instance_lock_file_name(name)


def is_searched_name(name: str) -> bool:
    """Check for a name that searches and hooks include."""
    return is_lock_file_name(name) or is_atmos_lock_file_name(name)
