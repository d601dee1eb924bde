"""Simulates zip extraction by Terraform and OpenTofu (go-getter 1.8.6 on Linux) without writing files.

Directory entries do not affect the hash, names are normalised, a symlink becomes a file containing its target, and the
last duplicate wins. Permissions are assumed to be sufficient.
"""

from bisect import bisect_left
from collections.abc import Iterable
from typing import Final

from lockwarden.core.authentication.archives.directory import ArchiveMember
from lockwarden.core.authentication.archives.names import clean_name, has_path_traversal
from lockwarden.core.authentication.archives.oddities import AnomalyLog, OddityCode, format_member_name
from lockwarden.core.values import Hash
from lockwarden.core.values.hashes import compute_h1

_MAX_COMPONENT_LENGTH: Final = 255
_MAX_PATH_LENGTH: Final = 4095
"""The Linux limit, in bytes. Extraction of a longer path fails."""


def h1_after_extraction(members: Iterable[tuple[ArchiveMember, bytes]], log: AnomalyLog) -> Hash | None:
    """Compute the `h1` of the extracted directory from (member, SHA-256 digest) pairs.

    Returns None and logs the reason if extraction would fail, as it does for an empty archive.
    """
    files: dict[bytes, bytes] = {}
    directories: set[bytes] = set()
    for member, digest in members:
        path = clean_name(member.name)
        if not _is_extractable(member, path, log):
            return None
        if member.is_folder:
            directories.add(path)
        else:
            files[path] = digest
    if not files and not directories:
        log.add(OddityCode.EMPTY_ARCHIVE, "the archive is empty, so Terraform and OpenTofu will not unpack it")
        return None
    if _has_path_conflict(files, directories, log):
        return None
    return compute_h1(files.items())


def _is_extractable(member: ArchiveMember, path: bytes, log: AnomalyLog) -> bool:
    if has_path_traversal(member.name) or b"\0" in path:
        return False  # already logged by check_members
    if len(path) > _MAX_PATH_LENGTH or any(len(part) > _MAX_COMPONENT_LENGTH for part in path.split(b"/")):
        log.add(
            OddityCode.TOO_LONG_NAME, f"cannot unpack “{format_member_name(member.name)}” because its name is too long"
        )
        return False
    if not path and not member.is_folder:
        log.add(
            OddityCode.UNNAMED_FILE,
            f"cannot unpack “{format_member_name(member.name)}” because it is not a valid file name",
        )
        return False
    return True


def _has_path_conflict(files: dict[bytes, bytes], directories: set[bytes], log: AnomalyLog) -> bool:
    """Check for a path that is both a file and a directory, which fails extraction in any order."""
    paths = sorted(directories.union(files))
    for path in files:
        prefix = path + b"/"
        index = bisect_left(paths, prefix)
        if path in directories or (index < len(paths) and paths[index].startswith(prefix)):
            log.add(
                OddityCode.CONFLICTING_NAMES,
                f"the archive lists “{format_member_name(path)}” as both a file and a directory",
            )
            return True
    return False
