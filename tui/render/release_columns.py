"""Align the provider, the versions and the kind of change in the list's rows."""

from collections.abc import Iterable
from typing import Final, NamedTuple

from lockwarden.core.reports.model.release_groups import Edit, ReleaseGroup, RootEntry
from lockwarden.core.reports.model.upgrades import MAJOR
from lockwarden.tui.render.prose import QUIET
from lockwarden.tui.render.styles import MAJOR_STYLE
from lockwarden.tui.render.text import escape_and_limit, measure_width, shorten, shorten_middle

Segment = tuple[str, str]
"""Escaped text and its style."""
Line = tuple[Segment, ...]

_TAGS: Final = {Edit.ADDED: "new", Edit.REMOVED: "removed", Edit.HASHES: "edited"}
_MAX_WIDTHS: Final = (30, 10, 12, 7)
"""A longer cell shifts the rest of its own row, and does not widen the column of every row."""


class ReleaseCells(NamedTuple):
    provider: str
    version: str
    """The old version, if it changes."""
    step: str
    """Such as "→ 5.99.1"."""
    tag: str


def list_cells(provider: str, group: ReleaseGroup) -> ReleaseCells:
    key, old = group.key, group.old_versions
    if not old:
        return ReleaseCells(provider, str(key.version), "", _TAGS.get(key.edit, ""))
    version = str(old[0])
    if len(old) > 1:
        version = f"{old[0]}…{old[-1]}"
    return ReleaseCells(provider, version, f"→ {key.version}", _describe_major(group))


def is_major_step(entry: RootEntry) -> bool:
    return any(old.major != entry.key.version.major for old in entry.summary.old_versions)


def _describe_major(group: ReleaseGroup) -> str:
    count = sum(len(variant.entries) for variant in group.variants if is_major_step(variant.entries[0]))
    if not count:
        return ""
    if count < group.root_count:
        return f"{MAJOR} in {count:,} of {group.root_count:,}"
    return MAJOR


def measure_columns(rows: Iterable[ReleaseCells]) -> tuple[int, ...]:
    widths = [0] * len(_MAX_WIDTHS)
    for cells in rows:
        for index, cell in enumerate(cells):
            if (width := measure_width(cell)) <= _MAX_WIDTHS[index]:
                widths[index] = max(widths[index], width)
    return tuple(widths)


def lay_out_cells(
    cells: ReleaseCells, widths: tuple[int, ...], available: int, style: str, *, wanted_after: int
) -> tuple[Line, int]:
    """Return the cells, and the padding that would complete their columns.

    `style` is that of the provider. The alignment gives way if that frees `wanted_after` cells on the same line.
    """
    line, padding = _align(cells, widths, style)
    compact_width = measure_width(" ".join(filter(None, cells)))
    aligned_width = measure_line(line)
    saves_a_line = compact_width + wanted_after <= available < aligned_width + wanted_after
    if aligned_width <= available and not saves_a_line:
        return line, padding

    # The provider's name gives way last, because a shortened one can look like another.
    if cells.step and measure_width(" ".join(cells).rstrip()) >= available:
        cells = cells._replace(version="")
    tag = f" {cells.tag}".rstrip()
    versions = shorten(f"{cells.version} {cells.step}".strip(), available // 2)
    if measure_width(f"{cells.provider} {versions}{tag}") > available:
        tag = shorten(tag, available // 4)
    provider = shorten_middle(cells.provider, available - measure_width(versions + tag) - 1)
    return ((provider, style), (f" {versions}", ""), (tag, _choose_tag_style(cells))), 0


def _align(cells: ReleaseCells, widths: tuple[int, ...], style: str) -> tuple[Line, int]:
    segments: list[Segment] = []
    padding = 0
    styles = (style, "", "", _choose_tag_style(cells))
    for cell, width, gap, cell_style in zip(cells, widths, (0, 2, 1, 2), styles, strict=True):
        if cell:
            segments += ((" " * (padding + gap), ""), (escape_and_limit(cell), cell_style))
            padding = max(0, width - measure_width(cell))
        elif width:
            padding += gap + width
    return tuple(segments), padding


def _choose_tag_style(cells: ReleaseCells) -> str:
    if cells.tag.startswith(MAJOR):
        return MAJOR_STYLE
    return QUIET


def measure_line(line: Line) -> int:
    return sum(measure_width(text) for text, _ in line)
