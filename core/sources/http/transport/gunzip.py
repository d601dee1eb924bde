"""Multi-member gzip decoding. Imported only when a server sends gzip."""

from collections.abc import Iterator

from lockwarden.core.authentication.archives.streams import DamagedStreamError, GzipStream

__all__ = ["DamagedStreamError", "Gunzip"]


class Gunzip:
    """Decodes concatenated gzip members as one stream."""

    def __init__(self) -> None:
        self._member = GzipStream()
        self._started = False

    @property
    def complete(self) -> bool:
        """Whether the input so far ends on a member boundary."""
        return self._member.ended or not self._started

    def feed(self, data: bytes) -> Iterator[bytes]:
        """Decompress more input. Raises DamagedStreamError."""
        while data:
            self._started = True
            if self._member.ended:
                self._member = GzipStream()
            yield from self._member.decompress(data)
            data = self._member.unused_data
