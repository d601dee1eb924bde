"""Choose the cases of a large table that CI runs. A thorough run has them all.

`always` has the hostile values of a parameter. Every case with such a value stays.
"""

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from itertools import combinations

import pytest

Table = Sequence[pytest.Item]
HostileValues = Mapping[str, Collection[object]]


def choose_pairwise(table: Table, always: HostileValues) -> set[pytest.Item]:
    """Return enough cases that any two values of different axes meet once. Each `parametrize` is one axis."""
    axes = [_split_names(marker.args[0]) for marker in table[0].iter_markers("parametrize")]
    if len(axes) < 3:
        raise pytest.UsageError(f"`pairwise` needs three uses of `parametrize`: {table[0].nodeid}")
    return _complete(_select_hostile(table, always), table, axes, group_size=2)


def choose_each_once(table: Table, always: HostileValues) -> set[pytest.Item]:
    """Return enough cases that each value of each parameter is used once.

    A hostile case does not count for that, because it cannot show a false alarm.
    """
    hostile = _select_hostile(table, always)
    honest = [case for case in table if case not in hostile]
    axes = [[name] for name in table[0].callspec.params]
    return hostile | _complete(set(), honest, axes, group_size=1)


def _select_hostile(table: Table, always: HostileValues) -> set[pytest.Item]:
    return {case for case in table if any(case.callspec.params[name] in values for name, values in always.items())}


def _complete(chosen: set[pytest.Item], table: Table, axes: list[Sequence[str]], group_size: int) -> set[pytest.Item]:
    """Add cases until every group of that many values occurs in one of them."""
    values = _list_values(table, axes)
    groups = {case: set(combinations(values[case], group_size)) for case in table}
    larger_groups = {case: set(combinations(values[case], group_size + 1)) for case in table}
    missing = set().union(*groups.values()).difference(*(groups[case] for case in chosen))
    seen, uses = set(), Counter()

    def rank(case: pytest.Item) -> tuple[int, int, int]:
        # Without the last two numbers, most cases would have each axis's first value.
        return len(groups[case] & missing), len(larger_groups[case] - seen), -sum(map(uses.__getitem__, values[case]))

    while missing:
        best = max(table, key=rank)  # This takes the first of equal cases, so every worker makes the same choice.
        chosen = chosen | {best}
        missing -= groups[best]
        seen |= larger_groups[best]
        uses.update(values[best])
    return chosen


def _list_values(table: Table, axes: list[Sequence[str]]) -> dict[pytest.Item, list[tuple[int, int]]]:
    """A value is known by its position, because it may be unhashable."""
    columns = [[[case.callspec.params[name] for name in axis] for case in table] for axis in axes]
    return {
        case: [(axis, column.index(column[row])) for axis, column in enumerate(columns)]
        for row, case in enumerate(table)
    }


def _split_names(names: str | Sequence[str]) -> Sequence[str]:
    return names.replace(",", " ").split() if isinstance(names, str) else names
