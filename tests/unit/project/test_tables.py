"""Table tests run every row, name failing rows and reject per-test fixtures."""

from pathlib import Path

import pytest
from builders.tables import table


def run_rows(*rows: object, ids: list[str] | None = None) -> list[object]:
    """Run a table test that fails on odd numbers, and record the values that it receives."""
    calls: list[object] = []

    @table("value", rows, ids=ids)
    def test(value: int) -> None:
        calls.append(value)
        if value == 3:
            with pytest.raises(ValueError, match="never"):
                pass
        assert value % 2 == 0

    test()
    return calls


def test_every_row_is_run() -> None:
    assert run_rows(2, 4, 6) == [2, 4, 6]


def test_failing_row_is_named() -> None:
    with pytest.raises(AssertionError) as caught:
        run_rows(2, 5, 4, ids=["two", "five", "four"])
    assert caught.value.__notes__ == ["in the row 1: five"]


def test_rows_after_a_failure_still_run() -> None:
    with pytest.raises(BaseExceptionGroup, match="3 of 4 rows") as caught:
        run_rows(1, 3, 4, 7)
    notes = [error.__notes__ for error in caught.value.exceptions]
    assert notes == [["in the row 0: 1"], ["in the row 1: 3"], ["in the row 3: 7"]]


def test_skipped_row_or_empty_table_fails() -> None:
    @table("reason", ["not today"])
    def test(reason: str) -> None:
        pytest.skip(reason)

    with pytest.raises(TypeError, match="skips"):
        test()
    with pytest.raises(AssertionError, match="without rows"):
        run_rows()


def test_nested_tables_support_columns_and_shared_fixtures() -> None:
    calls = []

    @table("first", ["a", "b"])
    @table(("second", "third"), [(1, 2), pytest.param(3, 4)])
    def test(shared: str, first: str, second: int, third: int) -> None:
        calls.append((shared, first, second, third))

    test(shared="both")
    assert calls == [("both", "a", 1, 2), ("both", "a", 3, 4), ("both", "b", 1, 2), ("both", "b", 3, 4)]


def test_incompatible_rows_are_rejected() -> None:
    def test(tmp_path: Path, value: int) -> None:
        raise AssertionError

    with pytest.raises(TypeError, match="share"):
        table("value", [1])(test)
    with pytest.raises(TypeError, match="no parameters for all"):
        table("other", [1])(test)
    with pytest.raises(TypeError, match="2 columns, but 1 values"):
        table("value, other", [(1,)])
    with pytest.raises(TypeError, match="marked"):
        table("value", [pytest.param(1, marks=pytest.mark.skip)])
