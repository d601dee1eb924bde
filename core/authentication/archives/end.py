"""Parser for the end-of-central-directory record of a zip archive.

Like Go's archive/zip, which Terraform and OpenTofu use, it selects the last signature in the final 65 KiB. Layouts that
Go silently repairs are reported as anomalies or rejected.
"""

import os
import struct
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.archives.oddities import AnomalyLog, OddityCode
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.text.amounts import format_count

_END: Final = b"PK\x05\x06"
_END64: Final = b"PK\x06\x06"
_LOCATOR64: Final = b"PK\x06\x07"
_CENTRAL: Final = b"PK\x01\x02"
_LOCAL: Final = b"PK\x03\x04"
_END_STRUCT: Final = struct.Struct("<4x4H2IH")
_END64_STRUCT: Final = struct.Struct("<4xQ2H2I4Q")
_LOCATOR64_STRUCT: Final = struct.Struct("<4xIQI")
_TAIL_SIZE: Final = 65 * 1024
"""Bytes to search for the end record: enough for the record and a 65,535-byte comment."""
_NO_DISK: Final = (0, 0xFFFF)


class EndRecord(Struct, frozen=True, kw_only=True):
    directory_start: int
    directory_size: int
    members: int
    """The declared entry count, not yet verified."""


def read_end_record(file: int, size: int, log: AnomalyLog) -> EndRecord:
    """Find and validate the end record of an open archive of `size` bytes.

    Logs duplicate end records and leading or trailing data. Raises ArchiveError if there is no usable record.
    """
    tail_start = max(0, size - _TAIL_SIZE)
    tail = os.pread(file, size - tail_start, tail_start)
    record_offset = tail.rfind(_END, 0, max(0, len(tail) - _END_STRUCT.size + len(_END)))
    if record_offset < 0:
        raise _build_not_zip_error(os.pread(file, 512, 0), size)
    disk, start_disk, disk_members, members, directory_size, offset, comment_length = _END_STRUCT.unpack_from(
        tail, record_offset
    )
    position = tail_start + record_offset
    comment_end = position + _END_STRUCT.size + comment_length
    if comment_end > size:
        raise ArchiveError(
            "invalid zip archive: its comment extends past the end of the file", code=ArchiveFault.END_RECORD
        )
    if disk not in _NO_DISK or start_disk not in _NO_DISK:
        raise ArchiveError("multi-part zip archives are not supported", code=ArchiveFault.SEVERAL_DISKS)
    declared = (disk_members, members, directory_size, offset)
    position, (disk_members, members, directory_size, offset) = _resolve_zip64_record(file, position, declared)
    if disk_members != members:
        raise ArchiveError("multi-part zip archives are not supported", code=ArchiveFault.SEVERAL_DISKS)
    start = position - directory_size
    if start < offset or start < 0:
        raise ArchiveError(
            "invalid zip archive: its file list (central directory) is not at the declared offset",
            code=ArchiveFault.DIRECTORY_MISPLACED,
        )
    if start > offset:
        start = _locate_shifted_directory(file, start, offset, log)
    _check_other_end_records(tail, record_offset, max(0, start + directory_size - tail_start), log)
    if comment_end < size:
        log.add(
            OddityCode.TRAILING_BYTES,
            f"the file has {format_count(size - comment_end, 'unexpected byte')} after the end of the archive",
        )
    return EndRecord(directory_start=start, directory_size=directory_size, members=members)


