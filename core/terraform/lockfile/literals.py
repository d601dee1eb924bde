"""Decodes and quotes HCL string literals as Terraform and OpenTofu do."""

import re
import unicodedata
from typing import Final

from lockwarden.core.terraform.hcl.writing import escape_hcl_string
from lockwarden.core.values.text.late_patterns import LazyPattern

_ESCAPE: Final = LazyPattern(r"\\u[0-9A-Fa-f]{4}|\\U[0-9A-Fa-f]{8}|\\[nrt\"\\]|\\.|\$\$\{|%%\{", re.DOTALL)
_SIMPLE: Final = {r"\n": "\n", r"\r": "\r", r"\t": "\t", r"\"": '"', r"\\": "\\", "$${": "${", "%%{": "%{"}
_LAST_CODE_POINT: Final = 0x10FFFF
_SURROGATES: Final = range(0xD800, 0xE000)


class InvalidEscapeError(ValueError):
    """An invalid escape sequence at offset `position` in the string."""

    def __init__(self, sequence: str, position: int) -> None:
        super().__init__(f"invalid escape sequence {sequence}")
        self.position = position


def unescape_literal(text: str) -> str:
    """Decode the content of a quoted string without normalising it. Raises InvalidEscapeError."""
    if "\\" not in text and "{" not in text:
        return text
    return _ESCAPE.sub(_decode_escape, text)


def _decode_escape(match: re.Match[str]) -> str:
    sequence = match[0]
    if sequence in _SIMPLE:
        return _SIMPLE[sequence]
    if len(sequence) > len(r"\u"):
        code = int(f"0x{sequence[2:]}", 0)
        if code <= _LAST_CODE_POINT and code not in _SURROGATES:
            return chr(code)
    raise InvalidEscapeError(sequence, match.start())


def normalise_unicode(value: str) -> str:
    """Convert a string to Unicode NFC, as HCL does."""
    return value if value.isascii() else unicodedata.normalize("NFC", value)


def quote_literal(value: str) -> str:
    """Quote a value as `init` does, leaving printable Unicode unescaped."""
    if value.isascii() and value.isprintable() and not any(char in value for char in '"\\{'):
        return f'"{value}"'
    return f'"{escape_hcl_string(value).replace("${", "$${").replace("%{", "%%{")}"'
