"""Snapshots of a review against a base revision. Inspect a changed snapshot before accepting it."""

from collections.abc import Awaitable, Callable

import pytest
from fakes.driver import Driver
from fakes.pull_request import change_app
from textual.pilot import Pilot

from lockwarden.tui.app import LockwardenApp
from lockwarden.tui.screens.file_diff import FileDiffScreen

Compare = Callable[..., bool]
WIDE = [(120, 40), (80, 24)]
SMALL = [(120, 40), (80, 24)]
IDS = ["120x40", "80x24"]


def press_keys(app: LockwardenApp, *keys: str, writing: bool = False) -> Callable[[Pilot[int]], Awaitable[None]]:
    """Wait for the audit, then press keys. Set `writing` if they open a diff that awaits confirmation."""

    async def before(pilot: Pilot[int]) -> None:
        driver = Driver(app, pilot)
        await driver.settle()
        await driver.press(*keys)
        await (driver.reach(FileDiffScreen) if writing else driver.settle())

    return before


@pytest.mark.parametrize("size", WIDE, ids=IDS)
def test_review_against_a_base(snap_compare: Compare, size: tuple[int, int]) -> None:
    app = change_app()
    assert snap_compare(app, terminal_size=size, run_before=press_keys(app, "j", "l"))


@pytest.mark.parametrize("size", SMALL, ids=IDS)
def test_policy_before_writing(snap_compare: Compare, size: tuple[int, int]) -> None:
    app = change_app()
    keys = ("j", "j", "K", "t", "y")
    assert snap_compare(app, terminal_size=size, run_before=press_keys(app, *keys, writing=True))
