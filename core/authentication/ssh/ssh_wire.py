"""A strict reader for the SSH wire format (RFC 4251, section 5) that accepts only canonical encodings."""

from lockwarden.core.authentication.ssh.errors import MalformedError

_UINT32_BYTES = 4
_HIGH_BIT = 0x80


class WireReader:
    """Reads consecutive values. Raises MalformedError, naming `subject`, for truncated or invalid data."""

    def __init__(self, data: bytes, subject: str) -> None:
        self._data, self._offset, self._subject = data, 0, subject

    def read_bytes(self, length: int) -> bytes:
        end = self._offset + length
        if end > len(self._data):
            raise MalformedError(f"{self._subject} is truncated")
        data, self._offset = self._data[self._offset : end], end
        return data

    def read_uint32(self) -> int:
        return int.from_bytes(self.read_bytes(_UINT32_BYTES))

    def read_string(self) -> bytes:
        """Read a length-prefixed byte string."""
        return self.read_bytes(self.read_uint32())

    def read_name(self) -> str:
        """Read a string of visible ASCII characters, such as an algorithm name."""
        data = self.read_string()
        if not data or not data.isascii() or not data.decode("ascii").isprintable() or b" " in data:
            raise MalformedError(f"{self._subject} is malformed: it contains an invalid name field")
        return data.decode("ascii")

    def read_mpint(self) -> int:
        """Read a positive, minimally encoded multiprecision integer."""
        data = self.read_string()
        if not data or data[0] & _HIGH_BIT or not any(data):
            raise MalformedError(f"{self._subject} is malformed: it contains an integer that is not positive")
        if len(data) > 1 and not data[0] and not data[1] & _HIGH_BIT:
            raise MalformedError(f"{self._subject} is malformed: it contains an integer with redundant leading zeros")
        return int.from_bytes(data)

    def expect_end(self) -> None:
        if self._offset != len(self._data):
            raise MalformedError(f"{self._subject} is malformed: it has trailing data")


def encode_ssh_string(value: bytes) -> bytes:
    return len(value).to_bytes(_UINT32_BYTES) + value
