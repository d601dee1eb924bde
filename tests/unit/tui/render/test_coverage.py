"""Rendering of the platform coverage matrix."""

from __future__ import annotations

import pytest
from fakes.lock_files import every_verdict
from fakes.releases import MIRROR
from fakes.sessions import audited, require_review, unaudited_session
from textual.content import Content

from lockwarden.core.coverage.outcomes import Installability
from lockwarden.core.review.editing.write_warnings import build_provider_matrix
from lockwarden.tui.render.coverage import COVERAGE_INDICATORS, render_coverage_overview, render_matrix
from lockwarden.tui.render.text import join_lines

REVIEW = require_review(audited())


def matrix_text(name: str, width: int = 100) -> str:
    provider = next(candidate for candidate in REVIEW.providers if candidate.address.type == name)
    matrix = build_provider_matrix(REVIEW, provider, provider.entry)
    assert matrix is not None
    return join_lines(*render_matrix(matrix, width)).plain


def test_each_installability_has_unique_glyph() -> None:
    assert set(COVERAGE_INDICATORS) == set(Installability)
    assert len({indicator.glyph for indicator in COVERAGE_INDICATORS.values()}) == len(Installability)


def test_matrix_has_source_columns_and_platform_rows() -> None:
    text = matrix_text("edge")

    assert "                origin" in text
    assert MIRROR.id in text
    (row,) = [line for line in text.split("\n") if line.startswith("linux_amd64 ")]
    assert "✓ accepted" in row
    assert row.index("✓ accepted") == 16


def test_narrow_layout_uses_one_line_per_cell() -> None:
    text = matrix_text("edge", 40)

    assert "✓ linux_amd64 from origin: accepted" in text


def test_cells_with_the_same_reason_share_one_hint() -> None:
    text = " ".join(matrix_text("time").split())

    assert f"✗ darwin_arm64, windows_amd64, linux_arm64, darwin_amd64 from {MIRROR.id}: the locked version" in text
    assert text.count("no package for this platform") == 1
    assert "press s and select darwin_arm64 to check it too; repeat for the other platforms" in text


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
    for provider in REVIEW.providers:
        matrix = build_provider_matrix(REVIEW, provider, provider.entry)
        assert matrix is not None
        content: list[Content] = [*render_matrix(matrix, width), *render_coverage_overview([matrix, None], width)]
        assert max(line.cell_length for line in content) <= width
    assert every_verdict().audits