def _resolve_zip64_record(
    file: int, position: int, declared: tuple[int, int, int, int]
) -> tuple[int, tuple[int, int, int, int]]:
    """Return the position and fields of the Zip64 end record, or those of the ordinary record if there is none."""
    locator_offset = position - _LOCATOR64_STRUCT.size
    locator = os.pread(file, _LOCATOR64_STRUCT.size, locator_offset) if locator_offset >= 0 else b""
    if locator[:4] != _LOCATOR64:
        return position, declared
    disk, record_offset, disks = _LOCATOR64_STRUCT.unpack(locator)
    if disk != 0 or disks != 1:
        raise ArchiveError("multi-part zip archives are not supported", code=ArchiveFault.SEVERAL_DISKS)
    record = os.pread(file, _END64_STRUCT.size, record_offset) if record_offset < locator_offset else b""
    if len(record) != _END64_STRUCT.size or record[:4] != _END64:
        raise ArchiveError(
            "invalid zip archive: its Zip64 end-of-archive record is missing", code=ArchiveFault.END_RECORD
        )
    length, _, _, _, _, *numbers = _END64_STRUCT.unpack(record)
    if record_offset + 12 + length != locator_offset:
        raise ArchiveError(
            "invalid zip archive: its Zip64 end-of-archive record has the wrong length", code=ArchiveFault.END_RECORD
        )
    for short, long, sentinel in zip(declared, numbers, (0xFFFF, 0xFFFF, 0xFFFFFFFF, 0xFFFFFFFF), strict=True):
        if short not in (long, sentinel):
            raise ArchiveError(
                "invalid zip archive: its two end-of-archive records (zip and Zip64) contradict each other",
                code=ArchiveFault.END_RECORD,
            )
    _, count, length, start = declared
    if length == 0xFFFFFFFF and count != 0xFFFF and start != 0xFFFFFFFF:
        raise ArchiveError(
            "Terraform and OpenTofu cannot open the archive because it uses an unsupported Zip64 layout",
            code=ArchiveFault.END_RECORD,
        )
    disk_members, members, directory_size, offset = numbers
    return record_offset, (disk_members, members, directory_size, offset)


def _locate_shifted_directory(file: int, start: int, offset: int, log: AnomalyLog) -> int:
    """Locate the directory as Go does when its declared range stops short of the end record."""
    if os.pread(file, 4, offset) == _CENTRAL:
        log.add(
            OddityCode.UNLISTED_BYTES,
            f"the archive has {format_count(start - offset, 'unexpected byte')} after its file list",
            fatal=True,
        )
        return offset
    log.add(
        OddityCode.JUNK_PREFIX,
        f"the file has {format_count(start - offset, 'unexpected byte')} before the start of the archive",
        fatal=True,
    )
    return start


def _check_other_end_records(tail: bytes, chosen: int, directory_end: int, log: AnomalyLog) -> None:
    """Log any other end record that a zip reader could select: one after the directory or at the end of the file."""
    last = len(tail) - _END_STRUCT.size
    offset = tail.find(_END)
    while 0 <= offset <= last:
        comment_length = _END_STRUCT.unpack_from(tail, offset)[-1]
        if offset != chosen and (offset >= directory_end or offset + _END_STRUCT.size + comment_length == len(tail)):
            log.add(
                OddityCode.SEVERAL_END_RECORDS,
                "the archive has more than one end-of-archive record, so zip tools may unpack different files",
                fatal=True,
            )
        offset = tail.find(_END, offset + 1)


def _build_not_zip_error(head: bytes, size: int) -> ArchiveError:
    """Build an error that identifies the file's type from its first bytes."""
    if size == 0:
        return ArchiveError(
            "the archive file is empty (0 bytes)",
            code=ArchiveFault.EMPTY_FILE,
            hint="retry the download, which was probably interrupted",
        )
    if head.startswith(_LOCAL):
        return ArchiveError(
            "the zip archive is truncated",
            code=ArchiveFault.CUT_OFF,
            hint="retry the download, which was probably interrupted",
        )
    start = head.lstrip(b"\xef\xbb\xbf \t\r\n")[:64].lower()
    if start.startswith((b"<!doctype html", b"<html", b"<head", b"<body", b"<!--")):
        return ArchiveError(
            "the file is an HTML page, not a zip archive",
            code=ArchiveFault.HTML,
            hint="check whether a proxy or the server returned a login or error page",
        )
    if start.startswith((b"<?xml", b"{", b"[")):
        return ArchiveError("the file is a text document, not a zip archive", code=ArchiveFault.NOT_ZIP)
    if head.startswith(b"\x1f\x8b"):
        return ArchiveError("the file is gzip data, not a zip archive", code=ArchiveFault.NOT_ZIP)
    return ArchiveError("the file is not a zip archive", code=ArchiveFault.NOT_ZIP)
