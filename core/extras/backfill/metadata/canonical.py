"""The registry's canonical JSON format: Go's encoding/json, two-space indent, no final newline."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Final

import msgspec

from lockwarden.core.values.json_depth import check_json_depth

_ESCAPED: Final = {"<": "\\u003c", ">": "\\u003e", "&": "\\u0026", "\u2028": "\\u2028", "\u2029": "\\u2029"}
"""These characters occur only inside strings, so a global replacement is safe."""
FILE_KEYS: Final = ("repository", "versions", "versions_errors", "warnings")
VERSION_KEYS: Final = ("version", "protocols", "shasums_url", "shasums_signature_url", "targets", "discovered")
TARGET_KEYS: Final = ("os", "arch", "filename", "download_url", "shasum", "h1", "size")
ERROR_KEYS: Final = ("version", "message", "utc_time")


def is_canonical(data: bytes) -> bool:
    """Return whether the registry's tools would format the file identically. Key order is not checked."""
    try:
        check_json_depth(data)
        text = msgspec.json.format(msgspec.json.encode(msgspec.json.decode(data)), indent=2).decode("utf-8")
    except msgspec.MsgspecError, UnicodeError, OverflowError, RecursionError:
        return False
    for char, escape in _ESCAPED.items():
        text = text.replace(char, escape)
    return text.encode("utf-8") == data


def find_key_anomalies(data: bytes) -> tuple[str, ...]:
    """Describe the unknown and misordered keys in a parseable metadata file."""
    return tuple(dict.fromkeys(_check_document_keys(msgspec.json.decode(data))))


def _check_document_keys(document: Any) -> Iterator[str]:
    yield from _check_keys(document, FILE_KEYS, "the metadata file")
    for version in _as_list(document.get("versions")):
        yield from _check_keys(version, VERSION_KEYS, "a `versions` entry")
        for target in _as_list(version.get("targets")):
            yield from _check_keys(target, TARGET_KEYS, "a `targets` entry")
    for error in _as_list(document.get("versions_errors")):
        yield from _check_keys(error, ERROR_KEYS, "a `versions_errors` entry")


def _as_list(value: Any) -> Sequence[Any]:
    return value if isinstance(value, list) else ()


def _check_keys(value: Mapping[str, Any], expected: Sequence[str], subject: str) -> Iterator[str]:
    names = list(value)
    for name in names:
        if name not in expected:
            kind = "a wrongly capitalised" if name.casefold() in expected else "an unknown"
            yield f"{subject} has {kind} JSON key “{name[:80]}”"
    ordered = [name for name in names if name in expected]
    if ordered != sorted(ordered, key=expected.index):
        yield f"{subject} has JSON keys in a different order than the OpenTofu registry's tools write"
