"""Rendering of the platform coverage matrix."""

from __future__ import annotations

import pytest
from fakes.releases import MIRROR
from fakes.sessions import audited, require_review, unaudited_session

from lockwarden.core.coverage.outcomes import Installability
from lockwarden.core.review.editing.write_warnings import build_provider_matrix
from lockwarden.core.values import Platform
from lockwarden.tui.render.coverage import (
    COVERAGE_INDICATORS,
    CoverageRow,
    build_grid,
    render_cell,
    render_coverage_overview,
    render_grid_head,
    render_grid_row,
)
from lockwarden.tui.render.text import join_lines

REVIEW = require_review(audited())


def build_rows(*names: str) -> list[CoverageRow]:
    providers = [provider for name in names for provider in REVIEW.providers if provider.address.type == name]
    return [CoverageRow(entry=item.entry, matrix=build_provider_matrix(REVIEW, item, item.entry)) for item in providers]


def test_each_installability_has_unique_glyph() -> None:
    assert set(COVERAGE_INDICATORS) == set(Installability)
    assert len({indicator.glyph for indicator in COVERAGE_INDICATORS.values()}) == len(Installability)


def test_cell_shows_the_worst_source_and_explains_each() -> None:
    grid = build_grid(build_rows("edge", "time"), 1, Platform.parse("darwin_arm64"))

    assert "[✗]" in render_grid_row(grid, 1, 100).plain
    assert "[" not in render_grid_row(grid, 0, 100).plain
    text = " ".join(join_lines(*render_cell(grid, 100)).plain.split())
    assert f"✗ {MIRROR.id}: not found" in text
    assert "? origin: unknown" in text


def test_selection_starts_on_the_first_problem() -> None:
    grid = build_grid(build_rows("time"), 0, None)
    assert grid.rows[0].get_result(grid.platform) in {Installability.FAILS, Installability.NEEDS_WRITING}


def test_narrow_grid_scrolls_to_the_selected_platform() -> None:
    rows = build_rows("time")
    last = build_grid(rows, 0, None).platforms[-1]
    grid = build_grid(rows, 0, last)
    *_, systems, architectures = render_grid_head(grid, 30)

    assert systems.plain.split()[-1][:3] == last.os[:3]
    assert architectures.plain.index(last.arch, -7) == render_grid_row(grid, 0, 30).plain.index("[")


def test_overview_counts_providers_by_worst_status() -> None:
    matrices = [build_provider_matrix(REVIEW, provider, provider.entry) for provider in REVIEW.providers]
    waiting = [
        build_provider_matrix(require_review(unaudited_session()), provider, provider.entry)
        for provider in require_review(unaudited_session()).providers
    ]

    assert join_lines(*render_coverage_overview(matrices, 200)).plain.startswith("6 providers: ✗ ")
    assert join_lines(*render_coverage_overview(waiting, 200)).plain == "6 providers: … 6 not audited yet"


@pytest.mark.parametrize("width", [16, 34, 60, 80, 140])
def test_lines_fit_width(width: int) -> None:
    rows = build_rows(*(provider.address.type for provider in REVIEW.providers))
    for index in range(len(rows)):
        grid = build_grid(rows, index, None)
        content = [*render_grid_head(grid, width), render_grid_row(grid, index, width), *render_cell(grid, width)]
        assert max(line.cell_length for line in content) <= width
