"""Strict JSON parsing for signed evidence.

Input that parsers could interpret differently is rejected: duplicate keys, invalid UTF-8, NaN or Infinity, and trailing
data. For documents that Terraform also reads, use `core/values/go_json.py`.
"""

import base64
import binascii
import json
import re
from typing import Any, Final, NoReturn

MAX_DEPTH: Final = 32
MAX_VALUES: Final = 20_000
"""Estimated by counting commas and opening brackets."""
_STANDARD_BASE64: Final = re.compile(r"[A-Za-z0-9+/]*={0,2}")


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
        value = json.loads(text, object_pairs_hook=_reject_duplicate_keys, parse_constant=_reject_constant)
    except EvidenceError:
        raise
    except RecursionError as error:  # pragma: no cover - the limit depends on the stack size
        raise EvidenceError("contains JSON that is nested too deeply") from error
    except ValueError as error:
        raise EvidenceError("is not valid JSON") from error
    if not isinstance(value, dict):
        raise EvidenceError("is not a JSON object")
    _check_depth(value)
    return value


def _reject_duplicate_keys(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    members = dict(pairs)
    if len(members) != len(pairs):
        raise EvidenceError("has a duplicate key in a JSON object")
    return members


def _reject_constant(name: str) -> NoReturn:
    raise EvidenceError(f"contains {name}, which is not a valid JSON number")


def _check_depth(value: Any, depth: int = 1) -> None:
    if depth > MAX_DEPTH:
        raise EvidenceError("contains JSON that is nested too deeply")
    for child in value.values() if isinstance(value, dict) else value if isinstance(value, list) else ():
        _check_depth(child, depth + 1)


def get_member(parent: dict[str, Any], name: str) -> Any:
    """Look up a key case-insensitively, as Go does. Returns None if it is missing.

    Raises EvidenceError if more than one key matches.
    """
    values = [value for key, value in parent.items() if key.lower() == name]
    if len(values) > 1:
        raise EvidenceError(f"has duplicate “{name}” keys that differ only in case")
    return values[0] if values else None


def get_object_member(parent: dict[str, Any], name: str) -> dict[str, Any]:
    """Look up a required object. Raises EvidenceError."""
    value = get_member(parent, name)
    if not isinstance(value, dict):
        raise EvidenceError(f"has no “{name}” object")
    return value


def decode_standard_base64(text: Any, field: str) -> bytes:
    """Decode padded standard base64. Raises EvidenceError."""
    if isinstance(text, str) and _STANDARD_BASE64.fullmatch(text):
        try:
            return base64.b64decode(text, validate=True)
        except binascii.Error:
            pass
    raise EvidenceError(f"has a {field} that is not valid standard base64")


def decode_any_base64(text: Any, field: str) -> bytes:
    """Decode standard or URL-safe base64 with optional padding, as protobuf JSON and DSSE allow.

    Raises EvidenceError.
    """
    if isinstance(text, str) and text.isascii():
        standard = text.translate({ord("-"): "+", ord("_"): "/"})
        unpadded = standard.rstrip("=")
        padded = unpadded + "=" * (-len(unpadded) % 4)
        if _STANDARD_BASE64.fullmatch(padded) and standard in {unpadded, padded}:
            return base64.b64decode(padded, validate=True)
    raise EvidenceError(f"has a {field} that is not valid base64")
