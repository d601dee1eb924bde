"""Incremental decompression of concatenated gzip, bzip2 and xz streams, within a resource budget."""

from collections.abc import Callable, Iterable, Iterator, Mapping
from enum import StrEnum
from typing import Final

from lockwarden.core.authentication.archives.content import UnpackBudget
from lockwarden.core.authentication.archives.streams import (
    CompressedStream,
    DamagedStreamError,
    GzipStream,
    bzip2_stream,
    xz_stream,
)
from lockwarden.core.values.archive_faults import ArchiveFault
from lockwarden.core.values.errors import ArchiveError

_MAX_STREAMS: Final = 200_000
"""Maximum streams per file. Block-based compressors write one stream every few tens of kilobytes."""
_HINT: Final = "ask the package's publisher to rebuild the archive"


class Compression(StrEnum):
    GZIP = "gzip"
    BZIP2 = "bzip2"
    XZ = "xz"


class PieceReader:
    """A file-like reader over an iterator of chunks."""

    def __init__(self, pieces: Iterator[bytes]) -> None:
        self._pieces = pieces
        self._buffer = memoryview(b"")

    def read(self, size: int) -> bytes:
        """Read exactly `size` bytes, or fewer at the end of the stream."""
        parts: list[memoryview] = []
        while size:
            if not self._buffer:
                self._buffer = memoryview(next(self._pieces, b""))
                if not self._buffer:
                    break
            part, self._buffer = self._buffer[:size], self._buffer[size:]
            parts.append(part)
            size -= len(part)
        return b"".join(parts)


_STREAMS: Final[Mapping[Compression, Callable[[], CompressedStream]]] = {
    Compression.GZIP: GzipStream,
    Compression.BZIP2: bzip2_stream,
    Compression.XZ: xz_stream,
}


def decompress_streams(
    chunks: Iterable[bytes], compression: Compression, budget: UnpackBudget, *, what: str = "the archive"
) -> Iterator[bytes]:
    """Yield the content of concatenated streams. The caller must charge the output to the budget.

    Raises ArchiveError, naming `what`, if the data is corrupt or truncated, has too many streams, or needs too much
    memory.
    """
    open_stream = _STREAMS[compression]
    stream = open_stream()
    stream_count = 0
    for chunk in chunks:
        data = chunk
        while data:
            if stream.ended or not stream_count:
                stream = open_stream()
                stream_count += 1
            if stream_count > _MAX_STREAMS:
                raise ArchiveError(
                    f"{what} has too many concatenated {compression} streams to unpack safely",
                    code=ArchiveFault.TOO_MANY_MEMBERS,
                    hint=_HINT,
                )
            budget.spend(0)
            try:
                yield from stream.decompress(data)
            except DamagedStreamError as error:
                raise ArchiveError(
                    f"{what} contains corrupt {compression} data", code=ArchiveFault.WRONG_DATA, hint=_HINT
                ) from error
            data = stream.unused_data
    if not stream.ended:
        raise ArchiveError(f"{what} contains truncated {compression} data", code=ArchiveFault.WRONG_DATA, hint=_HINT)
