"""A long list describes the rows in view at once, and the others in batches."""

import pytest
from fakes.lock_files import PLANTED
from fakes.repositories import WIDGET, Root, audit_roots, build_view, entry, open_roots

from lockwarden.tui.render import listing
from lockwarden.tui.render.listing import RowLayout

ROOTS = {f"root{'x' * number}": Root(entry(WIDGET, *[PLANTED] * (number % 3 == 0))) for number in range(12)}


@pytest.fixture(autouse=True)
def small_batches(monkeypatch) -> None:
    monkeypatch.setattr(listing, "_BATCH_SIZE", 2)


def lay_out(view, previous=None, visible=None):
    layout = RowLayout(view.overview, 60, {})
    return layout, {row.key: lines for row, lines in layout.lay_out(view.listing.rows, previous, visible=visible)}


def test_rows_out_of_view_wait_and_end_as_in_a_full_layout() -> None:
    view = build_view(audit_roots(ROOTS), by_root=True)
    keys = [row.key for row in view.listing.rows]

    layout, lines = lay_out(view, visible=keys[-3:])
    assert list(layout.postponed) == keys[2:-3]
    assert [key for key in keys if lines[key] == [()]] == keys[2:-3]

    while layout.postponed:
        layout.describe_batch()
    assert lay_out(view, layout, visible=())[1] == lay_out(view)[1]


def test_new_result_is_shown_at_once_in_view_and_keeps_the_height_elsewhere() -> None:
    pending, before = lay_out(build_view(open_roots(ROOTS), by_root=True))
    view = build_view(audit_roots(ROOTS), by_root=True)
    last = view.listing.rows[-1].key

    layout, lines = lay_out(view, pending, visible=[last])

    assert lines[last][0][1] == lay_out(view)[1][last][0][1] != before[last][0][1]  # The symbol.
    assert len(layout.postponed) == 9
    assert all(len(lines[key]) == len(before[key]) and lines[key] != [()] for key in layout.postponed)
