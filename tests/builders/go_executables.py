"""Small executables that have Go build information."""

import struct

from lockwarden.core.values.go_builds import GoBuild, GoModule
from lockwarden.demo.builds import encode_build_info

MAGIC = b"\xff Go buildinf:"


def executable(*lines: str, go: str = "go1.24.3") -> bytes:
    """Encode a table. Spaces in the lines become tabs."""
    table = "".join(f"{line}\n" for line in ("path example.test/main", *lines))
    return encode_build_info(go.encode(), table.replace(" ", "\t").encode())


def module(path: str, version: str = "v1.0.0", checksum: str = "", replacement: GoModule | None = None) -> GoModule:
    return GoModule(path=path, version=version, checksum=checksum, replacement=replacement)


def build(*modules: GoModule, go_version: str = "1.24.3", **fields) -> GoBuild:
    return GoBuild(go_version=go_version, modules=modules, **fields)


def elf_64_headers(read_only: int, writable: int) -> bytes:
    """Return the headers of a file with segments at these offsets. The other formats follow."""
    header = struct.pack("<16sHHIQQQIHHHHHH", b"\x7fELF\x02\x01\x01", 2, 62, 1, 0, 64, 0, 0, 64, 56, 4, 0, 0, 0)
    segments = [(1, 4, read_only, 16), (1, 6, writable, 16), (1, 6, 2 * writable, 16), (0x6474E551, 6, 0, 0)]
    return header + b"".join(struct.pack("<IIQQQQQQ", *fields, 0, 0, size, size, 16) for *fields, size in segments)


def elf_32_headers(read_only: int, writable: int) -> bytes:
    header = struct.pack("<16sHHIIIIIHHHHHH", b"\x7fELF\x01\x01\x01", 2, 3, 1, 0, 52, 0, 0, 52, 32, 2, 0, 0, 0)
    segments = [(read_only, 4), (writable, 6)]
    return header + b"".join(struct.pack("<8I", 1, offset, 0, 0, 16, 16, flags, 16) for offset, flags in segments)


def mach_o_headers(read_only: int, writable: int) -> bytes:
    header = struct.pack("<8I", 0xFEEDFACF, 0x0100000C, 0, 2, 2, 144, 0, 0)
    segments = [(b"__TEXT", read_only, 5), (b"__DATA", writable, 3)]
    return header + b"".join(
        struct.pack("<II16sQQQQ4I", 0x19, 72, name, 0, 16, offset, 16, 7, protection, 0, 0)
        for name, offset, protection in segments
    )


def pe_headers(read_only: int, writable: int) -> bytes:
    header = b"MZ".ljust(60, b"\0") + struct.pack("<I4sHHIIIHH", 64, b"PE\0\0", 0x8664, 2, 0, 0, 0, 8, 0) + bytes(8)
    sections = [(b".rdata", read_only, 0x40000040), (b".data", writable, 0xC0000040)]
    return header + b"".join(
        struct.pack("<8s6IHHI", name, 16, 0, 16, offset, 0, 0, 0, 0, flags) for name, offset, flags in sections
    )


HEADERS = (elf_64_headers, elf_32_headers, mach_o_headers, pe_headers)
