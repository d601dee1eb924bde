"""Accept command-line values in the forms that other tools have taught people to type."""

import re
from collections.abc import Iterable
from typing import Final

_VERSION_SEPARATOR: Final = re.compile(r"==?|@")
_VERSION_PREFIX: Final = re.compile(r"^[vV](?=\d)")


def split_lists(values: Iterable[str]) -> tuple[str, ...]:
    """Split the values of a repeatable option at commas. A value without any item stays, so that it is rejected."""
    items: list[str] = []
    for value in values:
        parts = [part.strip() for part in value.split(",") if part.strip()]
        items += parts or [value]
    return tuple(items)


def split_release(text: str) -> tuple[str, str | None]:
    """Split `PROVIDER=VERSION` or `PROVIDER@VERSION`, and remove a leading `v`. The version is None if absent."""
    name, *version = _VERSION_SEPARATOR.split(text, maxsplit=1)
    if not version:
        return name, None
    return name.strip(), _VERSION_PREFIX.sub("", version[0].strip())
