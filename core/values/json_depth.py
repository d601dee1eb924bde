"""Limit the nesting of JSON before decoding it.

The decoders' own limit depends on the size of the stack, so it differs between machines.
"""

from typing import Final

MAX_JSON_DEPTH: Final = 256
"""Low enough for code that walks a decoded value with two Python frames per level."""
_QUOTE: Final = ord('"')
_OTHER_BYTES: Final = bytes(byte for byte in range(256) if byte not in b'"[]{}')


def check_json_depth(document: bytes | str) -> None:
    """Raise RecursionError, as the decoders do, if the first array or object is nested too deeply.

    The syntax is left to the decoder.
    """
    if isinstance(document, str):
        document = document.encode(errors="replace")
    depth, is_in_string = 0, False
    for byte in _extract_delimiters(document):
        if byte == _QUOTE:
            is_in_string = not is_in_string
        elif is_in_string:
            continue
        elif byte in b"[{":
            depth += 1
            if depth > MAX_JSON_DEPTH:
                raise RecursionError(f"JSON is nested more than {MAX_JSON_DEPTH} levels deep")
        else:
            depth -= 1
            if depth <= 0:
                return  # The clients ignore what follows the first value of a response.


def _extract_delimiters(document: bytes) -> bytes:
    """Return the brackets, and the quotes around those that are in a string."""
    if b"\\" in document:
        document = document.replace(b"\\\\", b"").replace(b'\\"', b"")
    return document.translate(None, _OTHER_BYTES).replace(b'""', b"")
