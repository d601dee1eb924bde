"""A variant of `parametrize` that runs all rows in a single pytest item.

Use it for rows that can share fixtures and cost less to run than to collect in every worker.
"""

import functools
import inspect
from collections.abc import Callable, Iterable, Sequence
from typing import Any

import pytest

from builders.thorough import THOROUGH

_PER_TEST_FIXTURES = frozenset({"tmp_path", "monkeypatch", "capsys", "capfd", "caplog", "request", "recwarn"})
"""Function-scoped fixtures that rows must not share."""
_MAX_LABEL_LENGTH = 120

Test = Callable[..., None]


def table(
    names: str | Sequence[str],
    rows: Iterable[Any] | Callable[[], Iterable[Any]],
    *,
    ids: Callable[[Any], object] | Iterable[object] | None = None,
) -> Callable[[Test], Test]:
    """Run the test for every row and raise all failures together, each labelled with its row.

    Pass a function as `rows` to defer building expensive rows until the test runs. Raises TypeError if the test uses a
    per-test fixture or a row skips.
    """
    columns = [name.strip() for name in names.split(",")] if isinstance(names, str) else list(names)
    row_ids = ids if ids is None or callable(ids) else list(ids)
    prepared = (
        _select_rows(rows, len(columns)) if isinstance(rows, Iterable) else rows
    )  # an enum class is also callable

    def decorate(test: Test) -> Test:
        signature = inspect.signature(test)
        remaining = [parameter for name, parameter in signature.parameters.items() if name not in columns]
        if len(remaining) + len(columns) != len(signature.parameters):
            raise TypeError(f"{test.__name__} has no parameters for all of {columns}")
        if shared := _PER_TEST_FIXTURES & {parameter.name for parameter in remaining}:
            raise TypeError(f"{test.__name__} would share {sorted(shared)} between its rows")

        @functools.wraps(test)
        def run_rows(*args: Any, **fixtures: Any) -> None:
            selected = prepared if isinstance(prepared, list) else _select_rows(prepared(), len(columns))
            assert selected, "a table without rows"
            failures: list[BaseException] = []
            for index, values in selected:
                try:
                    test(*args, **fixtures, **dict(zip(columns, values, strict=True)))
                except pytest.skip.Exception as skipped:
                    raise TypeError(f"the row {_label(values, row_ids, index)} skips") from skipped
                except (Exception, pytest.fail.Exception, BaseExceptionGroup) as error:
                    error.add_note(f"in the row {_label(values, row_ids, index)}")
                    failures.append(error)
            if len(failures) == 1:
                raise failures[0]
            if failures:
                raise BaseExceptionGroup(f"{len(failures)} of {len(selected)} rows", failures)

        run_rows.__signature__ = signature.replace(parameters=remaining)  # read by pytest
        return run_rows

    return decorate


def _select_rows(rows: Iterable[Any], columns: int) -> list[tuple[int, tuple[Any, ...]]]:
    """Return the rows enabled in this profile, with their indexes."""
    return [(index, _values(row, columns)) for index, row in enumerate(rows) if THOROUGH or not _is_thorough(row)]


def _is_thorough(row: Any) -> bool:
    return any(mark.name == "thorough" for mark in getattr(row, "marks", ()))


def _values(row: Any, columns: int) -> tuple[Any, ...]:
    if marks := [mark.name for mark in getattr(row, "marks", ()) if mark.name != "thorough"]:
        raise TypeError(f"a row of a table cannot be marked {marks}")
    is_scalar = columns == 1 and not hasattr(row, "marks")
    values = (row,) if is_scalar else tuple(getattr(row, "values", row))
    if len(values) != columns:
        raise TypeError(f"{columns} columns, but {len(values)} values: {values!r:.200}")
    return values


def _label(values: tuple[Any, ...], ids: Callable[[Any], object] | Sequence[object] | None, index: int) -> str:
    if callable(ids):
        names = [ids(value) for value in values]
    else:
        names = [repr(value) for value in values] if ids is None else [ids[index]]
    name = ", ".join(str(part) for part in names)
    return f"{index}: {name if len(name) <= _MAX_LABEL_LENGTH else name[:_MAX_LABEL_LENGTH] + '...'}"
