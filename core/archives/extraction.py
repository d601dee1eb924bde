"""Simulates zip extraction by Terraform and OpenTofu (go-getter 1.8.6 on Linux) without writing files.

Directory entries do not affect the hash, names are normalised, a symlink becomes a file containing its target, and the
last duplicate wins. Permissions are assumed to be sufficient.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable
from typing import Final

from lockwarden.core.archives.directory import ArchiveMember
from lockwarden.core.archives.names import clean_name, climbs
from lockwarden.core.archives.oddities import OddityCode, OddityLog, shown
from lockwarden.core.values.hashes import Hash, h1_of_members

_LONGEST_PART: Final = 255
_LONGEST_PATH: Final = 4095
"""The Linux limit, in bytes. Extraction of a longer path fails."""


def h1_after_extraction(members: Iterable[tuple[ArchiveMember, bytes]], log: OddityLog) -> Hash | None:
    """Compute the `h1` of the extracted directory from (member, SHA-256 digest) pairs.

    Returns None and logs the reason if extraction would fail, as it does for an empty archive.
    """
    files: dict[bytes, bytes] = {}
    directories: set[bytes] = set()
    for member, digest in members:
        path = clean_name(member.name)
        if not _can_be_made(member, path, log):
            return None
        if member.is_folder:
            directories.add(path)
        else:
            files[path] = digest
    if not files and not directories:
        log.note(OddityCode.EMPTY_ARCHIVE, "the archive is empty, so Terraform and OpenTofu will not unpack it")
        return None
    if _conflict(files, directories, log):
        return None
    return h1_of_members(files.items())


def _can_be_made(member: ArchiveMember, path: bytes, log: OddityLog) -> bool:
    if climbs(member.name) or b"\0" in path:
        return False  # already logged by check_members
    if len(path) > _LONGEST_PATH or any(len(part) > _LONGEST_PART for part in path.split(b"/")):
        log.note(OddityCode.TOO_LONG_NAME, f"“{shown(member.name)}” is too long for a file name")
        return False
    if not path and not member.is_folder:
        log.note(OddityCode.UNNAMED_FILE, f"cannot unpack a file named “{shown(member.name)}”")
        return False
    return True


def _conflict(files: dict[bytes, bytes], folders: set[bytes], log: OddityLog) -> bool:
    """Check for a path that is both a file and a directory, which fails extraction in any order."""
    paths = sorted(folders.union(files))
    for path in files:
        prefix = path + b"/"
        index = bisect_left(paths, prefix)
        if path in folders or (index < len(paths) and paths[index].startswith(prefix)):
            log.note(OddityCode.CONFLICTING_NAMES, f"“{shown(path)}” is both a file and a directory")
            return True
    return False
