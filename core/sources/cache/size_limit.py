"""Parse the size limit of the package cache."""

from collections.abc import Mapping
from typing import Final

from lockwarden.core.values.errors import InputError
from lockwarden.core.values.text.late_patterns import LazyPattern
from lockwarden.core.values.text.printable import escape_controls

CACHE_SIZE_VARIABLE: Final = "LOCKWARDEN_CACHE_SIZE"
DEFAULT_CACHE_SIZE: Final = 10 * 1024**3
_SIZE: Final = LazyPattern(r"(?i)\s*(?P<number>[0-9]{1,9}(?:\.[0-9]{1,9})?)\s*(?P<prefix>[kmgt]i?)b?\s*\Z")
_PREFIXES: Final = "kmgt"


def parse_cache_size(text: str) -> int:
    """Return the bytes in a size such as `500MB`, `2 GiB` or `0`. Raises InputError."""
    if text.strip() == "0":
        return 0
    match = _SIZE.match(text)
    if match is None:
        raise InputError(
            f"invalid size “{escape_controls(text[:40])}”", hint="use a size with a unit, such as 500MB or 2GiB, or 0"
        )
    prefix = match["prefix"].lower()
    base = 1024 if prefix.endswith("i") else 1000
    return int(float(match["number"]) * base ** (_PREFIXES.index(prefix[0]) + 1))


def read_cache_size(environ: Mapping[str, str], setting: int | None) -> int:
    """Return the limit from the environment, or else the user's `setting` or the default. Raises InputError."""
    if text := environ.get(CACHE_SIZE_VARIABLE):
        try:
            return parse_cache_size(text)
        except InputError as error:
            raise InputError(f"{CACHE_SIZE_VARIABLE}: {error.message}", hint=error.hint) from error
    return DEFAULT_CACHE_SIZE if setting is None else setting
