"""Snapshots of the merge conflict screen. Inspect a changed snapshot before accepting it."""

from collections.abc import Callable

import pytest
from fakes.conflicts import conflict_app
from fakes.driver import Driver
from textual.pilot import Pilot


@pytest.mark.parametrize("size", [(120, 40), (80, 24)], ids=["120x40", "80x24"])
def test_both_sides(snap_compare: Callable[..., bool], size: tuple[int, int]) -> None:
    app, _ = conflict_app()

    async def before(pilot: Pilot[int]) -> None:
        await Driver(app, pilot).settle()

    assert snap_compare(app, terminal_size=size, run_before=before)
