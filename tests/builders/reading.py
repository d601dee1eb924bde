"""Lock file helpers that share one `SecondReader`, because building the python-hcl2 parser is slow."""

from collections.abc import Mapping
from functools import partial
from pathlib import Path

from lockwarden.core.terraform.lockfile import edit
from lockwarden.core.terraform.lockfile import read as reading
from lockwarden.core.terraform.lockfile.edit import HashChange
from lockwarden.core.terraform.lockfile.model import LockFile
from lockwarden.core.terraform.lockfile.second_reader import SecondReader
from lockwarden.core.values.addresses import ProviderAddress
from lockwarden.core.workspace.files import lock_file_reading

SECOND_READER = SecondReader()
parse = partial(reading.parse_lock_file, second_reader=SECOND_READER)


def read(path: Path) -> LockFile:
    """Read a lock file from disk as the commands do."""
    return lock_file_reading.read_lock_file_path(path, SECOND_READER)


def edited(lock_file: LockFile, changes: Mapping[ProviderAddress, HashChange]) -> bytes:
    """Return the lock file's bytes after applying the changes."""
    return edit.apply_hash_changes(lock_file, changes, SECOND_READER)
