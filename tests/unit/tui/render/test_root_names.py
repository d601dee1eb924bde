"""Shortening names while keeping them distinct."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from lockwarden.tui.render.root_names import shorten_distinctly
from lockwarden.tui.render.text import measure_width

TEAMS = [f"infrastructure/live/accounts/{team}/eu-central-1/network/base/" for team in ("blue", "green", "grey")]


@pytest.mark.parametrize("width", [12, 20, 34, 60])
def test_long_paths_stay_distinct(width: int) -> None:
    shortened = shorten_distinctly(TEAMS, width)
    assert len(set(shortened)) == len(TEAMS)
    assert all(measure_width(name) <= width for name in shortened)


def test_both_differing_segments_are_shown() -> None:
    names = [
        f"live/accounts/{region}/{stage}/network/base/" for region in ("eu-1", "us-1") for stage in ("prod", "test")
    ]
    assert shorten_distinctly(names, 14) == ["…eu-1/prod/ne…", "…eu-1/test/ne…", "…us-1/prod/ne…", "…us-1/test/ne…"]


def test_names_that_fit_are_unchanged() -> None:
    assert shorten_distinctly(TEAMS, 80) == TEAMS
    assert shorten_distinctly(["a/", "a/"], 10) == ["a/", "a/"]


@given(st.lists(st.text("ab/ü漢", min_size=1, max_size=40), unique=True, max_size=20), st.integers(8, 30))
def test_names_stay_distinct_at_any_width(names: list[str], width: int) -> None:
    shortened = shorten_distinctly(names, width)
    assert len(set(shortened)) == len(names)
    assert all(measure_width(name) <= width for name in shortened)
