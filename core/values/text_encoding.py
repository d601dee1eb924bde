"""Decodes text files that users write in an editor or with shell redirection."""

import codecs


def decode_text(data: bytes) -> str:
    """Decode UTF-8, or UTF-16 with a byte order mark, and convert line endings to LF. Raises UnicodeDecodeError."""
    encoding = "utf-16" if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else "utf-8"
    return data.decode(encoding).removeprefix("\ufeff").replace("\r\n", "\n").replace("\r", "\n")
