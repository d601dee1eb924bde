"""A strict streaming tar reader that does not write to disk.

Supports POSIX ustar, pax and GNU long names, as written by container build tools. Anything that tar readers could
interpret differently is an error.
"""

import hashlib
from collections.abc import Iterator
from dataclasses import dataclass
from enum import StrEnum
from typing import Final, Protocol

from msgspec import Struct
from msgspec.structs import replace

from lockwarden.core.authentication.archives.oddities import format_member_name
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError

_BLOCK: Final = 512
_MAX_EXTENSION: Final = 1024 * 1024
"""Maximum size in bytes of a long name or pax header."""
_MAX_NAME: Final = 4096
_CHUNK_SIZE: Final = 1024 * 1024
_REGULAR: Final = frozenset({b"0", b"\0", b"7"})
_HINT: Final = "ask the package's publisher to rebuild the archive"


class MemberKind(StrEnum):
    """The supported tar entry types."""

    FILE = "file"
    FOLDER = "folder"
    LINK = "symbolic link"
    HARD_LINK = "hard link"


_KINDS: Final = {b"1": MemberKind.HARD_LINK, b"2": MemberKind.LINK, b"5": MemberKind.FOLDER}


class TarEntry(Struct, frozen=True, kw_only=True):
    name: bytes
    kind: MemberKind
    target: bytes = b""
    """The raw link target."""
    mode: int = 0
    """The raw mode. Some writers include the file type as well as the permissions."""
    digest: bytes = b""
    """The SHA-256 digest of a file's content, if it was hashed."""


class TarSource(Protocol):
    def read(self, size: int) -> bytes:
        """Read exactly `size` bytes, or fewer at the end of the stream."""


@dataclass(slots=True, kw_only=True)
class _Extension:
    """Overrides for the next entry, from pax or GNU headers."""

    name: bytes | None = None
    target: bytes | None = None
    size: int | None = None


def hash_tar_entries(source: TarSource) -> Iterator[TarEntry]:
    """Yield each entry with its digest. Raises the same errors as `read_tar_entries`."""
    for entry, content in read_tar_entries(source):
        if entry.kind is not MemberKind.FILE:
            yield entry
            continue
        digest = hashlib.sha256()
        for chunk in content:
            digest.update(chunk)
        yield replace(entry, digest=digest.digest())


def read_tar_entries(source: TarSource) -> Iterator[tuple[TarEntry, Iterator[bytes]]]:
    """Yield each entry with an iterator over its content, which is valid until the next entry is read.

    Raises ArchiveError if the archive is invalid, truncated or ambiguous.
    """
    extension = _Extension()
    while (header := _read_header(source)) is not None:
        kind = header[156:157]
        size = _parse_number(header[124:136])
        if kind == b"x":
            _apply_pax(_read_extension(source, size), extension)
        elif kind == b"g":
            _check_global(_read_extension(source, size))
        elif kind == b"L":
            extension.name = _read_extension(source, size).rstrip(b"\0")
        elif kind == b"K":
            extension.target = _read_extension(source, size).rstrip(b"\0")
        else:
            entry = _parse_entry(header, extension)
            length = size if extension.size is None else extension.size
            content = _read_content(source, length if entry.kind is MemberKind.FILE else 0, entry.name)
            yield entry, content
            for _ in content:
                pass  # skip unread content
            extension = _Extension()
    if extension != _Extension():
        raise _build_error("the archive is incomplete: it ends after a file's extended header, without the file")


def _read_header(source: TarSource) -> bytes | None:
    """Return the next header, or None at the end of the archive."""
    block = source.read(_BLOCK)
    if not block or not block.strip(b"\0"):
        return None
    if len(block) < _BLOCK:
        raise _build_error("a file header is truncated")
    checksum = _parse_number(block[148:156])
    blanked = block[:148] + b" " * 8 + block[156:]
    if checksum != sum(blanked) and checksum != sum(byte - 256 if byte > 127 else byte for byte in blanked):
        raise _build_error("a file header is corrupt (checksum mismatch)")
    return block


