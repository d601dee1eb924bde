"""The default test run covers every pair of parameter values."""

from __future__ import annotations

from itertools import product

from builders.thorough import pairwise_rows


def test_default_run_covers_all_value_pairs() -> None:
    cases = list(product("abc", (1, 2, 3), (True, False)))
    rows = pairwise_rows(cases)
    common = [row for row in rows if isinstance(row, tuple) and not hasattr(row, "marks")]
    assert [getattr(row, "values", row) for row in rows] == cases
    assert len(common) < len(cases)
    for first, second in ((0, 1), (0, 2), (1, 2)):
        assert {(row[first], row[second]) for row in common} == {(case[first], case[second]) for case in cases}
