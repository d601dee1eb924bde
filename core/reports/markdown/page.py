"""Fit Markdown sections into a size limit by priority, and count what is omitted."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from enum import IntEnum
from typing import Final

from lockwarden.core.values.text.amounts import format_count

_RESERVE: Final = 400
"""Bytes reserved for each truncation notice."""
_DEFAULT_NAME: Final = "others"


class Rank(IntEnum):
    """Section priority. Lower values get space first."""

    HIGH = 1
    """Changes and errors."""
    MEDIUM = 2
    """Warnings and incomplete checks."""
    LOW = 3
    UNCHANGED = 4


@dataclass(slots=True, kw_only=True)
class _Section:
    head: Sequence[str]
    items: Iterable[Sequence[str]]
    tail: Sequence[str]
    count: int
    share: float
    rank: Rank
    name: str
    lines: list[str] = field(default_factory=list)


@dataclass(slots=True, kw_only=True)
class MarkdownPage:
    """A document of at most `limit` UTF-8 bytes."""

    limit: int
    footer: Sequence[str] = ()
    """Final lines that are never omitted."""
    _sections: list[_Section] = field(default_factory=list)

    def add_section(
        self,
        head: Sequence[str],
        items: Iterable[Sequence[str]] = (),
        tail: Sequence[str] = (),
        *,
        count: int = 0,
        share: float = 1.0,
        rank: Rank = Rank.LOW,
        name: str = _DEFAULT_NAME,
    ) -> None:
        """Add as many of the `count` items as fit in `share` of the remaining space.

        The whole section is omitted if `head` and `tail` do not fit. Omitted items are counted under `name`, unless it
        is empty. `items` is consumed lazily.
        """
        self._sections.append(
            _Section(head=head, items=items, tail=tail, count=count, share=share, rank=rank, name=name)
        )

    def __str__(self) -> str:
        used = _count_bytes(self.footer)
        omitted: dict[str, int] = {}
        # The sort is stable, so equal ranks keep their page order.
        for section in sorted(self._sections, key=lambda section: section.rank):
            more = _fill(section, self.limit - used - _RESERVE)
            used += _count_bytes(section.lines)
            if more and section.name:
                omitted[section.name] = omitted.get(section.name, 0) + more
        lines = [line for section in self._sections for line in section.lines]
        if omitted:
            counts = ", ".join(f"{number} {name}" for name, number in omitted.items())
            notice = f"{format_count(sum(omitted.values()), 'entry', 'entries')} omitted ({counts})"
            lines += ["", f"{notice}. Use `--format text` for the full report."]
        return "".join(f"{line}\n" for line in (*lines, *self.footer))


def _fill(section: _Section, available: int) -> int:
    """Fill the section from the available bytes and return the number of omitted items."""
    budget = int(available * section.share) - _count_bytes(section.head) - _count_bytes(section.tail) - _RESERVE
    if budget < 0:
        return max(section.count, 1)
    lines: list[str] = []
    shown = 0
    for item in section.items:
        if _count_bytes(item) > budget:
            break
        budget -= _count_bytes(item)
        lines += item
        shown += 1
    omitted = section.count - shown
    notice = ["", f"… and {omitted} more"] if omitted else []
    section.lines = [*section.head, *lines, *notice, *section.tail]
    return omitted


def _count_bytes(lines: Iterable[str]) -> int:
    return sum(len(line.encode("utf-8", "replace")) + 1 for line in lines)
