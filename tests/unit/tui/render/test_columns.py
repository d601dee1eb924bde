"""Hash table columns at different widths."""

from __future__ import annotations

import pytest
from builders.tables import table

from lockwarden.core.review.verdicts.rules import Verdict
from lockwarden.tui.render.columns import PADDING, ColumnName, choose_hash_columns
from lockwarden.tui.screens.help import VERDICT_DEFINITIONS


@table("compared", [False, True])
@table("width", [*range(15, 240)])
def test_columns_fit_width_with_full_verdict(width: int, compared: bool) -> None:
    columns = choose_hash_columns(width, compared=compared)

    assert sum(column.width + PADDING for column in columns) <= width
    assert columns[0].name is ColumnName.VERDICT
    assert columns[0].width >= 2 + max(len(verdict) for verdict in Verdict)


@table(
    ("width", "missing"),
    [
        (85, set()),
        (71, set()),
        (70, {ColumnName.SIGNED_BY}),
        (59, {ColumnName.SIGNED_BY, ColumnName.REGISTRY, ColumnName.LOCAL}),
        (40, {ColumnName.SIGNED_BY, ColumnName.REGISTRY, ColumnName.LOCAL, ColumnName.PLATFORM}),
    ],
)
def test_columns_are_dropped_as_width_shrinks(width: int, missing: set[ColumnName]) -> None:
    shown = {column.name for column in choose_hash_columns(width)}
    assert set(ColumnName) - shown == missing | {ColumnName.CHANGE}


@pytest.mark.parametrize(
    ("width", "missing"), [(76, set()), (75, {ColumnName.SIGNED_BY}), (40, {ColumnName.CHANGE, ColumnName.PLATFORM})]
)
def test_base_adds_change_column(width: int, missing: set[ColumnName]) -> None:
    shown = {column.name for column in choose_hash_columns(width, compared=True)}
    assert missing <= set(ColumnName) - shown
    assert (ColumnName.CHANGE in shown) is (ColumnName.CHANGE not in missing)


def test_wide_table_shows_full_hashes() -> None:
    widths = {column.name: column.width for column in choose_hash_columns(200)}

    assert widths[ColumnName.HASH] >= len("zh:") + 64
    assert widths[ColumnName.PLATFORM] > 13


def test_narrowest_table_shows_only_verdict() -> None:
    assert [column.name for column in choose_hash_columns(3)] == [ColumnName.VERDICT]


def test_help_explains_every_verdict() -> None:
    assert set(VERDICT_DEFINITIONS) == set(Verdict)
