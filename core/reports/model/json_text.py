"""Serialise JSON reports."""

import io
import json
import re
from collections.abc import Iterator
from itertools import batched, chain
from typing import Any, Final

import msgspec

from lockwarden.core.values.hints import encode_hint

Json = dict[str, Any]
_ENCODER: Final = msgspec.json.Encoder(enc_hook=encode_hint)
_NOT_ASCII: Final = re.compile(rb"[\x80-\xff]+")
MAX_PIECE_BYTES: Final = 16 * 1024
_PIECES_PER_STEP: Final = 64
_CLOSING: Final = {"[": "]", "{": "}"}


def _escape(match: re.Match[bytes]) -> bytes:
    return json.dumps(match[0].decode()).strip('"').encode()


def format_json(document: object) -> str:
    """Return indented JSON in field order, with a final newline.

    The output is printable ASCII, so untrusted text cannot control a terminal (`json` alone leaves DEL unescaped). It
    cannot contain CI log commands either: `##` is escaped, and string content never starts a line.
    """
    return "".join(iter(JsonText(document)))  # Without `iter`, `join` would ask for the length.


class JsonText:
    """The text of `format_json`, in pieces. A report can have 50 MB, so it is indented only while it is written."""

    def __init__(self, document: object) -> None:
        self._content: bytes | str
        """Compact JSON, or the finished text."""
        try:
            self._content = _ENCODER.encode(document)
        except UnicodeEncodeError:  # msgspec rejects lone surrogates, which the much slower `json` can escape
            indented = io.StringIO()
            json.dump(msgspec.to_builtins(document, enc_hook=encode_hint), indented, indent=2, ensure_ascii=True)
            self._content = indented.getvalue().replace("\x7f", "\\u007f").replace("##", "#\\u0023") + "\n"

    def __iter__(self) -> Iterator[str]:
        if isinstance(self._content, str):
            yield self._content
        elif len(self._content) <= MAX_PIECE_BYTES:
            yield _indent(self._content) + "\n"
        else:
            pieces = chain(_iter_pieces(msgspec.Raw(self._content), "\n"), ["\n"])
            yield from map("".join, batched(pieces, _PIECES_PER_STEP, strict=False))

    def __len__(self) -> int:
        """Return the number of characters."""
        return sum(len(piece) for piece in self)


def _iter_pieces(value: msgspec.Raw, newline: str) -> Iterator[str]:
    """Indent a large list or object one member at a time. `newline` includes the value's own indentation."""
    opening = chr(memoryview(value)[0])
    if len(value) <= MAX_PIECE_BYTES or opening not in _CLOSING:
        yield _indent(bytes(value)).replace("\n", newline)
        return
    inner_newline = f"{newline}  "
    separator = opening
    for label, member in _split_members(value, is_object=opening == "{"):
        yield f"{separator}{inner_newline}{label}"
        yield from _iter_pieces(member, inner_newline)
        separator = ","
    yield f"{newline}{_CLOSING[opening]}"


def _split_members(value: msgspec.Raw, *, is_object: bool) -> list[tuple[str, msgspec.Raw]]:
    """Return each member's key and colon, if it has one, and a view of its value."""
    if not is_object:
        return [("", element) for element in msgspec.json.decode(value, type=list[msgspec.Raw])]
    members = msgspec.json.decode(value, type=dict[str, msgspec.Raw])
    return [(f"{_indent(_ENCODER.encode(key))}: ", member) for key, member in members.items()]


def _indent(compact: bytes) -> str:
    if not compact.isascii():
        compact = _NOT_ASCII.sub(_escape, compact)
    compact = compact.replace(b"\x7f", b"\\u007f").replace(b"##", b"#\\u0023")
    return msgspec.json.format(compact, indent=2).decode()
