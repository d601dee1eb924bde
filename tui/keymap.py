"""Validate user-defined key bindings."""

from __future__ import annotations

import string
import unicodedata
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from typing import Final

from textual.binding import Binding
from textual.keys import KEY_NAME_REPLACEMENTS, Keys

from lockwarden.core.values.printable import reveal
from lockwarden.tui.screens.bindings import (
    FILES_BINDINGS,
    MODULES_BINDINGS,
    RESOLVING_BINDINGS,
    REVIEW_BINDINGS,
    SIGNING_KEY_BINDINGS,
    SOURCES_BINDINGS,
)

_ALL: Final = (
    *REVIEW_BINDINGS,
    *SIGNING_KEY_BINDINGS,
    *SOURCES_BINDINGS,
    *MODULES_BINDINGS,
    *RESOLVING_BINDINGS,
    *FILES_BINDINGS,
)
BY_NAME: Final[Mapping[str, Binding]] = {binding.id: binding for binding in _ALL if binding.id is not None}
"""The bindings that users can remap."""
_PUNCTUATION: Final = [
    unicodedata.name(character).lower().replace("-", "_").replace(" ", "_") for character in string.punctuation
]
_KEYS: Final = frozenset(
    (*(key.value for key in Keys), *(KEY_NAME_REPLACEMENTS.get(name, name) for name in _PUNCTUATION))
)
_EXAMPLES: Final = (
    "d",
    "ctrl+d",
    "f2",
    "slash",
    "space",
    "enter",
    "escape",
    "tab",
    "home",
    "end",
    "pageup",
    "pagedown",
)
"""Key names to suggest when a key is not recognised."""
_WITH: Final = ("alt+", "shift+", "ctrl+", "super+", "meta+", "hyper+")


class KeymapError(Exception):
    """An invalid keymap entry. `candidates` lists possible corrections for `token`."""

    def __init__(self, entry: str, message: str, *, word: str = "", known: Iterable[str] = ()) -> None:
        super().__init__(message)
        self.entry = entry
        self.message = message
        self.word = word
        self.known = tuple(known)


def checked_keymap(chosen: Mapping[str, str]) -> dict[str, str]:
    """Return the keymap in Textual's format: comma-separated keys by binding ID.

    Raises KeymapError for an unknown ID, an unknown key, or a key bound twice on one screen.
    """
    keymap: dict[str, str] = {}
    for name, text in chosen.items():
        if name not in BY_NAME:
            raise KeymapError(name, "unknown action", word=name, known=BY_NAME)
        keys = [part.strip() for part in text.split(",")] if text != "," else ["comma"]
        for key in keys:
            if not _is_key(key):
                raise KeymapError(name, f"unknown key “{reveal(key)}”", word=key, known=_EXAMPLES)
        keymap[name] = ",".join(keys)
    for name in keymap:
        for key in _keys(name, keymap):
            if others := sorted(other for other in _having(key, name, keymap) if other != name):
                raise KeymapError(name, f"{key} is already bound to {others[0]}; assign a different key to one of them")
    return keymap


def _is_key(key: str) -> bool:
    while (
        stripped := next((key.removeprefix(modifier) for modifier in _WITH if key.startswith(modifier)), key)
    ) != key:
        key = stripped
    return (len(key) == 1 and key.isprintable()) or key in _KEYS


def _keys(name: str, keymap: Mapping[str, str]) -> Iterator[str]:
    """Yield Textual's names for the keys bound to an action."""
    text = keymap.get(name) or BY_NAME[name].key
    for binding in Binding.make_bindings([Binding(text, "none", "")]):
        yield binding.key


def _having(key: str, name: str, keymap: Mapping[str, str]) -> Iterator[str]:
    """Return the IDs of the bindings that use `key` on the same screen as `name`."""
    screens: defaultdict[str, list[str]] = defaultdict(list)
    for binding_id in BY_NAME:
        screens[binding_id.partition(".")[0]].append(binding_id)
    return (binding_id for binding_id in screens[name.partition(".")[0]] if key in _keys(binding_id, keymap))
