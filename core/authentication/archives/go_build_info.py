"""Reads Go build information from an executable that is streamed once, with bounded memory.

Go's linker puts the information at the start of a writable segment, aligned to 16 bytes. Since Go 1.18, a 32-byte
header is followed by two length-prefixed strings: the Go version and a table of modules and build settings. Older
headers point to earlier parts of the file, which a stream has already passed.
"""

from collections.abc import Iterable
from typing import Final

from msgspec.structs import replace

from lockwarden.core.authentication.archives.writable_data import HEADERS_SIZE, find_writable_data
from lockwarden.core.values.go_builds import DeclaredBuild, GoBuild, GoModule, MissingBuild

MAX_TABLE_SIZE: Final = 1024 * 1024
"""In bytes. The AWS provider's table has 40 kB."""
_MAX_VERSION_SIZE: Final = 256
_MAX_FALSE_MATCHES: Final = 1_000
"""Keeps the search fast in a file that repeats the magic bytes."""

_MAGIC: Final = b"\xff Go buildinf:"
_ALIGNMENT: Final = 16
_HEADER_SIZE: Final = 32
_POINTER_SIZES: Final = (4, 8)
_HAS_INLINE_STRINGS: Final = 2
_MAX_VARINT_SIZE: Final = 10
_MARKER_SIZE: Final = 16
"""The table is enclosed by two markers of this size."""


class _UnreadableError(Exception):
    def __init__(self, reason: MissingBuild) -> None:
        super().__init__(reason.label)
        self.reason = reason


class _Stream:
    """A forward-only reader that holds little more than one chunk."""

    def __init__(self, chunks: Iterable[bytes]) -> None:
        self._chunks = iter(chunks)
        self._buffer = bytearray()
        self.offset = 0
        """The file offset of the next byte."""

    def _fill(self) -> bool:
        """Buffer another chunk. Return False at the end of the stream."""
        chunk = next(self._chunks, None)
        if chunk is None:
            return False
        self._buffer += chunk
        return True

    def peek(self, size: int) -> bytes:
        """Return the next bytes, or fewer at the end of the stream."""
        while len(self._buffer) < size and self._fill():
            pass
        return bytes(self._buffer[:size])

    def skip(self, size: int) -> None:
        end = self.offset + size
        while self.offset < end and (self._buffer or self._fill()):
            step = min(end - self.offset, len(self._buffer))
            del self._buffer[:step]
            self.offset += step

    def read(self, size: int) -> bytes:
        """Return exactly `size` bytes."""
        data = self.peek(size)
        if len(data) < size:
            raise _UnreadableError(MissingBuild.INVALID)
        self.skip(size)
        return data

    def skip_to(self, pattern: bytes) -> bool:
        """Advance to the next occurrence of `pattern`. Return False if there is none."""
        while (index := self._buffer.find(pattern)) < 0:
            # The pattern may start at the end of this chunk.
            self.skip(len(self._buffer) - len(pattern))
            if not self._fill():
                return False
        self.skip(index)
        return True


def read_go_build(chunks: Iterable[bytes]) -> DeclaredBuild:
    """Return what an executable declares about its build. Chunks after the information are not consumed."""
    stream = _Stream(chunks)
    try:
        # Read-only data can embed another Go program, whose information must not be mistaken for the provider's.
        stream.skip(find_writable_data(stream.peek(HEADERS_SIZE)))
        _skip_past_header(stream)
        go_version = _decode(_read_string(stream, _MAX_VERSION_SIZE))
        if not go_version:
            return MissingBuild.INVALID
        return _parse_table(go_version.removeprefix("go"), _read_string(stream, MAX_TABLE_SIZE))
    except _UnreadableError as error:
        return error.reason


def _skip_past_header(stream: _Stream) -> None:
    for _ in range(_MAX_FALSE_MATCHES):
        if not stream.skip_to(_MAGIC):
            raise _UnreadableError(MissingBuild.NOT_FOUND)
        is_aligned = stream.offset % _ALIGNMENT == 0
        stream.skip(len(_MAGIC))

        # A program that reads build information contains the magic bytes as an ordinary string.
        fields = stream.peek(2)
        is_header = is_aligned and len(fields) == 2 and fields[0] in _POINTER_SIZES
        if not is_header:
            continue
        if not fields[1] & _HAS_INLINE_STRINGS:
            raise _UnreadableError(MissingBuild.OLD_FORMAT)
        stream.skip(_HEADER_SIZE - len(_MAGIC))
        return
    raise _UnreadableError(MissingBuild.INVALID)


def _read_string(stream: _Stream, limit: int) -> bytes:
    size = _read_varint(stream)
    if size > limit:
        raise _UnreadableError(MissingBuild.TOO_LARGE)
    return stream.read(size)


def _read_varint(stream: _Stream) -> int:
    """Read a number that has seven bits per byte, lowest first. The high bit says that another byte follows."""
    number = 0
    for index in range(_MAX_VARINT_SIZE):
        (byte,) = stream.read(1)
        number |= (byte & 0x7F) << (7 * index)
        if byte < 0x80:
            return number
    raise _UnreadableError(MissingBuild.INVALID)


def _parse_table(go_version: str, enclosed: bytes) -> GoBuild:
    table = _decode(enclosed[_MARKER_SIZE:-_MARKER_SIZE])
    # An empty or damaged table must not look like a program without dependencies. A build outside a module has none.
    if not enclosed:
        raise _UnreadableError(MissingBuild.NOT_FOUND)
    if not table.endswith("\n"):
        raise _UnreadableError(MissingBuild.INVALID)

    main_module = ""
    modules: list[GoModule] = []
    settings: dict[str, str] = {}
    previous_kind = ""
    for line in table.split("\n"):
        kind, _, fields = line.partition("\t")
        if kind == "mod":
            main_module = _parse_module(fields).path
        elif kind == "dep":
            modules.append(_parse_module(fields))
        elif kind == "=>" and previous_kind == "dep":
            modules[-1] = replace(modules[-1], replacement=_parse_module(fields))
        elif kind == "=>" and previous_kind != "mod":
            raise _UnreadableError(MissingBuild.INVALID)
        elif kind == "build":
            name, _, value = fields.partition("=")
            settings[name] = value
        previous_kind = kind

    # Go links one version of each module. In a comparison, a repeated path would hide the other entry.
    if len({module.path for module in modules}) < len(modules):
        raise _UnreadableError(MissingBuild.INVALID)
    return GoBuild(
        go_version=go_version,
        main_module=main_module,
        commit=settings.get("vcs.revision", ""),
        has_uncommitted_changes=settings.get("vcs.modified") == "true",
        modules=tuple(modules),
    )


def _parse_module(fields: str) -> GoModule:
    match fields.split("\t"):
        case [path, version] if path:
            return GoModule(path=path, version=version)
        case [path, version, checksum] if path:
            return GoModule(path=path, version=version, checksum=checksum)
        case _:
            raise _UnreadableError(MissingBuild.INVALID)


def _decode(data: bytes) -> str:
    return data.decode("utf-8", "backslashreplace")
