"""Finds where the writable data of an ELF, Mach-O or PE executable starts, from its headers alone."""

import struct
from collections.abc import Iterator
from typing import Final

HEADERS_SIZE: Final = 64 * 1024
"""The number of leading bytes to inspect. Linkers write a few kilobytes of headers."""

_ELF_LOAD: Final = 1
_ELF_WRITABLE: Final = 2
_MACH_O_SEGMENT: Final = 0x19
_MACH_O_WRITABLE: Final = 2
_PE_WRITABLE: Final = 0x80000000
_PE_SECTION_SIZE: Final = 40


def find_writable_data(head: bytes) -> int:
    """Return the file offset of the first writable segment, or 0 if the headers are unknown or incomplete."""
    try:
        return min(_list_writable_offsets(head), default=0)
    except struct.error, OverflowError:
        return 0


def _list_writable_offsets(head: bytes) -> Iterator[int]:
    # Only little-endian formats are listed, because providers are not published for other machines.
    if head.startswith(b"\x7fELF\x02\x01"):
        yield from _list_elf_64(head)
    elif head.startswith(b"\x7fELF\x01\x01"):
        yield from _list_elf_32(head)
    elif head.startswith(b"\xcf\xfa\xed\xfe"):
        yield from _list_mach_o(head)
    elif head.startswith(b"MZ"):
        yield from _list_pe(head)


def _list_elf_64(head: bytes) -> Iterator[int]:
    table, entry_size, count = struct.unpack_from("<Q14xHH", head, 32)
    for index in range(count):
        kind, flags, offset, size = struct.unpack_from("<IIQ16xQ", head, table + index * entry_size)
        if kind == _ELF_LOAD and flags & _ELF_WRITABLE and size:
            yield offset


def _list_elf_32(head: bytes) -> Iterator[int]:
    table, entry_size, count = struct.unpack_from("<I10xHH", head, 28)
    for index in range(count):
        kind, offset, size, flags = struct.unpack_from("<II8xI4xI", head, table + index * entry_size)
        if kind == _ELF_LOAD and flags & _ELF_WRITABLE and size:
            yield offset


def _list_mach_o(head: bytes) -> Iterator[int]:
    (count,) = struct.unpack_from("<I", head, 16)
    position = 32
    for _ in range(min(count, len(head))):  # A command of length 0 must not be read four billion times.
        command, length = struct.unpack_from("<II", head, position)
        if command == _MACH_O_SEGMENT:
            offset, size, protection = struct.unpack_from("<QQ4xI", head, position + 40)
            if protection & _MACH_O_WRITABLE and size:
                yield offset
        position += length


def _list_pe(head: bytes) -> Iterator[int]:
    (header,) = struct.unpack_from("<I", head, 0x3C)
    count, optional_header_size = struct.unpack_from("<6xH12xH", head, header)
    table = header + 24 + optional_header_size
    for index in range(count):
        size, offset, flags = struct.unpack_from("<16xII12xI", head, table + index * _PE_SECTION_SIZE)
        if flags & _PE_WRITABLE and size:
            yield offset
