"""A worker can finish preparing its dialog while its screen or the app is closing."""

import asyncio

import pytest
from fakes.driver import Driver, app_of, drive
from fakes.lock_files import every_verdict
from textual.worker import WorkerState

from lockwarden.tui.review.screen import ReviewScreen
from lockwarden.tui.screens.help import HelpScreen


def open_dialog_later(d: Driver, *, is_closing, turns):
    """Start a worker on the active screen. It opens a dialog `turns` event loop turns after closing has begun."""

    async def open_dialog():
        while not is_closing():  # noqa: ASYNC110 - Textual sends no event for this
            await asyncio.sleep(0)
        for _ in range(turns):
            await asyncio.sleep(0)
        await d.app.push_screen_wait(HelpScreen(d.review_screen))

    return d.screen.run_worker(open_dialog)


def test_closed_screen_opens_no_dialog():
    async def scenario(d: Driver):
        for turns in range(0, 30, 3):
            await d.press("s")
            worker = open_dialog_later(d, is_closing=lambda: d.shows(ReviewScreen), turns=turns)
            d.hit("escape")
            await d.until(lambda worker=worker: worker.is_finished)
            assert d.app.is_running
            assert d.shows(ReviewScreen)

    drive(app_of(every_verdict()), scenario, size=(80, 24))


@pytest.mark.parametrize("turns", [0, 4, 8])
def test_closing_app_opens_no_dialog(turns):
    workers = []

    async def scenario(d: Driver):
        await d.press("s")
        workers.append(open_dialog_later(d, is_closing=lambda: not d.app.is_running, turns=turns))

    drive(app_of(every_verdict()), scenario, size=(80, 24))

    assert workers[0].state is WorkerState.CANCELLED
