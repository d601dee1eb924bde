"""Strict JSON parsing for signed evidence.

Input that parsers could interpret differently is rejected: duplicate keys, invalid UTF-8, NaN or Infinity, and trailing
data. For documents that Terraform also reads, use `core/values/go_json.py`.
"""

from __future__ import annotations

import base64
import binascii
import json
import re
from typing import Any, Final, NoReturn

MAX_DEPTH: Final = 32
MAX_VALUES: Final = 20_000
"""Estimated by counting commas and opening brackets."""
_STANDARD: Final = re.compile(r"[A-Za-z0-9+/]*={0,2}")


class EvidenceError(ValueError):
    """The evidence is malformed. The message has no subject, so callers prefix one, such as "the bundle"."""


def read_object(data: bytes) -> dict[str, Any]:
    """Parse exactly one JSON object. Raises EvidenceError."""
    try:
        text = data.decode("utf-8")
    except UnicodeDecodeError as error:
        raise EvidenceError("is not valid UTF-8") from error
    if sum(text.count(delimiter) for delimiter in ",[{") > MAX_VALUES:
        raise EvidenceError(f"has more than {MAX_VALUES} JSON values")
    try:
        value = json.loads(text, object_pairs_hook=_once, parse_constant=_no_number)
    except EvidenceError:
        raise
    except RecursionError as error:
        raise EvidenceError("contains JSON that is nested too deeply") from error
    except ValueError as error:
        raise EvidenceError("is not valid JSON") from error
    if not isinstance(value, dict):
        raise EvidenceError("is not a JSON object")
    _check_depth(value)
    return value


def _once(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    members = dict(pairs)
    if len(members) != len(pairs):
        raise EvidenceError("has a duplicate key in a JSON object")
    return members


def _no_number(name: str) -> NoReturn:
    raise EvidenceError(f"contains {name}, which is not a valid JSON number")


def _check_depth(value: Any, depth: int = 1) -> None:
    if depth > MAX_DEPTH:
        raise EvidenceError("contains JSON that is nested too deeply")
    for child in value.values() if isinstance(value, dict) else value if isinstance(value, list) else ():
        _check_depth(child, depth + 1)


def member(holder: dict[str, Any], name: str) -> Any:
    """Look up a key case-insensitively, as Go does. Returns None if it is missing.

    Raises EvidenceError if more than one key matches.
    """
    values = [value for key, value in holder.items() if key.lower() == name]
    if len(values) > 1:
        raise EvidenceError(f"has duplicate “{name}” keys that differ only in case")
    return values[0] if values else None


def object_in(holder: dict[str, Any], name: str) -> dict[str, Any]:
    """Look up a required object. Raises EvidenceError."""
    value = member(holder, name)
    if not isinstance(value, dict):
        raise EvidenceError(f"has no “{name}” object")
    return value


def standard_base64(text: Any, what: str) -> bytes:
    """Decode padded standard base64. Raises EvidenceError."""
    if isinstance(text, str) and _STANDARD.fullmatch(text):
        try:
            return base64.b64decode(text, validate=True)
        except binascii.Error:
            pass
    raise EvidenceError(f"has a {what} that is not valid standard base64")


def any_base64(text: Any, what: str) -> bytes:
    """Decode standard or URL-safe base64 with optional padding, as protobuf JSON and DSSE allow.

    Raises EvidenceError.
    """
    if isinstance(text, str) and text.isascii():
        standard = text.translate({ord("-"): "+", ord("_"): "/"})
        unpadded = standard.rstrip("=")
        padded = unpadded + "=" * (-len(unpadded) % 4)
        if _STANDARD.fullmatch(padded) and standard in {unpadded, padded}:
            return base64.b64decode(padded, validate=True)
    raise EvidenceError(f"has a {what} that is not valid base64")