def _parse_entry(header: bytes, extension: _Extension) -> TarEntry:
    name = _parse_name(header) if extension.name is None else extension.name
    type_flag = header[156:157]
    target = _parse_string(header[157:257]) if extension.target is None else extension.target
    if max(len(name), len(target)) > _MAX_NAME:
        raise _build_error(f"a file name or link target is longer than {_MAX_NAME} bytes")
    mode = _parse_number(header[100:108])
    if type_flag in _KINDS:
        # Links and directories have no content, regardless of the declared size.
        return TarEntry(name=name, kind=_KINDS[type_flag], target=target, mode=mode)
    if type_flag not in _REGULAR:
        raise ArchiveError(
            f"cannot unpack “{format_member_name(name)}” because it is not a regular file, directory or link",
            code=ArchiveFault.SPECIAL_FILE,
            hint=_HINT,
        )
    is_directory = type_flag == b"\0" and name.endswith(b"/")
    return TarEntry(name=name, kind=MemberKind.FOLDER if is_directory else MemberKind.FILE, mode=mode)


def _read_content(source: TarSource, size: int, name: bytes) -> Iterator[bytes]:
    remaining = size
    while remaining:
        chunk = source.read(min(remaining, _CHUNK_SIZE))
        if not chunk:
            raise _build_error(f"“{format_member_name(name)}” is truncated")
        yield chunk
        remaining -= len(chunk)
    _skip_padding(source, size)


def _read_extension(source: TarSource, size: int) -> bytes:
    if size > _MAX_EXTENSION:
        raise _build_error(f"a file header of {size} bytes exceeds the limit of {_MAX_EXTENSION} bytes")
    data = source.read(size)
    if len(data) < size:
        raise _build_error("a file header is truncated")
    _skip_padding(source, size)
    return data


def _skip_padding(source: TarSource, size: int) -> None:
    padding = -size % _BLOCK
    if len(source.read(padding)) < padding:
        raise _build_error("the archive is truncated after an entry")


def _parse_name(header: bytes) -> bytes:
    name = _parse_string(header[:100])
    prefix = _parse_string(header[345:500]) if header[257:263] == b"ustar\0" else b""
    return prefix + b"/" + name if prefix else name


def _parse_string(field: bytes) -> bytes:
    return field.partition(b"\0")[0]


def _parse_number(field: bytes) -> int:
    """Parse an octal number, or the binary encoding that GNU tar uses for large numbers."""
    if field[0] & 0x80:
        if field[0] & 0x40:
            raise _build_error("a file header contains a negative number")
        return int.from_bytes(bytes([field[0] & 0x3F]) + field[1:], "big")
    digits = field.strip(b" \0")
    if digits.strip(b"01234567"):
        raise _build_error("a file header contains an invalid number")
    return int(digits or b"0", 8)


def _parse_pax_records(data: bytes) -> Iterator[tuple[bytes, bytes]]:
    """Parse newline-terminated `LENGTH NAME=VALUE` records."""
    offset = 0
    while offset < len(data):
        length_text, space, _ = data[offset : offset + 20].partition(b" ")
        if not space or not length_text.isdigit():
            raise _build_error("an extended (pax) file header is malformed")
        end = offset + int(length_text)
        record = data[offset + len(length_text) + 1 : end]
        name, equals, value = record[:-1].partition(b"=")
        if end > len(data) or not record.endswith(b"\n") or not equals or not name:
            raise _build_error("an extended (pax) file header is malformed")
        yield name, value
        offset = end


def _apply_pax(data: bytes, extension: _Extension) -> None:
    for name, value in _parse_pax_records(data):
        _reject_sparse(name)
        if name == b"path":
            extension.name = value
        elif name == b"linkpath":
            extension.target = value
        elif name == b"size":
            if not value.isdigit() or len(value) > 19:
                raise _build_error("an extended (pax) file header has an invalid file size")
            extension.size = int(value)


def _check_global(data: bytes) -> None:
    """Reject a global header that sets names or sizes, because tar readers disagree about its effect."""
    for name, _ in _parse_pax_records(data):
        _reject_sparse(name)
        if name in {b"path", b"linkpath", b"size"}:
            raise _build_error(
                "a global (pax) header overrides file names or sizes, so tar tools may unpack different files"
            )


def _reject_sparse(name: bytes) -> None:
    if name.startswith(b"GNU.sparse."):
        raise _build_error("sparse files are not supported, because tar tools interpret them differently")


def _build_error(reason: str) -> ArchiveError:
    return ArchiveError(f"invalid tar archive: {reason}", code=ArchiveFault.BROKEN_TAR, hint=_HINT)
