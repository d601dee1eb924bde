"""Render whether `init` would succeed for each platform and source."""

from collections import Counter
from collections.abc import Hashable, Iterable, Iterator, Sequence
from typing import Final

from textual.content import Content

from lockwarden.core.coverage.matrix import CoverageMatrix
from lockwarden.core.coverage.outcomes import Coverage, Installability
from lockwarden.core.values import Hint
from lockwarden.core.values.amounts import format_count, summarize_names
from lockwarden.tui.render.prose import QUIET, render_hint, render_message, wrap_hanging
from lockwarden.tui.render.source_labels import format_source_label
from lockwarden.tui.render.styles import DASH, ColorRole, Indicator
from lockwarden.tui.render.text import join_spaced, measure_width, render_plain, shorten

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
_PLATFORM_WIDTH: Final = 16
_MIN_SOURCE_WIDTH: Final = 18
_MAX_LISTED_PLATFORMS: Final = 4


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


def render_matrix(matrix: CoverageMatrix, width: int) -> Iterator[Content]:
    """Render a provider's summary, its coverage table and the reasons for any gaps."""
    yield from wrap_hanging(Content(""), render_plain(matrix.summary[:1].upper() + matrix.summary[1:] + "."), width)
    yield from _render_table(matrix, width)
    yield from _render_reasons(matrix, width)


def _render_table(matrix: CoverageMatrix, width: int) -> Iterator[Content]:
    """Render the table, or one line per cell if the source columns do not fit."""
    available = min(40, (width - _PLATFORM_WIDTH) // max(1, len(matrix.sources)))
    if available < _MIN_SOURCE_WIDTH:
        for row in matrix.rows:
            for coverage in row:
                yield from render_message(
                    COVERAGE_INDICATORS[coverage.installability],
                    f"{coverage.platform} from {format_source_label(coverage.source)}: {coverage.label}",
                    width,
                )
        return
    if matrix.rows:
        yield Content(" " * _PLATFORM_WIDTH) + _join_cells(
            [(format_source_label(source.id), QUIET) for source in matrix.sources], available
        )
    for row in matrix.rows:
        platform = shorten(str(row[0].platform), _PLATFORM_WIDTH - 2)
        head = Content(platform).pad_right(_PLATFORM_WIDTH - measure_width(platform))
        marks = [
            (
                f"{COVERAGE_INDICATORS[coverage.installability].glyph} {coverage.label}",
                COVERAGE_INDICATORS[coverage.installability].style,
            )
            for coverage in row
        ]
        yield head + _join_cells(marks, available)


def _join_cells(texts: Sequence[tuple[str, str]], column_width: int) -> Content:
    """Join styled texts, padding each to `column_width`."""
    parts = []
    for text, style in texts:
        cell = render_plain(shorten(text, column_width - 2), style)
        parts.append(cell.pad_right(column_width - cell.cell_length))
    return Content("").join(parts).rstrip()


def _render_reasons(matrix: CoverageMatrix, width: int) -> Iterator[Content]:
    """Render each distinct reason once, with the affected cells and a hint."""
    groups: dict[tuple[Installability, str], list[Coverage]] = {}
    for row in matrix.rows:
        for coverage in row:
            if coverage.installability not in {Installability.WORKS, Installability.UNUSED}:
                groups.setdefault((coverage.installability, coverage.reason), []).append(coverage)
    order = list(Installability)
    for (installability, reason), group in sorted(groups.items(), key=lambda item: order.index(item[0][0])):
        yield from render_message(COVERAGE_INDICATORS[installability], f"{_describe_cells(group)}: {reason}", width)
        yield from _render_hints(group, width)


def _describe_cells(group: list[Coverage]) -> str:
    """List platforms per source, merging sources that have the same platforms."""
    by_source: dict[str, list[str]] = {}
    for coverage in group:
        by_source.setdefault(format_source_label(coverage.source), []).append(str(coverage.platform))
    sources: dict[tuple[str, ...], list[str]] = {}
    for source, platforms in by_source.items():
        sources.setdefault(tuple(platforms), []).append(source)
    parts = []
    for names, labels in sources.items():
        parts.append(f"{summarize_names(names, _MAX_LISTED_PLATFORMS)} from {' and '.join(labels)}")
    return "; ".join(parts)


def _render_hints(coverages: list[Coverage], width: int) -> Iterator[Content]:
    """Render hints, merging those that differ only in their platform."""
    by_action: dict[Hashable, list[Coverage]] = {}
    for coverage in coverages:
        if coverage.hint:
            by_action.setdefault(_identify_action(coverage.hint), []).append(coverage)
    for group in by_action.values():
        has_variants = len({coverage.hint for coverage in group}) > 1
        suffix = "; repeat for the other platforms" if has_variants else ""
        yield from render_hint(group[0].hint + suffix, width)


def _identify_action(hint: str) -> Hashable:
    """Return a key that is equal for hints that differ only in their platform."""
    if isinstance(hint, Hint) and hint.action is not None:
        return hint.action, frozenset(item for item in hint.arguments.items() if item[0] != "platform")
    return hint
