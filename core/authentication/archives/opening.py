"""Reads and validates the structure of a zip archive without decompressing it."""

from msgspec import Struct

from lockwarden.core.authentication.archives.directory import ArchiveMember, read_directory
from lockwarden.core.authentication.archives.end import read_end_record
from lockwarden.core.authentication.archives.facts import ArchiveLimits
from lockwarden.core.authentication.archives.layout import LocatedMember, locate_members
from lockwarden.core.authentication.archives.names import check_members
from lockwarden.core.authentication.archives.oddities import AnomalyLog, OddityCode


class OpenedArchive(Struct, frozen=True, kw_only=True):
    announced: int
    """The entry count that the end record declares."""
    members: tuple[ArchiveMember, ...]
    """Empty if the central directory exceeds the limits."""
    placed: tuple[LocatedMember, ...]
    """The members with their data ranges. Empty after a fatal anomaly."""


def open_archive(file: int, size: int, limits: ArchiveLimits, log: AnomalyLog) -> OpenedArchive:
    """List and locate the members of an open file. Raises OSError, or ArchiveError for an invalid zip archive."""
    end = read_end_record(file, size, log)
    if end.members > limits.members or end.directory_size > limits.directory_size:
        log.add(
            OddityCode.TOO_MANY_MEMBERS,
            f"the archive's file list ({end.members} entries, {end.directory_size} bytes) exceeds the limit "
            f"of {limits.members} entries or {limits.directory_size} bytes",
            fatal=True,
        )
        return OpenedArchive(announced=end.members, members=(), placed=())
    members = read_directory(file, end)
    check_members(members, log)
    if sum(member.size for member in members) > limits.unpacked_size:
        # Fail before decompressing if the declared sizes already exceed the limit.
        limit = limits.unpacked_size // (1024 * 1024)
        log.add(OddityCode.TOO_LARGE, f"the archive exceeds the unpacked size limit of {limit} MiB", fatal=True)
    locations: tuple[LocatedMember, ...] = () if log.fatal else locate_members(file, members, end, log)
    return OpenedArchive(announced=end.members, members=members, placed=() if log.fatal else locations)
