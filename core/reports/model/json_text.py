"""Serialise JSON reports."""

import io
import json
import re
from typing import Any, Final

import msgspec

from lockwarden.core.values.hints import encode_hint

Json = dict[str, Any]
_ENCODER: Final = msgspec.json.Encoder(enc_hook=encode_hint)
_NOT_ASCII: Final = re.compile(rb"[\x80-\xff]+")


def _escape(match: re.Match[bytes]) -> bytes:
    return json.dumps(match[0].decode()).strip('"').encode()


def format_json(document: object) -> str:
    """Return indented JSON in field order, with a final newline.

    The output is printable ASCII, so untrusted text cannot control a terminal (`json` alone leaves DEL unescaped). It
    cannot contain CI log commands either: `##` is escaped, and string content never starts a line.
    """
    try:
        compact = _ENCODER.encode(document)
    except UnicodeEncodeError:  # msgspec rejects lone surrogates, which the much slower `json` can escape
        indented = io.StringIO()
        json.dump(msgspec.to_builtins(document, enc_hook=encode_hint), indented, indent=2, ensure_ascii=True)
        return indented.getvalue().replace("\x7f", "\\u007f").replace("##", "#\\u0023") + "\n"

    # A report can have 50 MB. Escape it before it is indented, and as bytes, because `str` needs up to four times that.
    if not compact.isascii():
        compact = _NOT_ASCII.sub(_escape, compact)
    compact = compact.replace(b"\x7f", b"\\u007f").replace(b"##", b"#\\u0023")
    encoded = msgspec.json.format(compact, indent=2)
    del compact
    encoded += b"\n"
    return encoded.decode()
