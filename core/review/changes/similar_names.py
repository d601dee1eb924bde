"""Detect hosts and namespaces that resemble known ones (typosquatting).

A resemblance only warrants a closer look. Only newly added providers are checked.
"""

import unicodedata
from collections.abc import Iterable, Iterator
from typing import Final

from msgspec import Struct

from lockwarden.core.values import ProviderAddress
from lockwarden.core.values.clients import DEFAULT_REGISTRIES

KNOWN_NAMESPACES: Final = frozenset({"hashicorp", "opentofu"})
"""Always compared, in addition to the caller's namespaces."""

_MIN_TYPO_LENGTH: Final = 5
"""Shorter names are one edit apart too often by chance."""
_LOOK_ALIKES: Final = str.maketrans(
    {
        "0": "o",
        "1": "l",
        "3": "e",
        "5": "s",
        "i": "l",
        "-": None,
        "_": None,
        ".": None,
        "а": "a",  # noqa: RUF001 - intentional Cyrillic and Greek letters
        "в": "b",
        "е": "e",  # noqa: RUF001
        "һ": "h",  # noqa: RUF001
        "і": "l",  # noqa: RUF001
        "ј": "j",  # noqa: RUF001
        "к": "k",
        "м": "m",
        "н": "h",
        "о": "o",  # noqa: RUF001
        "р": "p",  # noqa: RUF001
        "с": "c",  # noqa: RUF001
        "т": "t",
        "у": "y",  # noqa: RUF001
        "х": "x",  # noqa: RUF001
        "ѕ": "s",  # noqa: RUF001
        "ӏ": "l",  # noqa: RUF001
        "ԁ": "d",  # noqa: RUF001
        "ԝ": "w",  # noqa: RUF001
        "ı": "l",  # noqa: RUF001
        "ɡ": "g",  # noqa: RUF001
        "α": "a",  # noqa: RUF001
        "ι": "l",  # noqa: RUF001
        "ν": "v",  # noqa: RUF001
        "ο": "o",  # noqa: RUF001
        "ρ": "p",  # noqa: RUF001
        "τ": "t",
    }
)
_LOOK_ALIKE_PAIRS: Final = (("rn", "m"), ("vv", "w"), ("cl", "d"))


class LookalikeName(Struct, frozen=True):
    """A part of an address that looks like a known one."""

    part: str
    """`host` or `namespace`."""
    name: str
    known: str


def find_lookalike_names(
    address: ProviderAddress, *, hosts: Iterable[str] = (), namespaces: Iterable[str] = ()
) -> tuple[LookalikeName, ...]:
    """Return the parts of `address` that resemble, but differ from, a known host or namespace.

    The default registries and `KNOWN_NAMESPACES` are always known.
    """
    return tuple(_iter_lookalikes(address, {*DEFAULT_REGISTRIES, *hosts}, {*KNOWN_NAMESPACES, *namespaces}))


def _iter_lookalikes(address: ProviderAddress, hosts: set[str], namespaces: set[str]) -> Iterator[LookalikeName]:
    for part, name, others in (("host", address.hostname.display, hosts), ("namespace", address.namespace, namespaces)):
        matches = sorted(other for other in others if looks_like(name, other)) if name not in others else []
        if matches:
            yield LookalikeName(part, name, matches[0])


def describe_non_ascii_letters(name: str) -> tuple[str, ...]:
    letters = dict.fromkeys(char for char in name if not char.isascii())
    return tuple(f"{char} is {unicodedata.name(char, f'U+{ord(char):04X}')}" for char in letters)


def looks_like(name: str, other: str) -> bool:
    """Return whether two names differ only by homoglyphs, one typo or a port."""
    if name == other:
        return False
    if _build_skeleton(name) == _build_skeleton(other):
        return True
    return _is_one_edit_apart(*_isolate_difference(name, other))


def _isolate_difference(name: str, other: str) -> tuple[str, str]:
    """Return the only dash-separated part that differs, or both names. This keeps team-a and team-b distinct."""
    parts = list(zip(name.split("-"), other.split("-"), strict=False))
    differing = [pair for pair in parts if pair[0] != pair[1]]
    return differing[0] if name.count("-") == other.count("-") and len(differing) == 1 else (name, other)


def _build_skeleton(name: str) -> str:
    """Normalise homoglyphs and strip the port and separators."""
    decomposed = unicodedata.normalize("NFKD", name.partition(":")[0])
    bare = "".join(char for char in decomposed if not unicodedata.combining(char))
    text = bare.casefold().translate(_LOOK_ALIKES)
    for pair, letter in _LOOK_ALIKE_PAIRS:
        text = text.replace(pair, letter)
    return text


def _is_one_edit_apart(name: str, other: str) -> bool:
    """Return whether the names differ by one insertion, deletion, substitution or transposition.

    A substituted digit is ignored, because names are often numbered.
    """
    short, long = sorted((name, other), key=len)
    if len(short) < _MIN_TYPO_LENGTH:
        return False
    start = next((index for index, (a, b) in enumerate(zip(short, long, strict=False)) if a != b), len(short))
    if len(short) != len(long):
        return short[start:] == long[start + 1 :]
    if short[start].isdigit() and long[start].isdigit():
        return False
    swapped = short[start + 1 : start + 2] + short[start : start + 1]
    return short[start + 1 :] == long[start + 1 :] or (
        swapped == long[start : start + 2] and short[start + 2 :] == long[start + 2 :]
    )
