"""Parser for the central directory of a zip archive. Member names remain raw bytes."""

import os
import stat
import struct
from collections.abc import Iterator
from typing import Final

from msgspec import Struct

from lockwarden.core.authentication.archives.end import EndRecord
from lockwarden.core.authentication.archives.oddities import format_member_name
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError
from lockwarden.core.values.text.amounts import format_count

STORED: Final = 0
DEFLATED: Final = 8
_CENTRAL: Final = b"PK\x01\x02"
_CENTRAL_STRUCT: Final = struct.Struct("<4s6H3I5H2I")
_ZIP64_EXTRA: Final = 1
_UNKNOWN32: Final = 0xFFFFFFFF
_ENCRYPTED: Final = 0x2041  # encrypted, strongly encrypted, or with masked headers
_DESCRIPTOR: Final = 0x8
_UNIX_CREATORS: Final = frozenset({3, 19})
_DOS_CREATORS: Final = frozenset({0, 11, 14})
_DOS_DIRECTORY: Final = 0x10
_DOS_READ_ONLY: Final = 0x01


class ArchiveMember(Struct, frozen=True, kw_only=True):
    """A central directory entry. Sizes and offsets are in bytes and have not been validated."""

    name: bytes
    creator: int
    """The ID of the creating operating system, which determines the format of `attributes`."""
    flags: int
    method: int
    crc: int
    compressed_size: int
    size: int
    attributes: int
    header_offset: int

    @property
    def encrypted(self) -> bool:
        return bool(self.flags & _ENCRYPTED)

    @property
    def has_descriptor(self) -> bool:
        """Whether the sizes and CRC follow the data, in which case the local header may omit them."""
        return bool(self.flags & _DESCRIPTOR)

    @property
    def has_trailing_slash(self) -> bool:
        """Whether the name marks the member as a directory for every zip reader."""
        return self.name.endswith(b"/")

    @property
    def unix_mode(self) -> int | None:
        """The file type and permissions, if the member was created on a Unix system."""
        return self.attributes >> 16 if self.creator in _UNIX_CREATORS else None

    @property
    def permissions(self) -> int:
        """The permissions that Go gives the extracted file, without special bits."""
        if self.unix_mode is not None:
            return self.unix_mode & 0o777
        if self.creator in _DOS_CREATORS:
            return 0o444 if self.attributes & _DOS_READ_ONLY else 0o666
        return 0

    @property
    def is_folder(self) -> bool:
        """Whether Go extracts the member as a directory, based on its name or mode."""
        if self.has_trailing_slash:
            return True
        if self.unix_mode is not None:
            return stat.S_ISDIR(self.unix_mode)
        return self.creator in _DOS_CREATORS and bool(self.attributes & _DOS_DIRECTORY)


def read_directory(file: int, end: EndRecord) -> tuple[ArchiveMember, ...]:
    """Read the central directory entries in order.

    Raises ArchiveError unless the entry count and directory size match the end record exactly.
    """
    data = os.pread(file, end.directory_size, end.directory_start)
    members = tuple(_parse_entries(data, end.members))
    if len(members) != end.members:
        raise ArchiveError(
            f"invalid zip archive: it declares {format_count(end.members, 'entry', 'entries')} but lists "
            f"{len(members)}",
            code=ArchiveFault.DIRECTORY_COUNT,
        )
    return members


def _parse_entries(data: bytes, declared_count: int) -> Iterator[ArchiveMember]:
    offset = 0
    for _ in range(declared_count):
        if offset == len(data):
            return
        if len(data) - offset < _CENTRAL_STRUCT.size or data[offset : offset + 4] != _CENTRAL:
            raise ArchiveError(
                "invalid zip archive: its file list (central directory) is corrupt", code=ArchiveFault.DIRECTORY_DAMAGED
            )
        member, offset = _parse_entry(data, offset)
        yield member
    if offset != len(data):
        raise ArchiveError(
            "invalid zip archive: its file list (central directory) has extra data after the last entry",
            code=ArchiveFault.DIRECTORY_COUNT,
        )


def _parse_entry(data: bytes, start: int) -> tuple[ArchiveMember, int]:
    fields = _CENTRAL_STRUCT.unpack_from(data, start)
    _, made_by, _, flags, method, _, _, crc, compressed, size, name_length, extra_length, comment_length, *rest = fields
    _, _, attributes, offset = rest
    name_start = start + _CENTRAL_STRUCT.size
    extra_start = name_start + name_length
    end = extra_start + extra_length + comment_length
    if end > len(data):
        raise ArchiveError(
            "invalid zip archive: its file list (central directory) is truncated", code=ArchiveFault.DIRECTORY_DAMAGED
        )
    name = data[name_start:extra_start]
    size, compressed, offset = resolve_zip64_values(
        data[extra_start : extra_start + extra_length], (size, compressed, offset), name
    )
    return ArchiveMember(
        name=name,
        creator=made_by >> 8,
        flags=flags,
        method=method,
        crc=crc,
        compressed_size=compressed,
        size=size,
        attributes=attributes,
        header_offset=offset,
    ), end


def resolve_zip64_values(extra: bytes, values: tuple[int, int, int], name: bytes) -> tuple[int, int, int]:
    """Return the size, compressed size and offset, replacing each 0xFFFFFFFF with its Zip64 value.

    As in Go, an uncompressed size without a Zip64 value is taken literally. Raises ArchiveError if either of the other
    values is missing.
    """
    resolved = list(values)
    missing = [index for index, value in enumerate(values) if value == _UNKNOWN32]
    position = 0
    while missing and len(extra) - position >= 4:
        tag, length = struct.unpack_from("<2H", extra, position)
        field = extra[position + 4 : position + 4 + length]
        if len(field) < length:
            break
        position += 4 + length
        if tag != _ZIP64_EXTRA:
            continue
        if len(field) < 8 * len(missing):
            raise ArchiveError(
                f"invalid zip archive: the Zip64 size or offset of “{format_member_name(name)}” is truncated",
                code=ArchiveFault.DIRECTORY_DAMAGED,
            )
        for slot, index in enumerate(missing):
            resolved[index] = struct.unpack_from("<Q", field, 8 * slot)[0]
        missing = []
    if missing and missing != [0]:
        raise ArchiveError(
            f"invalid zip archive: the Zip64 size or offset of “{format_member_name(name)}” is missing",
            code=ArchiveFault.DIRECTORY_DAMAGED,
        )
    size, compressed, offset = resolved
    return size, compressed, offset
