"""A strict reader for the SSH wire format (RFC 4251, section 5) that accepts only canonical encodings."""

from __future__ import annotations

from lockwarden.core.signing.ssh.errors import MalformedError

_NUMBER = 4
_HIGH_BIT = 0x80


class WireReader:
    """Reads consecutive values. Raises MalformedError, naming `subject`, for truncated or invalid data."""

    def __init__(self, data: bytes, what: str) -> None:
        self._data, self._at, self._what = data, 0, what

    def raw(self, length: int) -> bytes:
        end = self._at + length
        if end > len(self._data):
            raise MalformedError(f"{self._what} is truncated")
        data, self._at = self._data[self._at : end], end
        return data

    def number(self) -> int:
        return int.from_bytes(self.raw(_NUMBER))

    def string(self) -> bytes:
        """Read a length-prefixed byte string."""
        return self.raw(self.number())

    def name(self) -> str:
        """Read a string of visible ASCII characters, such as an algorithm name."""
        data = self.string()
        if not data or not data.isascii() or not data.decode("ascii").isprintable() or b" " in data:
            raise MalformedError(f"{self._what} contains an invalid name field")
        return data.decode("ascii")

    def positive(self) -> int:
        """Read a positive, minimally encoded multiprecision integer."""
        data = self.string()
        if not data or data[0] & _HIGH_BIT or not any(data):
            raise MalformedError(f"{self._what} contains an integer that is not positive")
        if len(data) > 1 and not data[0] and not data[1] & _HIGH_BIT:
            raise MalformedError(f"{self._what} contains an integer with redundant leading zeros")
        return int.from_bytes(data)

    def end(self) -> None:
        if self._at != len(self._data):
            raise MalformedError(f"{self._what} has trailing data")


def string(value: bytes) -> bytes:
    return len(value).to_bytes(_NUMBER) + value
