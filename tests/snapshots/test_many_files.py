"""Snapshots of the lock file list and the multi-file diff."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

import pytest
from fakes.driver import Driver
from fakes.many_files import files_app, repository
from textual.pilot import Pilot

from lockwarden.tui.app import LockwardenApp

Compare = Callable[..., bool]
WIDE = [(120, 40), pytest.param((80, 24), marks=pytest.mark.thorough)]
SMALL = [pytest.param((120, 40), marks=pytest.mark.thorough), (80, 24)]
IDS = ["120x40", "80x24"]


def press_keys(app: LockwardenApp, *keys: str) -> Callable[[Pilot[int]], Awaitable[None]]:
    """Wait for the audit, then press keys."""

    async def before(pilot: Pilot[int]) -> None:
        driver = Driver(app, pilot)
        await driver.settle()
        await driver.press(*keys)
        await driver.settle()

    return before


@pytest.mark.parametrize("size", WIDE, ids=IDS)
def test_list_of_lock_files(snap_compare: Compare, size: tuple[int, int]) -> None:
    app = files_app(repository())
    assert snap_compare(app, terminal_size=size, run_before=press_keys(app, "enter", "n", "space", "q", "j"))


@pytest.mark.parametrize("size", SMALL, ids=IDS)
def test_combined_diff(snap_compare: Compare, size: tuple[int, int]) -> None:
    app = files_app(repository())
    assert snap_compare(app, terminal_size=size, run_before=press_keys(app, "enter", "n", "space", "q", "w"))
