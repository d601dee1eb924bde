"""Render whether `init` would succeed for each platform and source."""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Iterable, Iterator, Sequence
from typing import Final

from textual.content import Content

from lockwarden.core.coverage.matrix import CoverageMatrix
from lockwarden.core.coverage.outcomes import Coverage, Installability
from lockwarden.core.values.amounts import counted
from lockwarden.core.values.hints import Hint
from lockwarden.tui.render.prose import QUIET, advice, hanging, sentence
from lockwarden.tui.render.styles import DASH, Hue, Look
from lockwarden.tui.render.text import cells, plain, shorten, spaced

STANDINGS: Final = {
    Installability.FAILS: Look("✗", Hue.BAD),
    Installability.ANYTHING: Look("!", Hue.BAD),
    Installability.NEEDS_WRITING: Look("+", Hue.NEW),
    Installability.OPEN: Look("?", Hue.OPEN),
    Installability.WORKS: Look("✓", Hue.GOOD),
    Installability.UNUSED: Look(DASH, Hue.QUIET),
}
_SAID: Final = {
    Installability.FAILS: "with failing installs",
    Installability.ANYTHING: "with unverified installs",
    Installability.NEEDS_WRITING: "missing an h1 hash",
    Installability.OPEN: "not fully checked",
    Installability.WORKS: "fully covered",
    Installability.UNUSED: "not installed from these sources",
}
_PLATFORM: Final = 16
_NARROWEST: Final = 18
_SHOWN: Final = 4


def overview(matrices: Iterable[CoverageMatrix | None], width: int) -> Iterator[Content]:
    """Render the number of providers by their worst result, worst first."""
    worst = Counter(None if matrix is None else matrix.worst for matrix in matrices)
    head = Content(f"{counted(worst.total(), 'provider')}:")
    parts = [
        Content.styled(
            f"{STANDINGS[installability].glyph} {worst[installability]} {_SAID[installability]}",
            STANDINGS[installability].style,
        )
        for installability in Installability
        if worst[installability]
    ]
    if worst[None]:
        parts.append(Content.styled(f"… {worst[None]} not audited yet", QUIET))
    yield from hanging(head + Content(" "), spaced(*parts), width)


def render_matrix(matrix: CoverageMatrix, width: int) -> Iterator[Content]:
    """Render a provider's summary, its coverage table and the reasons for any gaps."""
    yield from hanging(Content(""), plain(matrix.summary[:1].upper() + matrix.summary[1:] + "."), width)
    yield from _table(matrix, width)
    yield from _reasons(matrix, width)


def _table(matrix: CoverageMatrix, width: int) -> Iterator[Content]:
    """Render the table, or one line per cell if the source columns do not fit."""
    available = min(40, (width - _PLATFORM) // max(1, len(matrix.sources)))
    if available < _NARROWEST:
        for row in matrix.rows:
            for coverage in row:
                yield from sentence(
                    STANDINGS[coverage.standing], f"{coverage.platform} from {coverage.source}: {coverage.label}", width
                )
        return
    if matrix.rows:
        yield Content(" " * _PLATFORM) + _cells([(source.id, QUIET) for source in matrix.sources], available)
    for row in matrix.rows:
        platform = shorten(str(row[0].platform), _PLATFORM - 2)
        head = Content(platform).pad_right(_PLATFORM - cells(platform))
        marks = [
            (f"{STANDINGS[coverage.standing].glyph} {coverage.label}", STANDINGS[coverage.standing].style)
            for coverage in row
        ]
        yield head + _cells(marks, available)


def _cells(texts: Sequence[tuple[str, str]], room: int) -> Content:
    """Join styled texts, padding each to `column_width`."""
    parts = []
    for text, style in texts:
        cell = plain(shorten(text, room - 2), style)
        parts.append(cell.pad_right(room - cell.cell_length))
    return Content("").join(parts).rstrip()


def _reasons(matrix: CoverageMatrix, width: int) -> Iterator[Content]:
    """Render each distinct reason once, with the affected cells and a hint."""
    groups: dict[tuple[Installability, str], list[Coverage]] = {}
    for row in matrix.rows:
        for coverage in row:
            if coverage.standing not in {Installability.WORKS, Installability.UNUSED}:
                groups.setdefault((coverage.standing, coverage.reason), []).append(coverage)
    order = list(Installability)
    for (installability, reason), group in sorted(groups.items(), key=lambda item: order.index(item[0][0])):
        yield from sentence(STANDINGS[installability], f"{_places(group)}: {reason}", width)
        yield from _remedies(group, width)


def _places(alike: list[Coverage]) -> str:
    """List platforms per source, merging sources that have the same platforms."""
    by_source: dict[str, list[str]] = {}
    for coverage in alike:
        by_source.setdefault(coverage.source, []).append(str(coverage.platform))
    sources: dict[tuple[str, ...], list[str]] = {}
    for source, platforms in by_source.items():
        sources.setdefault(tuple(platforms), []).append(source)
    parts = []
    for names, source_ids in sources.items():
        suffix = f" and {len(names) - _SHOWN} more" if len(names) > _SHOWN else ""
        parts.append(f"{', '.join(names[:_SHOWN])}{suffix} from {' and '.join(source_ids)}")
    return "; ".join(parts)


def _remedies(alike: list[Coverage], width: int) -> Iterator[Content]:
    """Render hints, merging those that differ only in their platform."""
    by_action: dict[Hashable, list[Coverage]] = {}
    for coverage in alike:
        if coverage.remedy:
            by_action.setdefault(_identify_action(coverage.remedy), []).append(coverage)
    for group in by_action.values():
        has_variants = len({coverage.remedy for coverage in group}) > 1
        suffix = "; repeat for the other platforms" if has_variants else ""
        yield from advice(group[0].remedy + suffix, width)


def _identify_action(hint: str) -> Hashable:
    """Return a key that is equal for hints that differ only in their platform."""
    if isinstance(hint, Hint) and hint.action is not None:
        return hint.action, frozenset(item for item in hint.arguments.items() if item[0] != "platform")
    return hint
