"""Decodes text files that users write in an editor or with shell redirection."""

import codecs
from typing import Final

BYTE_ORDER_MARK: Final = "\ufeff"


def decode_text(data: bytes, errors: str = "strict") -> str:
    """Like `decode_unicode`, and convert line endings to LF."""
    return decode_unicode(data, errors).replace("\r\n", "\n").replace("\r", "\n")


def decode_unicode(data: bytes, errors: str = "strict") -> str:
    """Decode UTF-8, or UTF-16 with a byte order mark. Raises UnicodeDecodeError if `errors` is strict."""
    return data.decode("utf-16" if is_utf16(data) else "utf-8-sig", errors)


def convert_to_utf8(data: bytes) -> bytes:
    """Return the result of `decode_text` for a reader that takes bytes. Invalid bytes are replaced."""
    return decode_text(data, errors="replace").encode()


def is_utf16(data: bytes) -> bool:
    return data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))


def find_text_start(text: str) -> int:
    """Return the offset after the byte order mark, for a parser whose offsets must match the file."""
    return len(BYTE_ORDER_MARK) if text.startswith(BYTE_ORDER_MARK) else 0


def split_byte_order_mark(data: bytes) -> tuple[bytes, bytes]:
    """Return the mark, if any, and the rest. An edit of the first line must leave the mark in front."""
    rest = data.removeprefix(codecs.BOM_UTF8)
    return data[: len(data) - len(rest)], rest
