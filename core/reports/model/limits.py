"""Bounds on what a report says, so that hostile input cannot make it useless; whatever is left out is counted."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Sequence
from typing import Final, TypeVar

from msgspec import to_builtins

from lockwarden.core.reports.model.json_text import json_text
from lockwarden.core.values.hints import encode_hint

Bounded = TypeVar("Bounded")
MAX_JSON_SIZE: Final = 50_000_000
"""Bytes of a JSON report as written, including indentation."""
_PROVIDER_ITEM_DEPTH: Final = 6
"""The indentation level of an item such as `lock_files[].providers[].hashes[]`."""


def shortened(text: str, limit: int) -> str:
    """The text, or its beginning with the number of characters that are left out."""
    if len(text) <= limit:
        return text
    return f"{text[:limit]}… ({len(text) - limit} more characters)"


def first_of(lines: Sequence[str], limit: int) -> tuple[str, ...]:
    """The lines, or the first of them with the number of those that are left out."""
    if len(lines) <= limit:
        return tuple(lines)
    return (*lines[:limit], f"… ({len(lines) - limit} more lines)")


class Room:
    """How many bytes a part of a JSON report may still take. What has no room is left out, and counted by its name."""

    def __init__(self, size: int, *, depth: int | None = None) -> None:
        """Measure items at indentation level `depth`, or unindented without one."""
        self._depth = depth
        self.left = size
        self.omitted: dict[str, int] = {}

    def taken(self, name: str, items: Iterable[Bounded]) -> list[Bounded]:
        """The first items that there is room for; behind the first that has none, all others are left out."""
        kept: list[Bounded] = []
        full = False
        for item in items:
            size = 0 if full else self._measure(item)
            full = full or size > self.left
            if full:
                self.omitted[name] = self.omitted.get(name, 0) + 1
            else:
                self.left -= size
                kept.append(item)
        return kept

    def _measure(self, item: object) -> int:
        if self._depth is None:
            return len(json.dumps(to_builtins(item, enc_hook=encode_hint)))
        text = json_text(to_builtins(item, enc_hook=encode_hint))
        return len(text) + len(",") + 2 * self._depth * text.count("\n")


class Shares:
    """Divides what a JSON report may take among the providers that are still to come."""

    def __init__(self, left: int, providers: int, *, equal: bool) -> None:
        """Give providers `equal` shares, or else let each use all remaining space."""
        self._equal = equal
        self.left = left
        self.omitted = 0
        self._providers = providers

    @property
    def _share(self) -> int:
        return self.left // self._providers if self._equal else self.left

    def give(self) -> Room:
        """The room of the next provider."""
        return Room(self._share, depth=_PROVIDER_ITEM_DEPTH)

    def settle(self, given: Room) -> None:
        """Take back what a provider did not need."""
        self.left -= self._share - given.left
        self.omitted += sum(given.omitted.values())
        self._providers -= 1


def fit_json(render: Callable[[int], tuple[str, int]], limit: int, on_omitted: Callable[[int], None] | None) -> str:
    """Return the complete report if it fits in `limit` bytes, or else a truncated one.

    `render` takes a byte budget for the items that may be omitted, and returns the text and the number omitted.
    `on_omitted` is called with that number if the result is incomplete.
    """
    text, omitted = render(limit)
    if omitted or len(text) > limit:
        del text  # up to 50 MB
        required_size = len(render(0)[0])
        text, omitted = render(max(limit - required_size, 0))
    if omitted and on_omitted is not None:
        on_omitted(omitted)
    return text


def bounded_text(lines: Iterable[str], limit: int) -> str:
    """Lines with line feeds, as many as there is room for in about `limit` bytes, and how many are left out."""
    kept: list[str] = []
    room, left_out = limit, 0
    for line in lines:
        room -= len(line.encode("utf-8", "surrogatepass")) + 1
        if room < 0:
            left_out += 1
        else:
            kept.append(f"{line}\n")
    if left_out:
        kept.append(f"… {left_out} more lines are left out: a report has at most {limit // 1_000_000} MB\n")
    return "".join(kept)
