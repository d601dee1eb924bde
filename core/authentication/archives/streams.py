"""Stream decompressors that yield chunks of bounded size, whatever the compression ratio."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterator
from typing import TYPE_CHECKING, Final, Protocol

from isal import igzip_lib, isal_zlib

if TYPE_CHECKING:
    import bz2
    import lzma

PIECE: Final = 1024 * 1024
"""Maximum chunk size in bytes."""
_GZIP: Final = 31
_XZ_MEMORY: Final = 256 * 1024 * 1024
"""The decoder's memory limit. The largest xz preset needs 65 MiB."""


class DamagedStreamError(Exception):
    """The compressed data is corrupt."""


class _Decompressor(Protocol):
    """The interface shared by the zlib, bz2 and lzma decompressors."""

    @property
    def eof(self) -> bool: ...

    @property
    def unused_data(self) -> bytes: ...

    def decompress(self, data: bytes, max_length: int, /) -> bytes: ...


class CompressedStream(ABC):
    """Decompresses a single stream and retains any data that follows it."""

    _reader: _Decompressor
    _error_type: type[Exception]

    @property
    def ended(self) -> bool:
        return self._reader.eof

    @property
    def unused_data(self) -> bytes:
        """The input that follows the end of the stream."""
        return self._reader.unused_data

    def decompress(self, data: bytes) -> Iterator[bytes]:
        """Decompress more input into chunks of at most `PIECE` bytes. Raises DamagedStreamError."""
        pending: bytes | None = data
        while pending is not None and not self.ended:
            try:
                chunk = self._reader.decompress(pending, PIECE)
            except self._error_type as error:
                raise DamagedStreamError from error
            pending = self._get_pending_input(chunk)
            if chunk:
                yield chunk

    @abstractmethod
    def _get_pending_input(self, chunk: bytes) -> bytes | None:
        """Return the input for the next call, or None if more of the stream is needed."""


class GzipStream(CompressedStream):
    """A member of a gzip file."""

    _error_type = igzip_lib.IsalError  # type: ignore[assignment]  # its stub declares an instance

    def __init__(self) -> None:
        self._reader = self._decompressor = isal_zlib.decompressobj(wbits=_GZIP)

    def _get_pending_input(self, chunk: bytes) -> bytes | None:
        tail = self._decompressor.unconsumed_tail
        return tail if tail or len(chunk) == PIECE else None


class _StandardStream(CompressedStream):
    """Wraps a standard library decompressor, which buffers unconsumed input itself."""

    def __init__(self, reader: bz2.BZ2Decompressor | lzma.LZMADecompressor, error_type: type[Exception]) -> None:
        self._reader = self._decompressor = reader
        self._error_type = error_type

    def _get_pending_input(self, chunk: bytes) -> bytes | None:  # noqa: ARG002
        return None if self._decompressor.needs_input else b""


def bzip2_stream() -> CompressedStream:
    import bz2  # few commands need it

    return _StandardStream(bz2.BZ2Decompressor(), OSError)


def xz_stream() -> CompressedStream:
    """Create an xz decompressor with a memory limit."""
    import lzma  # few commands need it

    return _StandardStream(lzma.LZMADecompressor(format=lzma.FORMAT_XZ, memlimit=_XZ_MEMORY), lzma.LZMAError)
