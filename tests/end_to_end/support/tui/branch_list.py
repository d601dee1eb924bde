"""Drive a TUI session that goes through the list of branches."""

import sys
from contextlib import contextmanager, redirect_stderr
from functools import partial
from unittest.mock import patch

from fakes.driver import drive

from lockwarden.tui.app import LockwardenApp


@contextmanager
def play(*scenarios):
    """Give each app of the session the next scenario, in place of a terminal."""
    remaining = list(scenarios)

    def run(app):
        app.suspend = partial(redirect_stderr, sys.stderr)
        code = drive(app, remaining.pop(0), size=(140, 40))
        return None if code == -1 else code

    with (
        patch("lockwarden.cli.interactive.review.is_interactive", lambda: True),
        patch("lockwarden.cli.interactive.launch.run_interruptible", run),
        patch("lockwarden.cli.interactive.launch.tune_gc"),
        patch("lockwarden.cli.interactive.launch.collect_frozen_garbage"),
        patch.object(LockwardenApp, "run_async", lambda app: app),
    ):
        yield
    assert remaining == []


def get_results(driver) -> dict:
    board = driver.app.setup.branches.board
    return {branch.name: board.find_result(branch) for branch in board.branches}


async def wait_for_results(driver) -> dict:
    """Return each branch's standing, once the worker has nothing left to do."""
    board = driver.app.setup.branches.board

    def is_idle() -> bool:
        is_busy = board.listing is None or board.running is not None or board.verifications_left
        return not is_busy and None not in get_results(driver).values()

    await driver.until(is_idle)
    return {name: result.standing for name, result in get_results(driver).items()}


async def select_row(driver, name: str) -> None:
    await driver.until_shown(name)
    rows = driver.screen.query_one("#branches")
    await driver.press("g")
    while rows.selected.name != name:
        await driver.press("j")


async def open_row(driver, name: str) -> None:
    await select_row(driver, name)
    await driver.press("enter")
