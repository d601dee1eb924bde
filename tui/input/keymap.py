"""Validate user-defined key bindings."""

import string
import unicodedata
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from itertools import count
from typing import Final

from textual.binding import Binding
from textual.keys import KEY_NAME_REPLACEMENTS, Keys

from lockwarden.core.values.text.printable import escape_controls
from lockwarden.tui.screens.bindings import BINDINGS_BY_ID

_SHARED_ACTIONS: Final = (
    *("filter", "changes_only", "write", "diff", "drift", "sources", "ask_again", "edit", "fix", "export"),
    *("with_origin", "fetch_modules", "resolve", "modules", "previous", "back", "help", "leave"),
)
_FILE_LIST_ALIASES: Final = {
    "files.open": "review.detail",
    "files.releases": "review.files",
    "files.objection": "review.finding",
    **{f"files.{action}": f"review.{action}" for action in _SHARED_ACTIONS},
}
"""Settings may still name the actions of the list of lock files, which is part of the review screen."""
_YIELDING_DEFAULTS: Final = (
    "review.with_origin",
    "sources.approve_mirror",
    "review.fetch_modules",
    "review.files",
    "review.drift",
    "review.compare_branch",
    "review.builds",
    "review.tab_hashes",
    "review.tab_diff",
    "review.tab_key",
    "review.tab_platforms",
    "review.versions",
    "review.deny",
    "review.restore",
    "keys.unpin",
    "keys.deny",
    "review.open_roots",
    "review.trust",
    "review.approve_package",
    "mirror.save_url",
    "review.branches",
    "review.commit",
)
"""Bindings newer than some users' keymaps. They move to a function key if the user has taken their default key."""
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
_MODIFIERS: Final = ("alt+", "shift+", "ctrl+", "super+", "meta+", "hyper+")


class KeymapError(Exception):
    """An invalid keymap entry. `candidates` lists possible corrections for `token`."""

    def __init__(self, entry: str, message: str, *, token: str = "", candidates: Iterable[str] = ()) -> None:
        super().__init__(message)
        self.entry = entry
        self.message = message
        self.token = token
        self.candidates = tuple(candidates)


def validate_keymap(raw_keymap: Mapping[str, str]) -> dict[str, str]:
    """Return the keymap in Textual's format: comma-separated keys by binding ID.

    Raises KeymapError for an unknown ID, an unknown key, or a key bound twice on one screen.
    """
    keymap: dict[str, str] = {}
    for name, text in raw_keymap.items():
        if name not in BINDINGS_BY_ID and name not in _FILE_LIST_ALIASES:
            raise KeymapError(name, "unknown action", token=name, candidates=BINDINGS_BY_ID)
        keys = [part.strip() for part in text.split(",")] if text != "," else ["comma"]
        for key in keys:
            if not _is_key(key):
                raise KeymapError(name, f"unknown key “{escape_controls(key)}”", token=key, candidates=_EXAMPLES)
        keymap[name] = ",".join(keys)
    aliases = {name: keymap.pop(name) for name in _FILE_LIST_ALIASES if name in keymap}
    for name in _YIELDING_DEFAULTS:
        if name not in keymap and set(_find_bindings_with_key(BINDINGS_BY_ID[name].key, name, keymap)) != {name}:
            spare_keys = (f"f{number}" for number in count(2))
            keymap[name] = next(key for key in spare_keys if not any(_find_bindings_with_key(key, name, keymap)))
    for name in keymap:
        for key in _iter_keys(name, keymap):
            if others := sorted(other for other in _find_bindings_with_key(key, name, keymap) if other != name):
                raise KeymapError(
                    name, f"{key} is already bound to {others[0]}; assign a different key to one of the two actions"
                )
    for alias, keys_text in aliases.items():
        _add_free_keys(keymap, _FILE_LIST_ALIASES[alias], keys_text.split(","))
    return keymap


def _add_free_keys(keymap: dict[str, str], name: str, keys: Iterable[str]) -> None:
    """Give an action further keys, except those that already have a meaning on its screen."""
    for key in keys:
        if not any(_find_bindings_with_key(key, name, keymap)):
            keymap[name] = f"{keymap.get(name) or BINDINGS_BY_ID[name].key},{key}"


def _is_key(key: str) -> bool:
    while (
        stripped := next((key.removeprefix(modifier) for modifier in _MODIFIERS if key.startswith(modifier)), key)
    ) != key:
        key = stripped
    return (len(key) == 1 and key.isprintable()) or key in _KEYS


def _iter_keys(name: str, keymap: Mapping[str, str]) -> Iterator[str]:
    """Yield Textual's names for the keys bound to an action."""
    text = keymap.get(name) or BINDINGS_BY_ID[name].key
    for binding in Binding.make_bindings([Binding(text, "none", "")]):
        yield binding.key


def _find_bindings_with_key(key: str, name: str, keymap: Mapping[str, str]) -> Iterator[str]:
    """Return the IDs of the bindings that use `key` on the same screen as `name`."""
    screens: defaultdict[str, list[str]] = defaultdict(list)
    for binding_id in BINDINGS_BY_ID:
        screens[binding_id.partition(".")[0]].append(binding_id)
    return (binding_id for binding_id in screens[name.partition(".")[0]] if key in _iter_keys(binding_id, keymap))
