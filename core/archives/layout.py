"""Locates the data of zip members and checks their local headers against the central directory.

Terraform and OpenTofu rely on the central directory, while some tools rely on local headers. If the two disagree, the
content is ambiguous and no `h1` is computed.
"""

from __future__ import annotations

import os
import struct
from collections.abc import Iterable
from typing import Final

from msgspec import Struct

from lockwarden.core.archives.directory import ArchiveMember, zip64_values
from lockwarden.core.archives.end import EndRecord
from lockwarden.core.archives.oddities import OddityCode, OddityLog, shown
from lockwarden.core.values.errors import ArchiveError

_LOCAL: Final = b"PK\x03\x04"
_LOCAL_FORM: Final = struct.Struct("<4s5H3I2H")
_DESCRIPTOR_SIGNATURE: Final = b"PK\x07\x08"
_LONGEST_DESCRIPTOR: Final = 24
"""The size of a data descriptor with a signature and Zip64 sizes."""


class Placed(Struct, frozen=True, kw_only=True):
    """A member and the byte range of its data."""

    member: ArchiveMember
    start: int
    """The offset of the local header."""
    data_start: int
    data_end: int


def place(file: int, members: Iterable[ArchiveMember], end: EndRecord, log: OddityLog) -> tuple[Placed, ...]:
    """Locate each member's data in directory order, logging overlaps, gaps and header mismatches.

    A missing local header is fatal and gives an empty result.
    """
    locations: list[Placed] = []
    for member in members:
        location = _placed(file, member, end.directory_start, log)
        if location is None:
            return ()
        locations.append(location)
    _check_ranges(file, locations, end.directory_start, log)
    return tuple(locations)


def _placed(file: int, member: ArchiveMember, directory_start: int, log: OddityLog) -> Placed | None:
    in_range = member.header_offset <= directory_start - _LOCAL_FORM.size
    header = os.pread(file, _LOCAL_FORM.size, member.header_offset) if in_range else b""
    if len(header) < _LOCAL_FORM.size or header[:4] != _LOCAL:
        log.note(OddityCode.LOCAL_HEADER, f"“{shown(member.name)}” has no local header", fatal=True)
        return None
    _, _, flags, method, _, _, crc, compressed, size, name_length, extra_length = _LOCAL_FORM.unpack(header)
    rest = os.pread(file, name_length + extra_length, member.header_offset + _LOCAL_FORM.size)
    data_start = member.header_offset + _LOCAL_FORM.size + name_length + extra_length
    name = rest[:name_length]
    try:
        size, compressed, _ = zip64_values(rest[name_length:], (size, compressed, 0), name)
    except ArchiveError as error:
        log.note(OddityCode.LOCAL_HEADER, error.message, fatal=True)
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
    _compare(member, local, log)
    return Placed(
        member=member,
        start=member.header_offset,
        data_start=data_start,
        data_end=data_start + member.compressed_size,
    )


def _compare(member: ArchiveMember, local: ArchiveMember, log: OddityLog) -> None:
    if local.name != member.name:
        log.note(
            OddityCode.LOCAL_HEADER,
            f"“{shown(member.name)}” is named “{shown(local.name)}” in its local header",
            fatal=True,
        )
    pairs = [
        ("compression method", member.method, local.method),
        ("encryption", member.encrypted, local.encrypted),
    ]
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
            log.note(
                OddityCode.LOCAL_HEADER,
                f"the {field} of “{shown(member.name)}” differs between its local header and the central directory",
                fatal=True,
            )


def _check_ranges(file: int, placed: Iterable[Placed], directory_start: int, log: OddityLog) -> None:
    """Check that members are contiguous from the start of the file to the central directory."""
    offset = 0
    previous: ArchiveMember | None = None
    for location in sorted(placed, key=lambda location: location.start):
        _check_gap(file, offset, location.start, previous, location.member, log)
        offset = max(offset, location.data_end)
        previous = location.member
    if offset > directory_start:
        log.note(OddityCode.OVERLAP, "an entry's data overlaps the zip central directory", fatal=True)
    else:
        _check_gap(file, offset, directory_start, previous, None, log)


def _check_gap(
    file: int, reached: int, start: int, before: ArchiveMember | None, after: ArchiveMember | None, log: OddityLog
) -> None:
    gap = start - reached
    if gap < 0 and after is not None:
        log.note(OddityCode.OVERLAP, f"the data of “{shown(after.name)}” overlaps another entry", fatal=True)
    elif gap > 0 and before is None:
        log.note(OddityCode.JUNK_PREFIX, f"{gap} unexpected bytes before the first entry in the archive", fatal=True)
    elif gap > 0 and before is not None and gap not in _descriptor_lengths(file, reached, before):
        log.note(OddityCode.UNLISTED_BYTES, f"{gap} unexpected bytes after “{shown(before.name)}”")


def _descriptor_lengths(file: int, at: int, member: ArchiveMember) -> tuple[int, ...]:
    """Return the valid lengths of the member's data descriptor, for 32-bit and 64-bit sizes."""
    if not member.has_descriptor:
        return ()
    has_signature = os.pread(file, 4, at) == _DESCRIPTOR_SIGNATURE
    return (16, _LONGEST_DESCRIPTOR) if has_signature else (12, 20)


def descriptor_crc(file: int, at: int) -> int:
    """Read the CRC from the data descriptor at offset `at`. As in Go, the signature is optional."""
    data = os.pread(file, 8, at)
    return int.from_bytes(data[4:8] if data[:4] == _DESCRIPTOR_SIGNATURE else data[:4], "little")
