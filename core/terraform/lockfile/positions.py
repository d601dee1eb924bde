"""Lossless decoding of lock files, and conversion of offsets to line numbers."""

from bisect import bisect_left

from msgspec import Struct


class Lines(Struct, frozen=True):
    """An index of line feed offsets. As in HCL, a lone carriage return does not end a line."""

    feeds: tuple[int, ...]

    @classmethod
    def of(cls, text: str) -> Lines:
        offsets = []
        offset = text.find("\n")
        while offset >= 0:
            offsets.append(offset)
            offset = text.find("\n", offset + 1)
        return cls(tuple(offsets))

    def get_line(self, offset: int) -> int:
        """Return the 1-based line number of an offset. A line feed belongs to the line it ends."""
        return bisect_left(self.feeds, offset) + 1

    def get_line_start(self, offset: int) -> int:
        index = bisect_left(self.feeds, offset)
        return self.feeds[index - 1] + 1 if index else 0


def decode(data: bytes) -> str:
    """Decode UTF-8 losslessly, mapping invalid bytes to lone surrogates."""
    return data.decode("utf-8", "surrogateescape")


def encode(text: str) -> bytes:
    """Encode text as UTF-8, restoring any invalid bytes preserved by `decode`."""
    return text.encode("utf-8", "surrogateescape")
