"""Locates the data of zip members and checks their local headers against the central directory.

Terraform and OpenTofu rely on the central directory, while some tools rely on local headers. If the two disagree, the
content is ambiguous and no `h1` is computed.
"""

import os
import struct
from collections.abc import Iterable
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.archives.directory import ArchiveMember, resolve_zip64_values
from lockwarden.core.authentication.archives.end import EndRecord
from lockwarden.core.authentication.archives.oddities import AnomalyLog, OddityCode, format_member_name
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.text.amounts import format_count

_LOCAL: Final = b"PK\x03\x04"
_LOCAL_STRUCT: Final = struct.Struct("<4s5H3I2H")
_DESCRIPTOR_SIGNATURE: Final = b"PK\x07\x08"
_MAX_DESCRIPTOR_SIZE: Final = 24
"""The size of a data descriptor with a signature and Zip64 sizes."""


class LocatedMember(Struct, frozen=True, kw_only=True):
    """A member and the byte range of its data."""

    member: ArchiveMember
    start: int
    """The offset of the local header."""
    data_start: int
    data_end: int


def locate_members(
    file: int, members: Iterable[ArchiveMember], end: EndRecord, log: AnomalyLog
) -> tuple[LocatedMember, ...]:
    """Locate each member's data in directory order, logging overlaps, gaps and header mismatches.

    A missing local header is fatal and gives an empty result.
    """
    locations: list[LocatedMember] = []
    for member in members:
        location = _locate_member(file, member, end.directory_start, log)
        if location is None:
            return ()
        locations.append(location)
    _check_ranges(file, locations, end.directory_start, log)
    return tuple(locations)


def _locate_member(file: int, member: ArchiveMember, directory_start: int, log: AnomalyLog) -> LocatedMember | None:
    in_range = member.header_offset <= directory_start - _LOCAL_STRUCT.size
    header = os.pread(file, _LOCAL_STRUCT.size, member.header_offset) if in_range else b""
    if len(header) < _LOCAL_STRUCT.size or header[:4] != _LOCAL:
        log.add(
            OddityCode.LOCAL_HEADER,
            f"the archive lists “{format_member_name(member.name)}”, but that entry's header is missing",
            fatal=True,
        )
        return None
    _, _, flags, method, _, _, crc, compressed, size, name_length, extra_length = _LOCAL_STRUCT.unpack(header)
    rest = os.pread(file, name_length + extra_length, member.header_offset + _LOCAL_STRUCT.size)
    data_start = member.header_offset + _LOCAL_STRUCT.size + name_length + extra_length
    name = rest[:name_length]
    try:
        size, compressed, _ = resolve_zip64_values(rest[name_length:], (size, compressed, 0), name)
    except ArchiveError as error:
        log.add(OddityCode.LOCAL_HEADER, error.message, fatal=True)
    local = ArchiveMember(
        name=name,
        creator=member.creator,
        flags=flags,
        method=method,
        crc=crc,
        compressed_size=compressed,
        size=size,
        attributes=member.attributes,
        header_offset=member.header_offset,
    )
    _compare_headers(member, local, log)
    return LocatedMember(
        member=member, start=member.header_offset, data_start=data_start, data_end=data_start + member.compressed_size
    )


def _compare_headers(member: ArchiveMember, local: ArchiveMember, log: AnomalyLog) -> None:
    if local.name != member.name:
        log.add(
            OddityCode.LOCAL_HEADER,
            f"the archive has two conflicting names for one entry: “{format_member_name(member.name)}” and "
            f"“{format_member_name(local.name)}”",
            fatal=True,
        )
    pairs = [("compression method", member.method, local.method), ("encryption", member.encrypted, local.encrypted)]
    deferred = member.has_descriptor or local.has_descriptor
    for field, central_value, local_value in (
        ("checksum", member.crc, local.crc),
        ("compressed size", member.compressed_size, local.compressed_size),
        ("size", member.size, local.size),
    ):
        if not (deferred and local_value == 0):
            pairs.append((field, central_value, local_value))
    for field, central_value, local_value in pairs:
        if central_value != local_value:
            log.add(
                OddityCode.LOCAL_HEADER,
                f"the archive's headers disagree about the {field} of “{format_member_name(member.name)}”, "
                "so zip tools may unpack it differently",
                fatal=True,
            )


def _check_ranges(file: int, locations: Iterable[LocatedMember], directory_start: int, log: AnomalyLog) -> None:
    """Check that members are contiguous from the start of the file to the central directory."""
    offset = 0
    previous: ArchiveMember | None = None
    for location in sorted(locations, key=lambda location: location.start):
        _check_gap(file, offset, location.start, previous, location.member, log)
        offset = max(offset, location.data_end)
        previous = location.member
    if offset > directory_start:
        log.add(OddityCode.OVERLAP, "invalid zip archive: an entry overlaps the archive's file list", fatal=True)
    else:
        _check_gap(file, offset, directory_start, previous, None, log)


def _check_gap(
    file: int, previous_end: int, start: int, before: ArchiveMember | None, after: ArchiveMember | None, log: AnomalyLog
) -> None:
    gap = start - previous_end
    if gap < 0 and after is not None:
        log.add(
            OddityCode.OVERLAP,
            f"invalid zip archive: “{format_member_name(after.name)}” overlaps another entry",
            fatal=True,
        )
    elif gap > 0 and before is None:
        log.add(
            OddityCode.JUNK_PREFIX,
            f"the archive has {format_count(gap, 'unexpected byte')} before its first entry",
            fatal=True,
        )
    elif gap > 0 and before is not None and gap not in _get_descriptor_lengths(file, previous_end, before):
        log.add(
            OddityCode.UNLISTED_BYTES,
            f"the archive has {format_count(gap, 'unexpected byte')} after the entry "
            f"“{format_member_name(before.name)}”",
        )


def _get_descriptor_lengths(file: int, offset: int, member: ArchiveMember) -> tuple[int, ...]:
    """Return the valid lengths of the member's data descriptor, for 32-bit and 64-bit sizes."""
    if not member.has_descriptor:
        return ()
    has_signature = os.pread(file, 4, offset) == _DESCRIPTOR_SIGNATURE
    return (16, _MAX_DESCRIPTOR_SIZE) if has_signature else (12, 20)


def descriptor_crc(file: int, at: int) -> int:
    """Read the CRC from the data descriptor at offset `at`. As in Go, the signature is optional."""
    data = os.pread(file, 8, at)
    return int.from_bytes(data[4:8] if data[:4] == _DESCRIPTOR_SIGNATURE else data[:4], "little")
