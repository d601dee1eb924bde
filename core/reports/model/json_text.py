"""Serialise JSON reports."""

import codecs
import io
import json
from typing import Any, Final

import msgspec

from lockwarden.core.values.hints import encode_hint

Json = dict[str, Any]
_ENCODER: Final = msgspec.json.Encoder(enc_hook=encode_hint)
_ESCAPE_AS_JSON: Final = "lockwarden.json"


def _escape_as_json(error: UnicodeError) -> tuple[str, int]:
    """Replace the characters that an ASCII encoder rejected with JSON escape sequences."""
    if not isinstance(error, UnicodeEncodeError):
        raise error
    return json.dumps(error.object[error.start : error.end]).strip('"'), error.end


codecs.register_error(_ESCAPE_AS_JSON, _escape_as_json)


def format_json(document: object) -> str:
    """Return indented JSON in field order, with a final newline.

    The output is printable ASCII, so untrusted text cannot control a terminal (`json` alone leaves DEL unescaped). It
    cannot contain CI log commands either: `##` is escaped, and string content never starts a line.
    """
    try:
        text = msgspec.json.format(_ENCODER.encode(document), indent=2).decode()
    except UnicodeEncodeError:  # msgspec rejects lone surrogates, which the much slower `json` can escape
        indented = io.StringIO()
        json.dump(msgspec.to_builtins(document, enc_hook=encode_hint), indented, indent=2, ensure_ascii=True)
        text = indented.getvalue()
    if not text.isascii():
        text = text.encode("ascii", _ESCAPE_AS_JSON).decode("ascii")
    return text.replace("\x7f", "\\u007f").replace("##", "#\\u0023") + "\n"
