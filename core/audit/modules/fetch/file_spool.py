"""Hold the configuration files of downloaded packages in one anonymous temporary file.

Most files of a package, such as its examples, are never used. They cannot be discarded, because a nested call may
name any directory of the package. Only the files that a call uses are loaded into memory.
"""

import os
import tempfile
import threading
import weakref
import zlib
from collections.abc import Iterable, Iterator, Mapping
from typing import IO, NamedTuple

from lockwarden.core.system.processes import get_temp_dir


class _Extent(NamedTuple):
    offset: int
    length: int


class FileSpool:
    """Methods block, and are safe to call from several threads. The file is closed with its last user."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._file: IO[bytes] | None = None

    def add(self, files: Iterable[tuple[str, bytes | None]]) -> SpooledFiles:
        """Store a package's files, one at a time. Raises OSError."""
        extents: dict[str, _Extent | None] = {}
        size = 0
        for name, data in files:
            extents[name] = None if data is None else self._append(zlib.compress(data, level=1))
            size += len(data or b"")
        return SpooledFiles(self, extents, size)

    def read(self, extent: _Extent) -> bytes:
        return zlib.decompress(os.pread(self._open().fileno(), extent.length, extent.offset))

    def _append(self, data: bytes) -> _Extent:
        with self._lock:
            file = self._open()
            extent = _Extent(file.tell(), len(data))
            file.write(data)
            file.flush()
        return extent

    def _open(self) -> IO[bytes]:
        if self._file is None:
            self._file = tempfile.TemporaryFile(dir=get_temp_dir())  # noqa: SIM115 - closed by the finalizer
            weakref.finalize(self, self._file.close)
        return self._file


class SpooledFiles(Mapping[str, bytes | None]):
    """The `PackageFiles` of one package."""

    def __init__(self, spool: FileSpool, extents: Mapping[str, _Extent | None], size: int) -> None:
        self._spool = spool
        self._extents = extents
        self.size = size
        """Total bytes, uncompressed."""

    def __getitem__(self, name: str) -> bytes | None:
        extent = self._extents[name]
        return None if extent is None else self._spool.read(extent)

    def __iter__(self) -> Iterator[str]:
        return iter(self._extents)

    def __len__(self) -> int:
        return len(self._extents)
