"""Hash the deflated members of a zip archive while it is still being downloaded.

The central directory arrives last, so the local headers serve as a guess of where the members are. Each result
describes only a byte range. Inspection uses it if the central directory names exactly that range, and otherwise reads
the member itself. Inspection also reports all errors.
"""

import contextlib
import os
import struct
import threading
from collections.abc import Callable, Iterator
from typing import Final

from isal import igzip_lib, isal_zlib

from lockwarden.core.authentication.archives.content import (
    HashedRange,
    HashedRanges,
    MemberError,
    ReadingStoppedError,
    UnpackBudget,
    hash_chunks,
)
from lockwarden.core.authentication.archives.directory import DEFLATED
from lockwarden.core.authentication.archives.facts import ArchiveLimits
from lockwarden.core.authentication.archives.streams import PIECE

_SIGNATURE: Final = b"PK\x03\x04"
_HEADER: Final = struct.Struct("<8xH8xI4x2H")
"""The method, compressed size, name length and extra length in a local header."""
_MAX_DESCRIPTOR_SIZE: Final = 24
_MAX_MEMBERS: Final = 100
_READ_SIZE: Final = 256 * 1024
_POLL_SECONDS: Final = 0.05


class Prehasher:
    """Follows an append-only file in a thread. Call `close` before closing the file."""

    def __init__(self, file: int, limits: ArchiveLimits) -> None:
        self._file = file
        self._size = 0
        self._complete = self._closed = False
        self._changed = threading.Condition()
        self._ranges: dict[tuple[int, int], HashedRange] = {}
        # Give up well below the ratio limit, so that inspection decides the borderline cases.
        self._budget = UnpackBudget(
            max_size=limits.unpacked_size,
            max_ratio=limits.ratio // 2,
            ratio_floor=limits.ratio_floor // 2,
            stop=lambda: self._closed,
        )
        self._thread = threading.Thread(target=self._run, name="prehasher", daemon=True)
        self._thread.start()

    def advance(self, size: int, *, complete: bool = False) -> None:
        """Announce that the first `size` bytes have been written."""
        with self._changed:
            self._size, self._complete = size, complete
            self._changed.notify()

    def finish(self, stop: Callable[[], bool]) -> HashedRanges:
        """Wait until the rest of the file is hashed or `stop` returns true, and return the results."""
        self.advance(self._size, complete=True)
        while self._thread.is_alive() and not stop():
            self._thread.join(_POLL_SECONDS)
        self.close()
        return self._ranges

    def close(self) -> None:
        """Stop the thread after its current chunk."""
        self._closed = True
        self.advance(self._size, complete=True)
        self._thread.join()

    def _run(self) -> None:
        invalid_data: type[Exception] = igzip_lib.IsalError  # type: ignore[assignment]  # its stub declares an instance
        offset = 0
        with contextlib.suppress(OSError, EOFError, MemberError, ReadingStoppedError, struct.error, invalid_data):
            for _ in range(_MAX_MEMBERS):
                data = self._read(offset, _MAX_DESCRIPTOR_SIZE + _HEADER.size)
                if (gap := data.find(_SIGNATURE)) < 0:
                    return
                method, compressed_size, name_length, extra_length = _HEADER.unpack_from(data, gap)
                start = offset + gap + _HEADER.size + name_length + extra_length
                offset = self._hash_stream(start) if method == DEFLATED else start + compressed_size

    def _hash_stream(self, start: int) -> int:
        """Hash the deflate stream at `start` and return the offset of its end."""
        decompressor = isal_zlib.decompressobj(wbits=-15)
        end, size, crc = start, 0, 0

        def inflate() -> Iterator[bytes]:
            nonlocal end, size, crc
            while not decompressor.eof:
                if not (data := decompressor.unconsumed_tail):
                    data = self._read(end, _READ_SIZE)
                    end += len(data)
                    self._budget.consumed += len(data)
                chunk = decompressor.decompress(data, PIECE)
                if not data and not chunk:
                    raise EOFError
                self._budget.spend(len(chunk))
                size, crc = size + len(chunk), isal_zlib.crc32(chunk, crc)
                yield chunk

        digest = hash_chunks(inflate())
        end -= len(decompressor.unused_data)
        self._budget.consumed -= len(decompressor.unused_data)
        self._ranges[start, end] = HashedRange(digest=digest, size=size, crc=crc)
        return end

    def _read(self, offset: int, size: int) -> bytes:
        with self._changed:
            self._changed.wait_for(lambda: self._complete or offset + size <= self._size)
        return os.pread(self._file, size, offset)
