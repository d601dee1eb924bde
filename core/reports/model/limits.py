"""Limit report sizes so that hostile input cannot flood them. Omissions are always counted."""

import json
from collections.abc import Callable, Iterable, Sequence, Sized
from typing import Final

from msgspec import to_builtins

from lockwarden.core.reports.model.json_text import format_json
from lockwarden.core.values.hints import encode_hint
from lockwarden.core.values.text.amounts import format_count

_MAX_SOURCE_LENGTH: Final = 200
MAX_RULE_ROOTS: Final = 20
"""The roots that one line names in the comparison of the old and the new rules."""
MAX_JSON_SIZE: Final = 50_000_000
"""Bytes of a JSON report as written, including indentation."""
_PROVIDER_ITEM_DEPTH: Final = 6
"""The indentation level of an item such as `lock_files[].providers[].hashes[]`."""


def truncate_text(text: str, limit: int) -> str:
    """Cut the text at `limit` characters and append the number omitted."""
    if len(text) <= limit:
        return text
    omitted = len(text) - limit
    return f"{text[:limit]}… ({omitted} more {'character' if omitted == 1 else 'characters'})"


def truncate_lines(lines: Sequence[str], limit: int) -> tuple[str, ...]:
    """Keep the first `limit` lines and append the number omitted."""
    if len(lines) <= limit:
        return tuple(lines)
    return (*lines[:limit], f"… ({format_count(len(lines) - limit, 'more line')})")


class SizeBudget:
    """The bytes left for part of a JSON report, and the number of omitted items by name."""

    def __init__(self, size: int, *, depth: int | None = None) -> None:
        """Measure items at indentation level `depth`, or unindented without one."""
        self._depth = depth
        self.left = size
        self.omitted: dict[str, int] = {}

    def take[Bounded](self, name: str, items: Iterable[Bounded]) -> list[Bounded]:
        """Return the leading items that fit, and count the rest as omitted."""
        included: list[Bounded] = []
        full = False
        for item in items:
            size = 0 if full else self._measure(item)
            full = full or size > self.left
            if full:
                self.omitted[name] = self.omitted.get(name, 0) + 1
            else:
                self.left -= size
                included.append(item)
        return included

    def _measure(self, item: object) -> int:
        if self._depth is None:
            return len(json.dumps(to_builtins(item, enc_hook=encode_hint)))
        text = format_json(item)
        return len(text) + len(",") + 2 * self._depth * text.count("\n")


class BudgetAllocator:
    """Divides a JSON report's size limit among the remaining providers."""

    def __init__(self, left: int, providers: int, *, equal: bool) -> None:
        """Give providers `equal` shares, or else let each use all remaining space."""
        self._equal = equal
        self.left = left
        self.omitted = 0
        self._providers = providers

    @property
    def _share(self) -> int:
        return self.left // self._providers if self._equal else self.left

    def allocate(self) -> SizeBudget:
        return SizeBudget(self._share, depth=_PROVIDER_ITEM_DEPTH)

    def settle(self, budget: SizeBudget) -> None:
        """Reclaim the unused part of a provider's budget."""
        self.left -= self._share - budget.left
        self.omitted += sum(budget.omitted.values())
        self._providers -= 1


def fit_json[Text: Sized](
    render: Callable[[int], tuple[Text, int]], limit: int, on_omitted: Callable[[int], None] | None
) -> Text:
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


def shorten_source_line(line: str) -> str:
    """Prepare a line of a file for quoting in a diagnostic."""
    start = line[: _MAX_SOURCE_LENGTH + 1].expandtabs(4)
    return f"{start[:_MAX_SOURCE_LENGTH]}…" if len(start) > _MAX_SOURCE_LENGTH else start.rstrip()


def join_within_limit(lines: Iterable[str], limit: int) -> str:
    """Join the lines that fit in about `limit` bytes and append the number omitted."""
    included: list[str] = []
    remaining, omitted = limit, 0
    for line in lines:
        remaining -= len(line.encode("utf-8", "surrogatepass")) + 1
        if remaining < 0:
            omitted += 1
        else:
            included.append(f"{line}\n")
    if omitted:
        included.append(
            f"… {format_count(omitted, 'more line')} omitted (reports are limited to {limit // 1_000_000} MB)\n"
        )
    return "".join(included)
