"""Checks the names and modes in a zip central directory for anomalies."""

from __future__ import annotations

import re
import stat
from collections.abc import Iterable
from typing import Final

from lockwarden.core.archives.directory import DEFLATED, STORED, ArchiveMember
from lockwarden.core.archives.oddities import OddityCode, OddityLog, shown

_DRIVE: Final = re.compile(rb"[A-Za-z]:")
_SLASHES: Final = re.compile(rb"[/\\]")
_SPECIAL_BITS: Final = stat.S_ISUID | stat.S_ISGID | stat.S_ISVTX
PROVIDER_PREFIX: Final = "terraform-provider-"


def clean_name(name: bytes) -> bytes:
    """Normalise a name by removing empty components, `.` and any leading slash. The root becomes empty."""
    return b"/".join(part for part in name.split(b"/") if part not in (b"", b"."))


def climbs(name: bytes) -> bool:
    """Check for a `..` component. As in Terraform, a backslash is also a separator."""
    return b".." in _SLASHES.split(name)


def note_names(members: Iterable[ArchiveMember], log: OddityLog) -> None:
    """Log unusual names, file types, modes, compression methods and flags."""
    seen: set[bytes] = set()
    folded: dict[bytes, bytes] = {}
    for member in members:
        _note_name(member, log)
        _note_kind(member, log)
        if member.name in seen:
            log.note(OddityCode.DUPLICATE_NAME, f"“{shown(member.name)}” appears more than once in the archive")
        seen.add(member.name)
        other = folded.setdefault(member.name.lower(), member.name)
        if other != member.name:
            log.note(
                OddityCode.CASE_COLLISION,
                f"“{shown(other)}” and “{shown(member.name)}” collide on case-insensitive file systems",
            )


def _note_name(member: ArchiveMember, log: OddityLog) -> None:
    name = member.name
    if climbs(name):
        log.note(OddityCode.CLIMBING_NAME, f"path traversal: “{shown(name)}” contains `..`")
    if name.startswith((b"/", b"\\")) or _DRIVE.match(name):
        log.note(OddityCode.ABSOLUTE_NAME, f"“{shown(name)}” is an absolute path")
    if b"\\" in name:
        log.note(
            OddityCode.BACKSLASH_NAME,
            f"“{shown(name)}” contains a backslash, which is a path separator only on Windows",
        )
    if b"\0" in name:
        log.note(OddityCode.NUL_IN_NAME, f"“{shown(name)}” contains a NUL byte, so many tools will truncate the name")
    if b"\n" in name:
        log.note(
            OddityCode.LINE_FEED_IN_NAME,
            f"“{shown(name)}” contains a newline, so no h1 hash can be computed",
            fatal=True,
        )


def _note_kind(member: ArchiveMember, log: OddityLog) -> None:
    name = shown(member.name)
    if member.encrypted:
        log.note(OddityCode.ENCRYPTED, f"“{name}” is encrypted", fatal=True)
    if member.method not in (STORED, DEFLATED) and not member.names_a_folder:
        log.note(OddityCode.UNKNOWN_METHOD, f"“{name}” uses unsupported compression method {member.method}", fatal=True)
    if member.is_folder and member.size and not member.names_a_folder:
        log.note(OddityCode.FOLDER_WITH_CONTENT, f"“{name}” is marked as a directory but contains file data")
    mode = member.unix_mode
    if mode is None:
        return
    if stat.S_ISLNK(mode):
        log.note(
            OddityCode.LINK, f"“{name}” is a symlink and will be unpacked as a regular file containing the target path"
        )
    elif stat.S_IFMT(mode) not in (0, stat.S_IFREG, stat.S_IFDIR):
        log.note(OddityCode.SPECIAL_FILE, f"“{name}” is a device, a pipe or a socket")
    if mode & _SPECIAL_BITS:
        log.note(OddityCode.SPECIAL_MODE, f"“{name}” has a setuid, setgid or sticky bit")
    if not mode & stat.S_IRUSR and not member.is_folder:
        log.note(OddityCode.UNREADABLE_MODE, f"“{name}” will not be readable once it is unpacked")


def root_executables(members: Iterable[ArchiveMember]) -> tuple[str, ...]:
    """Return the top-level files that are named like a provider executable, sorted bytewise."""
    names = {clean_name(member.name) for member in members if not member.is_folder}
    return tuple(
        name.decode("utf-8", "backslashreplace")
        for name in sorted(names)
        if name.startswith(PROVIDER_PREFIX.encode()) and b"/" not in name
    )


def note_executables(executables: tuple[str, ...], log: OddityLog) -> None:
    """Log an anomaly unless there is exactly one executable."""
    if not executables:
        log.note(
            OddityCode.NO_EXECUTABLE,
            f"the package has no top-level {PROVIDER_PREFIX}* file, so the provider cannot start",
        )
    elif len(executables) > 1:
        log.note(
            OddityCode.SEVERAL_EXECUTABLES,
            f"the package has {len(executables)} top-level {PROVIDER_PREFIX}* files. Terraform and OpenTofu "
            "run the first",
        )
