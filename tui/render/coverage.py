"""Render whether `init` would succeed for each platform and source."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from itertools import groupby
from pathlib import Path
from typing import Final

from msgspec import Struct
from textual.content import Content

from lockwarden.core.coverage.chain import ChainVerdict
from lockwarden.core.coverage.matrix import CoverageMatrix
from lockwarden.core.coverage.outcomes import Coverage, Installability
from lockwarden.core.lockfile.model import LockedProvider
from lockwarden.core.reports.model.release_groups import summarize_roots
from lockwarden.core.values import Platform
from lockwarden.core.values.amounts import format_count
from lockwarden.core.values.platforms import by_popularity
from lockwarden.tui.render.prose import QUIET, render_hint, render_message, wrap_hanging
from lockwarden.tui.render.reasons import format_provider_name
from lockwarden.tui.render.source_labels import format_source_label
from lockwarden.tui.render.styles import DASH, ColorRole, Indicator
from lockwarden.tui.render.text import join_spaced, measure_width, render_plain, shorten, shorten_start

COVERAGE_INDICATORS: Final = {
    Installability.FAILS: Indicator("✗", ColorRole.ERROR),
    Installability.ANYTHING: Indicator("!", ColorRole.ERROR),
    Installability.NEEDS_WRITING: Indicator("+", ColorRole.ACCENT),
    Installability.OPEN: Indicator("?", ColorRole.WARNING),
    Installability.WORKS: Indicator("✓", ColorRole.SUCCESS),
    Installability.UNUSED: Indicator(DASH, ColorRole.MUTED),
}
_SUMMARY_LABELS: Final = {
    Installability.FAILS: "would fail to install",
    Installability.ANYTHING: "would install unverified",
    Installability.NEEDS_WRITING: "missing an h1 hash",
    Installability.OPEN: "not fully checked",
    Installability.WORKS: "would install",
    Installability.UNUSED: "would not use the checked sources",
}
_CELL_WIDTH: Final = 6
_SHORT_SYSTEMS: Final = {"darwin": "mac", "windows": "win", "freebsd": "fbsd", "openbsd": "obsd"}
_MAX_LISTED_ROOTS: Final = 50
_SEVERITY: Final = list(Installability)


class CoverageRow(Struct, frozen=True, kw_only=True):
    entry: LockedProvider
    matrix: CoverageMatrix | None
    """None until the provider has been audited."""
    paths: tuple[Path, ...] = ()
    """The lock files with this entry, if there are several lock files."""

    @property
    def label(self) -> str:
        address = self.entry.address
        roots = f" ({len(self.paths)})" if self.paths else ""
        return f"{address.namespace}/{address.type} {self.entry.version}{roots}"

    def get_result(self, platform: Platform) -> Installability | None:
        """Return the result with the configured installation methods, or else the worst of any source."""
        if self.matrix is None:
            return None
        cells: Sequence[ChainVerdict | Coverage] = [item for item in self.matrix.chain if item.platform == platform]
        cells = cells or self.list_cells(platform)
        return min((cell.installability for cell in cells), key=_SEVERITY.index, default=None)

    def list_cells(self, platform: Platform) -> tuple[Coverage, ...]:
        rows = () if self.matrix is None else self.matrix.rows
        return next((row for row in rows if row[0].platform == platform), ())


class Grid(Struct, frozen=True, kw_only=True):
    """The rows and columns, and the selected cell."""

    rows: tuple[CoverageRow, ...] = ()
    platforms: tuple[Platform, ...] = ()
    row_index: int = 0
    platform: Platform | None = None
    label_width: int = 0


def build_grid(rows: Sequence[CoverageRow], row_index: int, platform: Platform | None) -> Grid:
    """Group the columns by operating system. Without `platform`, select the row's first problem, if it has one."""
    by_system: dict[str, list[Platform]] = {}
    for item in sorted({item for row in rows if row.matrix for item in row.matrix.platforms}, key=by_popularity):
        by_system.setdefault(item.os, []).append(item)
    platforms = tuple(item for items in by_system.values() for item in items)
    row_index = min(row_index, len(rows) - 1)
    if platforms and platform not in platforms:
        problems = {Installability.FAILS, Installability.ANYTHING, Installability.NEEDS_WRITING}
        platform = next((item for item in platforms if rows[row_index].get_result(item) in problems), platforms[0])
    label_width = max((measure_width(row.label) for row in rows), default=0)
    return Grid(rows=tuple(rows), platforms=platforms, row_index=row_index, platform=platform, label_width=label_width)


