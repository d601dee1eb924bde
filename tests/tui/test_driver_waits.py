"""The other tests of the TUI rely on the driver's waits."""

import asyncio

from fakes.driver import Driver, app_of, drive
from fakes.lock_files import every_verdict


def test_settling_waits_for_a_worker_that_a_finished_worker_has_started(monkeypatch):
    # The driver must look at the workers in the few turns of the event loop during which neither of them runs.
    monkeypatch.setattr("fakes.driver._POLL_INTERVAL", 0)

    async def scenario(d: Driver):
        finished = []

        async def second():
            await asyncio.sleep(0.3)
            finished.append("second")

        async def first():
            await asyncio.sleep(0.3)
            finished.append("first")
            d.screen.call_later(d.app.call_later, d.app.run_worker, second)

        d.app.run_worker(first)
        await d.settle()
        assert finished == ["first", "second"]

    drive(app_of(every_verdict()), scenario)
