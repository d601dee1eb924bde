"""The columns of the list are aligned unless that costs a line."""

import pytest

from lockwarden.tui.render.release_columns import ReleaseCells, lay_out_cells

CELLS = ReleaseCells(provider="aws", version="1.0.0", step="", tag="")
WIDTHS = (10, 5, 0, 0)
ALIGNED, COMPACT = "aws         1.0.0", "aws 1.0.0"


@pytest.mark.parametrize(
    ("available", "wanted_after", "expected"),
    [
        pytest.param(17, 0, ALIGNED, id="fits"),
        pytest.param(16, 0, COMPACT, id="too wide"),
        pytest.param(17, 8, COMPACT, id="makes room for the next text"),
        pytest.param(17, 9, ALIGNED, id="the next text needs a line anyway"),
    ],
)
def test_alignment(available: int, wanted_after: int, expected: str) -> None:
    line, _ = lay_out_cells(CELLS, WIDTHS, available, "", wanted_after=wanted_after)
    assert "".join(text for text, _ in line) == expected