def render_coverage_overview(matrices: Iterable[CoverageMatrix | None], width: int) -> Iterator[Content]:
    """Render the number of providers by their worst result, worst first."""
    worst = Counter(None if matrix is None else matrix.worst for matrix in matrices)
    head = Content(f"{format_count(worst.total(), 'provider')}:")
    parts = [
        Content.styled(
            f"{COVERAGE_INDICATORS[installability].glyph} {worst[installability]} {_SUMMARY_LABELS[installability]}",
            COVERAGE_INDICATORS[installability].style,
        )
        for installability in Installability
        if worst[installability]
    ]
    if worst[None]:
        parts.append(Content.styled(f"… {worst[None]} not audited yet", QUIET))
    yield from wrap_hanging(head + Content(" "), join_spaced(*parts), width)


def _lay_out(grid: Grid, width: int) -> tuple[int, Sequence[Platform]]:
    """Return the width of the labels, and the columns that fit. They always include the selected one."""
    label_width = min(grid.label_width + 2, width * 2 // 5)
    count = max(1, (width - label_width - 1) // _CELL_WIDTH)
    selected = grid.platforms.index(grid.platform) if grid.platform in grid.platforms else 0
    start = max(0, selected + 1 - count)
    return label_width, grid.platforms[start : start + count]


def render_grid_head(grid: Grid, width: int) -> Iterator[Content]:
    """Render the totals, then the operating systems above their architectures."""
    yield from render_coverage_overview((row.matrix for row in grid.rows), width)
    label_width, platforms = _lay_out(grid, width)
    systems = ""
    for system, columns in groupby(platforms, key=lambda platform: platform.os):
        span = len(list(columns)) * _CELL_WIDTH
        name = system if len(system) < span else _SHORT_SYSTEMS.get(system, system)
        systems += shorten(name, span - 1).ljust(span)
    architectures = "".join(shorten(platform.arch, _CELL_WIDTH - 1).ljust(_CELL_WIDTH) for platform in platforms)
    more = "→" if platforms and platforms[-1] != grid.platforms[-1] else ""
    yield render_plain(" " * label_width + systems.rstrip(), "bold")
    yield render_plain(" " * label_width + architectures + more, QUIET)


def render_grid_row(grid: Grid, index: int, width: int) -> Content:
    row = grid.rows[index]
    label_width, platforms = _lay_out(grid, width)
    label = render_plain(shorten_start(row.label, label_width - 1))
    line = label.pad_right(label_width - label.cell_length)
    if row.matrix is None:
        return line + Content.styled("… not audited yet", QUIET)
    for platform in platforms:
        result = row.get_result(platform)
        indicator = Indicator(" ", ColorRole.PLAIN) if result is None else COVERAGE_INDICATORS[result]
        is_selected = (index, platform) == (grid.row_index, grid.platform)
        text = f"[{indicator.glyph}]" if is_selected else f" {indicator.glyph} "
        line += Content.styled(text.ljust(_CELL_WIDTH), f"{indicator.style} {'bold' if is_selected else ''}".strip())
    return line


def format_cell_title(grid: Grid) -> str:
    if grid.platform is None:
        return ""
    entry = grid.rows[grid.row_index].entry
    return f"{format_provider_name(entry.address)} {entry.version} on {grid.platform}"


def render_cell(grid: Grid, width: int) -> Iterator[Content]:
    """Explain the selected cell, source by source."""
    if grid.platform is None:
        return
    row = grid.rows[grid.row_index]
    chain = [item for item in row.matrix.chain if item.platform == grid.platform] if row.matrix else []
    cells: list[tuple[str, ChainVerdict | Coverage]] = [("configured installation methods", item) for item in chain]
    cells += ((format_source_label(cell.source), cell) for cell in row.list_cells(grid.platform))
    for source, cell in cells:
        text = f"{source}: {cell.label} ({cell.reason})"
        yield from render_message(COVERAGE_INDICATORS[cell.installability], text, width)
        yield from render_hint(cell.hint, width)
    if not cells:
        yield Content("not audited yet" if row.matrix is None else "no source lists a package for this platform")
    if row.paths:
        roots = render_plain(summarize_roots(map(str, row.paths), _MAX_LISTED_ROOTS))
        yield from wrap_hanging(Content.styled("Roots: ", QUIET), roots, width)
