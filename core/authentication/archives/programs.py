"""Identifies executable formats from their headers, only as far as needed to distinguish platforms."""

import struct
from typing import Final

HEAD: Final = 1024
"""The number of leading bytes to inspect."""
_ELF: Final = b"\x7fELF"
_ELF_MACHINES: Final = {0x03: "386", 0x28: "arm", 0x3E: "x86-64", 0xB7: "aarch64", 0xF3: "riscv", 0x15: "ppc64"}
_ELF_SYSTEMS: Final = {9: " for FreeBSD", 6: " for Solaris", 12: " for OpenBSD", 2: " for NetBSD"}
_MACH_O: Final = frozenset({0xFEEDFACE, 0xFEEDFACF})
_MACH_O_MACHINES: Final = {0x01000007: "x86-64", 0x0100000C: "arm64", 0x07: "386"}
_PE_MACHINES: Final = {0x014C: "386", 0x8664: "x86-64", 0xAA64: "arm64", 0x01C4: "arm"}
_PE_OFFSET: Final = 0x3C
_UNKNOWN: Final = "unknown machine"
_NO_PROGRAM: Final = "no known program"
_OTHER_EXECUTABLES: Final = (b"\xca\xfe\xba\xbe", b"#!")


def program_kind(head: bytes) -> str:
    """Return the executable format and architecture, such as `ELF x86-64`, or `no known program`."""
    if head.startswith(_ELF) and len(head) >= 20:
        byte_order = ">" if head[5] == 2 else "<"
        (machine,) = struct.unpack_from(f"{byte_order}H", head, 18)
        return f"ELF {_ELF_MACHINES.get(machine, _UNKNOWN)}{_ELF_SYSTEMS.get(head[7], '')}"
    if len(head) >= 8:
        magic, machine = struct.unpack_from("<2I", head)
        if magic in _MACH_O:
            return f"Mach-O {_MACH_O_MACHINES.get(machine, _UNKNOWN)}"
    if head.startswith(b"MZ") and len(head) >= _PE_OFFSET + 4:
        (offset,) = struct.unpack_from("<I", head, _PE_OFFSET)
        if head[offset : offset + 4] == b"PE\0\0" and len(head) >= offset + 6:
            (machine,) = struct.unpack_from("<H", head, offset + 4)
            return f"PE {_PE_MACHINES.get(machine, _UNKNOWN)}"
    return _NO_PROGRAM


def is_executable(head: bytes) -> bool:
    """Check for a program in a known format, a universal macOS binary or a script."""
    return program_kind(head) != _NO_PROGRAM or head.startswith(_OTHER_EXECUTABLES)
