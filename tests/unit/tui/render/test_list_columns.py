"""All rows of the list share their columns."""

import pytest

import nothing_yet

ROWS = (
    ReleaseCells("hashicorp/aws", "5.80.0…5.90.1", "→ 5.99.1", ""),
    ReleaseCells("datadog/datadog", "3.57.0", "→ 3.58.0", ""),
    ReleaseCells("okta/okta", "4.9.1", "→ 5.0.0", "major"),
    ReleaseCells("grafana/grafana", "3.20.0", "→ 3.22.0", "", indent=2),
    ReleaseCells("launchdarkly/launchdarkly", "2.23.1", "→ 2.24.0", ""),
)
COUNT_WIDTH = len("  40 roots")


def join(line) -> str:
    return "".join(text for text, _ in line)


def lay_out(available: int):
    columns = choose_columns(ROWS, available, wanted_after=COUNT_WIDTH)
    return [lay_out_cells(cells, columns, available - cells.indent, "") for cells in ROWS]


@pytest.mark.parametrize("available", [35, 38, 44, 49, 55, 74])
def test_rows_are_aligned_and_lose_no_text(available: int) -> None:
    positions = set()
    for cells, aligned in zip(ROWS, lay_out(available), strict=True):
        line = " " * cells.indent + join(aligned.line)
        assert len(line) <= available
        assert f"{join(aligned.above)} {line} {aligned.tag}".split() == " ".join(cells[:4]).split()
        positions.add((line.index("→"), len(line) + aligned.padding))
    assert len(positions) == 1


def test_one_long_name_does_not_cost_every_row_a_second_line() -> None:
    rows = lay_out(49)
    assert [join(row.above) for row in rows if row.above] == ["launchdarkly/launchdarkly"]
    assert all(len(join(row.line)) + row.padding + COUNT_WIDTH <= 49 for row in rows)


def test_wide_list_has_every_cell_on_one_line() -> None:
    assert not any(row.above for row in lay_out(74))


def test_narrow_list_keeps_the_new_version() -> None:
    for cells, aligned in zip(ROWS, lay_out(22), strict=True):
        assert cells.step in join(aligned.line)
        assert len(join(aligned.line)) <= 22


@pytest.mark.parametrize(
    ("available", "expected"),
    [
        (32, "hashicorp/aws   5.82.2   5 roots"),
        (31, "hashicorp/aws   5.82.2  5 roots"),
        (30, "hashicorp/aws  5.82.2  5 roots"),
        (29, "hashicorp/aws 5.82.2  5 roots"),
        (28, None),
    ],
)
def test_count_keeps_two_spaces_after_the_version(available: int, expected: str | None) -> None:
    line = append_right((("hashicorp/aws", ""), ("   5.82.2", "")), "5 roots", available)
    assert (line and join(line)) == expected
