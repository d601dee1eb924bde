"""Choose the cases of a large table that CI runs. A thorough run has them all."""

from collections.abc import Collection, Mapping, Sequence
from itertools import combinations

import pytest


def list_spare_cases(table: Sequence[pytest.Item], always: Mapping[str, Collection[object]]) -> list[pytest.Item]:
    """Return the cases that can go, so that any two values of different axes still meet once.

    `always` has the hostile values of a parameter. Every case with such a value stays.
    """
    values = _list_values(table)
    pairs = {case: set(combinations(values[case], 2)) for case in table}
    triples = {case: set(combinations(values[case], 3)) for case in table}
    kept = {case for case in table if any(case.callspec.params[name] in hostile for name, hostile in always.items())}
    missing = set().union(*pairs.values()).difference(*(pairs[case] for case in kept))
    seen_triples = set()
    while missing:
        # New triples break a tie, or most cases would have each axis's first value.
        # `max` takes the first of equal cases, so every worker makes the same choice.
        best = max(table, key=lambda case: (len(pairs[case] & missing), len(triples[case] - seen_triples)))
        kept.add(best)
        missing -= pairs[best]
        seen_triples |= triples[best]
    return [case for case in table if case not in kept]


def _list_values(table: Sequence[pytest.Item]) -> dict[pytest.Item, list[tuple[int, int]]]:
    """Each `parametrize` is one axis. A value is known by its position, because it may be unhashable."""
    axes = [_split_names(marker.args[0]) for marker in table[0].iter_markers("parametrize")]
    if len(axes) < 3:
        raise pytest.UsageError(f"`pairwise` needs three uses of `parametrize`: {table[0].nodeid}")

    columns = [[[case.callspec.params[name] for name in axis] for case in table] for axis in axes]
    return {
        case: [(axis, column.index(column[row])) for axis, column in enumerate(columns)]
        for row, case in enumerate(table)
    }


def _split_names(names: str | Sequence[str]) -> Sequence[str]:
    return names.replace(",", " ").split() if isinstance(names, str) else names
