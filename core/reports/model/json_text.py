"""Serialise JSON reports."""

import io
import json
from typing import Any

import msgspec

from lockwarden.core.values.hints import encode_hint

Json = dict[str, Any]


def format_json(document: msgspec.Struct | Json) -> str:
    """Return indented JSON in field order, with a final newline.

    The output is printable ASCII, so untrusted text cannot control a terminal (`json` alone leaves DEL unescaped). It
    cannot contain CI log commands either: `##` is escaped, and string content never starts a line.
    """
    plain = msgspec.to_builtins(document, enc_hook=encode_hint)  # msgspec's encoder rejects lone surrogates
    text = json.dumps(plain, ensure_ascii=True)
    try:
        text = msgspec.json.format(text, indent=2)
    except msgspec.DecodeError:  # msgspec cannot parse an escaped lone surrogate
        indented = io.StringIO()
        json.dump(plain, indented, indent=2, ensure_ascii=True)
        text = indented.getvalue()
    return text.replace("\x7f", "\\u007f").replace("##", "#\\u0023") + "\n"
