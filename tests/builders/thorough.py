"""Limit expensive cases to `make test-thorough` or `HYPOTHESIS_PROFILE=thorough`."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import combinations
from typing import Any, TypeVar

import pytest
from hypothesis import settings

_Case = TypeVar("_Case")
_Test = TypeVar("_Test", bound=Callable[..., Any])

THOROUGH = os.environ.get("HYPOTHESIS_PROFILE") == "thorough"


def pairwise_rows(cases: Iterable[Sequence[Any]]) -> list[Any]:
    """Mark `parametrize` rows as thorough unless they cover a new pair of values.

    The quick profile then still tests every pair of values that occurs in a row. Values are compared by `repr`.
    """
    return [
        case if new else pytest.param(*case, marks=pytest.mark.thorough) for case, new in _with_new_pairs(cases, tuple)
    ]


def pairwise_cases(cases: Iterable[_Case], columns: Callable[[_Case], Sequence[Any]]) -> list[Any]:
    """Like `pairwise_rows`, for single-value cases that `columns` splits into fields."""
    return [
        case if new else pytest.param(case, marks=pytest.mark.thorough) for case, new in _with_new_pairs(cases, columns)
    ]


def enabled_cases(cases: Iterable[_Case], columns: Callable[[_Case], Sequence[Any]]) -> list[_Case]:
    """Return the cases that `pairwise_cases` enables in this profile, for use in shared fixtures."""
    return [case for case, new in _with_new_pairs(cases, columns) if new or THOROUGH]


def _with_new_pairs(cases: Iterable[_Case], columns: Callable[[_Case], Sequence[Any]]) -> Iterator[tuple[_Case, bool]]:
    seen: set[tuple[int, str, int, str]] = set()
    for case in cases:
        values = [repr(value) for value in columns(case)]
        pairs = {(i, values[i], k, values[k]) for i, k in combinations(range(len(values)), 2)}
        yield case, not pairs <= seen
        seen |= pairs


def with_fewer_examples(test: _Test) -> _Test:
    """Run an expensive property with a third of the usual examples, except in the thorough profile."""
    return settings(max_examples=3_000 if THOROUGH else 10)(test)
