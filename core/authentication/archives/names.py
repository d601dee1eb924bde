"""Checks the names and modes in a zip central directory for anomalies."""

import re
import stat
from collections.abc import Iterable
from typing import Final

from lockwarden.core.authentication.archives.directory import DEFLATED, STORED, ArchiveMember
from lockwarden.core.authentication.archives.oddities import AnomalyLog, OddityCode, format_member_name

_DRIVE: Final = re.compile(rb"[A-Za-z]:")
_SLASHES: Final = re.compile(rb"[/\\]")
_SPECIAL_BITS: Final = stat.S_ISUID | stat.S_ISGID | stat.S_ISVTX
PROVIDER_PREFIX: Final = "terraform-provider-"


def clean_name(name: bytes) -> bytes:
    """Normalise a name by removing empty components, `.` and any leading slash. The root becomes empty."""
    return b"/".join(part for part in name.split(b"/") if part not in (b"", b"."))


def has_path_traversal(name: bytes) -> bool:
    """Check for a `..` component. As in Terraform, a backslash is also a separator."""
    return b".." in _SLASHES.split(name)


def check_members(members: Iterable[ArchiveMember], log: AnomalyLog) -> None:
    """Log unusual names, file types, modes, compression methods and flags."""
    seen: set[bytes] = set()
    folded: dict[bytes, bytes] = {}
    for member in members:
        _check_name(member, log)
        _check_attributes(member, log)
        if member.name in seen:
            log.add(
                OddityCode.DUPLICATE_NAME, f"“{format_member_name(member.name)}” appears more than once in the archive"
            )
        seen.add(member.name)
        other = folded.setdefault(member.name.lower(), member.name)
        if other != member.name:
            log.add(
                OddityCode.CASE_COLLISION,
                f"archive entries “{format_member_name(other)}” and “{format_member_name(member.name)}” "
                "collide on case-insensitive file systems",
            )


def _check_name(member: ArchiveMember, log: AnomalyLog) -> None:
    name = member.name
    if has_path_traversal(name):
        log.add(OddityCode.CLIMBING_NAME, f"path traversal: archive entry “{format_member_name(name)}” contains `..`")
    if name.startswith((b"/", b"\\")) or _DRIVE.match(name):
        log.add(
            OddityCode.ABSOLUTE_NAME,
            f"archive entry “{format_member_name(name)}” has an absolute path, so some tools may unpack it "
            "outside the target directory",
        )
    if b"\\" in name:
        log.add(
            OddityCode.BACKSLASH_NAME,
            f"the file name “{format_member_name(name)}” contains a backslash, so it unpacks to a different "
            "path on Windows",
        )
    if b"\0" in name:
        log.add(
            OddityCode.NUL_IN_NAME,
            f"the file name “{format_member_name(name)}” contains a NUL byte, so many tools will truncate it",
        )
    if b"\n" in name:
        log.add(
            OddityCode.LINE_FEED_IN_NAME,
            f"the file name “{format_member_name(name)}” contains a newline, so no h1 hash can be computed",
            fatal=True,
        )


def _check_attributes(member: ArchiveMember, log: AnomalyLog) -> None:
    name = format_member_name(member.name)
    if member.encrypted:
        log.add(OddityCode.ENCRYPTED, f"archive entry “{name}” is encrypted and cannot be read", fatal=True)
    if member.method not in (STORED, DEFLATED) and not member.has_trailing_slash:
        log.add(
            OddityCode.UNKNOWN_METHOD,
            f"archive entry “{name}” uses unsupported compression method {member.method}",
            fatal=True,
        )
    if member.is_folder and member.size and not member.has_trailing_slash:
        log.add(
            OddityCode.FOLDER_WITH_CONTENT, f"archive entry “{name}” is marked as a directory but contains file data"
        )
    mode = member.unix_mode
    if mode is None:
        return
    if stat.S_ISLNK(mode):
        log.add(
            OddityCode.LINK, f"“{name}” is a symlink and will be unpacked as a regular file containing the target path"
        )
    elif stat.S_IFMT(mode) not in (0, stat.S_IFREG, stat.S_IFDIR):
        log.add(
            OddityCode.SPECIAL_FILE, f"archive entry “{name}” is a device, a pipe or a socket instead of a regular file"
        )
    if mode & _SPECIAL_BITS:
        log.add(
            OddityCode.SPECIAL_MODE, f"archive entry “{name}” has unusual permissions (a setuid, setgid or sticky bit)"
        )
    if not mode & stat.S_IRUSR and not member.is_folder:
        log.add(
            OddityCode.UNREADABLE_MODE,
            f"archive entry “{name}” has no read permission for its owner, so it will be unreadable once unpacked",
        )


def root_executables(members: Iterable[ArchiveMember]) -> tuple[str, ...]:
    """Return the top-level files that are named like a provider executable, sorted bytewise."""
    names = {clean_name(member.name) for member in members if not member.is_folder}
    return tuple(
        name.decode("utf-8", "backslashreplace")
        for name in sorted(names)
        if name.startswith(PROVIDER_PREFIX.encode()) and b"/" not in name
    )


def list_without_execute_bit(members: Iterable[ArchiveMember]) -> tuple[str, ...]:
    """Of several members with one name, the last sets the permissions."""
    extracted = {clean_name(member.name): member for member in members}
    return root_executables(member for member in extracted.values() if not member.permissions & stat.S_IXUSR)


def check_executables(executables: tuple[str, ...], log: AnomalyLog) -> None:
    """Log an anomaly unless there is exactly one executable."""
    if not executables:
        log.add(
            OddityCode.NO_EXECUTABLE,
            f"the package has no top-level {PROVIDER_PREFIX}* file, so the provider cannot start",
        )
    elif len(executables) > 1:
        log.add(
            OddityCode.SEVERAL_EXECUTABLES,
            f"the package has {len(executables)} top-level {PROVIDER_PREFIX}* files, but Terraform and "
            "OpenTofu run only the first that matches the provider's name",
        )
